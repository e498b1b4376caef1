"""Print the addresses of the applications (JSON=1: as JSON)."""

import json

from tools.operate.cloud import Cloud
from tools.operate.commands import JSON, Command
from tools.operate.health import deployed
from tools.operate.stack import pulumi_cli

COMMAND = Command(options=[JSON])


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud, as_json: bool = False) -> int:
    """Print the addresses in the stack's outputs, one per line."""
    urls = deployed.read_status(pulumi).urls
    if as_json:
        print(json.dumps(urls, indent=2))
    else:
        print("\n".join(urls.values()))
    return 0
