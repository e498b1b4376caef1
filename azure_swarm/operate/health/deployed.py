"""What a stack's outputs say is deployed, and whether its addresses answer."""

import asyncio
import time
from collections.abc import Mapping

from azure_swarm import operate
from azure_swarm.operate import terminal
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.health import endpoints, site_checks, site_probes, status
from azure_swarm.operate.stack import pulumi_cli, state

# Caddy asks when it starts, and after 1, 3 and 5 minutes. That fails until the proxies serve
# port 80, which they take from an older proxy one host at a time.
_SITES_SECONDS = 300.0
_PAUSE_SECONDS = 2.0
_PROGRESS_SECONDS = 10.0
# Each proxy fetches certificates by itself, and a survey meets only one for each name.
_GOOD_SURVEYS = 4


def read_status(pulumi: pulumi_cli.Pulumi) -> status.Status:
    """Return what the outputs say. Raise a `ToolError` if there are none."""
    outputs = pulumi.read("stack", "output", "--json")
    if not outputs:
        export = pulumi.read("stack", "export")
        raise operate.ToolError(state.explain_absence(pulumi.stack, outputs, export))
    return status.make_status(pulumi.stack, outputs)


def wait_and_show(pulumi: pulumi_cli.Pulumi, cloud: Cloud, seconds: float) -> int:
    """Wait until addresses and sites answer, show the outputs, and return the exit code."""
    started = time.monotonic()
    stack = read_status(pulumi)
    answers = operate.run(endpoints.wait_for_answers(stack.urls, seconds))
    waited = time.monotonic() - started
    if waited > 3:
        terminal.log(f"Waited {waited:.0f} s for the load balancer to use the hosts.")

    survey = None
    if stack.sites:
        desired = state.read_swarm(pulumi.read("stack", "export", "--show-secrets"))
        seconds = max(seconds, _SITES_SECONDS)
        survey = operate.run(_wait_for_sites(stack.sites, desired, cloud, seconds))

    # An update has just compared the swarm with the program, so the outputs are enough.
    print(status.make_text(stack, answers, state.DesiredSwarm(), None, "", survey))
    return get_exit_code(answers, survey)


async def _wait_for_sites(
    plan: site_probes.Plan,
    desired: state.DesiredSwarm,
    cloud: Cloud,
    seconds: float,
) -> site_probes.Survey:
    """Ask until the sites need nothing more or the time is up; return the last survey."""
    started = time.monotonic()
    next_progress = 0.0
    good_surveys = 0
    survey = await site_probes.take_survey(plan, desired, cloud)
    while True:
        missing = site_checks.list_missing(survey)
        good_surveys = 0 if missing else good_surveys + 1
        waited = time.monotonic() - started
        if good_surveys == _GOOD_SURVEYS or waited >= seconds:
            return survey

        if missing:
            if waited >= next_progress:
                what = status.join_names(missing)
                terminal.log(f"Waiting for {what}: {waited:.0f} of {seconds:.0f} s.")
                next_progress = waited + _PROGRESS_SECONDS
            await asyncio.sleep(_PAUSE_SECONDS)
        survey = await site_probes.ask_proxies(survey)


def get_exit_code(
    answers: Mapping[str, endpoints.Answer],
    survey: site_probes.Survey | None,
) -> int:
    """Return 0 if all addresses and sites have answered well, or else 1."""
    if survey and site_checks.list_missing(survey):
        return 1
    return 0 if all(answer.succeeded for answer in answers.values()) else 1
