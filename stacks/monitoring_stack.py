"""Deploys the built-in application `monitoring`: Prometheus, Alertmanager and the exporters."""

import base64
import pathlib
import shutil

import pulumi
import yaml

from azure_swarm import user_files
from azure_swarm.components import cluster, last_update
from azure_swarm.components.registry import build_context
from azure_swarm.components.swarm import compose_stack
from azure_swarm.engine_api import automation, journal
from azure_swarm.providers.swarm import sdk
from azure_swarm.stacks import notifications
from azure_swarm.stacks.settings import MONITORING, Settings

_PROMETHEUS = f"{MONITORING}_prometheus"
_BUILT_IN = pathlib.Path(__file__).with_name(MONITORING)
# This advice in alerts.yml releases the checkout. Editing that file would restart every Prometheus.
_RELEASING_ADVICE = "raise storageDiskGib and run 'azure-swarm up'"
_REVISED_ADVICE = "run 'azure-swarm doctor' to see how to enlarge the disk"


def create(settings: Settings, deployed: cluster.Cluster) -> compose_stack.ComposeStack:
    """Declare the `monitoring` application, and warn if new rules restart it."""
    model = _read_monitoring(deployed).model
    _explain_new_rules(deployed)
    args: compose_stack.ComposeStackArgs = {
        "cluster": deployed.swarm,
        "model": model,
        "registry": deployed.registry,
    }
    # The configuration is secret because it contains the recipients' addresses and passwords.
    if config := notifications.make_alertmanager_config(settings):
        args["secrets"] = {"alertmanager": pulumi.Output.secret(config)}
    return compose_stack.ComposeStack(MONITORING, args)


def _explain_new_rules(deployed: cluster.Cluster) -> None:
    """Warn if the running Prometheus restarts for the rules for requests."""
    if deployed.swarm.update.skips(MONITORING) or not last_update.list_specs(
        _PROMETHEUS
    ):
        return
    config = last_update.find(sdk.Config.token, f"{MONITORING}_alerts")
    groups = yaml.safe_load(base64.b64decode(config.get("data", ""))) or {"groups": []}
    had_rules = any(group["name"] == "requests" for group in groups["groups"])
    has_rules = journal.has_request_log(deployed.specs)
    if has_rules != had_rules:
        pulumi.warn(
            f"Prometheus {'gets' if has_rules else 'loses'} the rules for the requests to the "
            "sites. It restarts once, and loses its history."
        )


def _gather_monitoring() -> pathlib.Path:
    """Return a directory with the files of the `monitoring` application.

    If `stacks/monitoring` exists, as in a source checkout, it is used directly. Otherwise the
    built-in files are copied, and files in the project's `monitoring` directory override them.
    """
    in_checkout = pathlib.Path("stacks", MONITORING)
    if in_checkout.is_dir():
        return in_checkout

    # This path is stored in the Pulumi state, so it must be the same on every machine.
    folder = pathlib.Path(build_context.FILES, f"{MONITORING}-{pulumi.get_stack()}")
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(_BUILT_IN, folder)
    if pathlib.Path(MONITORING).is_dir():
        shutil.copytree(MONITORING, folder, dirs_exist_ok=True)
    return folder


def _read_monitoring(deployed: cluster.Cluster) -> compose_stack.ComposeFiles:
    """Read the monitoring compose files, with the rules that are not in the image."""
    folder = _gather_monitoring()
    files = [f"{folder}/compose.yaml"]
    added = []
    if any(map(automation.awaits_schedule, deployed.specs)):
        added.append("job-alerts.yml")
    if journal.has_request_log(deployed.specs):
        added.append("request-alerts.yml")

    def find(name: str) -> pathlib.Path:
        # A project's own `stacks/monitoring` may be older than this file.
        return folder / name if (folder / name).exists() else _BUILT_IN / name

    groups = []
    for name in ("alerts.yml", *added):
        text = user_files.decode(find(name).read_bytes())
        text = text.replace(_RELEASING_ADVICE, _REVISED_ADVICE)
        groups += yaml.safe_load(text)["groups"]
    files.append(str(find("jobs.yaml")))
    variables = {"ALERTS": yaml.safe_dump({"groups": groups})}
    return compose_stack.read_compose_files(
        MONITORING, files, variables, is_built_in=True
    )
