"""The journal namespaces in which a host keeps the logs of containers after their removal.

A namespace has its own size cap and rate limit, so containers cannot evict the login records
from the system journal, and requests cannot evict the applications' logs. The namespaces are not
part of the user-data: `upkeep.py` installs them on new and running hosts alike. Each stays idle
until a service logs to it.
"""

from azure_swarm.engine_api import journal

# journald may exceed its cap by a few MB, and a flood of requests must stay below 1 GB.
_CAPS = {journal.CONTAINERS: "1G", journal.REQUESTS: "900M"}
NAMESPACES = tuple(_CAPS)

# journald deletes whole files by the age of their first entry, so a week needs eight days.
# A rate limit would apply to all containers together, because Docker sends their lines.
_SETTINGS = """\
[Journal]
Storage=persistent
SystemMaxUse={}
SystemKeepFree=2G
MaxFileSec=1day
MaxRetentionSec=8day
RateLimitIntervalSec=0
"""

# journald expires entries only while it receives new lines, so a log that has ended would stay.
# The first command starts the namespace's journald, which exits when it is idle.
_EXPIRY = """\
[Unit]
Description=Deletes the old entries of the journal namespace %i
ConditionPathExistsGlob=/var/log/journal/*.%i
[Service]
Type=oneshot
ExecStart=systemctl start systemd-journald@%i.service
ExecStart=journalctl --namespace %i --quiet --rotate --vacuum-time=8d
"""
_TIMER = """\
[Unit]
Description=Deletes the old entries of the journal namespace %i once a day
[Timer]
OnCalendar=daily
Persistent=true
"""

_SOCKETS = " ".join(f"systemd-journald@{name}.socket" for name in NAMESPACES)
_TIMERS = " ".join(f"swarm-expire-logs@{name}.timer" for name in NAMESPACES)
START = f"""\
systemctl add-wants --quiet sockets.target {_SOCKETS}
systemctl add-wants --quiet timers.target {_TIMERS}
systemctl start {_SOCKETS} {_TIMERS}"""
"""The commands that open the sockets and start the timers, now and at every boot.

systemd closes such a socket unless another unit wants it. `systemctl enable` is not enough,
because the unit has no [Install] section in older systems such as Debian 12.
"""


def list_files() -> dict[str, str]:
    """Return the settings of the namespaces, and the units that expire their entries, by path."""
    settings = {
        f"/etc/systemd/journald@{name}.conf": _SETTINGS.format(cap)
        for name, cap in _CAPS.items()
    }
    return {
        **settings,
        "/etc/systemd/system/swarm-expire-logs@.service": _EXPIRY,
        "/etc/systemd/system/swarm-expire-logs@.timer": _TIMER,
    }
