"""The release record and the request with which one update of a cluster starts."""

import dataclasses
from collections.abc import Collection

from azure_swarm.engine_api import Service, one_off_jobs
from azure_swarm.releases import requests
from azure_swarm.releases.record import Promotion, Record


@dataclasses.dataclass(frozen=True)
class Update:
    """What one `up` or `promote` of a cluster knows before it reads any compose file."""

    record: Record
    """The stored record, with the promotion that this update deploys."""
    request: requests.Request = dataclasses.field(default_factory=requests.Request)
    ended_promotion: Promotion | None = None
    """The promotion that `up --build` ends if it succeeds. The command has marked it incomplete."""
    copies_images: bool = False
    """Whether the settings may replace a build with another stack's image."""
    included: Collection[str] = ()
    """The applications of this cluster that `up APPLICATION` deploys."""

    def skips(self, application: str) -> bool:
        """True if `up APPLICATION` leaves an application alone."""
        return bool(self.request.application) and application not in self.included

    @property
    def keeps_images(self) -> bool:
        """True if services keep their running images: on request, or after a failed promotion."""
        promotion = self.record.promotion
        if promotion and not promotion.is_complete and not self.request.promotion:
            return True
        return self.request.keep_images

    @property
    def was_promoted(self) -> bool:
        """True if built images come from an earlier promotion, whatever code the checkout has."""
        return bool(self.record.promotion and not self.request.promotion)

    @property
    def releases_nothing(self) -> bool:
        """True if neither the checkout's code is requested, nor its files with `--use-checkout`."""
        keeps_code = self.request.keep_images or self.was_promoted
        return keeps_code and not self.request.use_checkout

    @property
    def builds_checkout(self) -> bool:
        """True if every build that a service requests is a build of this checkout."""
        return not (self.copies_images or self.record.promotion)

    def may_override(self, name: str) -> bool:
        """True if a service may be kept or rolled back, and so not get its requested image."""
        return self.keeps_images or name in self.record.holds

    def find_kept(self, name: str, deployed: Service) -> str:
        """Return the image that a service would keep; empty unless this update keeps the images.

        `deployed` is its spec in the previous state, which is empty if it is new or lost.
        """
        if not self.keeps_images:
            return ""
        # The swarm no longer shows a job's failure once its tasks are gone with their node.
        is_failed_job = (
            one_off_jobs.is_declared(deployed) and name in self.record.failed
        )
        working = self.record.find_working(name)
        if working and (is_failed_job or not deployed.image):
            return working.image
        return deployed.image


def begin(stored: Record, request: requests.Request) -> Update:
    """Return the update that a request starts. `promote` and `--build` replace the promotion."""
    if not (request.promotion or request.build):
        return Update(stored, request)
    changed = stored.copy()
    changed.promotion = request.promotion
    changed.allow_retry()
    return Update(changed, request, stored.promotion if request.build else None)
