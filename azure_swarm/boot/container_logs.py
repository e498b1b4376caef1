"""The journal namespace in which a host keeps the logs of containers after their removal.

A namespace has its own size cap and rate limit, so containers cannot evict the login
records from the system journal. It is not part of the user-data: `upkeep.py` installs it
on new and running hosts alike. It stays idle until a service logs to it.
"""

NAMESPACE = "containers"
SOCKET = f"/run/systemd/journal.{NAMESPACE}/dev-log"
"""The namespace's syslog socket. Docker's journald driver cannot write to a namespace."""

# journald deletes whole files by the age of their first entry, so a week needs eight days.
# A rate limit would apply to all containers together, because Docker sends their lines.
_SETTINGS = """\
[Journal]
Storage=persistent
SystemMaxUse=1G
SystemKeepFree=2G
MaxFileSec=1day
MaxRetentionSec=8day
RateLimitIntervalSec=0
"""

_UNIT = f"systemd-journald@{NAMESPACE}.socket"
START = f"systemctl add-wants --quiet sockets.target {_UNIT}\nsystemctl start {_UNIT}"
"""The commands that open the socket, now and at every boot.

systemd closes this socket unless another unit wants it. `systemctl enable` is not enough,
because the unit has no [Install] section in older systems such as Debian 12.
"""


def list_files() -> dict[str, str]:
    """Return the namespace's settings, by path."""
    return {f"/etc/systemd/journald@{NAMESPACE}.conf": _SETTINGS}
