"""Run pulumi in a mirror of the project, so that the sandbox leaves no trace in it.

Pulumi writes a stack's secrets provider or encryption salt into Pulumi.<stack>.yaml.
The sandbox has its own salt, and must not overwrite what the project has for Azure. So
pulumi runs in SANDBOX_HOME/project. Everything there is a link to SANDBOX_PROJECT, except:

- the stacks' configuration files, which are copies with the sandbox's salt. What
  `pulumi config set` changes there is copied back, unless you have edited the file
  meanwhile. The project keeps its own lines about secrets, and each side keeps its own
  encrypted values and image digests: see `private_settings`.
- Pulumi.yaml, a copy that names the sandbox's plugins, since Pulumi warns twice per run
  about plugins on PATH.

`pulumi config set … --stack prod` also works before the first `up`: a stack that has
settings is created if it is missing.

The program runs in its own folder: a compose file beside it may not use links that lead
out. A checkout's does so only if a stack names a file such as ../app/compose.yaml.

Options such as --file take paths from where you are.
"""

import argparse
import contextlib
import fcntl
import functools
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import time
from collections.abc import Iterator

import yaml

from azure_swarm import hints, setup, user_files
from azure_swarm.sandbox import home, private_settings

SANDBOX = pathlib.Path(__file__).resolve().parent
SALT = "encryptionsalt:"
SECRETS = (SALT, "secretsprovider:", "encryptedkey:")
PROJECT = "Pulumi.yaml"
NAME = re.compile(r"""^name: *["']?([\w.-]+)""", re.MULTILINE)
PROVIDERS = "\n  providers:\n"
# Pulumi accepts only a folder inside the mirror, so this is a link.
PROGRAM = ".program"
# Options whose value is a file or folder. `pulumi import` also has -f and -o.
PATHS = {
    "--config-file",
    "--event-log",
    "--file",
    "--out",
    "--plan",
    "--policy-pack",
    "--policy-pack-config",
    "--save-plan",
}


def get_original() -> pathlib.Path:
    return pathlib.Path(os.environ["SANDBOX_PROJECT"])


def is_configuration(name: str) -> bool:
    return name.startswith("Pulumi.") and name.endswith(".yaml") and name != PROJECT


def without_secrets(text: str) -> str:
    lines = text.splitlines(keepends=True)
    return "".join(line for line in lines if not line.startswith(SECRETS))


def with_secrets_of(original: str, text: str) -> str:
    """Add the lines about secrets from `original` to a text.

    Each line stays on its side of the settings: before or after them.
    """
    original_head, original_settings = split_at_settings(original)
    before = [line for line in original_head if line.startswith(SECRETS)]
    after = [line for line in original_settings if line.startswith(SECRETS)]
    head, settings = split_at_settings(end_line(text))
    return "".join([*head, *before, *settings, *after])


def split_at_settings(text: str) -> tuple[list[str], list[str]]:
    lines = text.splitlines(keepends=True)
    for index, line in enumerate(lines):
        if line.startswith("config:"):
            return lines[:index], lines[index:]
    return [], lines


def end_line(text: str) -> str:
    if not text or text.endswith("\n"):
        return text
    return f"{text}\n"


def with_plugins(text: str) -> str:
    """Add the plugin for Azure, and the one for Docker if it is beside pulumi."""
    folders = {
        "azure-native": SANDBOX / "bin",
        "docker": pathlib.Path(os.environ["SANDBOX_PULUMI"]).parent,
    }
    lines = []
    for name, folder in folders.items():
        if (folder / f"pulumi-resource-{name}").exists():
            # JSON is valid YAML, whatever characters the path contains.
            plugin = json.dumps({"name": name, "path": str(folder)})
            lines.append(f"    - {plugin}\n")

    if PROVIDERS not in text:
        text = f"{end_line(text)}plugins:{PROVIDERS}"
    return text.replace(PROVIDERS, PROVIDERS + "".join(lines), 1)


def with_program(text: str) -> str:
    """Let Pulumi run the program where it is."""
    main = re.search(r"^main: *(.*)$", text, re.MULTILINE)
    if main:
        return text.replace(main[0], f"main: {PROGRAM}/{main[1]}")
    return f"{end_line(text)}main: {PROGRAM}\n"


def with_packages(text: str, project: pathlib.Path) -> str:
    """Let the paths of packages, plugins and Python outside the project begin in the mirror."""
    back = os.path.relpath(get_original(), project)

    def rebase(section: re.Match[str]) -> str:
        return re.sub(r"(?<=[\s\"'])(?=\.\./)", lambda _: f"{back}/", section[0])

    sections = r"^(packages|plugins|runtime):.*(\n([\s#].*)?)*"
    return re.sub(sections, rebase, text, flags=re.MULTILINE)


