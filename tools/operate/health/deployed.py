"""What a stack's outputs say is deployed, and whether its addresses answer."""

import time
from collections.abc import Mapping

import tools
from tools.operate import terminal
from tools.operate.health import endpoints, status
from tools.operate.stack import pulumi_cli, state

__all__ = ["get_exit_code", "read_status", "wait_and_show"]


def read_status(pulumi: pulumi_cli.Pulumi) -> status.Status:
    """Return what the outputs say. Raise a `ToolError` if there are none."""
    outputs = pulumi.read("stack", "output", "--json")
    if not outputs:
        export = pulumi.read("stack", "export")
        raise tools.ToolError(state.explain_absence(pulumi.stack, outputs, export))
    return status.make_status(pulumi.stack, outputs)


def wait_and_show(pulumi: pulumi_cli.Pulumi, seconds: float) -> int:
    """Wait until the addresses answer, show the outputs, and return the exit code."""
    started = time.monotonic()
    stack = read_status(pulumi)
    answers = tools.run(endpoints.wait_for_answers(stack.urls, seconds))
    waited = time.monotonic() - started
    if waited > 3:
        terminal.log(f"Waited {waited:.0f} s for the load balancer to use the hosts.")

    # An update has just compared the swarm with the program, so the outputs are enough.
    print(status.make_text(stack, answers, state.DesiredSwarm(), None, ""))
    return get_exit_code(answers)


def get_exit_code(answers: Mapping[str, endpoints.Answer]) -> int:
    """Return 0 if all addresses have answered well, or else 1."""
    return 0 if all(answer.succeeded for answer in answers.values()) else 1
