"""Service: deploys an Engine API ServiceSpec, and waits until every task runs that spec."""

import asyncio
import contextlib
import math
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import values, wording
from azure_swarm.engine_api import (
    ApiObject,
    automation,
    comparison,
    constraints,
    log_quotes,
    names,
    one_off_jobs,
    platforms,
    rollout_status,
    routing,
    views,
)
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.services import (
    changes,
    convergence,
    images,
    interruptions,
    live_routes,
    networks,
    placement,
    ports,
    pulls,
    restart_stopped,
    restoration,
    schedules,
)
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
    ignore_missing,
)
from azure_swarm.providers.swarm.types import objects
from azure_swarm.providers.swarm.volumes import (
    data_loss,
    database_files,
    migration_guard,
    service_data,
    snapshots,
)

_CONVERGE_SECONDS = 600
_SHARED_SECONDS = 1
_IMAGE = "spec.TaskTemplate.ContainerSpec.Image"
_REPLICAS = "spec.Mode.Replicated.Replicas"
_PLACEMENT = "spec.TaskTemplate.Placement"
_FORCED = "spec.TaskTemplate.ForceUpdate"
_RUN = "spec.JobStatus"


class Service(kit.ResourceType):
    """The resource type for a Docker swarm service.

    Its spec may refer by name to networks, configs and secrets that it does not own, such
    as external objects. The state stores the names, so recreating an object under the same
    name does not count as a change to the service.
    """

    token = "swarm:index:Service"
    description = (
        "A Docker swarm service. Creating or updating it waits until the service has "
        "converged, which means that every task runs the desired spec."
    )
    inputs = {
        "name": kit.Property(
            "string",
            "The service's name.",
            required=True,
            replaces=True,
        ),
        "spec": kit.Property(
            "object",
            "The service's configuration, as a Docker Engine API ServiceSpec without `Name`. "
            "Changes are applied in place, except that switching the mode, such as from "
            "replicated to global, replaces the service.",
            required=True,
        ),
        "registryAuth": kit.Property(
            "object",
            "Optional registry credentials: `username`, `password` and `serveraddress`. New "
            "credentials alone do not restart tasks, with two exceptions: tasks that moved "
            "from a drained node restart, and a one-off job that runs on every host runs "
            "again.",
            secret=True,
        ),
        "recordedImage": kit.Property(
            "string",
            "The tag and digest that the service last ran. If `resolveImage` is `changed`, a "
            "recreated service gets this digest instead of the tag's current digest.",
        ),
        "diskId": kit.Property(
            "string",
            "The Azure resource id of the data disk that stores the service's volumes. The "
            "provider takes a snapshot of the disk, at most once per run, before an update "
            "restarts the tasks.",
        ),
        "snapshotDiskId": kit.Property(
            "string",
            "The Azure resource id of a data disk whose contents the service can change, for "
            "example through a database. The provider takes its snapshot before it creates "
            "the service or restarts the tasks. Changing this input does not cause an update.",
        ),
        "sharedWith": kit.Property(
            "array",
            "The other services in the same application that intentionally share this "
            "service's host-local volumes or bind mounts. If set, the application's unlisted "
            "services that write to this data are stopped before this service first writes to "
            "it.",
        ),
        "watchSeconds": kit.Property(
            "integer",
            "For how many seconds each task of a new version is watched. If it crashes in "
            "that time, an update fails. Changing this input does not cause an update.",
        ),
        "timeoutSeconds": kit.Property(
            "integer",
            "How many seconds the tasks may make no progress, in addition to the delays that "
            "the spec configures. If set, the `custom_timeouts` resource option limits the "
            "total wait instead.",
            default=_CONVERGE_SECONDS,
        ),
    }
    outputs = {
        "serviceId": kit.Property("string", "The service's id."),
        "image": kit.Property(
            "string",
            "The image in the live service's spec, including the digest if its tag was "
            "resolved. If an older state is missing this output, the next update or refresh "
            "adds it.",
        ),
    }
    # The state records the spec as applied: `_read_outputs` omits deferred changes.
    applied = ("spec",)

    def __init__(
        self,
        client: SwarmClientSource,
        precaution: snapshots.Precaution,
    ) -> None:
        self._client = client
        self._precaution = precaution
        self._images = images.Images()
        self._pulls = pulls.Pulls(client)
        # The event loop keeps only weak references to tasks.
        self._early_pulls: list[asyncio.Task[None]] = []
        # The published ports of the program's services, by name.
        self._ports: dict[str, Sequence[views.Port]] = {}

    def check(self, inputs: Plain, old_inputs: Plain) -> kit.CheckResult:
        """Reject an invalid service name, and a spec that omits `TaskTemplate` or sets `Name`."""
        checked = super().check(inputs, old_inputs)
        name = checked.inputs.get("name")
        spec = checked.inputs.get("spec")
        self._ports[str(name)] = list(views.Service(spec).published)

        failures = objects.check_name("service", name)
        if isinstance(spec, dict) and "TaskTemplate" not in spec:
            reason = "'TaskTemplate' is required"
            failures.append(kit.CheckFailure("spec.TaskTemplate", reason))
        if isinstance(spec, dict) and "Name" in spec:
            reason = "'Name' conflicts with the input 'name'; remove it from 'spec'"
            failures.append(kit.CheckFailure("spec.Name", reason))
        return checked.refuse(*failures)

    def diff(self, state: Plain, inputs: Plain) -> dict[str, kit.Change]:
        """Return the changed inputs, ignoring spec differences that mean the same to Docker.

        The service is replaced only if its name or its mode, such as replicated or global,
        changes.
        """
        apart = dict.fromkeys(
            ["spec", "sharedWith", "recordedImage", "snapshotDiskId", "watchSeconds"]
        )
        changed = super().diff(state | apart, inputs | apart)

        old: Any = state.get("spec")
        new: Any = inputs.get("spec")
        # With a replica range, the spec's replica count applies only when the service is
        # created.
        new = automation.keep_replicas(new, old)

        # A deferred default is a change only if other changes restart the tasks anyway.
        deferred = comparison.defer_defaults(new, old)
        in_spec = comparison.compare(old, deferred, "spec")
        spellings = [views.Service(spec).image for spec in (old, new)]
        running = state.get("image", "")
        if _IMAGE in in_spec and all(images.is_same(one, running) for one in spellings):
            # Adding or removing the running digest restarts no task. `find_drift` follows tags.
            in_spec["image"] = in_spec.pop(_IMAGE)
        if any(path.startswith("spec.TaskTemplate") for path in in_spec):
            in_spec = comparison.compare(old, new, "spec")
        changed |= in_spec

        before = views.Service(old).mode
        after = views.Service(new).mode
        if before and after and before != after:
            changed["spec.Mode"] = kit.Change(kit.ChangeKind.UPDATE, replace=True)
        return changed

    def deletes_first(self, state: Plain, inputs: Plain) -> bool:
        """True if the replacement has the same name, so the old service must be deleted first.

        This happens when the service's mode changes.
        """
        return bool(state.get("name") == inputs.get("name"))

    async def find_drift(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> dict[str, kit.Change]:
        """Detect drift in the live service that requires an update or a replacement.

        Drift is a deleted service, another image, an image tag with a new digest, an unfinished
        job, ports or nodes handed over to a replacement service, a replica count outside its
        range, a missing constraint to the host with its data, or a stopped task that the restart
        policy does not replace.

        Raises a `ResourceError` if the service would start in another swarm, without its
        data.
        """
        await self._refuse_other_swarm(context, resource_id, state)

        async def read(client: SwarmClient) -> dict[str, kit.Change]:
            live, nodes = await asyncio.gather(
                _find_live_spec(client, resource_id),
                client.read_shared("/nodes", math.inf),
            )
            spec = inputs["spec"]
            if views.Service(spec).mode not in ("", views.Service(state["spec"]).mode):
                # The replacement deletes the service before any other check runs.
                planned = client.planned_mounts
                await service_data.check_paths(
                    client, context, state["name"], spec, planned
                )
            # An unknown value in the spec causes an update anyway.
            if live is None or kit.contains_unknown(spec):
                return {}
            moved = await self._images.has_moved(client, inputs, live)
            moved |= interruptions.has_other_image(live, views.Service(spec).image)
            changed = {_IMAGE: kit.Change(kit.ChangeKind.UPDATE)} if moved else {}
            # A refresh calls no `check`, and must not report a run as a manual change.
            is_awaited = views.Service(live).is_job and state["name"] in self._ports
            if (
                is_awaited
                and not self.diff(state, inputs)
                and await interruptions.has_open_run(client, resource_id)
            ):
                changed[_RUN] = kit.Change(kit.ChangeKind.UPDATE)
            if _find_bound(spec, live) is not None:
                changed[_REPLICAS] = kit.Change(kit.ChangeKind.UPDATE)
            if await service_data.find_drift(client, context, resource_id, spec, live):
                changed[_PLACEMENT] = kit.Change(kit.ChangeKind.UPDATE)
            if await restart_stopped.was_down(client, resource_id):
                changed[_FORCED] = kit.Change(kit.ChangeKind.UPDATE)
            if state["name"] == routing.SERVICE and await live_routes.are_interim(
                client
            ):
                changed[f"spec.{routing.CONFIGS}"] = kit.Change(kit.ChangeKind.UPDATE)
            return changed | ports.find_losses(spec, live, nodes)

        deletion = await objects.find_deletion(
            self._client,
            context,
            "/services",
            resource_id,
            "serviceId",
        )
        if deletion:
            return deletion
        return await self._client.try_read(read) or {}

    async def _refuse_other_swarm(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> None:
        """Refuse to start the service in a new swarm if the old one has its data."""
        client = self._client.find()
        if client is None or not context.former_configs:
            return

        async def is_missing(client: SwarmClient) -> bool:
            return await _find_live_spec(client, resource_id) is None

        missing = await self._client.try_read(is_missing)
        if missing is None:
            # A preview cannot ask managers that do not exist yet.
            known = {*client.known_managers}
            former = [config.get("managers") or [] for config in context.former_configs]
            missing = any(
                managers and known.isdisjoint(managers) for managers in former
            )
        if missing:
            losses = list(data_loss.judge_swarm(state["name"], state["spec"]))
            data_loss.refuse(losses, client.options.allow_data_loss, context.warn)

    async def preview_create(self, context: kit.Context, inputs: Plain) -> Plain:
        """Report what would change if an existing service is adopted.

        Fails if an external network, config or secret is missing.
        """

        async def read(client: SwarmClient) -> str | None:
            """Return the id of the service to adopt, if there is one."""
            name = inputs["name"]
            spec = inputs["spec"]
            ids = await self._find_ids(client, inputs)
            existing = None
            if not kit.contains_unknown(name):
                existing = await _find_existing(client, inputs)
            await self._warn_of_moves(client, context, inputs)
            await schedules.warn_of_cronjob(client, context, inputs)
            live = existing["Spec"] if existing else None
            resolved = await self._resolve(context, client, inputs, spec, live)
            wanted = names.replace_references(resolved, ids)
            await service_data.check(client, context, inputs, wanted)
            if existing is None or live is None:
                return None

            before = views.Service(live).mode
            after = views.Service(spec).mode
            if after not in ("", before):
                context.warn(
                    f"Service '{name}' is deleted and created again, "
                    f"because swarm cannot change its mode from {before} to {after}. "
                    "This causes downtime."
                )
                return None

            changed = changes.list_changes(wanted, live)
            # To Pulumi an adoption is a create without a diff, and with `--diff` it
            # only shows warnings and errors.
            show = context.warn if changed else context.info
            show(changes.describe_adoption(name, changed))
            _warn_of_kept_volumes(context, inputs, live)
            return str(existing["ID"])

        if _has_known_fields(inputs["spec"]):
            service_id = await self._client.try_read(read)
            if service_id is not None:
                return self.predict_create(inputs) | {"serviceId": service_id}
        return self.predict_create(inputs)

    async def preview_update(
        self,
        context: kit.Context,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Report the effects of a service update, such as new image digests and restarts.

        Fails if an external network, config or secret is missing.
        """

        async def read(client: SwarmClient) -> str:
            """Return the image that the service will have; empty if it is unknown."""
            ids = await self._find_ids(client, inputs)
            await self._warn_of_moves(client, context, inputs)
            service_id = state["serviceId"]
            live = await _find_live_spec(client, service_id)
            spec = await self._resolve(context, client, inputs, inputs["spec"], live)
            wanted = names.replace_references(spec, ids)
            await service_data.check(client, context, inputs, wanted)
            _warn_of_kept_volumes(context, inputs, live)
            await schedules.warn_of_cronjob(client, context, inputs)
            await schedules.warn_of_run(client, context, inputs, service_id)
            if await restart_stopped.was_down(client, service_id):
                context.warn(restart_stopped.describe(inputs["name"]))
            if live and (bound := _find_bound(spec, live)) is not None:
                context.warn(
                    f"Service '{inputs['name']}' has {automation.find_replicas(live)} "
                    f"replicas, which is outside its range, so it is scaled to {bound}."
                )

            if _has_new_account(state, inputs):
                service, tasks, _ = await convergence.read_service(client, service_id)
                if _runs_once_on_new_hosts(service, tasks):
                    context.warn(
                        f"Service '{inputs['name']}' runs again on every host, "
                        "because new hosts need its new registry credentials."
                    )
                elif rollout_status.has_moved_tasks(service, tasks):
                    context.warn(
                        f"Service '{inputs['name']}' has new registry credentials. This "
                        "restarts any of its tasks that were moved from a drained node."
                    )
            return _predict_image(spec, live)

        outputs = self.predict_update(state, inputs) | {"image": kit.UNKNOWN}
        if _has_known_fields(inputs["spec"]):
            _name_secret_changes(context, state, inputs)
            if image := await self._client.try_read(read):
                outputs["image"] = _mark_image(context, image)
        return outputs

    async def _resolve(
        self,
        context: kit.Context,
        client: SwarmClient,
        inputs: Plain,
        spec: Plain,
        live: Plain | None,
    ) -> Plain:
        """Return a ServiceSpec with the digest and the platforms of its image."""
        pinned = await self._images.pin(context, client, inputs, spec, live)
        of_image = self._images.list_platforms(pinned, live)
        return await placement.place(context, client, inputs["name"], pinned, of_image)

    async def _warn_of_moves(
        self,
        client: SwarmClient,
        context: kit.Context,
        inputs: Plain,
    ) -> None:
        for move in await self._find_moves(client, inputs["name"], inputs["spec"]):
            context.warn(move.describe(inputs["name"]))

    async def _find_moves(
        self,
        client: SwarmClient,
        name: str,
        spec: Plain,
    ) -> list[ports.Move]:
        """List the published ports that this service takes over from other services."""
        if not views.Service(spec).published:
            return []
        services, nodes = await asyncio.gather(
            client.read_shared("/services", _SHARED_SECONDS),
            client.read_shared("/nodes", _SHARED_SECONDS),
        )
        return ports.find_moves(name, spec, services, nodes, self._ports)

    async def _find_ids(self, client: SwarmClient, inputs: Plain) -> dict[str, str]:
        """Return the ids of the networks, configs and secrets that the spec refers to by name.

        Raises a `ResourceError` if an object is missing, unless this preview plans to
        create it.
        """
        references = names.list_references(inputs.get("spec"))
        ids = await objects.find_ids(client, references)
        missing = [
            names.describe_reference(reference)
            for reference in references
            if reference not in ids and reference not in self._client.planned
        ]
        if missing:
            raise kit.ResourceError(
                f"Service '{inputs['name']}' needs {' and '.join(missing)}, "
                "which the swarm does not have. Create it first."
            )
        return ids

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Create the service or adopt it from the same Docker stack, and wait for convergence."""
        service = await _find_existing(self._client.get(), inputs)
        mode = views.Service(inputs["spec"]).mode
        if service is not None and views.Service(service).mode != mode:
            if context.is_claimed(service["ID"]):
                raise objects.Taken(
                    f"Service '{inputs['name']}' belongs to another resource of the "
                    "program already."
                )
            # Swarm cannot change the mode of a service.
            await service_data.check_paths(
                self._client.get(), context, inputs["name"], inputs["spec"]
            )
            await self.delete(context, service["ID"], inputs)
            service = None

        service_id = await self._deploy(context, inputs, service)
        outputs = await self._read_outputs(context, service_id, inputs)
        return kit.CreateResult(service_id, outputs)

    async def _deploy(
        self,
        context: kit.Context,
        inputs: Plain,
        service: Plain | None,
    ) -> str:
        """Deploy the service's spec, wait until the service converges, and return its id."""
        client = self._client.get()
        client.secrets.plain.update(context.plain_texts)
        live = service["Spec"] if service else None
        ids = await self._find_ids(client, inputs)
        spec = names.replace_references(inputs["spec"], ids)
        await self._images.learn_platforms(client, inputs, live)
        spec = await self._resolve(context, client, inputs, spec, live)

        starts_tasks = not live or changes.restarts_tasks(spec, live)
        if starts_tasks:
            await placement.refuse_foreign(client, inputs["name"], inputs["spec"])
            login = inputs.get("registryAuth")
            await database_files.check(client, inputs["name"], spec, login)
        elif not await _may_start_tasks(client, service):
            return await self._apply(context, inputs, spec, service)

        plan = await _plan_pulls(client, inputs, spec, service)
        attempts = self._pulls.start(plan)
        disk_id = inputs.get("snapshotDiskId", inputs.get("diskId") if live else None)
        async with contextlib.AsyncExitStack() as stack:
            if disk_id:
                await stack.enter_async_context(
                    self._precaution.cover(context, disk_id)
                )
                if starts_tasks and self._precaution.is_strict:
                    error = self._precaution.errors.get(disk_id, "")
                    await migration_guard.require_snapshot(client, spec, live, error)
            seconds = inputs["timeoutSeconds"] + rollout_status.get_step_seconds(spec)
            await self._pulls.finish(
                context, plan, attempts, context.timeout or seconds
            )
            return await self._apply(context, inputs, spec, service)

    async def start_pulls(self, inputs: Plain) -> Plain:
        """Implement the function `startPulls`, which takes `name`, `spec` and `registryAuth`.

        It returns at once. Hosts pull a service's new image in the background, while its
        resource still waits for others, such as a migration. The update reports any error.
        """

        async def start(client: SwarmClient) -> None:
            service = await _find_existing(client, inputs)
            if service is None:
                return
            spec = await self._images.look_ahead(client, inputs, service["Spec"])
            if spec is not None:
                self._pulls.start(await _plan_pulls(client, inputs, spec, service))

        async def try_start() -> None:
            with contextlib.suppress(kit.ResourceError):
                await self._client.try_read(start)

        self._early_pulls.append(asyncio.create_task(try_start()))
        return {}

    async def _apply(
        self,
        context: kit.Context,
        inputs: Plain,
        spec: Plain,
        service: Plain | None,
    ) -> str:
        """Roll out a resolved spec, handle its failure, and return the service's id."""
        client = self._client.get()
        host = await service_data.prepare(client, context, inputs, spec)
        spec = constraints.pin_copy(spec, host)

        previous = restoration.Previous()
        if service and client.options.restore_failed_updates:
            recorded = context.inputs.get("spec")
            old_ids = await objects.find_ids(client, names.list_references(recorded))
            recorded = names.replace_references(recorded, old_ids)
            previous = await restoration.read_previous(client, service["ID"], recorded)
        try:
            return await self._roll_out(context, inputs, spec, service, previous)
        except kit.InitializationFailed as error:
            if isinstance(error.__cause__, asyncio.CancelledError):
                raise
            raise await self._recover(context, inputs, previous, error) from error

    async def _recover(
        self,
        context: kit.Context,
        inputs: Plain,
        previous: restoration.Previous,
        failure: kit.InitializationFailed,
    ) -> kit.InitializationFailed:
        """Roll back a failed service update if `restoreFailedUpdates` is enabled.

        Returns the error to raise, with outputs that describe the live service.
        """
        client = self._client.get()
        service_id = failure.resource_id
        lines = [str(failure)]
        if client.options.restore_failed_updates:
            outcome = await restoration.restore(
                client,
                context,
                inputs,
                service_id,
                previous,
            )
            lines.append(log_quotes.hide(outcome, context.secrets))

        outputs = dict(failure.outputs)

        async def observe(client: SwarmClient) -> None:
            service = await client.request("GET", f"/services/{service_id}")
            outputs["image"] = _mark_image(context, views.Service(service).image)
            spec = await _normalize_spec(client, service, inputs["spec"])
            # A job differs only by the mark that has ended its run.
            is_job = views.Service(service).is_job
            if not is_job and comparison.compare(spec, inputs["spec"], "spec"):
                recorded = context.inputs.get("spec", inputs["spec"])
                spec = await _normalize_spec(client, service, recorded)
                # The inputs do not say which values of an earlier version are secret.
                outputs["spec"] = values.Secret(spec)

        # Another error must not hide the failure itself.
        with contextlib.suppress(kit.ResourceError, asyncio.CancelledError):
            await self._client.try_read(observe)
        return kit.InitializationFailed(
            "\n".join(lines),
            resource_id=service_id,
            outputs=outputs,
        )

    async def _roll_out(
        self,
        context: kit.Context,
        inputs: Plain,
        spec: Plain,
        service: Plain | None,
        previous: restoration.Previous,
    ) -> str:
        """Write a resolved spec, take over its ports, and return the service's id."""
        client = self._client.get()
        # Take over other services' ports last, once this service is running without them.
        moves = await self._find_moves(client, inputs["name"], spec)
        spec = ports.keep_for_proxies(spec, service["Spec"] if service else None)
        if gained := [move.port for move in moves if not move.begun]:
            without_ports = ports.remove_ports(spec, gained)
            service_id = await self._write(
                context, inputs, without_ports, service, previous
            )
            service = {"ID": service_id, "Spec": without_ports}
            await ports.release(client, moves)
        service_id = await self._write(context, inputs, spec, service, previous, moves)
        if moves and inputs["name"] == routing.PROXY:
            await live_routes.request_certificates(client, context)
        await service_data.pin(client, service_id, inputs["spec"])
        await service_data.warn_of_anonymous(client, context, service_id)
        return service_id

    async def _write(
        self,
        context: kit.Context,
        inputs: Plain,
        spec: Plain,
        service: Plain | None,
        previous: restoration.Previous,
        moves: Sequence[ports.Move] = (),
    ) -> str:
        """Create or update the service, wait until it converges, and return its id."""
        client = self._client.get()
        if service is None:
            body = {**spec, "Name": inputs["name"]}
            auth = inputs.get("registryAuth")
            service = await objects.create_or_find(
                client,
                "/services",
                body,
                lambda: _find_existing(client, inputs),
                registry_auth=auth,
            )
        service_id = service["ID"]

        # `Spec` is set only if the service already existed, and it may need an update.
        baseline: rollout_status.Baseline | None = rollout_status.Baseline()
        if "Spec" in service:
            baseline = await _update(
                client,
                service_id,
                inputs,
                spec,
                self._client.replaced_networks,
            )
        # If Pulumi has completed this spec, the job's tasks may be gone with their node.
        if not baseline and context.inputs.get("spec") == inputs["spec"]:
            return str(service_id)

        try:
            await convergence.wait_until_complete(
                client,
                inputs["name"],
                service_id,
                baseline or rollout_status.Baseline(),
                seconds=context.timeout or inputs["timeoutSeconds"],
                limit=context.timeout or math.inf,
                watch_seconds=inputs.get("watchSeconds", 0),
                progress=context.progress,
                on_tasks=lambda tasks: ports.free_node(client, moves, tasks),
                history=previous.history,
            )
            await live_routes.follow(client, inputs["name"], spec)
        except (kit.ResourceError, asyncio.CancelledError) as error:
            # The swarm already has the new spec, so the next `up` must update the service
            # even if the user reverts the edit.
            interrupted = (
                f"Service '{inputs['name']}' was interrupted before it converged."
            )
            image = _mark_image(context, _predict_image(spec, service))
            raise kit.InitializationFailed(
                str(error) or interrupted,
                resource_id=service_id,
                outputs={"serviceId": service_id, "image": image},
            ) from error

        # Delete the objects that the service no longer uses.
        await objects.sweep(client, context.warn)
        return str(service_id)

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Read the live service, normalized to the state's format so only manual changes show.

        Raises `InitializationFailed` if the service has failed or its creation was
        interrupted. Otherwise the next `up` would treat it as converged.
        """
        service = await objects.read_object(
            self._client,
            "/services",
            resource_id,
            state,
            _find_existing,
        )
        if service is None:
            return None

        client = self._client.get()
        inputs = self.pick_inputs(state)
        inputs["name"] = service["Spec"]["Name"]
        inputs["spec"] = await _normalize_spec(client, service, state.get("spec"))

        service_id = service["ID"]
        image = _mark_image(context, views.Service(service).image)
        outputs = {"serviceId": service_id, "image": image}
        failure = await convergence.find_failure(client, service_id)
        if failure is not None or resource_id != service_id:
            reason = (
                f"Service '{inputs['name']}' has not converged: "
                f"{failure or 'its create was interrupted'}."
            )
            raise kit.InitializationFailed(
                reason,
                resource_id=service_id,
                outputs=outputs,
                inputs=inputs,
            )
        return kit.ReadResult(service_id, outputs, inputs)

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Update the service's spec and registry credentials, and wait until it converges.

        New credentials alone do not normally restart tasks, but a one-off job that runs on
        every host runs again.
        """
        client = self._client.get()
        live = await _find_live_spec(client, resource_id)
        spec = inputs["spec"]
        stated = views.Service(state["spec"]).platforms
        is_forced = False
        if live and stated != views.Service(spec).platforms:
            # The live spec's platforms do not describe the image, so discard them. Force an
            # update, because swarm does not move tasks when only the platforms change.
            live = platforms.lift(live)
            is_forced = True
        elif live and _has_new_account(state, inputs):
            present, tasks, _ = await convergence.read_service(client, resource_id)
            is_forced = _runs_once_on_new_hosts(present, tasks)
        if live and is_forced:
            forced = views.Service(live).template.get("ForceUpdate", 0) + 1
            spec = views.Service(spec).copy_with("ForceUpdate", forced)

        await schedules.warn_of_run(client, context, inputs, resource_id)
        await interruptions.wait_before_suspending(client, context, resource_id, spec)
        service = {"ID": resource_id, "Spec": live}
        await self._deploy(context, {**inputs, "spec": spec}, service)
        return await self._read_outputs(context, resource_id, inputs)

    async def _read_outputs(
        self,
        context: kit.Context,
        service_id: str,
        inputs: Plain,
    ) -> Plain:
        """Return the service's outputs, including the spec as it was actually applied.

        Deferred changes are omitted from that spec, so that a later preview can show them.
        """
        service = await self._client.get().request("GET", f"/services/{service_id}")
        return {
            "serviceId": service_id,
            "image": _mark_image(context, views.Service(service).image),
            "spec": comparison.defer_defaults(inputs["spec"], service["Spec"]),
        }

    async def delete(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> None:
        """Delete the service, and wait until its tasks have ended.

        That frees its networks and secrets.
        """
        client = self._client.get()
        seconds = state.get("timeoutSeconds", _CONVERGE_SECONDS)
        seconds += rollout_status.get_step_seconds(state["spec"])
        with objects.gone_with_swarm(client):
            await ignore_missing(client.request("DELETE", f"/services/{resource_id}"))
            context.progress("waiting for its tasks to end")
            await convergence.wait_until_gone(
                client,
                state["name"],
                resource_id,
                seconds=context.timeout or seconds,
            )


async def _find_existing(client: SwarmClient, inputs: Plain) -> Plain | None:
    """Return the existing service with the desired name, or None if there is no such service.

    Raises `Taken` if it does not belong to the same Docker stack.
    """
    name = inputs["name"]
    service = (await objects.find_by_name(client, "/services", name)).get(name)
    if service is not None:
        labels = service["Spec"].get("Labels")
        objects.refuse_foreign("Service", name, labels, inputs["spec"].get("Labels"))
    return service


async def _find_live_spec(client: SwarmClient, service_id: str) -> Plain | None:
    """Return a service's spec from the list cached for this run, or None if it is missing."""
    for service in await client.read_shared("/services", math.inf):
        if service["ID"] == service_id:
            spec: Plain = service["Spec"]
            return spec
    return None


async def _may_start_tasks(client: SwarmClient, service: Plain | None) -> bool:
    """True if an update may start a service's tasks although their template is unchanged.

    Any update reruns a job, retries a failed service, and replaces tasks that have moved.
    """
    if service is None:
        return True
    live, tasks, nodes = await convergence.read_service(client, service["ID"])
    return (
        not rollout_status.list_in(tasks, "running")
        or rollout_status.judge(live, tasks, nodes).verdict
        is not rollout_status.Verdict.DONE
        or rollout_status.has_moved_tasks(live, tasks)
        or restart_stopped.can_start(live, tasks, nodes)
    )


async def _plan_pulls(
    client: SwarmClient, inputs: Plain, spec: Plain, service: Plain | None
) -> pulls.Plan:
    """Plan the pulls for a resolved spec. Swarm itself pulls at once for a new service."""
    image = _predict_image(spec, service)
    plan = pulls.Plan(inputs["name"], image, inputs.get("registryAuth"))
    if service is None:
        return plan
    return await pulls.choose_hosts(client, plan, service["ID"], spec)


async def _normalize_spec(client: SwarmClient, service: Plain, wanted: Any) -> Any:
    """Return a live service's spec, normalized for comparison with the desired spec."""
    ids = await objects.find_ids(client, names.list_references(wanted))
    references = {object_id: reference for reference, object_id in ids.items()}
    live = {key: value for key, value in service["Spec"].items() if key != "Name"}
    return comparison.normalize(wanted, names.replace_references(live, references))


async def _update(
    client: SwarmClient,
    service_id: str,
    inputs: Plain,
    spec: Plain,
    replaced_networks: Mapping[str, str | None],
) -> rollout_status.Baseline | None:
    """Update a live service's spec, and return a record of its tasks before the update.

    The update is skipped if nothing would change, because any update makes a job run again.
    Returns None for such a job, unless its tasks show that it is unfinished.
    """
    live, tasks, nodes = await convergence.read_service(client, service_id)
    baseline = rollout_status.make_baseline(tasks)
    wanted = {**constraints.pin_copy(spec, ""), "Name": inputs["name"]}
    host = constraints.find_pin(spec)
    auth = inputs.get("registryAuth")

    # A one-off job would run again if it left a network or received new registry
    # credentials.
    runs_once = rollout_status.runs_once(live, tasks)
    if not runs_once:
        wanted = networks.keep_networks(wanted, live["Spec"], replaced_networks)
    # A scheduled job is written with a task count of 0, and needs the credentials for later
    # runs.
    sends_account = auth and (automation.awaits_schedule(spec) or not runs_once)

    differences = changes.list_changes(wanted, live["Spec"])
    failed = (
        rollout_status.judge(live, tasks, nodes).verdict
        is rollout_status.Verdict.FAILED
    )
    paused = rollout_status.get_update_state(live) == "paused"
    repins = host != constraints.find_pin(live["Spec"]) and not runs_once
    is_down = restart_stopped.can_start(live, tasks, nodes)
    if not (differences or failed or paused or sends_account or repins or is_down):
        if views.Service(live).is_job and not one_off_jobs.is_unfinished(
            live, tasks, nodes
        ):
            return None
        return rollout_status.Baseline(running=baseline.running)

    def overwrite(present: dict[str, Any]) -> None:
        changes.overwrite(present, wanted)
        constraints.pin(present, host)
        if is_down:
            changes.force_update(present)

    await client.change(f"/services/{service_id}", overwrite, registry_auth=auth)
    return baseline


def _predict_image(spec: Plain, live: Plain | None) -> str:
    """Predict a service's image after an update, where an unresolved tag keeps its live digest."""
    image = views.Service(spec).image
    live_image = views.Service(live).image
    return live_image if comparison.is_pinned(image, live_image) else image


def _mark_image(context: kit.Context, image: str) -> Any:
    """Return the output `image`, as a secret if the image in the inputs is secret."""
    is_secret = image in context.secrets or image.partition("@")[0] in context.secrets
    return values.Secret(image) if is_secret else image


def _has_new_account(state: Plain, inputs: Plain) -> bool:
    """True if the registry credentials change; an unknown password counts as changed."""
    return inputs.get("registryAuth") not in (state.get("registryAuth"), None)


def _runs_once_on_new_hosts(service: ApiObject, tasks: Sequence[ApiObject]) -> bool:
    """True for a global one-off job, which will pull its image on each host that joins."""
    is_global = views.Service(service).is_on_every_node
    return is_global and rollout_status.runs_once(service, tasks)


def _find_bound(wanted: Plain, live: Plain) -> int | None:
    """Return the nearest allowed replica count if the live count is out of range, or else None."""
    allowed = automation.find_range(wanted)
    replicas = automation.find_replicas(live)
    if allowed is None or replicas is None or allowed.clamp(replicas) == replicas:
        return None
    return allowed.clamp(replicas)


def _name_secret_changes(context: kit.Context, state: Plain, inputs: Plain) -> None:
    spec = inputs["spec"]
    if changed := changes.list_secret_variables(spec, state["spec"], context.secrets):
        context.info(
            f"Service '{inputs['name']}' {wording.NEW_SECRET}{', '.join(changed)}."
        )


def _warn_of_kept_volumes(
    context: kit.Context,
    inputs: Plain,
    live: Plain | None,
) -> None:
    if live is None:
        return
    for volume in changes.list_kept_volumes(inputs["spec"], live):
        context.warn(
            f"Service '{inputs['name']}' has new options for volume '{volume}', "
            "but Docker does not change existing volumes. "
            "To apply the options, give the volume another name."
        )


def _has_known_fields(spec: Any) -> bool:
    """True if a ServiceSpec's structure is known in a preview, even if some values are not.

    The whole spec, or a whole section of it, may be an unknown Pulumi output.
    """
    if not isinstance(spec, dict) or not isinstance(spec["TaskTemplate"], dict):
        return False
    container = spec["TaskTemplate"].get("ContainerSpec")
    return container is not kit.UNKNOWN and spec.get("Labels") is not kit.UNKNOWN
