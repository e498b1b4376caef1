"""Applies a rollback without running the Pulumi program (docs/adr/releases.md).

The Pulumi state is written first, with the services marked as unfinished. Pulumi's lock
therefore prevents a rollback during an `up`. If the rollback is killed, the next `up` or
rollback finishes it.
"""

import asyncio
import functools
from collections.abc import Callable, Collection, Mapping
from typing import Any

from azure_swarm import operate
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    automation,
    names,
    one_off_jobs,
    routing,
)
from azure_swarm.operate.hosts import data_guard
from azure_swarm.operate.releases import rollback_order, rollback_plans
from azure_swarm.operate.stack import events, release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm import options
from azure_swarm.providers.swarm.services import convergence, failed_runs, images, pulls
from azure_swarm.providers.swarm.transport.hosts import EngineError, Hosts
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types import content as content_type
from azure_swarm.providers.swarm.types import service as service_type
from azure_swarm.providers.swarm.volumes import database_files, snapshots
from azure_swarm.releases import record, versions


class Rollback:
    """Applies a rollback plan to the Pulumi state and to the swarm's services."""

    def __init__(self, stack: Stack, plan: rollback_plans.Plan) -> None:
        self._stack = stack
        self._steps = plan.steps
        self._jobs = plan.jobs
        self._scaled: set[str] = set()
        # The id and name of each restored config, by the hash of its content.
        self._configs: dict[str, dict[str, str]] = {}

    def require_images(self) -> None:
        """Raise a `ToolError` unless a manager can find each image in its registry.

        During a registry outage, it is enough that a service's hosts have its image.
        """
        entries = release_state.index_services(self._stack.export)
        lookup = images.Images()

        async def ask(hosts: Hosts) -> None:
            source = self._open(hosts)
            manager = await source.get().manager()
            for name, step in self._steps.items():
                if step.image == step.running.image:
                    continue
                login = state.find_pull_login(self._stack.export, step.image)
                arguments = {"image": step.image, "registryAuth": login}
                found = await lookup.look_up(source, arguments)
                if found["digest"]:
                    continue
                if not found["missing"] and await _can_skip_registry(
                    source.get(), entries[name], step.image
                ):
                    continue
                # A slow registry gets more time, and an error is quoted.
                path = f"/distribution/{step.image}/json"
                try:
                    await manager.request("GET", path, registry_auth=login)
                except EngineError as error:
                    answer = " ".join(str(error).split())
                    raise operate.ToolError(
                        f"Release {step.release.number} needs the image {step.image} for "
                        f"{name}, but the registry responds '{answer}'. Choose another "
                        "release, or check out its commit and deploy that."
                    ) from error

        self._stack.connect(ask)

    def refuse_data_loss(self) -> None:
        """Raise a `ResourceError` if a restart would discard files in an anonymous volume.

        Also refuse a database image that cannot use the current files.
        """

        async def check(hosts: Hosts) -> None:
            await data_guard.refuse_loss(
                self._stack,
                hosts,
                "this rollback",
                lambda volume: volume.service in self._steps,
            )
            client = self._open(hosts).get()
            for service in map(Service, await client.list_services()):
                if step := self._steps.get(service.name):
                    spec = versions.replace_image(service.source, step.image)
                    login = state.find_pull_login(self._stack.export, step.image)
                    await database_files.check(client, service.name, spec, login)

        self._stack.connect(check)

    def write_state(self, changed: record.Record) -> None:
        """Recreate the old swarm configs, and save the rollback in the Pulumi state.

        The release record and the services' specs are saved in a single write.
        """
        stack = self._stack
        edit = release_state.Edit(stack.whole_export, stack.export)
        edit.set_record(changed)
        entries = release_state.index_services(stack.export)
        for name, step in self._steps.items():
            for content in versions.list_contents(step.parts):
                self._create_config(edit, entries[name], content)
            spec = entries[name]["inputs"]["spec"]
            edit.set_service(
                name, self._restore(spec, step) if Service(spec).is_readable else spec
            )
        if "images" in stack.outputs:
            for name in changed.services.keys() & {*self._steps, *self._jobs}:
                edit.set_exported_image(name, changed.services[name].image)
        stack.replace_state(stack.whole_export, edit.result)

    def update_services(self, listener: events.Listener) -> dict[str, str]:
        """Update the services concurrently as `up` does, and return the errors by service.

        One failure does not stop the others, not even its dependents, since they still run the
        bad release.
        """
        entries = release_state.index_services(self._stack.export)
        earlier = rollback_order.index_earlier(self._stack.export, self._steps)
        errors = {}

        async def update(provider: service_type.Service, name: str) -> None:
            urn = entries[name]["urn"]
            listener([events.Step("update", urn, is_planned=False)])
            result = events.Phase.SUCCEEDED
            try:
                await self._update(provider, entries[name], self._steps[name], listener)
            except (kit.InitializationFailed, kit.ResourceError) as error:
                if isinstance(error.__cause__, asyncio.CancelledError):
                    raise asyncio.CancelledError from error
                errors[name] = str(error)
                result = events.Phase.FAILED
            listener([events.Step("update", urn, result, is_planned=False)])

        async def update_all(hosts: Hosts) -> None:
            client = self._open(hosts).get()
            for name in self._jobs:
                try:
                    run = await convergence.read_service(client, entries[name]["id"])
                    if await failed_runs.prevent_rerun(client, *run):
                        self._scaled.add(name)
                    else:
                        await failed_runs.end_retries(client, *run)
                except kit.ResourceError as error:
                    errors[name] = f"Job '{name}' may still be retrying. {error}"
            # The updates share one provider, so they take one snapshot, and change the routes
            # one at a time.
            azure = self._stack.cloud.make_manager()
            provider = service_type.Service(
                self._open(hosts), snapshots.Precaution(azure)
            )
            await rollback_order.run(earlier, functools.partial(update, provider))

        self._stack.connect(update_all)
        return errors

    def refresh(self, failed: Collection[str], listener: events.Listener) -> int:
        """Read the updated services into the state, and return Pulumi's exit code.

        This also clears the markers that flag them as unfinished.
        """
        changed = (self._steps.keys() | self._scaled) - {*failed}
        if any(versions.BACKEND_PORT in step.parts for step in self._steps.values()):
            changed.add(routing.SERVICE)
        targets = [
            f"--target={entry['urn']}"
            for entry in state.list_current(self._stack.export, release_state.SERVICE)
            if entry["inputs"]["name"] in changed
        ]
        if not targets:
            return 0
        self._stack.forget_state()
        options = ["--yes", "--skip-preview", *targets]
        return self._stack.pulumi.follow(listener, "refresh", *options)

    def _open(self, hosts: Hosts) -> SwarmClientSource:
        swarm = self._stack.swarm
        allowed = options.Options(
            resolve_image=options.ResolveImage.CHANGED,
            allow_data_loss=data_guard.list_allowed(self._stack),
            # An old version that no longer starts must not end the running one.
            restore_failed_updates=True,
        )
        client = self._stack.make_client(hosts, allowed)
        # SSH knows existing hosts by these names, which may be longer than their hostnames.
        client.planned_hosts = list(swarm.nodes)
        source = SwarmClientSource()
        source.set(client)
        return source

    def _create_config(
        self,
        edit: release_state.Edit,
        service: release_state.Entry,
        content: Mapping[str, Any],
    ) -> None:
        name = service["inputs"]["name"]
        inputs = {
            **content,
            "labels": {names.STACK_LABEL: record.get_application(name)},
        }

        async def create(hosts: Hosts) -> kit.CreateResult:
            provider = content_type.Config(self._open(hosts))
            return await provider.create(_make_context(service), inputs)

        outputs = edit.find_config(content)
        if outputs is None:
            outputs = self._stack.connect(create).outputs
            edit.add_config(name, inputs, outputs)
        identity = {
            "ConfigID": outputs["configId"],
            "ConfigName": outputs["objectName"],
        }
        self._configs[versions.make_hash(content)] = identity

    def _restore(self, spec: ApiObject, step: rollback_plans.Step) -> ApiObject:
        service = Service(spec)
        # A job has a step only if it is named, and may have been stopped after a failure.
        if (step.resumes or service.is_job) and service.tasks.high == 0:
            replicas = service.job.get("TotalCompletions") or 1
            spec = {**spec, "Mode": one_off_jobs.scale(spec["Mode"], replicas)}
        elif service.mode == "GlobalJob":
            spec = resumed = dict(spec)
            failed_runs.resume(resumed, {})
        return versions.replace_parts(
            versions.replace_image(spec, step.image),
            step.parts,
            lambda content: self._configs[versions.make_hash(content)],
        )

    async def _update(
        self,
        provider: service_type.Service,
        entry: release_state.Entry,
        step: rollback_plans.Step,
        listener: events.Listener,
    ) -> None:
        """Restore a live service's image and the step's parts, and keep the rest."""
        context = _make_context(entry, listener)
        try:
            found = await provider.read(
                context, entry["id"], state.reveal(entry["inputs"])
            )
            live = found.inputs if found else None
        except kit.InitializationFailed as failure:
            live = failure.inputs
        if live is None:
            raise kit.ResourceError(f"Service '{context.name}' was deleted meanwhile.")

        login = state.find_pull_login(self._stack.export, step.image)
        wanted = {
            **live,
            "spec": self._restore(live["spec"], step),
            "registryAuth": login,
            # An earlier release is known to load.
            "watchSeconds": 0,
        }
        # The disk may be newer than the service's last update.
        if place := state.find_disk(self._stack.export):
            wanted["snapshotDiskId"] = place["diskId"]
        await provider.update(context, entry["id"], live, wanted)


async def _can_skip_registry(
    client: SwarmClient, service: release_state.Entry, image: str
) -> bool:
    """True if a service's hosts have an image, or its update starts no task."""
    spec = Service(state.reveal(service["inputs"]["spec"]))
    if automation.find_schedule(spec.source) or not spec.tasks.high:
        return True
    return await pulls.is_on_hosts(client, service["id"], image)


def _make_context(
    service: release_state.Entry, listener: events.Listener = lambda _events: None
) -> kit.Context:
    def report(severity: events.Severity) -> Callable[[str], None]:
        return lambda text: listener([events.Message(severity, text, service["urn"])])

    return kit.Context(
        service["inputs"]["name"],
        service["urn"],
        timeout=0,
        progress=report(events.Severity.PROGRESS),
        warn=report(events.Severity.WARNING),
        info=report(events.Severity.NOTE),
        secrets=state.list_secret_texts(service),
    )
