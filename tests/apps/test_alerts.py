"""The alerts of stacks/monitoring, with Prometheus's own tests."""

import re
import subprocess

from tests import checkout


def test_each_alert_is_set_off():
    subprocess.run(
        [checkout.ROOT / "azure_swarm/sandbox/images/monitoring/build"], check=True
    )
    dockerfile = (checkout.ROOT / "stacks/monitoring/Dockerfile").read_text()
    image = re.findall(r"^FROM (\S+) AS prometheus$", dockerfile, re.MULTILINE)[0]

    mount = f"--volume={checkout.ROOT}:/checkout:ro"
    promtool = [
        "docker",
        "run",
        "--rm",
        "--user=0",
        mount,
        "--entrypoint=promtool",
        image,
    ]
    subprocess.run(
        [*promtool, "test", "rules", "/checkout/tests/apps/alerts.yaml"], check=True
    )
