"""The inputs and the result of the planner, in the terms of docs/adr/releases.md."""

import dataclasses
import enum
from collections.abc import Collection, Mapping

from azure_swarm.engine_api import Service
from azure_swarm.releases import record, versions


class Supply(enum.Enum):
    """Where the image that a service requests comes from."""

    BUILD = "build"
    COPY = "copy"
    """Another stack has built it."""
    PULL = "pull"


@dataclasses.dataclass(frozen=True)
class Candidate:
    """A service as the compose files or a promotion request it, and as it is deployed."""

    name: str
    spec: Service
    version: versions.Version
    """The requested version. Its source is empty if this update does not choose the image."""
    supply: Supply
    group: str
    """Equal for services with the same build inputs or image tag."""
    image_owner: str
    """The service itself, unless it has no `build` and names the `image` that another builds."""
    deployed: Service
    """Its spec in the previous state, which is empty if it is new or lost."""
    needs: Collection[str] = ()
    """The services in its `depends_on`."""
    follows_tag: bool = False
    """Whether this update gives the image's tag its current digest."""
    is_reusable: bool = False
    """Whether an earlier image of the same source may run instead of a new build or copy."""
    unrecorded: str = ""
    """A running image of the requested source that the release record does not have."""

    @property
    def is_built(self) -> bool:
        """True if the image comes from a `build` section, in this stack or another one."""
        return self.supply is not Supply.PULL


class State(enum.Enum):
    """Which code a service runs after an update."""

    REQUESTED = "requested"
    """The code of the checkout, or of the release that is being promoted."""
    OLDER = "older"
    """Promoted code that may be older than the compose files."""
    KEPT = "kept"
    """The code that it runs now."""
    ROLLED_BACK = "rolled back"
    """The code that a rollback has restored."""


class Reason(enum.Enum):
    """Why a service differs from its compose file, or why the update is refused."""

    ROLLBACK_CONTINUES = enum.auto()
    ROLLBACK_ENDS = enum.auto()
    ROLLBACK_UNFINISHED = enum.auto()
    PORT_KEPT = enum.auto()
    WORKING_VALUES = enum.auto()
    UNTESTED_VALUES = enum.auto()
    STILL_SUSPENDED = enum.auto()
    MAY_HAVE_RUN_NEWER = enum.auto()
    # The following reasons refuse the update.
    NO_IMAGE_TO_KEEP = enum.auto()
    NOT_IN_PROMOTION = enum.auto()
    PROMOTION_UNFINISHED = enum.auto()
    NEEDS_ROLLED_BACK_JOB = enum.auto()
    NEEDED_BY_NEW_SERVICE = enum.auto()
    STATE_OUTDATED = enum.auto()

    @property
    def is_refusal(self) -> bool:
        """True if the update must stop."""
        return bool(self.value >= Reason.NO_IMAGE_TO_KEEP.value)


Tags = Mapping[str, Collection[str]]
"""The services whose moved tag ends a rollback, each with its rejected digests."""
Reasons = dict[Reason, str]
"""Each reason with the service or the values that it refers to, if any."""


@dataclasses.dataclass(frozen=True)
class Questions:
    """What must be looked up during the update, before a service's plan is final."""

    running: str = ""
    """The service whose image, and whose failed run, the swarm must report."""
    job_versions: bool = False
    """Whether to read a job's versions, because an unfinished update may have run a newer one."""
    waiting: str = ""
    """A new service that must not start if this job is suspended."""
    tags: Tags = dataclasses.field(default_factory=dict)


@dataclasses.dataclass(frozen=True)
class Answers:
    """The answers to `Questions`."""

    image: str = ""
    """The running image, or that of a job's last success; empty if the swarm does not know."""
    failed_image: str | None = None
    """The image of a job's last run if that has failed; None if the swarm does not know."""
    deployed: versions.Version | None = None
    """A job's version in the previous state."""
    requested: versions.Version | None = None
    """A job's requested version, with its secret values filled in."""
    digests: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The current digest of each service's tag; empty if the registry does not respond."""


@dataclasses.dataclass(frozen=True)
class Plan:
    """What one service runs, and why."""

    state: State
    image: str
    """The image that replaces the requested image, if any."""
    values: versions.Parts
    """The commands, variables, configs and backend port that replace the requested ones."""
    is_suspended: bool
    """Whether it is a job that gets zero replicas. All other services get the requested number."""
    reasons: Reasons
    hold: record.Hold | None
    """The rollback that continues after this update."""
    has_older_code: bool
    """Whether it keeps code that has worked, but may be older than its compose file."""
    reusable: str
    """An earlier image of the requested source."""
    questions: Questions

    @property
    def port(self) -> str:
        """The backend port that replaces the requested port, if any."""
        return str(self.values.get(versions.BACKEND_PORT, ""))
