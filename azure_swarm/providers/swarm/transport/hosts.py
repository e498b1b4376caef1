"""The protocols of hosts and their engines.

`ssh_hosts.py` implements them over SSH, `tests/doubles/memory_swarm.py` in memory.

kit.ResourceError
├── EngineError      the engine answered with an error status
└── HostUnreachable  the host, or the engine on it, cannot be reached
"""

from collections.abc import Mapping
from typing import Any, Protocol

from azure_swarm.providers import kit

CONNECT_SECONDS = 15
"""How long to wait for a host that does not answer."""
GONE = 404
"""The engine's answer for an object that does not exist."""

HOST_INPUT = kit.Property("string", "The host's name.", required=True, replaces=True)
"""The input `host` of the resources that belong to one host."""
# The managers' answers while they elect a leader or one of them steps down (moby,
# swarmkit); this takes seconds. Each text is too long to be part of a name by chance:
# "minecraft" contains "raft".
_TRANSIENT = (
    "The swarm does not have a leader",
    "This node is not a swarm manager",
    "Swarm is encrypted and needs to be unlocked",
    "context deadline exceeded",
    "context canceled",
    "the client connection is closing",
    "rpc error: code = Unavailable",
    "raft: failed to process the request",
    "raft: no elected cluster leader",
    "raft: node is not yet part of a raft cluster",
    "raft: stopped",
    # Until a demoted manager has left the consensus.
    "is a member of the raft cluster",
)
# These answers are final, even if an object's name in them looks like a transient error.
_FINAL = (GONE, 409)


class EngineError(kit.ResourceError):
    """The engine refused a request, with this HTTP `status` and its own message."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status

    @property
    def is_transient(self) -> bool:
        """True if the managers will answer otherwise in a few seconds."""
        if self.status in _FINAL:
            return False
        return any(text in str(self) for text in _TRANSIENT)


class HostUnreachable(kit.NoAnswer):
    """A host cannot be reached; the text names the host and the cause."""


class Engine(Protocol):
    """One Docker engine and its API (https://docs.docker.com/engine/api/v1.41/)."""

    async def request(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, str] | None = None,
        body: Any = None,
        registry_auth: Mapping[str, str] | None = None,
    ) -> Any:
        """Send a request and return the decoded JSON, or None if the answer is empty.

        `path` has neither version nor query (`/services/create`); `registry_auth`
        becomes X-Registry-Auth. Of a stream, as from a pull, return the last message.
        Raises `EngineError` on a status of 400 or more and for a stream that ends with
        an error, `HostUnreachable` when the connection fails.
        """

    async def fetch(
        self,
        path: str,
        *,
        query: Mapping[str, str] | None = None,
    ) -> bytes:
        """Return an answer that is not JSON, such as a log. Raises as `request` does."""


class Hosts(Protocol):
    """The hosts by name. All resources of a run share one connection to each."""

    async def engine(self, host: str) -> Engine:
        """Return the engine of a host. Raises `HostUnreachable`."""

    async def run(
        self,
        host: str,
        command: str,
        *,
        seconds: float = 60,
        stdin: str | None = None,
    ) -> str:
        """Run a shell command as the operator's user and return its output.

        Secrets belong into `stdin`: other users see a command, and sudo logs it.

        Raises `kit.ResourceError` with the command's error text if it fails,
        `HostUnreachable` if the connection fails or the command takes longer than
        `seconds`.
        """

    async def disconnect(self, host: str) -> None:
        """Close the connection.

        The next use logs in again, and so has the user's present groups.
        """
