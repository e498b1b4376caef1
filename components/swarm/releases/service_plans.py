"""Gathers the planner's inputs for a `ComposeStack`, and answers the planner's questions.

The result depends on the previous state.
"""

import dataclasses
from collections.abc import Mapping, Sequence
from typing import Any

import pulumi

from azure_swarm import compose, failures
from azure_swarm.components import inputs, stack_hints
from azure_swarm.components.swarm import swarm_queries
from azure_swarm.components.swarm.releases import deployed_versions, service_images
from azure_swarm.components.swarm.variables import secret_values
from azure_swarm.compose import secret_texts
from azure_swarm.engine_api import Service, names
from azure_swarm.releases import explanations, planner, plans, versions


@dataclasses.dataclass(frozen=True)
class Planned:
    """A service's request and plans."""

    candidate: plans.Candidate
    requested: service_images.Requested
    secret_parts: set[str]
    first: plans.Plan
    final: inputs.OrOutput[plans.Plan]
    """An output if the first plan has questions."""

    async def get_plan(self) -> plans.Plan:
        """Wait for the final plan. If an answer is unknown or has failed, return the first plan."""
        final: pulumi.Output[plans.Plan] = pulumi.Output.from_input(self.final)
        return await final.future() or self.first


class ServicePlans:
    """Plans the services of one application. Raises a `ComponentError` if the planner refuses."""

    def __init__(
        self,
        stack: pulumi.Resource,
        model: compose.StackSpec,
        cluster: swarm_queries.Cluster,
        images: service_images.ServiceImages,
        configs: versions.Configs,
    ) -> None:
        self._stack = stack
        self._model = model
        self._cluster = cluster
        self._images = images
        self._configs = configs
        self._running: dict[str, pulumi.Output[Mapping[str, str]]] = {}
        keys = {spec["Name"]: key for key, spec in model.services.items()}
        self._requested = {name: images.declare(key) for name, key in keys.items()}
        secret_parts = {name: self._list_secret_parts(keys[name]) for name in keys}
        services = {
            name: self._describe(keys[name], secret_parts[name]) for name in keys
        }
        secrets = {
            key: text for key, text in model.outputs.items() if isinstance(text, str)
        }
        self._situation = planner.Situation(
            cluster.update, services, cluster.platform, configs, secrets
        )

        first = planner.plan(self._situation)
        self._explainer = explanations.Explainer(
            cluster.update, first, stack_hints.make()
        )
        for name in keys:
            if refusal := self._find_refusal(name, first[name]):
                raise inputs.ComponentError(refusal)
            self._check_build(name, first[name])
        self.by_key = {
            key: Planned(
                services[name],
                self._requested[name],
                secret_parts[name],
                first[name],
                self._settle(name, first[name]),
            )
            for name, key in keys.items()
        }
        """The services, by their names in the compose file."""
        if held := [one for one in self.by_key.values() if one.first.hold]:
            # Pulumi waits for every output.
            _: pulumi.Output[None] = pulumi.Output.from_input(
                self._warn_of_rollbacks(held)
            )

    async def _warn_of_rollbacks(self, held: Sequence[Planned]) -> None:
        """Warn of the rollbacks that continue. A moved tag may end one after the first plan."""
        continuing = [
            one.candidate
            for one in held
            if plans.Reason.ROLLBACK_CONTINUES in (await one.get_plan()).reasons
        ]
        for warning in self._explainer.explain_rollbacks(continuing):
            pulumi.warn(warning, self._stack)

    def _list_secret_parts(self, key: str) -> set[str]:
        spec = self._model.services[key]
        parts = versions.list_secret_parts(spec, self._configs, secret_texts.is_secret)
        if any("configId" in config for config in self._configs.values()):
            # The state does not show which configs of other applications contain secret values.
            for version in self._cluster.update.record.list_working(spec["Name"]):
                parts |= version.hashes.keys() - version.values.keys()
        return parts

    def _describe(self, key: str, secret_parts: set[str]) -> plans.Candidate:
        specs = self._model.services
        requested = self._requested[specs[key]["Name"]]
        version = versions.make_version(specs[key], self._configs, secret_parts)
        needs = specs.keys() & self._model.depends_on.get(key, ())
        return plans.Candidate(
            name=specs[key]["Name"],
            spec=Service(specs[key]),
            version=dataclasses.replace(version, source=requested.source),
            supply=requested.supply,
            group=self._images.get_group(key),
            image_owner=specs[self._model.built_by.get(key, key)]["Name"],
            deployed=self._images.get_deployed(key),
            needs={specs[other]["Name"] for other in needs},
            follows_tag=requested.follows_tag,
            is_reusable=requested.is_reusable,
            unrecorded=requested.unrecorded,
        )

    def _find_refusal(self, name: str, plan: plans.Plan) -> str:
        service = self._situation.services[name]
        for reason, subject in plan.reasons.items():
            if reason.is_refusal:
                return self._explainer.explain(service, reason, subject)
        return ""

    def _check_build(self, name: str, plan: plans.Plan) -> None:
        """Refuse a new image for which this machine is missing files, or warn of it."""
        files = self._requested[name].files
        is_new = plan.state is plans.State.REQUESTED and not plan.reusable
        is_builder = self._situation.services[name].image_owner == name
        if files and is_new and is_builder:
            running = self._cluster.update.record.find_working(name)
            files.require_complete(name, running.untracked if running else ())

    def _settle(self, name: str, first: plans.Plan) -> inputs.OrOutput[plans.Plan]:
        """Return a service's final plan, and warn of its reasons once it is known."""
        service = self._situation.services[name]
        questions = first.questions

        def finish(found: Mapping[str, Any]) -> plans.Plan:
            final = planner.settle(self._situation, name, first, plans.Answers(**found))
            if refusal := self._find_refusal(name, final):
                failures.explain(refusal)
            for reason, subject in final.reasons.items():
                if warning := self._explainer.explain(service, reason, subject):
                    pulumi.warn(warning, self._stack)
            return final

        asked: dict[str, Any] = {}
        if questions.running:
            running = self._observe(questions.running)
            asked["image"] = running.apply(lambda found: found.get("image", ""))
            asked["failed_image"] = running.apply(lambda found: found.get("failed"))
        if questions.job_versions:
            asked["deployed"] = self._find_deployed(service)
            asked["requested"] = self._read_requested(service)
        if questions.tags:
            find_digest = self._images.find_digest
            asked["digests"] = {
                one: find_digest(self._requested[one]) for one in questions.tags
            }
        return pulumi.Output.all(**asked).apply(finish) if asked else finish({})

    def _observe(self, name: str) -> pulumi.Output[Mapping[str, str]]:
        """Return the `image` to keep and a job's `failed` image, asking the swarm only once."""
        if name not in self._running:
            self._running[name] = pulumi.Output.from_input(self._ask_swarm(name))
        return self._running[name]

    async def _ask_swarm(self, name: str) -> Mapping[str, str]:
        kept = self._situation.find_kept(name)
        working = self._cluster.update.record.find_working(name)
        released = working.image if working else kept
        arguments = {"name": name, "image": kept, "released": released}
        found = await swarm_queries.invoke(
            self._cluster, "swarm:index:findKeptImage", arguments
        )
        if error := found.get("error"):
            failures.explain(
                f"The update stops, because the running images could not be read. {error}"
            )
        return found

    def _find_deployed(self, job: plans.Candidate) -> versions.Version | None:
        """Return a job's version in the previous state, provided that it has ever succeeded."""
        working = self._cluster.update.record.find_working(job.name)
        if working and job.deployed.image:
            return deployed_versions.read(job.deployed, working)
        return None

    async def _read_requested(self, job: plans.Candidate) -> versions.Version | None:
        """Return a job's requested version with its secret values filled in, if they are known."""
        outputs = self._model.outputs
        configs = {}
        for reference in self._configs.keys() & names.list_references(job.spec.source):
            data = secret_values.fill_data(self._configs[reference]["data"], outputs)
            configs[reference] = {**self._configs[reference], "data": data}
        spec = secret_values.hide(job.spec.source, outputs)
        known = await pulumi.Output.all(spec=spec, configs=configs).future()
        return versions.make_version(**known, secret_parts=()) if known else None
