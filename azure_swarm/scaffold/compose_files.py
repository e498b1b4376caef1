"""Finds a repository's compose files, and chooses the files to deploy."""

import os
import pathlib
import re
from collections.abc import Iterator, Sequence

from azure_swarm import compose, hints, operate
from azure_swarm.compose import characters, documents, local_folders
from azure_swarm.operate import projects
from azure_swarm.scaffold import choices, ignores, kinds, local_mounts, override, trial

# In the order of Docker Compose.
_DEFAULTS = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
_NAME = re.compile(
    r"(.*[._-])?(docker-)?compose([._-].*)?\.ya?ml|(local|prod(uction)?|staging)\.ya?ml"
)
_PRODUCTION = re.compile(r"(^|[/._-])prod(uction)?[/._-]")
_BASE = re.compile(r"(^|[._-])(base|common)[._-]")
_DEPLOYMENT = re.compile(r"[._-]deploy[._-]")
_OVERRIDE = re.compile(r"(docker-)?compose\.override\.ya?ml")
_SERVICES = re.compile(r"^(services|include)\s*:", re.MULTILINE)
_SKIPPED = (
    ".devcontainer",
    ".git",
    ".github",
    ".venv",
    "node_modules",
    "obj",
    "vendor",
)
_DEEPEST = 2
_ANY_PATH = {"composeAllowOutside": True}


def list_candidates(root: pathlib.Path) -> list[pathlib.Path]:
    """List the compose files in a folder and in two levels of subfolders."""
    return sorted(_walk(root), key=lambda file: (len(file.parts), file))


def _walk(root: pathlib.Path) -> Iterator[pathlib.Path]:
    for parent, folders, names in os.walk(root):
        folder = pathlib.Path(parent)
        is_deepest = len(folder.relative_to(root).parts) >= _DEEPEST
        folders[:] = [
            name for name in folders if name not in _SKIPPED and not is_deepest
        ]
        for name in filter(_NAME.fullmatch, names):
            is_ours = name == override.FILE and projects.FILE in names
            if not is_ours and (
                _OVERRIDE.fullmatch(name) or _has_services(folder / name)
            ):
                yield folder / name


def _has_services(file: pathlib.Path) -> bool:
    try:
        text = characters.decode(documents.read_bytes(file), file)
        return bool(_SERVICES.search(text))
    except compose.ComposeError:
        return False


def find_root(start: pathlib.Path) -> pathlib.Path:
    """Return the nearest folder with a project or a default compose file, or else `start`."""
    for folder in (start, *start.parents):
        if (folder / projects.FOLDER / projects.FILE).exists() or _find_default(folder):
            return folder
        if (folder / ".git").exists():
            break
    return start


def _find_default(folder: pathlib.Path) -> pathlib.Path | None:
    files = [folder / name for name in _DEFAULTS]
    return next((file for file in files if file.is_file()), None)


def choose(root: pathlib.Path, ask: choices.Ask) -> list[pathlib.Path]:
    """Return the compose files of a folder's application, in the order in which to merge them."""
    candidates = list_candidates(root)
    production = _list_production(root, candidates)
    pairs = [
        [base, file]
        for file in production
        for base in candidates
        if base.parent == root and _is_merged_by_command(base, file)
    ]
    if len(pairs) == 1:
        return pairs[0]

    default = _find_default(root)
    if default is None:
        return [_choose_without_default(root)]

    # A file in a subfolder may belong to another part of the repository.
    siblings = [file for file in production if file.parent == root]
    if len(siblings) == 1:
        return _combine(default, siblings[0], ask)

    overrides = [
        file
        for file in _list_overrides(root)
        if not local_folders.is_ignored(file, default)
    ]
    if overrides and not (_is_complete(default) and _has_ports(default)):
        return [default, overrides[0]]
    return [default]


def _list_production(
    root: pathlib.Path, files: Sequence[pathlib.Path]
) -> list[pathlib.Path]:
    """List the files that are named for production, or else those named for deployment."""
    named = [file for file in files if _PRODUCTION.search(str(file.relative_to(root)))]
    return named or [file for file in files if _DEPLOYMENT.search(file.name)]


def _choose_without_default(root: pathlib.Path) -> pathlib.Path:
    candidates = list_candidates(root)
    bases = [file for file in candidates if not _OVERRIDE.fullmatch(file.name)]
    for files in (_list_production(root, bases), bases):
        if len(files) == 1:
            return files[0]
    found = ", ".join(os.path.relpath(file, root) for file in candidates) or "none"
    raise operate.ToolError(
        f"{root} has no compose.yaml or docker-compose.yml. Name the compose file with "
        f"{hints.current().option('FILE')}. Candidates: {found}."
    )


