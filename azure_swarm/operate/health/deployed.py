"""Shows a deployment from the stack's outputs, and waits for its URLs to respond."""

import asyncio
import dataclasses
import time
from collections.abc import Callable

from azure_swarm import operate
from azure_swarm.operate import terminal
from azure_swarm.operate.health import (
    endpoints,
    failed_releases,
    site_checks,
    site_probes,
    status,
)
from azure_swarm.operate.health.observations import Observation
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack

# Caddy requests certificates at startup, and again after 1, 3 and 5 minutes. The requests fail
# until the proxies serve port 80, which they take over from an older proxy one host at a time.
_SITES_SECONDS = 300.0
_PAUSE_SECONDS = 2.0
_PROGRESS_SECONDS = 10.0
# Require several consecutive successes: each proxy fetches certificates independently, and one
# round of probes reaches only one proxy for each hostname.
_GOOD_SURVEYS = 4


def read_status(stack: Stack) -> status.Status:
    """Return a `Status` from the stack's non-secret outputs; raise `ToolError` without outputs."""
    return status.make_status(stack.name, stack.public.require_outputs())


def read_urls(stack: Stack) -> status.Status:
    """Like `read_status`, but without the nodes and the services."""
    return dataclasses.replace(read_status(stack), nodes=(), services={})


def wait_and_show(
    stack: Stack,
    seconds: float,
    read: Callable[[Stack], status.Status] = read_status,
) -> int:
    """Wait until published ports and sites respond, print the outputs, and return the exit code."""
    clusters = stack.list_chosen()
    return max(_show_cluster(cluster, read(cluster), seconds) for cluster in clusters)


def _show_cluster(stack: Stack, outputs: status.Status, seconds: float) -> int:
    started = time.monotonic()
    answers = operate.run(endpoints.probe_all(outputs.urls, seconds))
    waited = time.monotonic() - started
    if waited > 3:
        terminal.log(f"Waited {waited:.0f} s for the load balancer to use the hosts.")

    survey = None
    if outputs.sites:
        seconds = max(seconds, _SITES_SECONDS)
        survey = operate.run(_wait_for_sites(stack, outputs.sites, seconds))

    if stack.cluster:
        print(f"\nCluster {stack.cluster}:")
    # An update has just compared the swarm with the program, so the outputs are enough.
    seen = Observation(stack.hints, state.DesiredSwarm(), answers=answers, sites=survey)
    print(status.make_text(outputs, seen))
    return get_exit_code(seen)


def wait_for_sites(stack: Stack, plan: site_probes.Plan) -> site_probes.Survey:
    """Wait for sites that are not in the stack's outputs, and return the last probe results."""
    return operate.run(_wait_for_sites(stack, plan, _SITES_SECONDS))


async def _wait_for_sites(
    stack: Stack,
    plan: site_probes.Plan,
    seconds: float,
) -> site_probes.Survey:
    """Probe the sites until they are ready or the timeout expires, and return the last results."""
    started = time.monotonic()
    next_progress = 0.0
    good_surveys = 0
    survey = await site_probes.take_survey(stack, plan)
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


def get_exit_code(seen: Observation) -> int:
    """Return 1 if a service has failed or is paused, or if the swarm, a URL or a site fails."""
    if failed_releases.list_names(seen) or seen.paused:
        return 1
    if seen.swarm_error or (seen.sites and site_checks.list_missing(seen.sites)):
        return 1
    return 0 if all(answer.succeeded for answer in seen.answers.values()) else 1


def show_outputs(stack: Stack) -> None:
    """Print the nodes and images, which `wait_and_show` still includes."""


def show_verdict(stack: Stack) -> None:
    """Point to the verdict, which only `status` computes so far."""
    print(f"'{stack.hints.make('status')}' shows the stack's health.")
