"""HostText: one of several texts in a host's file, such as an account or authority."""

import hashlib
import posixpath
import shlex

from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport.hosts import HOST_INPUT, HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClientSource

# Each text has a file of its own in a hidden folder. The file that programs read joins
# them all, and is removed with the last text.
_WRITE = """\
parts=$1 file=$2
mkdir -p "$parts"
exec 9<"$parts"
flock 9
if [ $# = 4 ]; then printf %s "$4" >"$parts/$3"; else rm -f "$parts/$3"; fi
if [ -z "$(ls "$parts")" ]; then rm -f "$file"; exit; fi
cat "$parts"/* >"$parts.new"
chmod 444 "$parts.new"
mv "$parts.new" "$file"
"""


class HostText(kit.ResourceType):
    """A text in a file.

    Pulumi adds a new text before it removes the old one, so a reader can use both
    meanwhile.
    """

    token = "swarm:index:HostText"
    description = (
        "A text in a file of a host, such as an account. "
        "Other resources may add texts to the same file."
    )
    inputs = {
        "host": HOST_INPUT,
        "path": kit.Property(
            "string",
            "The file's path.",
            required=True,
            replaces=True,
        ),
        "text": kit.Property(
            "string",
            "The text, with its last line break. The host's other users can see it, "
            "so it must be no password.",
            required=True,
            replaces=True,
            secret=True,
        ),
    }

    def __init__(self, client: SwarmClientSource) -> None:
        self._client = client

    async def _run(self, host: str, *words: str) -> None:
        command = shlex.join(["sudo", *words])
        await self._client.get().hosts.run(host, command)

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Add the text, unless an interrupted run did."""
        await self._run(inputs["host"], *_make_command(inputs), inputs["text"])
        resource_id = f"{inputs['host']}:{_make_part_path(inputs)}"
        return kit.CreateResult(resource_id, {})

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Return the state, or None if the text is gone."""
        try:
            await self._run(state["host"], "test", "-e", _make_part_path(state))
        except HostUnreachable:
            raise
        except kit.ResourceError:
            return None
        inputs = {key: state[key] for key in self.inputs}
        return kit.ReadResult(resource_id, state, inputs)

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Add the text again.

        While the host did not answer, another machine may have taken its place.
        """
        return (await self.create(context, inputs)).outputs

    async def delete(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> None:
        """Remove the text. It is gone with its host."""
        try:
            await self._run(state["host"], *_make_command(state))
        except HostUnreachable as error:
            context.warn(
                f"{state['path']} on host '{state['host']}' stays as it is: {error}"
            )


def _make_part_path(inputs: Plain) -> str:
    """Return the path of the hidden file that holds this text alone."""
    folder, name = posixpath.split(inputs["path"])
    digest = hashlib.sha256(inputs["text"].encode()).hexdigest()[:16]
    # Docker's engine would read a name that ends in .crt.
    return f"{folder}/.{name}.parts/{digest}"


def _make_command(inputs: Plain) -> list[str]:
    """Return the command that removes the text; given the text, it adds it."""
    parts, name = posixpath.split(_make_part_path(inputs))
    return ["sh", "-euc", _WRITE, "sh", parts, inputs["path"], name]
