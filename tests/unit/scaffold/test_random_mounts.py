"""After `init`, no written file is lost or separated, unless the preview refuses.

The oracle follows a file from each local folder through a service's mounts, first as Docker
Compose would, and then through the service's spec. The generator knows which folders hold data.
"""

import collections
import pathlib
import random
import re

import pytest

from azure_swarm import compose
from azure_swarm.scaffold import choices
from tests import variations

Path = pathlib.PurePosixPath
FOLDERS = ["src", "src/bills", "media", "media/tmp", "static", "static/uploads", "db"]
# These seeds have a data folder inside two mounts that wait for an answer.
NESTED = [144, 199]
SEEDS = NESTED + variations.sample(sorted({*range(200)} - {*NESTED}), every=13)


class Team:
    """A random repository, and a user who knows what its folders hold."""

    def __init__(self, repo, seed):
        dice = random.Random(seed)
        self.committed = {Path()}
        ignored = []
        for folder in map(Path, FOLDERS):
            state = dice.choice(["committed", "ignored", "empty", "missing"])
            if state == "ignored":
                ignored.append(f"/{folder}/")
            if state == "committed" and f"/{folder.parent}/" not in ignored:
                self.committed |= {folder, folder.parent}
            name = ".gitkeep" if state == "empty" else dice.choice(["a.py", "a.png"])
            if state != "missing":
                repo.write({folder / name: "x"})
        repo.write({".gitignore": dice.choice(["\n", "\r\n\r\n"]).join(ignored)})
        self.data = [
            Path(folder)
            for folder in FOLDERS
            if Path(folder) not in self.committed or dice.random() < 0.4
        ]

        self.services = {}
        self.mounts = collections.defaultdict(list)
        for name in ["web", "admin", "proxy"][: dice.randint(1, 3)]:
            is_built = dice.random() < 0.7
            volumes = []
            for source in dict.fromkeys(dice.choices([*"...", *FOLDERS], k=2)):
                target = Path(dice.choice(["/app", "/app", "/srv"]), source)
                exists = (repo.folder / source).exists()
                mode = dice.choice(["rw", "rw", "ro"]) if exists else "rw"
                # The loader refuses two read-only mounts that supply the same file.
                for _, other, other_mode in self.mounts[name]:
                    is_nested = target.parent == other or other.parent == target
                    if is_nested and other_mode == "ro":
                        mode = "rw"
                volumes.append(f"./{source}:{target}:{mode}")
                self.mounts[name].append((Path(source), target, mode))
            image = {"build": "."} if is_built else {"image": "x"}
            self.services[name] = {**image, "restart": "always", "volumes": volumes}

    def answer(self, prompt):
        """Answer a question truthfully."""
        if "does not exist" in prompt:
            return "yes"
        verb, path = re.search(r"(mounts|inside) '(.*?)'", prompt).groups()
        if verb == "mounts":
            return "data" if Path(path) in self.data else "code"
        inside = [folder for folder in self.data if Path(path) in folder.parents]
        return ",".join(str(folder.relative_to(path)) for folder in inside) or "none"

    def list_views(self, folder):
        """List the service, container path and mode of each way to a folder under Compose."""
        for name, mounts in self.mounts.items():
            for source, target, mode in mounts:
                if folder.is_relative_to(source):
                    path = target / folder.relative_to(source)
                    covers = [
                        other for _, other, _ in mounts if path.is_relative_to(other)
                    ]
                    if target == max(covers):
                        yield name, path, mode


def find_storage(service, path):
    """Return the volume that has a container path and the path inside it, or None."""
    mounts = {Path(mount["Target"]): mount.get("Source") for mount in service.mounts}
    target = max(filter(path.is_relative_to, mounts), default=None)
    return (mounts[target], path.relative_to(target)) if mounts.get(target) else None


def assert_kept_and_shared(team, services, folder):
    views = list(team.list_views(folder))
    if any(mode == "rw" for _, _, mode in views):
        places = {find_storage(services[name], path) for name, path, _ in views}
        assert None not in places, folder
        assert len(places) == 1, folder


@pytest.mark.parametrize("seed", SEEDS)
def test_without_answers_a_writable_folder_is_kept_or_proven_or_refused(repo, seed):
    team = Team(repo, seed)
    repo.plan(team.services, choices.ask_nobody, {})

    if repo.draft.changes.open_choices:
        with pytest.raises(compose.ComposeError, match="volumes"):
            repo.read()
        if "no safe suggestion" in " ".join(repo.draft.changes.open_choices):
            with pytest.raises(compose.ComposeError, match="volumes"):
                repo.enable_suggestions()
        else:
            repo.enable_suggestions()
            assert repo.adapt_again().changes.open_choices == []
        return
    services = repo.read()
    # The Dockerfile copies the whole repository to /app.
    is_proven = any(
        "build" in keys and "./.:/app:rw" in keys["volumes"]
        for keys in team.services.values()
    )
    for mounts in team.mounts.values():
        for source, _, _ in mounts:
            if not (source == Path() and is_proven):
                assert_kept_and_shared(team, services, source)


@pytest.mark.parametrize("seed", SEEDS)
def test_true_answers_keep_all_data_and_are_not_asked_for_again(repo, seed):
    team = Team(repo, seed)

    services = repo.adapt(team.services, team.answer)

    for folder in team.data:
        assert_kept_and_shared(team, services, folder)
    for name, path, _ in team.list_views(Path("main.py")):
        assert find_storage(services[name], path) is None
    again = repo.adapt_again()
    assert (again.entries, again.changes.open_choices, again.changes.warnings) == (
        [],
        [],
        [],
    )
