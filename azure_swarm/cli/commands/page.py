"""Show the stack in a browser, live, until Ctrl-C."""

import contextlib
import threading

from azure_swarm.cli.commands import Command
from azure_swarm.hints import Hints
from azure_swarm.operate import terminal
from azure_swarm.operate.access import connections
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.page import server
from azure_swarm.operate.page.collector import Collector
from azure_swarm.operate.stack import pulumi_cli

COMMAND = Command()


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    connect: connections.Connect = connections.connect,
) -> int:
    """Print the page's address and serve it, while a thread keeps its data fresh."""
    collector = Collector(pulumi, Hints(pulumi.stack, cloud), connect)
    with server.listen(collector.read) as page, contextlib.suppress(KeyboardInterrupt):
        threading.Thread(target=collector.run, daemon=True).start()
        terminal.show(page.url)
        page.serve_forever()
    return 0
