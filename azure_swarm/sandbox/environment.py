"""Run a command against the sandbox, such as `pulumi preview`, or open a shell for that.

`pulumi-resource-azure-native` on the PATH is our stand-in for Azure, and the state stays
on this machine. Your program and your Pulumi login are not changed.

  SANDBOX_HOME     folder for state, keys and accounts; default: .sandbox in a checkout,
                   for other projects a folder in ~/.local/state
  SANDBOX_PREFIX   prefix of names in Docker; default: derived from SANDBOX_HOME
  SANDBOX_RECORD_ONLY  1: record resources and create none, to preview environments too
                   large for this machine
  SANDBOX_UNAVAILABLE_SIZES  sizes to refuse as unavailable, such as "Standard_D4as_v5
                   Standard_D2as_v5@3" (in zone 3), and families without quota, such as
                   standardBasv2Family
  SANDBOX_CLOSED_REGIONS  regions that accept no new customers, such as westeurope
  SANDBOX_SCOPES   the ids at and below which the login has permissions, such as a
                   resource group's; default: the whole subscription
  SANDBOX_ASSIGNABLE_ROLES  the GUIDs of the only roles that the login may assign; if it
                   is set, the login may not delete assignments; default: all roles
  SANDBOX_STACK_PASSPHRASES  1: encrypt each stack with its own passphrase from
                   AZURE_SWARM_PASSPHRASE_<STACK> or AZURE_SWARM_VAULT, as on Azure
  SANDBOX_FAIL, SANDBOX_DELAY, SANDBOX_THROTTLE  which of azure-swarm's own requests to
                   Azure fail, take 8 s, or are refused at first: a regular expression
                   for method and path, such as "PUT .*/snapshots/"
  SANDBOX_CERTIFICATE_SECONDS  how long new certificates of sites last; default: 90 days.
                   It takes effect with the next change of a host or the load balancer.
"""

import contextlib
import os
import pathlib
import re
import secrets
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence

from azure_swarm import setup, user_files
from azure_swarm.sandbox import certificates
lazy from azure_swarm.migrations import format_1

_FOLDER = pathlib.Path(__file__).resolve().parent
_ROOT = _FOLDER.parents[1]
# What belongs to Azure, to the states there or to another engine stays outside. Pulumi
# would prefer your passphrase to the sandbox's. Each run starts four Python processes,
# which start faster with cached bytecode.
_FOREIGN = re.compile(
    r"ARM_.*|AZURE_(?!SWARM_).*|BASH_ENV|DOCKER_CONTEXT|PYTHONDONTWRITEBYTECODE"
    r"|PULUMI_(DIY_BACKEND_.*|ACCESS_TOKEN|API|CREDENTIALS_PATH|STACK|CONFIG_PASSPHRASE)"
)


def run(project: pathlib.Path, words: Sequence[str]) -> int:
    """Replace this process with a command in the sandbox, or with its shell.

    Return an exit code if the command cannot start.
    """
    # A plain `bash` would read ~/.bashrc last, which may lead to your states on Azure.
    if list(words) in ([], ["bash"]):
        words = ["bash", "--rcfile", str(_FOLDER / "shell.bash")]
    variables = enter(os.environ, project)
    # Python ignores it, and the command would inherit that.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        os.execvpe(words[0], list(words), variables)
    except OSError as error:
        print(f"azure-swarm: {words[0]}: {error.strerror}.", file=sys.stderr)
        return 127 if isinstance(error, FileNotFoundError) else 126


def locate(environment: Mapping[str, str], project: pathlib.Path) -> dict[str, str]:
    """Return the variables with those that name the project's sandbox."""
    variables = dict(environment)
    # In the shell of another project, what has not changed since leads to its sandbox.
    opened = variables.get("SANDBOX_OPENED", "").split(":")
    for name in ("SANDBOX_HOME", "SANDBOX_PREFIX"):
        if opened[1:2] != [str(project)] and variables.get(name) in opened:
            del variables[name]

    folder = pathlib.Path(variables.get("SANDBOX_HOME") or project / ".sandbox")
    # Outside a checkout, git and builds would take the keys along. A state that is
    # there already stays.
    if not (variables.get("SANDBOX_HOME") or project == _ROOT or folder.is_dir()):
        number = subprocess.check_output("cksum", input=bytes(project)).split()[0]
        user = pathlib.Path(variables.get("HOME", ""))
        states = variables.get("XDG_STATE_HOME") or user / ".local/state"
        folder = pathlib.Path(states, f"azure-swarm/{project.name}-{int(number)}")

    folder = folder.resolve()
    prefix = variables.get("SANDBOX_PREFIX", "")
    return variables | {
        "SANDBOX_PROJECT": str(project),
        "SANDBOX_HOME": str(folder),
        "SANDBOX_OPENED": f":{project}:{folder}:{prefix}:",
    }


def enter(environment: Mapping[str, str], project: pathlib.Path) -> dict[str, str]:
    """Create what a project's sandbox lacks, and return the variables for working in it."""
    project = project.resolve()
    variables = {
        name: value
        for name, value in environment.items()
        if not _FOREIGN.fullmatch(name)
    }
    variables["CLOUD"] = "sandbox"
    used = setup.ask_scripts(variables)
    variables = locate(variables | {"HOME": used["HOME"]}, project)

    folder = pathlib.Path(variables["SANDBOX_HOME"])
    plugins = pathlib.Path(used["cache"], "plugins")
    for private in (folder, folder / "state", folder / "pulumi", plugins):
        private.mkdir(mode=0o700, parents=True, exist_ok=True)
    if folder == project / ".sandbox" and not (folder / ".gitignore").exists():
        user_files.write_private(folder / ".gitignore", b"*\n")
    # The sandbox has its own selected stack, and shares downloaded plugins.
    with contextlib.suppress(FileExistsError):
        (folder / "pulumi/plugins").symlink_to(plugins)

    file = folder / "passphrase"
    users = environment.get("PULUMI_CONFIG_PASSPHRASE")
    if not file.exists() or not file.stat().st_size:
        user_files.write_private(file, f"{secrets.token_urlsafe(24)}\n".encode())
        (folder / "passphrase-fits").touch(0o600)
    elif users is not None:
        format_1.recover_passphrase(folder, users)

    quoted = str(folder).replace("%", "%25").replace("#", "%23").replace("?", "%3F")
    variables |= {
        "AZURE_SWARM_PYTHON": sys.executable,
        "DOCKER_HOST": used["DOCKER_HOST"],
        # `pulumi` is our wrapper around this one.
        "SANDBOX_PULUMI": f"{used['toolchain']}/pulumi",
        # Trust the sandbox's registries in addition to what the system trusts.
        "SSL_CERT_FILE": str(certificates.ensure_bundle(folder / "ca")),
        "PULUMI_HOME": str(folder / "pulumi"),
        # Pulumi replaces the state's files whole, but not their metadata, which is of no
        # use: if Pulumi is killed while it writes that, nothing can read the state.
        "PULUMI_BACKEND_URL": f"file://{quoted}/state?metadata=skip",
        "PULUMI_CONFIG_PASSPHRASE_FILE": str(file),
        "PULUMI_SKIP_UPDATE_CHECK": "true",
        "PULUMI_HIDE_NOTIFICATIONS": "true",
        "PULUMI_OPTION_SUPPRESS_PROGRESS": "true",
    }
    variables = setup.prepare(variables, project, used)
    setup.put_first(variables, str(_FOLDER / "bin"))
    return variables
