"""Show what `up` would change."""

from azure_swarm.operate.deployment import image_options, runs, targets
from azure_swarm.operate.display import runners
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import requests


def run(
    stack: Stack,
    keep_images: bool = False,
    pull: bool = False,
    build: bool = False,
    application: str = "",
    as_json: bool = False,
    verbose: bool = False,
    summary: bool = False,
    use_checkout: bool = False,
) -> int:
    """Run `pulumi preview`, without repairing the state left by an interrupted run."""
    request = image_options.make_request(
        stack, keep_images, pull, build, application, use_checkout
    )
    runner = runners.choose(stack, verbose=verbose, summary=summary, as_json=as_json)
    with runners.redirect_text(as_json=as_json):
        code = _preview(stack, request, runner)
    if as_json:
        runners.print_json(runner, code, {})
    return code


def _preview(stack: Stack, request: requests.Request, runner: runners.Runner) -> int:
    if code := runs.prepare_stack(stack):
        return code
    request, options = targets.limit(stack, request)
    with request.publish():
        return runner.preview(options)
