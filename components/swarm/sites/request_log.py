"""Makes the built-in proxies log and count each request (docs/adr/logs.md)."""

import contextlib
import re
import subprocess
from typing import Any

from azure_swarm import sites, wording
from azure_swarm.engine_api import journal

_DRIVER_OPTIONS = {
    **journal.make_driver_options(journal.REQUESTS),
    # If the journal is slow, Docker drops lines instead of stalling the requests.
    "mode": "non-blocking",
    "max-buffer-size": "4m",
    # Docker's own copy serves `logs --follow` and `doctor`. It is small, since it never expires.
    "cache-max-size": "1m",
    "cache-max-file": "2",
    "cache-compress": "false",
}
# Logging allocates memory for each request. Rarer garbage collection regains that CPU time for
# about 20 MB, and the limit keeps a large heap within the proxy's 1 GiB.
_ENVIRONMENT = ("GOGC=300", "GOMEMLIMIT=750MiB")
_FIELDS = (
    "ClientHost",
    "DownstreamStatus",
    "Duration",
    "RequestHost",
    "RequestMethod",
    "RouterName",
    "ServiceAddr",
)
# The option `queryParameters` is in the tag 3.7.2, but that release was cancelled.
_DROPS_QUERIES = (3, 7, 3)
_BUCKET_SECONDS = [0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]
_VERSION_SECONDS = 30


def configure(traefik: dict[str, Any], version: str) -> None:
    """Add the access log and the metrics to the static configuration of a version of Traefik."""
    names = dict.fromkeys(_FIELDS, "keep")
    fields = {"defaultMode": "drop", "names": names, "headers": {"defaultMode": "drop"}}
    if can_log_paths(version):
        names["RequestPath"] = "keep"
        fields["queryParameters"] = {"defaultMode": "drop"}
    traefik["accessLog"] = {"format": "json", "fields": fields}

    entry_points = traefik["entryPoints"]
    entry_points["held"]["observability"] = {"accessLogs": False, "metrics": False}
    # Only root on the host can read this address, which azure_swarm/boot/files/metrics.sh does.
    entry_points["metrics"] = {"address": f"127.0.0.1:{sites.METRICS_PORT}"}
    prometheus = {
        "entryPoint": "metrics",
        "addEntryPointsLabels": False,
        "addRoutersLabels": True,
        "addServicesLabels": False,
        "buckets": _BUCKET_SECONDS,
    }
    traefik["metrics"] = {"prometheus": prometheus}


def can_log_paths(version: str) -> bool:
    """True if a version of Traefik can log a request's path without its query string."""
    return tuple(map(int, version.split("."))) >= _DROPS_QUERIES


def read_local_version(version: str) -> str:
    """Return the version of Traefik in this machine's image, or `version` without that image.

    In the sandbox, an image with an older Traefik may stand in for the official image.
    """
    command = ["docker", "run", "--rm", "--pull=never", "--network=none"]
    command += [f"traefik:v{version}", "version"]
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        output = subprocess.run(
            command, capture_output=True, check=True, timeout=_VERSION_SECONDS
        ).stdout.decode()
        if found := re.search(r"^Version:\s+v?(\d+\.\d+\.\d+)", output, re.MULTILINE):
            return found[1]
    return version


def explain_missing_paths(version: str, configured: str) -> str:
    """Say why the request log of a version of Traefik has no paths, and how to get them."""
    remedy = f"set {wording.spell('traefikVersion')} to 3.7.3 or later"
    if version != configured:
        remedy = f"get the official image with 'docker pull traefik:v{configured}'"
    return (
        f"The request log has no paths, because Traefik {version} cannot omit their query "
        f"strings, which may contain tokens. To log paths, {remedy}."
    )


def prepare_service(proxy: dict[str, Any]) -> None:
    """Edit the proxies' ServiceSpec, so that their output goes to the journal of requests."""
    task = proxy["TaskTemplate"]
    task["LogDriver"] = {"Name": "syslog", "Options": dict(_DRIVER_OPTIONS)}
    task["ContainerSpec"]["Env"] = list(_ENVIRONMENT)
