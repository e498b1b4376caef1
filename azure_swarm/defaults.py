"""The behaviour that the setting `defaultsVersion` selects.

A safer default that would change how a released project behaves gets a property here.
A project adopts it by raising the setting, never by an upgrade alone.
"""

import dataclasses
import decimal

SETTING = "defaultsVersion"
OLDEST = 1
"""The version of a project that does not have the setting."""
LATEST = 3
REGION = "westeurope"
"""The region of a new stack for which nothing names another."""


def normalize_region(region: object) -> str:
    """Return a region's name as in Azure's API, which also accepts `East US`; empty for None."""
    return str(region or "").replace(" ", "").lower()


def parse(setting: str | float) -> Defaults:
    """Return the defaults that the setting selects. Pulumi accepts 3, "3" and 3.0."""
    return Defaults(int(decimal.Decimal(setting)))


@dataclasses.dataclass(frozen=True)
class Defaults:
    """The defaults of one version."""

    version: int = OLDEST

    def choose_region(self, configured: str) -> str:
        """Return the region of a new stack that names none, given `azure-native:location`."""
        return configured if configured and self.follows_configured_region else REGION

    @property
    def follows_configured_region(self) -> bool:
        """True if a new stack without a `location` respects the region of azure-native."""
        return self.version >= 3

    @property
    def pins_tags(self) -> bool:
        """True if an image tag keeps its digest until the user asks for an update."""
        return self.version >= 2

    @property
    def restores_failed_updates(self) -> bool:
        """True if a service returns to its previous version when its update fails."""
        return self.version >= 2

    @property
    def starts_web_first(self) -> bool:
        """True if an update starts a stateless web service's new task before the old one stops."""
        return self.version >= 2

    @property
    def overrides_env_files(self) -> bool:
        """True if the setting `variables` overrides the entries of an `env_file`."""
        return self.version >= 2

    @property
    def refuses_untracked_values(self) -> bool:
        """True if a deployment to Azure refuses values from files that git does not track."""
        return self.version >= 2

    @property
    def compresses_user_data(self) -> bool:
        """True if the custom data of a new swarm host is compressed with gzip."""
        return self.version >= 2

    @property
    def guards_backend(self) -> bool:
        """True if the project records its backend, and a new stack there needs consent."""
        return self.version >= 2

    @property
    def prefers_backups(self) -> bool:
        """True if `restore` uses the snapshot of an update only when the user names it."""
        return self.version >= 2

    @property
    def requires_backup_check(self) -> bool:
        """True if `doctor` fails when it cannot check the backups."""
        return self.version >= 2

    @property
    def guards_branch_removal(self) -> bool:
        """True if `branch down` on Azure needs consent even without a terminal."""
        return self.version >= 2

    @property
    def alerts_on_outages(self) -> bool:
        """True if the setting `notify` creates Azure Monitor alerts for an outage."""
        return self.version >= 2

    @property
    def keeps_container_logs(self) -> bool:
        """True if the logs of a removed container stay readable on its host."""
        return self.version >= 2

    @property
    def shows_summary(self) -> bool:
        """True if `up`, `preview` and `promote` show a summary instead of Pulumi's output."""
        return self.version >= 2

    @property
    def tolerates_missing_ready_paths(self) -> bool:
        """True if a task that does not have its service's readiness path still receives traffic."""
        return self.version >= 3

    @property
    def speeds_up_rollouts(self) -> bool:
        """True if a web service probes starting tasks every second, and updates several at once."""
        return self.version >= 3

    @property
    def watches_workers(self) -> bool:
        """True if a release fails when a changed service crashes soon after its start."""
        return self.version >= 3

    @property
    def awaits_crash_recovery(self) -> bool:
        """True if the start period of a database's health check is at least ten minutes."""
        return self.version >= 3

    @property
    def keeps_deployed_files(self) -> bool:
        """True if edits of compose files and mounted files wait for the release of their code."""
        return self.version >= 3

    @property
    def hashes_only_read_files(self) -> bool:
        """True if only the files that a Dockerfile can read decide whether it is built again."""
        return self.version >= 3

    @property
    def logs_requests(self) -> bool:
        """True if the built-in proxies log and count requests, unless a setting turns that off."""
        return self.version >= 3

    @property
    def tolerates_recent_upgrades(self) -> bool:
        """True if `doctor` does not fail for a reboot that has been pending for under a week."""
        return self.version >= 3

    @property
    def shortens_log_prefixes(self) -> bool:
        """True if `logs` prints its short prefix into a pipe too, and not only on a terminal."""
        return self.version >= 3

    @property
    def keeps_hostnames(self) -> bool:
        """True if all tasks of a single-task service with a volume have the same hostname."""
        return self.version >= 3

    @property
    def resolves_container_names(self) -> bool:
        """True if a service's `container_name` is an alias on its application's own networks."""
        return self.version >= 3

    @property
    def revises_alerts(self) -> bool:
        """Whether the alert for a full data disk advises `doctor` instead of a plain `up`."""
        return self.version >= 3

    @property
    def unifies_project_name(self) -> bool:
        """True if `COMPOSE_PROJECT_NAME` is the application's name everywhere, even in `.env`."""
        return self.version >= 3
