"""Send a test alert, and report whether it was delivered."""

import functools
from collections.abc import Callable

from azure_swarm import operate, recipients, wording
from azure_swarm.operate import terminal
from azure_swarm.operate.alerts import action_group, alertmanager
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit


def run(stack: Stack) -> int:
    """Test each deployed sender of alerts, even if another one fails."""
    has_monitoring = alertmanager.SERVICE in stack.require_swarm().services
    group = action_group.find_group(stack)
    if group is None and not has_monitoring:
        advice = "Set notify, and deploy the stack."
        if wording.find_own_runtime():
            advice = (
                "Declare OutageAlerts in a Python program (docs/api/components.md)."
            )
        raise operate.ToolError(
            f"Stack {stack.name} sends no alerts. {advice} "
            f"Then run '{stack.hints.make('up')}'."
        )

    results = []
    if group is None:
        terminal.show("Azure Monitor: This stack has no alerts there.")
    else:
        results.append(
            _report("Azure Monitor", lambda: action_group.send_test(stack, group))
        )
    if has_monitoring:
        send_test = functools.partial(alertmanager.send_test, stack)
        results.append(_report("Alertmanager", lambda: stack.connect(send_test)))
    elif not wording.find_own_runtime():
        terminal.show(
            "Alertmanager: Nobody is alerted about a full disk, a crashing service or failing "
            f"requests, because monitoring is off. {recipients.advise_monitoring(stack.hints)}"
        )
    return 0 if all(results) else 1


def _report(sender: str, send_test: Callable[[], str]) -> bool:
    """Run one sender's test, print its result, and return whether it succeeded."""
    terminal.log(f"Sending a test alert through {sender}.")
    try:
        terminal.show(f"{sender}: {send_test()}")
    except (operate.ToolError, kit.ResourceError) as error:
        terminal.show(f"{sender}: FAILED. {error}")
        return False
    return True
