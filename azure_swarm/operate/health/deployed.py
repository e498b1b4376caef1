"""Ends a command that has changed a stack: waits for its URLs, and shows the verdict."""

import asyncio
import contextlib
import dataclasses
import time

from azure_swarm import operate
from azure_swarm.engine_api import rollout_status
from azure_swarm.operate import messages, terminal
from azure_swarm.operate.health import (
    causes,
    endpoints,
    inspection,
    replica_checks,
    site_checks,
    site_probes,
    status,
    tunnels,
    verdicts,
)
from azure_swarm.operate.health.observations import Observation
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import Hosts

# Caddy requests certificates at startup, and again after 1, 3 and 5 minutes. The requests fail
# until the proxies serve port 80, which they take over from an older proxy one host at a time.
_SITES_SECONDS = 300.0
_BALANCER_SECONDS = 30.0
_SETTLING_SECONDS = 60.0
_PAUSE_SECONDS = 2.0
_PROGRESS_SECONDS = 10.0
# Require several consecutive successes: each proxy fetches certificates independently, and one
# round of probes reaches only one proxy for each hostname.
_GOOD_SURVEYS = 4


def read_status(stack: Stack) -> status.Status:
    """Return a `Status` from the stack's non-secret outputs; raise `ToolError` without outputs."""
    return status.make_status(stack.name, stack.public.require_outputs())


def show_outputs(stack: Stack) -> None:
    """Print the nodes and images of the last deployment."""
    for cluster in stack.list_chosen():
        terminal.show(f"{status.tabulate_outputs(read_status(cluster))}\n")


def show_verdict(stack: Stack, seconds: float = _BALANCER_SECONDS) -> None:
    """Print the verdict on each deployed cluster, without advice.

    A failed command may just have restarted a service, so the load balancer gets `seconds`
    to use its hosts again.
    """
    try:
        for cluster in stack.list_chosen():
            if cluster.outputs and cluster.swarm.nodes:
                seen = inspection.observe_health(cluster)
                seen = _wait_for_balancer(cluster, seen, seconds)
                line = verdicts.make(seen).make_line()
                terminal.say(
                    f"Cluster {cluster.cluster}: {line}" if cluster.cluster else line
                )
    except (operate.ToolError, kit.ResourceError) as error:
        terminal.log(f"The health of the stack could not be read: {error}")


def _wait_for_balancer(stack: Stack, seen: Observation, seconds: float) -> Observation:
    """Probe the URLs again that do not respond although no other problem explains that."""
    problems = verdicts.make(seen).problems
    unexplained = {topic for problem in problems for topic in problem.about}
    urls = {
        name: seen.urls[name]
        for name, answer in seen.answers.items()
        if causes.url(name) in unexplained and not answer.responded
    }
    if not urls or not seconds:
        return seen

    terminal.log("Waiting for the load balancer to use the hosts.")
    answers = tunnels.run(stack, endpoints.probe_all(urls, seconds))
    return dataclasses.replace(seen, answers={**seen.answers, **answers})


def wait_and_show(stack: Stack, seconds: float) -> int:
    """Wait until ports and sites respond, and show the verdict. Return 1 if one of them fails."""
    observations = [show_cluster(cluster, seconds) for cluster in stack.list_chosen()]
    return 0 if all(map(is_serving, observations)) else 1


def show_cluster(stack: Stack, seconds: float) -> Observation:
    """Wait until one cluster's ports and sites respond, show its verdict, and return the basis."""
    outputs = read_status(stack)
    started = time.monotonic()
    answers = tunnels.run(stack, endpoints.probe_all(outputs.urls, seconds))
    waited = time.monotonic() - started
    if waited > 3 and not stack.public.swarm.is_restricted:
        terminal.log(f"Waited {waited:.0f} s for the load balancer to use the hosts.")

    survey = wait_for_sites(stack, outputs.sites) if outputs.sites else None
    seen = inspection.observe_hosts(stack)
    seen = dataclasses.replace(seen, answers=answers, sites=survey)
    if is_serving(seen) and _is_settling(seen):
        terminal.log("Waiting for the tasks that have just started.")
        seen = stack.connect(lambda hosts: _wait_for_tasks(hosts, seen))

    parts = [f"\nCluster {stack.cluster}:"] if stack.cluster else []
    parts.append(status.tabulate_urls(seen))
    if survey:
        parts.append(site_checks.make_curl_commands(survey))
    if seen.desired.nodes:
        seen = inspection.add_releases(stack, seen)
        parts.append(verdicts.make(seen).make_text())
    terminal.say("\n\n".join(filter(None, parts)))
    return seen


def _is_settling(seen: Observation) -> bool:
    """True if a service's problem may end by itself, because a task is starting or is new."""
    if (swarm := seen.swarm) is None:
        return False
    failing = replica_checks.list_failing(seen, swarm)
    looping = swarm.list_looping(seen.now)
    for task in rollout_status.list_alive(swarm.tasks, swarm.nodes):
        is_starting = task.get("NodeID") and task["Status"]["State"] != "running"
        if task["ServiceID"] in (failing if is_starting else looping):
            return True
    return False


async def _wait_for_tasks(hosts: Hosts, seen: Observation) -> Observation:
    """Read the swarm again until it has settled, fails to respond, or the time is up."""
    waiter = waiting.Waiter("the tasks to start", _SETTLING_SECONDS)
    with contextlib.suppress(kit.ResourceError):
        while _is_settling(seen):
            await waiter.pause()
            seen = await inspection.update_swarm(hosts, seen)
    return seen


def wait_for_sites(stack: Stack, plan: site_probes.Plan) -> site_probes.Survey:
    """Probe the sites until they are ready or the timeout expires, and return the last results."""
    return tunnels.run(stack, _wait_for_sites(stack, plan))


async def _wait_for_sites(stack: Stack, plan: site_probes.Plan) -> site_probes.Survey:
    started = time.monotonic()
    next_progress = 0.0
    good_surveys = 0
    survey = await site_probes.take_survey(stack, plan)
    while True:
        missing = site_checks.list_missing(survey)
        good_surveys = 0 if missing else good_surveys + 1
        waited = time.monotonic() - started
        if good_surveys == _GOOD_SURVEYS or waited >= _SITES_SECONDS:
            return survey

        if missing:
            if waited >= next_progress:
                what = messages.join_names(missing)
                terminal.log(
                    f"Waiting for {what}: {waited:.0f} of {_SITES_SECONDS:.0f} s."
                )
                next_progress = waited + _PROGRESS_SECONDS
            await asyncio.sleep(_PAUSE_SECONDS)
        survey = await site_probes.ask_proxies(survey)


def is_serving(seen: Observation) -> bool:
    """True if all ports and sites respond, and the sites have their routes and certificates."""
    if seen.sites and site_checks.list_missing(seen.sites):
        return False
    return all(answer.succeeded for answer in seen.answers.values())
