"""Show the stack in a browser, live, until Ctrl-C."""

import contextlib
import threading

from azure_swarm.cli.commands import Command
from azure_swarm.operate import terminal
from azure_swarm.operate.page import server
from azure_swarm.operate.page.collector import Collector
from azure_swarm.operate.stacks import Stack

COMMAND = Command()


def run(stack: Stack) -> int:
    """Print the page's address and serve it, while a thread keeps its data fresh."""
    collector = Collector(stack)
    with server.listen(collector.read) as page, contextlib.suppress(KeyboardInterrupt):
        threading.Thread(target=collector.run, daemon=True).start()
        terminal.show(page.url)
        page.serve_forever()
    return 0
