"""Certificates for tests: a bundle that loads fast, and those of a swarm that expired."""

import datetime
import pathlib
import shutil
from collections.abc import Callable, Sequence

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from azure_swarm.sandbox import certificates
from tests import waiting

Run = Callable[..., str]
"""Runs a command on a host: the host's name, then the words."""

_FOLDER = "/var/lib/docker/swarm/certificates"
_ROTATE = "docker swarm ca --rotate --quiet --ca-cert /run/ca.pem --ca-key /run/ca.key"
_DAY = datetime.timedelta(days=1)


def trust_only_sandbox(folder: pathlib.Path) -> None:
    """Write the bundle of the sandbox in this folder without the system's authorities.

    Each connection to the stand-in for Azure would load those: 50 ms or more.
    """
    bundle = certificates.ensure_bundle(folder / "ca")
    shutil.copy(folder / "ca/ca.pem", bundle)


def expire(hosts: Sequence[str], run: Run) -> None:
    """Give nodes certificates that expired yesterday.

    The first is a manager. Engines notice when they restart.
    """
    # The swarm keeps the key of its own authority to itself, so it gets another authority.
    key = ec.generate_private_key(ec.SECP256R1())
    now = datetime.datetime.now(datetime.UTC)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "swarm-ca")])
    root = x509.CertificateBuilder(
        name, name, key.public_key(), 1, now - 400 * _DAY, now + 400 * _DAY
    )
    authority = _sign(
        root.add_extension(
            x509.BasicConstraints(ca=True, path_length=None), critical=True
        ),
        key,
    )
    formats = (
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        serialization.NoEncryption(),
    )
    _write(run, hosts[0], "/run/ca.pem", authority)
    _write(run, hosts[0], "/run/ca.key", key.private_bytes(*formats).decode())
    run(hosts[0], *_ROTATE.split())
    waiting.wait_for(
        lambda: (
            {run(host, "cat", f"{_FOLDER}/swarm-root-ca.crt") for host in hosts}
            == {authority}
        ),
        60,
        "all nodes trust the new authority",
    )
    for host in hosts:
        old = x509.load_pem_x509_certificates(
            run(host, "cat", f"{_FOLDER}/swarm-node.crt").encode()
        )[0]
        builder = x509.CertificateBuilder(
            name, old.subject, old.public_key(), 2, now - 90 * _DAY, now - _DAY
        )
        for extension in old.extensions:
            builder = builder.add_extension(extension.value, extension.critical)
        _write(run, host, f"{_FOLDER}/swarm-node.crt", _sign(builder, key))


def _sign(builder: x509.CertificateBuilder, key: ec.EllipticCurvePrivateKey) -> str:
    return (
        builder.sign(key, hashes.SHA256())
        .public_bytes(serialization.Encoding.PEM)
        .decode()
    )


def _write(run: Run, host: str, path: str, text: str) -> None:
    run(host, "sh", "-c", f'printf %s "$1" >{path}', "sh", text)
