"""Print the applications' URLs."""

import json

from azure_swarm.operate import terminal
from azure_swarm.operate.health import deployed
from azure_swarm.operate.stacks import Stack


def run(stack: Stack, as_json: bool = False) -> int:
    """Print the URLs of the published ports and sites in the stack outputs, one per line."""
    urls = {}
    for cluster in stack.public.list_chosen():
        prefix = "" if cluster.cluster == stack.cluster else f"{cluster.cluster}/"
        outputs = deployed.read_status(cluster)
        for name, url in outputs.urls.items():
            urls[prefix + name] = url
        for site in outputs.sites.sites if outputs.sites else ():
            name_and_path = site.url.partition("://")[2]
            urls[name_and_path] = site.url

    if not urls:
        forward = stack.hints.make("forward", SERVICE="NAME", PORT="NUMBER")
        terminal.log(
            f"The outputs of stack {stack.name} have no URL. "
            f"If its ports are closed to the internet, forward a port with: {forward}"
        )
    if as_json:
        print(json.dumps(urls, indent=2))
    else:
        print("\n".join(urls.values()))
    return 0
