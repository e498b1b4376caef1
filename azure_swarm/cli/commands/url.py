"""Print the addresses of the applications (JSON=1: as JSON)."""

import json

from azure_swarm.cli.commands import JSON, Command
from azure_swarm.hints import Hints
from azure_swarm.operate import terminal
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.health import deployed
from azure_swarm.operate.stack import pulumi_cli

COMMAND = Command(options=[JSON])


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud, as_json: bool = False) -> int:
    """Print the addresses and sites in the stack's outputs, one per line."""
    stack = deployed.read_status(pulumi)
    urls = dict(stack.urls)
    if stack.sites:
        for site in stack.sites.sites:
            name_and_path = site.url.partition("://")[2]
            urls[name_and_path] = site.url

    if not urls:
        make = Hints(pulumi.stack, cloud)
        forward = make.make("forward", SERVICE="NAME", PORT="NUMBER")
        terminal.log(
            f"The outputs of stack {pulumi.stack} have no address. If its ports are "
            f"closed to the internet, reach one with: {forward}"
        )
    if as_json:
        print(json.dumps(urls, indent=2))
    else:
        print("\n".join(urls.values()))
    return 0
