"""Prepares the applications of a swarm, so that replaced hosts and tasks lose nothing."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import pulumi

from azure_swarm import compose, sites
from azure_swarm.boot import host_config
from azure_swarm.components import last_update
from azure_swarm.components.host import plans
from azure_swarm.components.swarm.services import (
    addresses,
    log_retention,
    placement,
    rollout_speed,
    start_periods,
    update_order,
)
from azure_swarm.components.swarm.variables import secret_values
from azure_swarm.components.swarm.volumes import database_images, disk_volumes, storage
from azure_swarm.engine_api import databases, mounts
from azure_swarm.releases import updates

Models = Mapping[str, compose.StackSpec]
"""The specs of each application's swarm objects, keyed by application name."""


def apply_defaults(
    models: Models,
    hosts: Sequence[plans.HostPlan],
    engine: int | None,
    configs: Sequence[host_config.HostConfig | None],
    update: updates.Update,
    warn: Callable[[str], object],
) -> None:
    """Give services the update orders, health checks and log driver that suit their hosts.

    Every entry point calls this once for each model. Without `hosts`, a service with
    reservations keeps its order and pace. `engine` is the hosts' major Docker version, if it is
    known, and `log_retention.keep_logs` explains `configs`. The result depends on the previous
    state.
    """
    own = {name: models[name] for name in models if name != sites.APPLICATION}
    hosts = disk_volumes.label_host(hosts)
    for warning in update_order.apply_consents(own, hosts):
        warn(warning)
    update_order.start_web_first(own, hosts)
    rollout_speed.probe_starting_tasks(own, engine, update)
    rollout_speed.update_several_at_once(own, hosts)
    start_periods.extend(own, engine)
    log_retention.keep_logs(models, configs)


def check_fit(
    models: Models,
    hosts: Sequence[plans.HostPlan],
    subnet_size: int,
    missing_disk: str,
) -> None:
    """Refuse services that can never run on these hosts, and warn of risks."""
    warnings = []
    # An existing machine has no size, and may have labels and devices that the program lacks.
    if all(host.size for host in hosts):
        hosts = disk_volumes.label_host(hosts)
        placement.refuse_unplaceable(models, hosts)
        addresses.refuse_full_networks(models, hosts, subnet_size)
        warnings += placement.list_warnings(models, hosts)
        warnings += addresses.list_warnings(models, hosts, subnet_size)
    for warning in [*warnings, *_list_storage_risks(models, missing_disk)]:
        pulumi.warn(warning)


def _list_storage_risks(models: Models, missing_disk: str) -> Iterator[str]:
    """List warnings about the services' files that are not on the data disk."""
    for name, model in models.items():
        for service, spec in model.services.items():
            paths = model.image_volumes.by_service.get(service, ())
            complete = mounts.add_image_volumes(spec, paths)
            risks = list(storage.list_warnings(complete, missing_disk))
            for risk in [*risks, *databases.list_storage_risks(complete)]:
                yield f"ComposeStack '{name}': service '{service}' {risk}"


def collect_mounts(models: Models, update: updates.Update) -> dict[str, Any]:
    """Return the mounts by service name. The result depends on the previous state."""
    by_service = {}
    for model in models.values():
        for key, spec in model.services.items():
            if update.skips(model.name):
                # The previous state does not show which values are secret.
                by_service[spec["Name"]] = pulumi.Output.secret(mounts.extract(spec))
                continue
            partial = database_images.extract(model, key, update)
            if not last_update.list_specs(spec["Name"]):
                # A new service may be a renamed service whose files are at these paths.
                paths = model.image_volumes.by_service.get(key, ())
                partial = mounts.add_image_volumes(partial, paths)
            by_service[spec["Name"]] = secret_values.hide(partial, model.outputs)
    return by_service
