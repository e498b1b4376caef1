"""Reports the output of a running image build as progress messages.

The Docker provider only writes that output to a file. Pulumi masks secrets in messages.
"""

import asyncio
import contextlib
import os
import pathlib

import pulumi

_POLL_SECONDS = 0.5
_TAIL_BYTES = 4096


async def follow(
    log: pathlib.Path,
    build: pulumi.Resource,
    image: pulumi.Resource,
) -> None:
    """Show the latest line of a build's log beside its image, until the build ends."""
    ended = asyncio.ensure_future(build.urn.is_known())
    shown = ""
    while not (await asyncio.wait([ended], timeout=_POLL_SECONDS))[0]:
        line = read_last_line(log)
        if line and line != shown:
            pulumi.log.info(line, image, ephemeral=True)
            shown = line
    await ended


def read_last_line(log: pathlib.Path) -> str:
    """Return the last complete line of a log. A partial line could end inside a secret."""
    lines = []
    with contextlib.suppress(FileNotFoundError), log.open("rb") as file:
        start = file.seek(max(0, file.seek(0, os.SEEK_END) - _TAIL_BYTES))
        lines = file.read().split(b"\n")[1 if start else 0 : -1]
    last = next(filter(bytes.strip, reversed(lines)), b"")
    return last.decode(errors="replace").strip()
