"""Show the stack in a browser, live, until Ctrl-C."""

import contextlib
import threading

from tools.operate import messages, terminal
from tools.operate.access import connections
from tools.operate.cloud import Cloud
from tools.operate.commands import Command
from tools.operate.page import server
from tools.operate.page.collector import Collector
from tools.operate.stack import pulumi_cli

COMMAND = Command()


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    connect: connections.Connect = connections.connect,
) -> int:
    """Print the page's address and serve it, while a thread keeps its data fresh."""
    collector = Collector(pulumi, messages.MakeCommands(pulumi.stack, cloud), connect)
    with server.listen(collector.read) as page, contextlib.suppress(KeyboardInterrupt):
        threading.Thread(target=collector.run, daemon=True).start()
        terminal.show(page.url)
        page.serve_forever()
    return 0
