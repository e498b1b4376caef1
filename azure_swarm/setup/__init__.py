"""Installs what the commands need on this machine, and makes the variables that find it.

A checkout runs this before it has a virtual environment, so it needs no other packages.
"""

import contextlib
import hashlib
import json
import os
import pathlib
import queue
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Mapping, Sequence
from typing import Any

lazy from azure_swarm import hints, plugins, user_files

_FOLDER = pathlib.Path(__file__).resolve().parent
SCRIPTS = {
    "toolchain": _FOLDER / "toolchain",
    "docker": _FOLDER / "docker",
    "images": _FOLDER.parent / "sandbox/images/build",
}
# After this long without news, print which parts are still running.
_SECONDS = 8
# After this long, say why a part has not stopped yet.
_SECONDS_TO_END = 2
_ENDINGS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}
_VIRTUALENV = re.compile(r"""^[^#\n]*\bvirtualenv"?: *["']?([^"'#,}\n]+)""", re.M)
NO_SANDBOX = (
    "The sandbox needs Linux, and this machine runs macOS. Run azure-swarm inside a "
    "Debian VM, such as one from Lima (not tested yet), or work on Azure with "
    "--cloud azure (for make, CLOUD=azure)."
)


def is_sandbox_supported() -> bool:
    """Return whether this operating system can run the sandbox.

    The sandbox reads routes from /proc and binds loopback addresses that macOS does not
    have. A sandbox that only records resources starts no hosts, so it is always allowed.
    """
    is_mac = os.uname().sysname == "Darwin"
    return not is_mac or os.environ.get("SANDBOX_RECORD_ONLY") == "1"


def provide(parts: Sequence[str], scripts: Mapping[str, pathlib.Path] = SCRIPTS) -> int:
    """Install the parts that are missing, in parallel, and return the exit code.

    If one fails, or on Ctrl-C, all of them end.
    """
    if "images" in parts and not is_sandbox_supported():
        print(f"azure-swarm: {NO_SANDBOX}", file=sys.stderr)
        return 1

    # The queue gets the names of parts that have ended, and the signals that end this
    # process. So no signal takes effect before a part that has just started is known.
    news: queue.SimpleQueue[Any] = queue.SimpleQueue()
    running: dict[str, subprocess.Popen[bytes]] = {}

    def wait(part: str) -> None:
        running[part].wait()
        news.put(part)

    with contextlib.ExitStack() as stack:
        for ending in _ENDINGS:
            handler = signal.signal(ending, lambda number, _frame: news.put(number))
            stack.callback(signal.signal, ending, handler)
        # Removing this folder also removes what interrupted parts leave in it.
        temporary = stack.enter_context(tempfile.TemporaryDirectory())
        for part in dict.fromkeys(parts):
            running[part] = subprocess.Popen(
                [scripts[part]],
                stdin=subprocess.DEVNULL,
                env=dict(
                    os.environ, TMPDIR=temporary, AZURE_SWARM_PYTHON=sys.executable
                ),
                start_new_session=True,
            )
            stack.callback(_end, part, running[part])
            threading.Thread(target=wait, args=[part], daemon=True).start()

        started = time.monotonic()
        while running:
            try:
                received = news.get(timeout=_SECONDS)
            except queue.Empty:
                seconds = time.monotonic() - started
                names = ", ".join(running)
                print(
                    f"  still running after {seconds:.0f} s: {names}", file=sys.stderr
                )
                continue
            if received in _ENDINGS:
                return 128 + int(received)
            if running.pop(received).returncode != 0:
                return 1
    return 0


def _end(part: str, process: subprocess.Popen[bytes]) -> None:
    """End a part and all its processes. The part removes its temporary files itself."""
    if process.poll() is None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGTERM)
        try:
            process.wait(timeout=_SECONDS_TO_END)
        except subprocess.TimeoutExpired:
            reason = "If apt is installing a package, that installation finishes first."
            print(f"Waiting for {part} to stop. {reason}", file=sys.stderr)
            process.wait()


def make_environment(
    environment: Mapping[str, str],
    project: pathlib.Path,
) -> dict[str, str]:
    """Return the variables with which Pulumi works on Azure, with the user's own login."""
    variables = {**environment, "CLOUD": "azure"}
    variables = prepare(variables, project, ask_scripts(variables))
    if variables.get("DOCKER_HOST"):
        return variables
    return variables | _read_docker_context(variables)


def _read_docker_context(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the variables that lead where `docker context use` does.

    Pulumi's Docker provider knows no contexts.
    """
    command = ["docker", "context", "inspect"]
    try:
        done = subprocess.run(command, env=environment, capture_output=True)
        (context,) = json.loads(done.stdout)
        name = context["Name"]
        engine = context["Endpoints"]["docker"]
    except OSError, ValueError, KeyError:
        return {}
    if name == "default":
        return {}

    # Nothing is built on a manager. The name of its context is the domain of its hosts.
    if name.startswith("azure-swarm-") or engine["Host"].endswith(f".{name}"):
        return {"DOCKER_HOST": "unix:///var/run/docker.sock"}
    variables = {"DOCKER_HOST": engine["Host"]}
    if context.get("TLSMaterial"):
        variables["DOCKER_CERT_PATH"] = f"{context['Storage']['TLSPath']}/docker"
        variables["DOCKER_TLS_VERIFY"] = "" if engine["SkipTLSVerify"] else "1"
    return variables


def ask_scripts(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the folders and variables that the scripts use, by their names there."""
    command = [str(SCRIPTS["toolchain"]), "--variables"]
    done = subprocess.run(command, env=environment, stdout=subprocess.PIPE)
    if done.returncode != 0:
        # The script has said why.
        sys.exit(done.returncode)
    return dict(line.split("=", 1) for line in os.fsdecode(done.stdout).splitlines())


def prepare(
    environment: Mapping[str, str],
    project: pathlib.Path,
    used: Mapping[str, str],
) -> dict[str, str]:
    """Let Pulumi find the swarm provider, and return the variables for both clouds.

    `used` is what `ask_scripts` returns.
    """
    number = hashlib.sha256(bytes(project)).hexdigest()[:12]
    variables = {
        # Most steps wait for a host or a container, but Pulumi's default is four for
        # each processor of this machine.
        "PULUMI_PARALLEL": "64",
        **environment,
        **{name: used[name] for name in used if name.lower().endswith("_proxy")},
        # `pulumi stack output` prints them; `--suppress-outputs=false` shows them.
        "PULUMI_OPTION_SUPPRESS_OUTPUTS": "true",
        plugins.OWN_PROVIDER: f"{used['cache']}/providers/{project.name}-{number}",
    }
    put_first(variables, used["toolchain"])

    # A language host that we built uses the first Python on PATH.
    named = _VIRTUALENV.search(user_files.read_for_search(project / "Pulumi.yaml"))
    virtualenv = os.path.normpath(project / (named[1].strip() if named else ".venv"))
    if named or os.path.isdir(virtualenv):
        variables["VIRTUAL_ENV"] = virtualenv
        put_first(variables, f"{virtualenv}/bin")

    # `refresh` and `down` run no program, which would do this.
    if not hints.IS_CHECKOUT:
        plugins.install(variables)
    return variables


def put_first(variables: dict[str, str], folder: str) -> None:
    """Move a folder to the front of PATH."""
    folders = variables.get("PATH", os.defpath).split(":")
    variables["PATH"] = ":".join(dict.fromkeys([folder, *folders]))
