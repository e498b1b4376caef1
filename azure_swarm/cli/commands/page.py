"""Serve a live web dashboard for the stack until Ctrl-C."""

import contextlib
import threading

from azure_swarm.operate import terminal
from azure_swarm.operate.page import server
from azure_swarm.operate.page.collector import Collector
from azure_swarm.operate.stacks import Stack


def run(stack: Stack) -> int:
    """Print the dashboard's URL and serve it, while a background thread refreshes its data."""
    collector = Collector(stack)
    with server.listen(collector.read) as page, contextlib.suppress(KeyboardInterrupt):
        threading.Thread(target=collector.run, daemon=True).start()
        terminal.show(page.url)
        page.serve_forever()
    return 0
