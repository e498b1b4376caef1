"""Sends the output of services to their hosts' journal, where it outlives the containers.

Docker keeps its own copy while a container exists, so `docker service logs` still works.
"""

from collections.abc import Iterable, Mapping

import pulumi

from azure_swarm import compose, wording
from azure_swarm.boot import host_config
from azure_swarm.components import last_update
from azure_swarm.engine_api import ApiObject, Service, journal


def keep_logs(
    models: Mapping[str, compose.StackSpec],
    configs: Iterable[host_config.HostConfig | None],
) -> None:
    """Retain the logs of each service, unless `logging` or `hostConfig` configures them.

    `configs` has the `hostConfig` of each host, or None for an existing machine, which has no
    journal for containers. This compares with the previous state, to warn of restarts.
    """
    own_keys = {"log-driver", "log-opts"}
    if all(config and own_keys.isdisjoint(config.daemon) for config in configs):
        set_driver(models)
        return
    names = [spec["Name"] for spec in _list_without_driver(models)]
    if restarting := [
        name for name in names if is_in_use(last_update.list_specs(name))
    ]:
        pulumi.warn(
            f"{wording.spell('hostConfig')} or an existing machine now configures Docker's logs, "
            "so hosts no longer keep them for a week. This changes the log driver, which "
            f"restarts these services or runs them again: {', '.join(restarting)}. To avoid that, "
            "remove log-driver and log-opts from its daemon.json, or remove that machine."
        )


def set_driver(models: Mapping[str, compose.StackSpec]) -> None:
    """Give the journal's log driver to each service that has no driver.

    A running service gets it with its next restart.
    """
    for spec in _list_without_driver(models):
        spec["TaskTemplate"]["LogDriver"] = journal.make_default_driver()


def is_in_use(specs: Iterable[ApiObject]) -> bool:
    """True if a deployed service logs to the journal, which shows that its hosts are prepared."""
    options = journal.make_driver_options(journal.CONTAINERS)
    return any(Service(spec).log_options == options for spec in specs)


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
