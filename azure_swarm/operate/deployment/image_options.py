"""Checks the options with which `up` and `preview` choose images."""

from azure_swarm import operate
from azure_swarm.operate import settings_files
from azure_swarm.operate.releases import history, promotion
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import requests


def make_request(
    stack: Stack,
    keep_images: bool,
    pull: bool,
    build: bool,
    application: str = "",
    use_checkout: bool = False,
) -> requests.Request:
    """Validate `--keep-images`, `--pull` and `--build`, and bundle them for the Pulumi program.

    Raise a `ToolError` if they conflict with each other, with the stack's settings, or with
    deploying a single application.
    """
    option = stack.hints.option
    if keep_images and (pull or build):
        other = option("PULL" if pull else "BUILD", True)
        raise operate.ToolError(
            f"{option('KEEP_IMAGES', True)} cannot be combined with {other}, "
            "which changes images. Use only one of them."
        )
    if build and application:
        raise operate.ToolError(
            f"{option('BUILD', True)} ends the promotion of all applications, so it cannot "
            f"be limited to {application}. Remove the option or the application's name."
        )
    if build:
        settings = stack.settings
        if settings[promotion.FROM] or settings_files.parse(settings[history.DIGESTS]):
            raise operate.ToolError(
                f"Pulumi.{stack.name}.yaml takes images from another stack, so "
                f"{option('BUILD', True)} cannot build them. Remove the settings "
                f"{promotion.FROM} and {history.DIGESTS} first."
            )
    return requests.Request(
        keep_images,
        pull,
        build,
        cluster=stack.cluster if application else "",
        application=application,
        use_checkout=use_checkout,
    )
