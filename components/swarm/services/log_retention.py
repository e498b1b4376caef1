"""Sends the output of services to their hosts' journal, where it outlives the containers.

Docker keeps its own copy while a container exists, so `docker service logs` still works.
"""

from collections.abc import Iterable, Mapping

import pulumi

from azure_swarm import compose, defaults, wording
from azure_swarm.boot import container_logs, host_config
from azure_swarm.components import last_update
from azure_swarm.engine_api import ApiObject, Service

OPTIONS = container_logs.make_driver_options(container_logs.CONTAINERS)


def keep_logs(
    models: Mapping[str, compose.StackSpec], config: host_config.HostConfig
) -> None:
    """Retain the logs of each service, unless `logging` or `hostConfig` configures them.

    This compares with the previous state, to warn of the running services that restart.
    """
    if config.daemon.keys().isdisjoint({"log-driver", "log-opts"}):
        names = set_driver(models)
        restarting = [name for name in names if _runs_without_driver(name)]
        cause = (
            f"With {wording.spell(defaults.SETTING)} 2, "
            "hosts keep the logs of removed containers for a week."
        )
        advice = "To exempt a service, give it 'logging: {}'."
    else:
        names = [spec["Name"] for spec in _list_without_driver(models)]
        restarting = [name for name in names if is_in_use(last_update.list_specs(name))]
        cause = (
            f"{wording.spell('hostConfig')} now configures Docker's logs, "
            "so hosts no longer keep them for a week."
        )
        advice = "To avoid that, remove log-driver and log-opts from its daemon.json."
    if restarting:
        pulumi.warn(
            f"{cause} This changes the log driver, which restarts these services or runs "
            f"them again: {', '.join(restarting)}. {advice}"
        )


def set_driver(models: Mapping[str, compose.StackSpec]) -> list[str]:
    """Give the journal's log driver to each service that has no driver, and list their names."""
    specs = _list_without_driver(models)
    for spec in specs:
        spec["TaskTemplate"]["LogDriver"] = {"Name": "syslog", "Options": dict(OPTIONS)}
    return [spec["Name"] for spec in specs]


def is_in_use(specs: Iterable[ApiObject]) -> bool:
    """True if a deployed service logs to the journal, which shows that its hosts are prepared."""
    return any(Service(spec).log_options == OPTIONS for spec in specs)


def _list_without_driver(models: Mapping[str, compose.StackSpec]) -> list[ApiObject]:
    specs: list[ApiObject] = []
    for model in models.values():
        # An empty `logging` section also counts, because it exempts a service without a restart.
        specs += [
            spec
            for spec in model.services.values()
            if "LogDriver" not in spec["TaskTemplate"]
        ]
    return specs


def _runs_without_driver(name: str) -> bool:
    specs = last_update.list_specs(name)
    return any(not spec["TaskTemplate"].get("LogDriver") for spec in specs)