def read_original(path: pathlib.Path) -> str:
    """Return the text of a project's file, or nothing if there is none."""
    content = path.read_bytes() if path.exists() else b""
    try:
        # Pulumi reports invalid UTF-8, and only to the commands that need the file.
        return user_files.decode(content, "surrogateescape")
    except UnicodeDecodeError:
        sys.exit(f"azure-swarm: {path} must be UTF-8 text; save it in that encoding.")


def read(path: pathlib.Path) -> str:
    """Return the text of a file that `encode` or Pulumi wrote, or nothing if there is none."""
    return path.read_bytes().decode("utf-8", "surrogateescape") if path.exists() else ""


def encode(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


@contextlib.contextmanager
def take_turns(folder: pathlib.Path) -> Iterator[None]:
    """Let one process at a time change the mirror."""
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def mirror(project: pathlib.Path) -> None:
    """Create or update the mirror, without the stacks' configurations."""
    project.mkdir(exist_ok=True)
    for link in project.iterdir():
        # Another clone that shares this SANDBOX_HOME may have created the links.
        if link.is_symlink() and not (
            link.exists() and link.readlink().is_relative_to(get_original())
        ):
            link.unlink()

    stacks = [read_original(path) for path in get_original().glob("Pulumi.*.yaml")]
    looks_outside = any("../" in settings for settings in stacks)
    runs_in_place = looks_outside or SANDBOX.parents[1] != get_original()
    for entry in get_original().iterdir():
        is_ours = entry == project.parent or is_configuration(entry.name)
        left_out = is_ours or entry.name == ".git"
        if entry.name == PROJECT:
            text = with_plugins(with_packages(read_original(entry), project))
            if runs_in_place:
                text = with_program(text)
            user_files.write_private(project / PROJECT, encode(text))
        # A folder that the program has made for itself in the mirror stays, though the
        # checkout has one now, too.
        elif not left_out and not os.path.lexists(project / entry.name):
            (project / entry.name).symlink_to(entry)

    if runs_in_place and not (project / PROGRAM).is_symlink():
        (project / PROGRAM).symlink_to(get_original())


def synchronize(project: pathlib.Path) -> None:
    """Copy each stack's settings from the side that changed them: project or mirror.

    Commands overlap, so SANDBOX_HOME/settings has the mirror's previous text.
    """
    home.get_beside(project, "settings").mkdir(exist_ok=True)
    paths = [*get_original().iterdir(), *project.iterdir()]
    for name in {path.name for path in paths if is_configuration(path.name)}:
        synchronize_file(project, name)


def synchronize_file(project: pathlib.Path, name: str) -> None:
    agreed = home.get_beside(project, "settings") / name
    original = read_original(get_original() / name)
    copy = read_copy(project / name)
    last = read(agreed) if copy else ""
    private = private_settings.PrivateSettings(project / name)
    yours = make_copy(private, original, last)
    pulumis = without_secrets(copy).rstrip("\n")
    # Pulumi reformats the whole file even if it only adds the salt.
    is_changed = not private.are_equivalent(last, pulumis)

    if is_changed and yours == last:
        if private.affects(original + pulumis):
            changed = private.take_changes(original, last, pulumis)
        else:
            changed = with_secrets_of(original, pulumis)
        edit = functools.partial(change, original, changed or "\n")
        user_files.edit_text(get_original() / name, edit)
        yours = make_copy(private, changed, pulumis)
    elif is_changed and last and pulumis != yours:
        print(
            f"azure-swarm: You and Pulumi changed {name} at the same time. "
            "Your edit was kept, and Pulumi's change was discarded.",
            file=sys.stderr,
        )

    if yours != pulumis or not copy:
        # The salt stays even without a configuration in the project: the stack's
        # secrets are encrypted with it.
        lines = copy.splitlines(keepends=True)
        salt = "".join(line for line in lines if line.startswith(SALT))
        user_files.write_private(project / name, encode(f"{yours}\n{salt}"))
    if yours != read(agreed):
        user_files.write_private(agreed, encode(yours))


def make_copy(
    private: private_settings.PrivateSettings, original: str, last: str
) -> str:
    """Return the mirror's text for a stack file, without the salt."""
    text = without_secrets(original)
    # Pulumi reports an invalid file, and only to the commands that need it.
    with contextlib.suppress(yaml.YAMLError):
        private.adopt(text, last)
    with contextlib.suppress(yaml.YAMLError):
        text = private.make_mirror(text)
    return text.rstrip("\n")


def find_mirror(place: home.Home, original: pathlib.Path) -> pathlib.Path:
    """Return the folder of a project's mirror.

    Projects that refer to each other's stacks share a sandbox, but not their settings.
    """
    first = place.folder / "project"
    own = NAME.findall(read_original(original / PROJECT))
    firsts = NAME.findall(read(first / PROJECT))
    is_renamed = (first / PROGRAM).resolve() == original
    if own and firsts and own != firsts and not is_renamed:
        return place.folder / f"project-{own[0]}"
    return first


def update_mirror(place: home.Home) -> pathlib.Path:
    """Bring the mirror up to date, and return its folder."""
    with take_turns(place.folder):
        project = find_mirror(place, get_original())
        mirror(project)
        synchronize(project)
    return project


def change(original: str, changed: str, found: str) -> str:
    """Return the changed text, unless somebody else has changed the original, too."""
    return changed if found == original else found


def read_copy(path: pathlib.Path) -> str:
    """Read settings in the mirror.

    Another pulumi may be writing them, which takes less than a millisecond.

    Return nothing if they are incomplete, as a killed pulumi leaves them.
    """
    deadline = time.monotonic() + 1
    while path.exists() and time.monotonic() < deadline:
        text = read(path)
        if text.endswith("\n"):
            return text
        time.sleep(0.01)
    return ""


def require_own_state(place: home.Home) -> None:
    """Refuse a state outside the sandbox: the sandbox has none of its resources."""
    if not place.is_backend(os.environ):
        url = os.environ.get("PULUMI_BACKEND_URL", "")
        program = hints.current().program
        sys.exit(
            f"azure-swarm: PULUMI_BACKEND_URL must point to the sandbox in {place.folder}; "
            f"got '{url}'. Your shell's startup files may have changed it. "
            f"Exit this shell, and run {program} sandbox without a command."
        )


def make_arguments(words: list[str]) -> list[str]:
    """Return pulumi's arguments, with absolute paths, since it runs in the mirror."""
    options = PATHS
    if words[:1] == ["import"]:
        options = PATHS | {"-f", "-o"}

    arguments = []
    for before, word in itertools.pairwise(["", *words]):
        option, assigned, value = word.partition("=")
        if before in options:
            arguments.append(make_absolute(word))
        elif option in options and assigned:
            arguments.append(f"{option}={make_absolute(value)}")
        else:
            arguments.append(word)
    return arguments


def make_absolute(path: str) -> str:
    # `-` is stdin. A stack's settings are in the mirror, without the project's secrets.
    if path == "-" or is_configuration(path):
        return path
    return os.path.abspath(path)


def run(project: pathlib.Path, environment: dict[str, str]) -> int:
    """Run pulumi and return its exit status."""
    killed: list[int] = []
    # Set before pulumi starts, so that no signal is lost. Ctrl-C reaches pulumi
    # directly, and we wait until it has stopped; SIGINT has a handler because a child
    # would inherit an ignored signal. SIGTERM is passed on.
    signal.signal(signal.SIGINT, lambda *_: None)
    signal.signal(signal.SIGTERM, lambda number, _frame: killed.append(number))

    arguments = make_arguments(sys.argv[1:])
    command = [os.environ["SANDBOX_PULUMI"], *arguments]
    # An option may name a file that our caller has opened, as /dev/fd/7.
    process = subprocess.Popen(command, cwd=project, env=environment, close_fds=False)
    signal.signal(signal.SIGTERM, lambda *_: process.terminate())
    if killed:
        process.terminate()
    return process.wait()


def create_stack(place: home.Home, project: pathlib.Path) -> None:
    """Create the stack that the command names, if it has settings and no state."""
    words = sys.argv[1:]
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("-s", "--stack", nargs="?", default=os.getenv("PULUMI_STACK"))
    name = parser.parse_known_args(words)[0].stack

    has_state = name and place.has_stack(name)
    needs_stack = words[:1] in (["config"], ["preview"], ["up"])
    settings = project / f"Pulumi.{name}.yaml"
    if needs_stack and not has_state and settings.exists():
        command = [os.environ["SANDBOX_PULUMI"], "stack", "init", name]
        # As in `runs.prepare_stack`, only the dev of a new sandbox is selected.
        if name != "dev" or place.has_stack("*"):
            command.append("--no-select")
        subprocess.run(command, cwd=project, stdout=sys.stderr, check=False)


def main() -> int:
    place = home.find_home(os.environ, get_original())
    require_own_state(place)
    is_missing = not os.path.exists(os.environ["SANDBOX_PULUMI"])
    if is_missing and (status := setup.provide(["toolchain"])):
        return status

    # The state has secrets.
    os.umask(0o077)
    # A shell's own files may have set it again.
    if os.environ.get("SANDBOX_STACK_PASSPHRASES") != "1":
        os.environ.pop("PULUMI_CONFIG_PASSPHRASE", None)

    project = update_mirror(place)
    try:
        create_stack(place, project)
        status = run(project, place.make_environment(os.environ))
    finally:
        with take_turns(place.folder):
            synchronize(project)

    if status < 0:
        # A signal ended pulumi. Report that as a shell would.
        return 128 - status
    return status


if __name__ == "__main__":
    sys.exit(main())
