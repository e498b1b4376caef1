"""Streams files to and from a host over SSH, and shows the progress."""

import asyncio
import contextlib
import dataclasses
import inspect
import json
import shlex
import shutil
import subprocess
import sys
import tarfile
import time
from typing import IO, Any

from azure_swarm import operate
from azure_swarm.engine_api import homes
from azure_swarm.operate import terminal
from azure_swarm.operate.access import archives, openssh, remote_paths

STREAM = "-"
"""The local path that stands for a tar stream on stdin or stdout."""
_WARNINGS = {
    homes.Kind.NOWHERE: (
        "is not in a persistent volume. "
        "Files outside volumes are lost when the task is replaced"
    ),
    homes.Kind.HOST: "is stored only on that host, and is not in any backup",
}


class _Progress:
    """Wraps a pipe, and reports on stderr how much has passed through it."""

    def __init__(self, pipe: Any) -> None:
        self._pipe: IO[bytes] = pipe
        self._bytes = 0
        self._shown = time.monotonic()
        self._is_terminal = sys.stderr.isatty()
        self.flush = pipe.flush

    def __str__(self) -> str:
        # The padding of a tar stream would distort a small size.
        if self._bytes < 1e6:
            return "less than 1 MB"
        return f"{self._bytes / 1e6:,.2f} MB"

    def read(self, size: int) -> bytes:
        return self._count(self._pipe.read(size))

    def write(self, data: bytes) -> int:
        return self._pipe.write(self._count(data))

    def _count(self, data: bytes) -> bytes:
        self._bytes += len(data)
        if time.monotonic() - self._shown >= (0.2 if self._is_terminal else 10):
            self._shown = time.monotonic()
            ending = "\r" if self._is_terminal else "\n"
            print(f"Copying: {self}", end=ending, file=sys.stderr, flush=True)
        return data


@dataclasses.dataclass(frozen=True)
class Transfer:
    """A copy between a local path and a host. `name` is the source's last path component."""

    environment: openssh.Environment
    local: str
    name: str
    follows_link: bool = False
    keeps_owner: bool = False
    owner: archives.Owner | None = None

    def upload(self, target: remote_paths.RemotePath) -> None:
        """Copy the local path to a host, and warn if the copy is not persistent."""
        request = {
            "path": target.path,
            "keeps_owner": self.keeps_owner,
            "owner": self.owner,
        }
        command = make_command(self._make_program(request), target)
        with openssh.start(
            self.environment, target.host, command, subprocess.PIPE
        ) as process:
            stream: Any = _Progress(process.stdin)
            # If the host stops reading, it prints the reason and fails.
            with contextlib.suppress(BrokenPipeError):
                if self.local == STREAM:
                    shutil.copyfileobj(sys.stdin.buffer, stream)
                else:
                    archives.pack(stream, self.local, self.name, self.follows_link)
            report, _ = process.communicate()
        if process.returncode:
            raise operate.ToolError(f"The copy to {target.host} did not finish.")

        path, user, group = json.loads(report)
        place = "container" if target.service else "volume"
        terminal.log(
            f"Copied {stream} to {path} (owner {user}:{group}) in the {place} on {target.host}."
        )
        if target.service is None:
            return
        storage = remote_paths.get_storage(target.service, path)
        if storage in _WARNINGS:
            terminal.log(f"Warning: {path} {_WARNINGS[storage]}.")

    def make_sender(self, path: str) -> list[str]:
        """Return the command that writes a path on a host to stdout as a tar stream.

        The caller must append the root folder of the container or volume as the last argument.
        """
        return self._make_program({"path": path, "follows_link": self.follows_link})

    async def download(self, host: str, command: str) -> None:
        """Copy the tar stream that a command writes on a host to the local path."""
        failure = operate.ToolError(f"The copy from {host} did not finish.")
        with openssh.start(
            self.environment, host, command, subprocess.DEVNULL
        ) as process:
            stream = _Progress(process.stdout)
            try:
                # The event loop must keep its own SSH connections alive meanwhile.
                path = await asyncio.to_thread(self._receive, stream)
            except tarfile.TarError as error:
                # The host's explanation may still be on its way.
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(5)
                raise failure from error
        if process.returncode:
            raise failure
        terminal.log(f"Copied {stream} from {host} to {path}.")

    def _receive(self, stream: Any) -> str:
        if self.local == STREAM:
            shutil.copyfileobj(stream, sys.stdout.buffer)
            sys.stdout.flush()
            return "standard output"
        extraction = archives.Extraction(self.keeps_owner, self.owner)
        return extraction.run(stream, self.local, self.name)

    def _make_program(self, request: dict[str, Any]) -> list[str]:
        source = inspect.getsource(archives)
        argument = json.dumps({**request, "name": self.name})
        return ["python3", "-I", "-Xutf8", "-c", source, argument]


def make_command(program: list[str], path: remote_paths.RemotePath) -> str:
    """Return the shell command that runs a program as root on a container or volume."""
    return f"sudo {shlex.join(program)} {path.root}"
