"""The log drivers that send a service's output to a journal namespace of its host."""

from collections.abc import Iterable
from typing import Any

from azure_swarm.engine_api import views

CONTAINERS = "containers"
REQUESTS = "requests"
"""The namespace of the built-in proxies, while they log each request."""


def get_socket(namespace: str) -> str:
    """Return a namespace's syslog socket. Docker's journald driver cannot write to a namespace."""
    return f"/run/systemd/journal.{namespace}/dev-log"


def make_driver_options(namespace: str) -> dict[str, str]:
    """Return the options of Docker's syslog driver. `logs` finds a task's entries by the tag."""
    return {"syslog-address": f"unixgram://{get_socket(namespace)}", "tag": "{{.Name}}"}


def make_default_driver() -> dict[str, Any]:
    """Return the `LogDriver` of a service whose compose file configures none."""
    return {"Name": "syslog", "Options": make_driver_options(CONTAINERS)}


def has_request_log(specs: Iterable[views.ApiObject]) -> bool:
    """True if one of these ServiceSpecs logs to the namespace of requests."""
    wanted = make_driver_options(REQUESTS).items()
    return any(wanted <= views.Service(spec).log_options.items() for spec in specs)
