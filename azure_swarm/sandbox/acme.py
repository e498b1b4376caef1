"""The container that stands in for Let's Encrypt: pebble and a name server; pure.

Every name resolves to one load balancer, and pebble validates through its real ports.
pebble makes a new root whenever it starts, so the container itself adds each root to a
file of the sandbox.
"""

import json
import re
from collections.abc import Sequence

from azure_swarm.providers import kit
from azure_swarm.sandbox import balancers, home

# The authority runs while a load balancer forwards both.
HTTP_PORT = 80
HTTPS_PORT = 443
CERTIFICATE = "/run/sandbox/tls.pem"
ROOTS = "/var/lib/sandbox/sites.pem"
_CONFIG = "/run/sandbox/pebble.json"
_READY = "/run/sandbox/ready"
# The command that succeeds once both programs answer, and the root is in `ROOTS`.
ANSWERS = f"test -e {_READY}"

_NAMES_PORT = 30_053
# Each program has a second server, for those who manage it.
_NAMES_MANAGEMENT_PORT = 30_054
_MANAGEMENT_PORT = 30_444
_DEFAULT_SECONDS = 90 * 24 * 3600


def own_address(balancer: str) -> str:
    """Return where the container listens: an address of the block that no resource gets."""
    block, _, _ = balancer.rpartition(".")
    return f"{block}.2"


def read_lifetime(text: str) -> int:
    """Return the seconds that certificates last, given SANDBOX_CERTIFICATE_SECONDS."""
    if not text:
        return _DEFAULT_SECONDS
    if not re.fullmatch("[1-9][0-9]{0,8}", text):
        raise kit.ResourceError(
            "SANDBOX_CERTIFICATE_SECONDS must be a whole number from 1 to 999999999, "
            "such as 90."
        )
    return int(text)


def render_start(served: Sequence[str], seconds: int) -> str:
    """Return the container's command, for the addresses of these load balancers.

    With several, nobody knows which one a name leads to, so pebble validates nothing.
    """
    balancer, *others = served
    address = own_address(balancer)
    names = f"{address}:{_NAMES_PORT}"
    names_management = f"{address}:{_NAMES_MANAGEMENT_PORT}"
    management = f"{address}:{_MANAGEMENT_PORT}"
    config = {
        "listenAddress": f"{address}:{balancers.listen_port(home.ACME_PORT)}",
        "managementListenAddress": management,
        "certificate": CERTIFICATE,
        "privateKey": CERTIFICATE,
        "httpPort": HTTP_PORT,
        "tlsPort": HTTPS_PORT,
        "certificateValidityPeriod": seconds,
    }
    # Left to itself, the name server also answers challenges, on every address.
    return f"""\
echo '{json.dumps({"pebble": config})}' >{_CONFIG}
pebble-challtestsrv -dns01 {names} -defaultIPv4 {balancer} -defaultIPv6 '' \
    -management {names_management} -http01 '' -https01 '' -tlsalpn01 '' -doh '' &
{{
    until curl -fsk https://{management}/roots/0 >>{ROOTS}; do sleep 0.1; done
    until curl -s -o /dev/null {names_management}; do sleep 0.1; done
    touch {_READY}
}} &
export PEBBLE_VA_ALWAYS_VALID={1 if others else 0}
exec pebble -config {_CONFIG} -dnsserver {names}
"""
