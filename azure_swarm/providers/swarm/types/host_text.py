"""HostText: one fragment of a file on a host, such as a user entry or a CA certificate."""

import hashlib
import posixpath
import shlex

from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport.hosts import HOST_INPUT, HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClientSource

# Each fragment is stored as a separate file in a hidden folder. The target file is the
# concatenation of all fragments, and is removed with the last fragment.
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
    """A text fragment in a file on a host, to which other resources may add fragments.

    Pulumi adds a replacement fragment before it removes the old fragment, so both are valid
    during the update.
    """

    token = "swarm:index:HostText"
    description = (
        "A text fragment in a file on a host, such as a user entry. Other resources may add "
        "fragments to the same file."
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
            "The text fragment, including its trailing newline. Other users on the host can "
            "read it, so it must not contain a plaintext password.",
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
        """Add the text fragment to the host's file, unless an interrupted run already added it."""
        await self._run(inputs["host"], *_make_command(inputs), inputs["text"])
        resource_id = f"{inputs['host']}:{_make_part_path(inputs)}"
        return kit.CreateResult(resource_id, {})

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Return the stored state, or None if the text fragment is missing on the host."""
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
        """Write the text fragment to the host again.

        The host's VM may have been replaced while the host was unreachable.
        """
        return (await self.create(context, inputs)).outputs

    async def delete(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> None:
        """Remove the text fragment from the host's file.

        An unreachable host causes only a warning, because deleting a host also deletes its
        files.
        """
        try:
            await self._run(state["host"], *_make_command(state))
        except HostUnreachable as error:
            context.warn(
                f"{state['path']} on host '{state['host']}' was left unchanged: {error}"
            )


def _make_part_path(inputs: Plain) -> str:
    """Return the path of the hidden file that stores only this text fragment."""
    folder, name = posixpath.split(inputs["path"])
    digest = hashlib.sha256(inputs["text"].encode()).hexdigest()[:16]
    # The folder's name must not end in .crt, or Docker would read it as a certificate.
    return f"{folder}/.{name}.parts/{digest}"


def _make_command(inputs: Plain) -> list[str]:
    """Return the shell command that removes a text fragment from its file.

    With the text appended as a last argument, the command adds the fragment instead.
    """
    parts, name = posixpath.split(_make_part_path(inputs))
    return ["sh", "-euc", _WRITE, "sh", parts, inputs["path"], name]
