"""The container of a registry: Debian's docker-registry behind haproxy; pure.

haproxy knows the accounts, because docker-registry cannot tell who may push and knows
one password per account, while Azure's tokens have two. haproxy compares a hash of the
login that a request carries. A password has 256 random bits, so its hash needs no salt.
"""

import base64
import hashlib
from collections.abc import Iterable, Mapping

STATE = "/run/sandbox"
_PROXY = f"haproxy -D -p {STATE}/proxy.pid -f {STATE}/proxy.cfg"
# The proxy runs in the background. If the registry ends, so does the container, and
# Docker starts it again.
START = f"umask 077\n{_PROXY}\nexec docker-registry serve {STATE}/config.yml"
# The command that succeeds once the registry answers; the proxy starts before it.
ANSWERS = (
    f"curl --silent --output /dev/null --unix-socket {STATE}/registry.sock "
    "http://registry/v2/"
)
_START_SECONDS = 60
_REGISTRY_CONFIG = f"""\
version: 0.1
log: {{level: warn}}
storage: {{filesystem: {{rootdirectory: /var/lib/registry}}, delete: {{enabled: true}}}}
http: {{addr: {STATE}/registry.sock, net: unix}}
"""
_PROXY_CONFIG = """\
global
  log stdout format raw local0 notice
  fd-hard-limit 16000
defaults
  mode http
  timeout connect 5s
  timeout client 4m
  timeout server 4m
frontend clients
  bind %(address)s:%(port)d ssl crt %(state)s/tls.pem
  http-request set-var(txn.opens) str(opens),map_str(%(state)s/accounts,0)
  http-request deny deny_status 403 if { date,sub(txn.opens) lt 0 }
  http-request set-var(txn.may) req.hdr(authorization),sha2(256),hex,map_str(%(state)s/accounts)
  http-request auth realm sandbox unless { var(txn.may) -m found }
  http-request deny deny_status 403 unless METH_GET or { var(txn.may) -m beg push }
  http-request deny deny_status 403 if METH_DELETE !{ var(txn.may) -m end delete }
  http-request set-header X-Forwarded-Proto https
  # Docker 20.10 tries a login again over HTTP if a refusal lacks this.
  http-after-response set-header Docker-Distribution-Api-Version registry/2.0
  default_backend images
backend images
  server it unix@%(state)s/registry.sock
"""


def make_files(address: str, port: int, certificate: bytes) -> dict[str, bytes]:
    """Return the files of a registry without accounts. `certificate` includes its key."""
    proxy = _PROXY_CONFIG % {"address": address, "port": port, "state": STATE}
    return {
        f"{STATE}/tls.pem": certificate,
        f"{STATE}/accounts": b"",
        f"{STATE}/proxy.cfg": proxy.encode(),
        f"{STATE}/config.yml": _REGISTRY_CONFIG.encode(),
    }


def hash_login(username: str, password: str) -> str:
    """Return the hash of the header with which a client logs in."""
    login = base64.b64encode(f"{username}:{password}".encode())
    header = b"Basic " + login
    return hashlib.sha256(header).hexdigest().upper()


def list_accounts(
    passwords: Mapping[str, Mapping[str, str]],
    actions: Iterable[str],
) -> list[str]:
    """List the lines for the passwords of a token, whose scope map has `actions`."""
    rights = {action.rpartition("/")[2] for action in actions}
    if "write" not in rights:
        may = "pull"
    elif "delete" in rights:
        may = "push-and-delete"
    else:
        may = "push"
    return [f"{password['hash']} {may}" for password in passwords.values()]


def render_accounts(lines: Iterable[str], opens: int = 0) -> str:
    """Return the shell script that lets in these accounts and no others.

    Open connections go on. Until the time `opens`, the firewall lets nobody in.
    The container may have just started, so the script first waits for its proxy.
    """
    content = f"opens {opens}\n"
    content += "".join(f"{line}\n" for line in sorted(lines))
    return (
        f"timeout {_START_SECONDS} sh -c 'until {ANSWERS}; do sleep 0.1; done'\n"
        f"umask 077; cd {STATE}\ncat > accounts.new <<'ACCOUNTS'\n{content}ACCOUNTS\n"
        "if ! cmp -s accounts.new accounts; then\n"
        f'mv accounts.new accounts\n{_PROXY} -sf "$(cat proxy.pid)"\nfi\n'
    )