def _combine(
    default: pathlib.Path, production: pathlib.Path, ask: choices.Ask
) -> list[pathlib.Path]:
    """Return the production file, after the default file if it only extends that file."""
    if _is_merged_by_command(default, production) or not _is_complete(production):
        return [default, production]

    has_override = bool(_list_overrides(default.parent))
    question = f"Is {production.name} meant to be merged over {default.name}?"
    if omitted := _list_omitted([production], default):
        question += f" Only {default.name} has {', '.join(omitted)}."
    is_layered = has_override and _list_services(production) < _list_services(default)
    is_merged = choices.confirm(ask, question, is_layered)
    return [default, production] if is_merged else [production]


def _is_merged_by_command(default: pathlib.Path, production: pathlib.Path) -> bool:
    """True if a tracked file passes both files to Compose, with options or in COMPOSE_FILE."""
    separator = r"""([\s\\"']+(-f|--file)[\s="']+|:)[./]*"""
    path = os.path.relpath(production, default.parent)
    usage = rf"(?<![\w.-]){re.escape(default.name)}{separator}{re.escape(path)}"
    # The line before a match may be the start of a continued command.
    lines = ignores.ask_git(default.parent, "grep", "-hIF", "-B1", production.name)
    return bool(re.search(usage, lines))


def list_warnings(root: pathlib.Path, chosen: Sequence[pathlib.Path]) -> Iterator[str]:
    """Warn of the services and volumes that only a file that production may need has."""
    candidates = [file for file in list_candidates(root) if file not in chosen]
    bases = [
        file
        for file in candidates
        if file == _find_default(root) or _BASE.search(file.name)
    ]
    layers = []
    if not _list_production(root, chosen):
        layers = [*_list_overrides(root), *_list_production(root, candidates)]
    for file in [*bases, *layers]:
        if file not in chosen and (omitted := _list_omitted(chosen, file)):
            merged = [file, *chosen] if file in bases else [*chosen, file]
            options = " ".join(f"--file ./{one.relative_to(root)}" for one in merged)
            yield (
                f"./{file.relative_to(root)} is not deployed, and only that file has "
                f"{', '.join(omitted)}. If production needs that file, delete the created "
                f"files, and run init with: {options}"
            )


def _list_omitted(chosen: Sequence[pathlib.Path], other: pathlib.Path) -> list[str]:
    """List the services and data mounts that merging another file would add."""
    try:
        used = trial.load("app", chosen, _ANY_PATH).services
        merged = trial.load("app", [other, *chosen], _ANY_PATH)
    except compose.ComposeError:
        return []
    folders = [
        mount.volume
        for mount in local_mounts.list_mounts(merged)
        if mount.is_writable and mount.is_empty_in_clone
    ]
    omitted = []
    for name, service in merged.services.items():
        if name in used:
            targets = [volume["target"] for volume in used[name]["volumes"]]
            omitted += [
                f"the volume at {volume['target']} of '{name}'"
                for volume in service["volumes"]
                if volume.get("source") in merged.volumes or volume in folders
                if volume["target"] not in targets
                if not local_mounts.PACKAGES.fullmatch(volume["target"])
            ]
        elif not kinds.is_tool(service):
            omitted.append(f"the service '{name}'")
    return omitted


def _list_overrides(root: pathlib.Path) -> list[pathlib.Path]:
    return [file for file in sorted(root.iterdir()) if _OVERRIDE.fullmatch(file.name)]


def _list_services(file: pathlib.Path) -> set[str]:
    services = documents.read_file(file)[0].get(("services",))
    return set(services) if isinstance(services, dict) else set()


def _has_ports(file: pathlib.Path) -> bool:
    document = documents.read_file(file)[0]
    return any(
        document.get(("services", name, "ports")) for name in _list_services(file)
    )


def _is_complete(file: pathlib.Path) -> bool:
    """True if a compose file declares everything that its services use."""
    try:
        project = trial.load("app", [file], _ANY_PATH)
    except compose.ComposeError as error:
        # Other mistakes are not solved by another file.
        return "depends_on" not in error.path

    for service in project.services.values():
        volumes = [item for item in service["volumes"] if item.get("type") == "volume"]
        used = {
            "volumes": {item["source"] for item in volumes if item.get("source")},
            "networks": set(service.get("networks", ())) - {"default"},
            "secrets": {item.get("source") for item in service.get("secrets", ())},
            "configs": {item.get("source") for item in service.get("configs", ())},
        }
        if any(
            keys - getattr(project, section).keys() for section, keys in used.items()
        ):
            return False
        if "image" not in service and "build" not in service:
            return False
    return True
