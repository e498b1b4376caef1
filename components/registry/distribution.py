"""Ports, container spec and configuration of Distribution, the self-hosted registry server."""

import hashlib
from collections.abc import Mapping
from typing import Any

import pulumi

from azure_swarm.components.registry import image_store

PULL_PORT = 443
PUSH_PORT = 5000
# The official image, with the same program for every architecture.
_IMAGE = (
    "registry:3.1.2@"
    "sha256:852b3e4d378c426dda6b318fe9d9bfe8e92a0eccb9926671ec3d3ea17a196696"
)
_FOLDER = "/etc/distribution"
# The host's trusted CA certificates. On Flatcar, the first folder contains only symlinks
# into the second.
_AUTHORITIES = ("/etc/ssl/certs", "/usr/share/ca-certificates")
# The host folder for htpasswd files. The registry reloads them whenever they change.
ACCOUNTS = "/var/lib/azure-swarm/registry"
# On Sundays, this script makes the registry read-only for half an hour and runs garbage
# collection, which could otherwise delete the layers of a concurrent push. The window is
# fixed, however long the collection takes: during a host replacement, the registry on the
# other host must reject pushes too. The arguments are the normal configuration and the
# read-only configuration.
SERVE = """\
mode= server= week=
trap 'kill $server; wait $server || true; exit' TERM
while :; do
    case $(date -u +%u%H%M) in 703[0-2]?) wanted=$2 ;; *) wanted=$1 ;; esac
    if [ "$mode" != "$wanted" ]; then
        [ -z "$mode" ] || { kill $server; wait $server || true; }
        mode=$wanted
        registry serve "$mode" &
        server=$!
    fi
    kill -0 $server
    # Late enough for uploads that were running, and early enough to end in time.
    case $(date -u +%u%H%M) in 7030[2-4])
        if [ "$week" != "$(date -u +%V)" ]; then
            week=$(date -u +%V)
            timeout 1440 registry garbage-collect --quiet "$mode" || true
        fi ;;
    esac
    sleep 5
done
"""
_SERVE_HOSTS = 'exec registry serve "$1"'
# The Engine API accepts files only as archives, so the container writes its files from
# environment variables.
_WRITE = f"""\
umask 077
mkdir -p {_FOLDER}
cd {_FOLDER}
printf '%s\\n' "$CONFIG" >CONFIG
printf '%s\\n' "$CLEANING" >CLEANING
printf '%s\\n' "$CERTIFICATE" >CERTIFICATE
printf '%s\\n' "$KEY" >KEY
"""
# A port range on the operator's machine that is not used for ephemeral ports.
_FIRST_PORT = 20_000
_PORTS = 10_000


def choose_push_address(environment: str) -> str:
    """Return the localhost address for image pushes, with a port derived from `environment`."""
    number = int(hashlib.sha256(environment.encode()).hexdigest(), 16)
    return f"127.0.0.1:{_FIRST_PORT + number % _PORTS}"


def make_spec(
    store: image_store.ImageStore,
    account: str,
    tls: Mapping[str, pulumi.Output[str]],
) -> dict[str, Any]:
    """Return the spec of the registry container for the pull user or the push user.

    If `tls` is given, the registry is read-only and serves the swarm's hosts.
    """
    for_hosts = bool(tls)
    driver = store.make_driver_config()

    def configure(*, read_only: bool) -> pulumi.Output[str]:
        config = make_config(driver, account, for_hosts=for_hosts, read_only=read_only)
        return pulumi.Output.json_dumps(config)

    files: dict[str, pulumi.Input[str]] = {"CERTIFICATE": "", "KEY": "", **tls}
    files["CONFIG"] = configure(read_only=for_hosts)
    files["CLEANING"] = configure(read_only=True)
    script = _WRITE + (_SERVE_HOSTS if for_hosts else SERVE)
    folders = [*_AUTHORITIES, ACCOUNTS]
    return {
        "Image": _IMAGE,
        "Entrypoint": ["sh", "-euc", script, "sh", "CONFIG", "CLEANING"],
        "Env": [
            pulumi.Output.concat("AZURE_CLIENT_ID=", store.client_id),
            "OTEL_TRACES_EXPORTER=none",
            *(pulumi.Output.concat(key, "=", text) for key, text in files.items()),
        ],
        "HostConfig": {
            "Binds": [f"{folder}:{folder}:ro" for folder in folders],
            # Only containers on the host network can reach the metadata service, which
            # issues tokens for the managed identity.
            "NetworkMode": "host",
            "RestartPolicy": {"Name": "always"},
        },
    }


def make_config(
    driver: pulumi.Input[Mapping[str, Any]],
    account: str,
    *,
    for_hosts: bool,
    read_only: bool,
) -> dict[str, Any]:
    """Return a registry's configuration.

    https://distribution.github.io/distribution/about/configuration
    """
    # The drain timeout gives running uploads time to finish at shutdown.
    http: dict[str, Any] = {"addr": f"127.0.0.1:{PUSH_PORT}", "draintimeout": "60s"}
    if for_hosts:
        http = {
            "addr": f":{PULL_PORT}",
            "tls": {"certificate": f"{_FOLDER}/CERTIFICATE", "key": f"{_FOLDER}/KEY"},
        }
    return {
        "version": "0.1",
        "log": {"level": "warn", "accesslog": {"disabled": True}},
        "storage": {
            "azure": driver,
            "delete": {"enabled": True},
            # Without redirects, hosts do not need access to the storage account.
            "redirect": {"disable": True},
            "maintenance": {"readonly": {"enabled": read_only}},
        },
        "auth": {"htpasswd": {"realm": "registry", "path": f"{ACCOUNTS}/{account}"}},
        "http": http,
    }
