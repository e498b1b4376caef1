"""haproxy takes every change of its configuration, however fast they follow each other."""

import pytest

from azure_swarm.sandbox import balancers, certificates, registries
from azure_swarm.sandbox.images import names
from tests import waiting
from tests.sandbox import docker


@pytest.fixture
def haproxy():
    """Yield a container that runs haproxy as the edge of a sandbox does."""
    start = f"printf '%s' \"$1\" > {balancers.CONFIG}; exec haproxy -W -db -f {balancers.CONFIG}"
    options = [
        "--detach",
        "--rm",
        "--entrypoint=sh",
        names.services_image(),
        "-euc",
        start,
        "sh",
    ]
    container = docker.check_output("run", *options, balancers.render_haproxy([]))
    try:
        probe = ("exec", container, "sh", "-c", balancers.ANSWERS)
        waiting.wait_for(
            lambda: docker.run(*probe).returncode == 0, 60, "haproxy answers"
        )
        yield container
    finally:
        docker.run("rm", "--force", container)


def test_no_change_is_missed(haproxy):
    for port in range(80, 90):
        forward = balancers.Forward(
            f"web-{port}", "127.70.1.5", port, [("worker-0", "10.80.1.5")], port
        )
        docker.check_output(
            "exec", haproxy, "sh", "-euc", balancers.render_reload([forward])
        )

        used = docker.check_output(
            "exec", haproxy, "sh", "-c", "echo 'show stat' | socat - /run/haproxy.sock"
        )
        assert f"web-{port},worker-0," in used


def test_accounts_wait_for_a_registry_whose_proxy_has_not_started(tmp_path):
    pem = b"".join(certificates.make_server_certificate(tmp_path, "127.0.0.1"))
    # The registry starts only when the script has begun.
    start = f"until [ -e /begun ]; do sleep 0.1; done\n{registries.START}"
    image = names.services_image()
    container = docker.check_output("run", "-d", "--rm", image, "sh", "-euc", start)
    shell = ("exec", "--interactive", container, "sh", "-euc")
    try:
        for path, content in registries.make_files("127.0.0.1", 443, pem).items():
            write = f"mkdir -p {registries.STATE}; cat > {path}"
            docker.check_output(*shell, write, data=content.decode())
        account = f"{registries.hash_login('pull', 'word')} pull"

        script = registries.render_accounts([account])
        docker.check_output(*shell, f"touch /begun\n{script}")

        ask = "curl -fsk --user pull:word https://127.0.0.1/v2/"
        waiting.wait_for(
            lambda: docker.run(*shell, ask).returncode == 0, 60, "the account works"
        )
    finally:
        docker.run("rm", "--force", container)
