"""Takes the applications that `up APPLICATION` leaves alone from the previous state.

Their checkouts may be drafts, or absent. The command excludes their resources from the update
(docs/adr/releases.md).
"""

import copy
from collections.abc import Collection, Iterator, Mapping
from typing import Any, NoReturn

import pulumi

from azure_swarm import compose, failures
from azure_swarm.arm import catalogue
from azure_swarm.components import inputs, last_update, stack_hints
from azure_swarm.engine_api import Service
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import record, requests, updates

_OBJECTS = {
    sdk.Network.token: ("net", "networkId"),
    sdk.Config.token: ("config", "configId"),
    sdk.Secret.token: ("secret", "secretId"),
}


def require_listed(update: updates.Update, listed: Collection[str]) -> None:
    """Raise a `ComponentError` unless a cluster lists the application, or only another runs it."""
    name = update.request.application
    if not (update.record.settings or update.record.list_known()):
        raise inputs.ComponentError(
            f"Application '{name}' cannot be released alone before the cluster's first update. "
            f"Run '{stack_hints.make().up()}'."
        )
    if name in listed or update.skips(name):
        return
    if name in update.record.files:
        refuse("the setting applications no longer lists it", needs_files=True)
    states = last_update.list_states(sdk.Service.token)
    deployed = record.list_applications(state["name"] for state in states)
    is_here = name in (
        *record.list_applications(update.record.services),
        *record.BUILT_IN,
    )
    if is_here or name not in deployed:
        raise inputs.ComponentError(
            f"The application to release must be one that the cluster lists "
            f"({', '.join(listed) or 'none'}); got '{name}'."
        )


def index_services(component: str) -> dict[str, Service]:
    """Return the deployed services of a `ComposeStack` by their names in the compose file."""
    return {
        key: Service({**copy.deepcopy(state["spec"]), "Name": state["name"]})
        for key, state in _index_states(sdk.Service.token, component).items()
        if Service(state.get("spec")).is_readable
    }


def read_model(prefix: str, application: str) -> compose.StackSpec:
    """Return a model with only the deployed services of a cluster's application."""
    services = index_services(prefix + application)
    forwarded = last_update.list_forwarded_ports(f"{prefix}edge-lb")
    published = [
        compose.PublishedPort(
            service=key,
            published=int(number),
            target=int(number),
            protocol=protocol,
            mode="host" if is_host else "ingress",
            # A spec does not have the file's address. This one keeps a closed port unmentioned.
            host_ip="" if (protocol, number) in forwarded else "127.0.0.1",
        )
        for key, service in services.items()
        for (protocol, number), is_host in service.published.items()
    ]
    specs = {key: dict(service.source) for key, service in services.items()}
    return compose.StackSpec(
        specs, {}, {}, {}, {}, {}, {}, published, [], name=application
    )


def list_objects(component: str) -> Iterator[tuple[str, str, Mapping[str, Any]]]:
    """Yield the reference, ID and outputs of a `ComposeStack`'s networks, configs and secrets."""
    for kind, (prefix, field) in _OBJECTS.items():
        for state in _index_states(kind, component).values():
            yield f"{prefix}:{state['name']}", state[field], state


def guard(
    component: str,
    services: Collection[str],
    ids: Mapping[str, pulumi.Output[str]],
    others: Collection[str],
) -> None:
    """Refuse to take something from a `ComposeStack` that the excluded resources need.

    It declares the `services`, and the objects that have the `ids`. `others` are the components of
    the other applications. Only the preview, which always precedes, shows a replaced object.
    """
    for key in sorted(index_services(component).keys() - services):
        if (name := f"{component}_{key}") in requests.read().needed_services:
            refuse(
                f"a resource of your program depends on its service '{name}'",
                needs_files=True,
            )

    users: dict[str, str] = {}
    for service in (one for other in others for one in index_services(other).values()):
        users |= {one["Target"]: service.name for one in service.networks}
        users |= {one["ConfigID"]: service.name for one in service.configs}
        users |= {one["SecretID"]: service.name for one in service.secrets}

    async def require_same(reference: str, deployed: str) -> None:
        if reference not in ids or await ids[reference].future() != deployed:
            name = reference.partition(":")[2]
            reason = f"it would change '{name}', which service '{users[deployed]}' uses"
            failures.explain(_explain(reason, needs_files=True))

    for reference, deployed, _state in list_objects(component):
        if deployed in users and pulumi.runtime.is_dry_run():
            # Pulumi waits for every output.
            _: pulumi.Output[None] = pulumi.Output.from_input(
                require_same(reference, deployed)
            )


def refuse_new_machines(declared: Collection[pulumi.Resource]) -> None:
    """Raise a `ComponentError` if a cluster's declared resources include a new VM."""
    for resource in declared:
        kind = resource.pulumi_resource_type
        name = resource.pulumi_resource_name
        if kind == catalogue.MACHINE and not last_update.find(kind, name):
            refuse(f"it would create the VM {name}")


def refuse_settings(stored: record.Record, reason: str) -> NoReturn:
    """Like `refuse`, but first name the failed releases that would block the advised update."""
    text = _explain(reason, needs_files=False)
    for name in sorted(name for name, files in stored.files.items() if files.is_mixed):
        rollback = stack_hints.make().make("rollback", APPLICATION=name)
        text += f" Before that, undo the failed release of '{name}' with '{rollback}'."
    raise inputs.ComponentError(text)


def refuse(reason: str, *, needs_files: bool = False) -> NoReturn:
    """Raise a `ComponentError` that says how to apply a change to all applications."""
    raise inputs.ComponentError(_explain(reason, needs_files=needs_files))


def _explain(reason: str, *, needs_files: bool) -> str:
    commands = stack_hints.make()
    way = (
        "first apply it to all applications from an up-to-date checkout, without releasing code: "
        f"run '{commands.up(KEEP_IMAGES=True)}'"
    )
    if needs_files:
        preview = commands.make("preview", KEEP_IMAGES=True, USE_CHECKOUT=True)
        way = (
            "agree on an update of all applications, which deploys the others' edited compose "
            f"files and new jobs too. To see what it would change, run '{preview}'"
        )
    return (
        f"Application '{requests.read().application}' cannot be released alone, because "
        f"{reason}. Nothing was changed. Undo the cause, or {way}."
    )


def _index_states(kind: str, component: str) -> dict[str, last_update.State]:
    """Return the outputs of a `ComposeStack`'s resources of one type, by their keys."""
    return {
        name.removeprefix(f"{component}_"): state["outputs"]
        for urn, state in last_update.read_by_urn().items()
        if state["type"] == kind
        and (name := urn.rpartition("::")[2]).startswith(f"{component}_")
    }
