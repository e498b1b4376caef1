"""Words the planner's reasons as warnings and refusals, with the command that helps."""

import collections
from collections.abc import Iterable, Mapping, Sequence

from azure_swarm import hints
from azure_swarm.engine_api import one_off_jobs
from azure_swarm.releases import holds, record, updates
from azure_swarm.releases.plans import Candidate, Plan, Reason

_TEXTS = {
    # `explain_rollbacks` covers all such services at once.
    Reason.ROLLBACK_CONTINUES: "",
    Reason.ROLLBACK_UNFINISHED: (
        "Service '{name}' keeps its image, so its rollback is unfinished. To deploy a complete "
        "release, run '{deploy}'."
    ),
    Reason.PORT_KEPT: (
        "Service '{name}' keeps its backend port, because its code may be older than its compose "
        "file. The port changes when '{release}' deploys the matching code."
    ),
    Reason.WORKING_VALUES: "Service '{name}' is recreated with its last working {subject}.",
    Reason.UNTESTED_VALUES: (
        "Service '{name}' keeps its image, but gets values that may belong to the failed update: "
        "{subject}."
    ),
    Reason.NO_IMAGE_TO_KEEP: (
        "Service '{name}' has no running image to keep, and {keep_images} builds nothing. For a "
        "repair, leave this service out of the compose file. To release your checkout, deploy "
        "without that option."
    ),
    Reason.NOT_IN_PROMOTION: (
        "Service '{subject}' has no image in the promoted release {promotion.release} of stack "
        "{promotion.stack}. Promote a release that has this service, or deploy from a commit that "
        "does not have it."
    ),
    Reason.PROMOTION_UNFINISHED: (
        "Service '{name}' has no running image to keep, because its deployment did not finish. "
        "Run '{deploy}', or deploy from a commit that does not have this service."
    ),
    Reason.NEEDED_BY_NEW_SERVICE: (
        "Service '{subject}' would start without the job '{name}', which does not run in this "
        "update. For a repair, leave that service out of the compose file."
    ),
    Reason.STATE_OUTDATED: (
        "Service '{subject}' is rolled back, but the state does not have its running image. Run "
        "'{refresh}', and repeat this update."
    ),
}
_FIX = "this update has a fix for its source: new code, or an edit of a restored value"
_ANY_FIX = "its application has changed, or has no other service that is rolled back"
_SUSPENSIONS = {
    Reason.STILL_SUSPENDED: "it has no replicas now, and this update keeps the images",
    Reason.MAY_HAVE_RUN_NEWER: "an unfinished update may have run an unreleased version of it",
}


class Explainer:
    """Explains the plans of one application."""

    def __init__(
        self, update: updates.Update, plans: Mapping[str, Plan], commands: hints.Hints
    ) -> None:
        self._update = update
        self._stored = update.record
        self._holds = {name: plan.hold for name, plan in plans.items() if plan.hold}
        self._commands = commands

    def explain(self, service: Candidate, reason: Reason, subject: str) -> str:
        """Return the message for one reason of a service's plan; empty if it needs none."""
        name = service.name
        if reason in _SUSPENSIONS:
            return self._explain_suspension(service, _SUSPENSIONS[reason])
        if reason is Reason.ROLLBACK_ENDS:
            is_any = holds.ends_with_any_fix({name: self._stored.holds[name]})
            cause = _ANY_FIX if is_any else _FIX
            return f"The rollback of service '{name}' ends, because {cause}."
        if reason is Reason.NEEDS_ROLLED_BACK_JOB:
            return (
                f"Service '{name}' would get a new image without '{subject}', which it depends "
                f"on, and which is rolled back. Fix or revert that job. {self._advise(subject)}"
            )

        promotion = self._stored.promotion
        deploy = self._stored.suggest_deployment(self._commands)
        release = deploy
        if promotion and promotion.is_complete:
            release = self._commands.promote(promotion.stack)
        return _TEXTS[reason].format(
            name=name,
            subject=subject,
            promotion=promotion,
            deploy=deploy,
            release=release,
            refresh=self._commands.make("refresh"),
            keep_images=self._commands.option("KEEP_IMAGES", True),
        )

    def _explain_suspension(self, job: Candidate, cause: str) -> str:
        if one_off_jobs.has_no_replicas(job.spec):
            return ""
        if job.spec.is_on_every_node:
            return f"Job '{job.name}' is global, so it cannot get zero replicas, although {cause}."
        release = self._stored.promotion.release if self._stored.promotion else 0
        application = self._update.request.application
        command = self._stored.suggest_deployment(self._commands, release, application)
        return (
            f"Job '{job.name}' gets zero replicas, because {cause}. To run the job, run "
            f"'{command}'. First check that the version that this command deploys is not older "
            "than your data."
        )

    def explain_rollbacks(self, services: Iterable[Candidate]) -> list[str]:
        """Return one warning for each rollback that continues for some of these services."""
        by_rollback = collections.defaultdict(list)
        for service in services:
            hold = self._holds[service.name]
            by_rollback[hold.release, hold.is_retriable].append(service)
        return [self._explain_rollback(by_rollback[key]) for key in sorted(by_rollback)]

    def _explain_rollback(self, services: Sequence[Candidate]) -> str:
        names = sorted(service.name for service in services)
        hold = self._holds[names[0]]
        application = record.get_application(names[0])
        end = "its source changes" if len(names) == 1 else "their source changes"
        if hold.is_retriable:
            end = "the failed update is repeated"
        elif not (
            self._update.keeps_images or any(one.version.source for one in services)
        ):
            end = "you lift the rollback"
        elif self._update.releases_nothing:
            end = "you release a fix"
        text = (
            f"Application '{application}' stays rolled back to release {hold.release} in "
            f"{', '.join(names)}, until {end}."
        )

        restored = self._stored.get_restored(hold)
        for service in sorted(services, key=lambda one: one.name):
            is_suspended = self._holds[service.name].is_suspended
            if is_suspended and not service.spec.is_on_every_node:
                text += f" Job '{service.name}' does not run."
            elif not is_suspended and service.name not in restored:
                text += (
                    f" Service '{service.name}' is newer, and gets the code of that release. "
                    "If it cannot run on that code, set its replicas to 0 until then."
                )
        return f"{text} {self._advise(*names)}"

    def _advise(self, name: str, *others: str) -> str:
        """Return a sentence on how to deploy the version that a rollback of services rejects."""
        if self._holds[name].is_retriable:
            retry = self._stored.suggest_deployment(self._commands)
            return f"To retry it, run '{retry}'."
        application = record.get_application(name)
        names = {name, *others}
        held = record.select(self._stored.holds, application).keys()
        command = self._commands.make("rollback", LIFT=True, APPLICATION=application)
        # This update may extend the hold, and rename the service that has it on record.
        if names < held or (names == held and not others):
            listed = ",".join(sorted(names))
            command = self._commands.make("rollback", LIFT=True, SERVICE=listed)
        return f"To deploy the rejected version anyway, first run '{command}'."
