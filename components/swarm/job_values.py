"""Compares a job's commands, variables and configs with those that it has last run with."""

import dataclasses
from collections.abc import Mapping

import pulumi

from azure_swarm import compose
from azure_swarm.components import last_update
from azure_swarm.components.swarm import release_record, secret_values, service_images
from azure_swarm.engine_api import Service, names
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import versions


def may_be_outdated(
    model: compose.StackSpec,
    update: release_record.Update,
    images: service_images.ServiceImages,
    job: str,
) -> pulumi.Input[bool]:
    """True if the checkout changes a value that a job has got from an unfinished update.

    Nothing shows which value is newer. The result depends on the previous state.
    """
    spec = Service(model.services[job])
    working = update.record.list_working(spec.name)
    if not working:
        return False
    deployed = images.get_deployed(job)

    def compare(has_failed: bool) -> pulumi.Input[bool]:
        last = working[0]
        # Only the state has the values of a killed update. Failed values may be corrected.
        if deployed.image and not has_failed:
            last = _read_deployed(deployed, last)
        unreleased = last.list_changed_values(working[-1])
        if not unreleased:
            return False
        edited = _read_checkout(model, update, spec).apply(last.list_changed_values)
        is_outdated = edited.apply(lambda parts: bool(unreleased & parts))
        return pulumi.Output.unsecret(is_outdated)

    failure: pulumi.Output[bool] = pulumi.Output.from_input(images.has_failed_run(job))
    return failure.apply(compare)


def _read_checkout(
    model: compose.StackSpec, update: release_record.Update, spec: Service
) -> pulumi.Output[versions.Version]:
    """Return the version of a spec in the compose files, with its secret variables filled in."""
    configs = {}
    for reference in update.config_inputs.keys() & names.list_references(spec.source):
        written = update.config_inputs[reference]
        data = secret_values.fill_data(written["data"], model.outputs)
        configs[reference] = {**written, "data": data}
    filled = secret_values.hide(spec.source, model.outputs)
    known = pulumi.Output.all(spec=filled, configs=configs)
    return known.apply(lambda values: versions.make_version(**values, secret_parts=()))


def _read_deployed(deployed: Service, recorded: versions.Version) -> versions.Version:
    """Return the version of a spec in the previous state.

    Pulumi hides a config that an unfinished update has replaced. Its name then shows whether it
    is the recorded config. If the record omits that secret content, it is assumed to be.
    """
    states = last_update.list_states(sdk.Config.token)
    configs = {state.get("configId", ""): state for state in states}
    for content in versions.list_contents(recorded.values):
        for mount in deployed.configs:
            if mount["ConfigName"] in (content["name"], names.name_content(content)):
                configs.setdefault(mount["ConfigID"], content)
    version = versions.make_version(deployed.source, configs, ())
    hashes = dict(version.hashes)
    declared = {state.get("name") for state in states}
    for part, value in versions.split(deployed.source, configs).items():
        # A config without content has a name instead. An external config is not declared.
        name = value.get("name", "") if isinstance(value, Mapping) else ""
        is_replaced = bool(declared & {name, name.rpartition("-")[0]})
        if is_replaced and not recorded.can_restore(part):
            hashes[part] = recorded.hashes[part]
    return dataclasses.replace(version, hashes=hashes)
