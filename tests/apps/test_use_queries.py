"""What `fit` asks Prometheus, with Prometheus's own tests."""

import re
import subprocess

import yaml

from azure_swarm.operate.fit import measurement
from tests import checkout

CPUS = "azure_swarm_task_cpus"
MEMORY = "azure_swarm_task_memory_bytes"
# A value every 5 minutes for 15 days: `1x287` is a day of 1.
SERIES = {
    # The first day is too old, and a peak of 2% of the time does not count. But for 10%
    # of the time, the task on host b is the busiest.
    f'{CPUS}{{service="web",instance="a"}}': "9x287 0.25x1999 4x79 0.25x1952",
    f'{CPUS}{{service="web",instance="b"}}': "_x3000 0.5x399",
    f'{MEMORY}{{service="web",instance="a"}}': "900x287 100x4032",
    f'{MEMORY}{{service="web",instance="b"}}': "_x3000 100x99 700 100x298",
    # Services with a longer name are others.
    f'{CPUS}{{service="web2",instance="a"}}': "1x4320",
    f'{MEMORY}{{service="web2",instance="a"}}': "1x4320",
    f'{CPUS}{{service="new",instance="a"}}': "_x4309 2x11",
    f'{MEMORY}{{service="new",instance="a"}}': "_x4309 50x11",
}
ANSWERS = [
    {"web": 0.5, "new": 2},
    {"web": 700, "new": 50},
    {"web": 14 * 86_400, "new": 3600},
]


def make_check(query, answer):
    """Return a check of a query, within 1%: versions differ about a range's first value."""
    values = " or ".join(
        f'label_replace(vector({value}), "service", "{name}", "", "")'
        for name, value in answer.items()
    )
    return {
        "expr": f"round(({query}) / ({values}), 0.02)",
        "eval_time": "15d",
        "exp_samples": [
            {"labels": f'{{service="{name}"}}', "value": 1} for name in answer
        ],
    }


def test_the_queries_give_the_percentile_the_peak_and_the_time_of_14_days(tmp_path):
    subprocess.run(
        [checkout.ROOT / "azure_swarm/sandbox/images/monitoring/build"], check=True
    )
    dockerfile = (checkout.ROOT / "stacks/monitoring/Dockerfile").read_text()
    image = re.findall(r"^FROM (\S+) AS prometheus$", dockerfile, re.MULTILINE)[0]
    queries = measurement.make_queries(["web", "new"])
    test = {
        "interval": "5m",
        "input_series": [
            {"series": series, "values": values} for series, values in SERIES.items()
        ],
        "promql_expr_test": list(map(make_check, queries, ANSWERS, strict=True)),
    }
    document = {"evaluation_interval": "1d", "tests": [test]}
    (tmp_path / "test.yaml").write_text(yaml.safe_dump(document))

    options = [
        "--rm",
        "--user=0",
        f"--volume={tmp_path}:/in:ro",
        "--entrypoint=promtool",
    ]
    command = ["docker", "run", *options, image, "test", "rules", "/in/test.yaml"]
    subprocess.run(command, check=True)
