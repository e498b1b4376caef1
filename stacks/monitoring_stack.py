"""Deploys the built-in application `monitoring`: Prometheus, Alertmanager and the exporters."""

import pathlib
import shutil
from typing import Any

import pulumi
import yaml

from azure_swarm import compose
from azure_swarm.components import cluster, last_update
from azure_swarm.components.registry import build_context
from azure_swarm.components.swarm import compose_stack
from azure_swarm.engine_api import automation
from azure_swarm.stacks.settings import MONITORING, Settings

_REVISION = "monitoring-revision"
# Why the services restart, by the revision that the label in monitoring/compose.yaml names.
_CAUSES = {
    "2": "monitoring has alerts for the data disk and reboots, and reports a failed host sooner",
}
# By default, Alertmanager delays an alert by 30 s, or by 5 minutes if another with its name
# is firing. It also repeats a warning as often as an outage.
_TIMING = {
    "group_wait": "10s",
    "group_interval": "30s",
    "routes": [{"matchers": ['severity="warning"'], "repeat_interval": "24h"}],
}


def create(settings: Settings, deployed: cluster.Cluster) -> compose_stack.ComposeStack:
    """Declare the `monitoring` application, and warn if an azure-swarm upgrade restarts it."""
    model = _read_monitoring(deployed).model
    _explain_upgrade(model)
    args: compose_stack.ComposeStackArgs = {
        "cluster": deployed.swarm,
        "model": model,
        "registry": deployed.registry,
    }
    # The configuration is secret because it contains the recipients' addresses and passwords.
    if config := _make_alertmanager_config(settings):
        args["secrets"] = {"alertmanager": pulumi.Output.secret(config)}
    return compose_stack.ComposeStack(MONITORING, args)


def _explain_upgrade(model: compose.StackSpec) -> None:
    """Warn if the monitoring services restart because azure-swarm ships a new revision of them."""
    wanted = model.services.get("prometheus", {}).get("Labels", {}).get(_REVISION)
    for spec in last_update.list_specs(f"{MONITORING}_prometheus"):
        if wanted in _CAUSES and spec.get("Labels", {}).get(_REVISION) != wanted:
            pulumi.warn(
                f"With this version of azure-swarm, {_CAUSES[wanted]}. Its services "
                "restart once. Prometheus loses its history, and Alertmanager its silences."
            )


def _make_alertmanager_config(settings: Settings) -> str:
    """Return the Alertmanager configuration as YAML, or an empty string if none applies.

    The user's `alertmanager_config` takes precedence. Otherwise, if `notify` is a webhook URL,
    generate a configuration that sends all alerts to it.
    """
    if settings.stack.alertmanager_config or not settings.backups.has_webhook:
        return str(settings.stack.alertmanager_config)
    route: dict[str, Any] = {"receiver": "notify", "group_by": ["alertname"]}
    if settings.defaults.alerts_on_outages:
        route |= _TIMING
    webhook = {"url": str(settings.backups.notify)}
    receiver = {"name": "notify", "webhook_configs": [webhook]}
    return yaml.safe_dump({"route": route, "receivers": [receiver]})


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
    shutil.copytree(pathlib.Path(__file__).with_name(MONITORING), folder)
    if pathlib.Path(MONITORING).is_dir():
        shutil.copytree(MONITORING, folder, dirs_exist_ok=True)
    return folder


def _read_monitoring(deployed: cluster.Cluster) -> compose_stack.ComposeFiles:
    """Read the monitoring compose files, adding job alerts if any service has a schedule."""
    folder = _gather_monitoring()
    files = [f"{folder}/compose.yaml"]
    if not any(map(automation.awaits_schedule, deployed.specs)):
        return compose_stack.read_compose_files(MONITORING, files)

    groups = []
    for name in ("alerts.yml", "job-alerts.yml"):
        text = (folder / name).read_text(encoding="utf-8")
        groups += yaml.safe_load(text)["groups"]
    files.append(f"{folder}/jobs.yaml")
    variables = {"ALERTS": yaml.safe_dump({"groups": groups})}
    return compose_stack.read_compose_files(MONITORING, files, variables)
