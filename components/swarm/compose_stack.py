"""Deploys a compose file to a swarm: its images, networks, configs, secrets and services."""

import copy
import dataclasses
import graphlib
import itertools
import pathlib
from collections.abc import Mapping, Sequence
from typing import Annotated, Any, NotRequired, TypedDict

import pulumi

from azure_swarm import compose, failures, wording
from azure_swarm.components import (
    inputs,
    last_update,
    notes,
    stack_hints,
    upgrade_consent,
    validators,
)
from azure_swarm.components.azure import names as azure_names
from azure_swarm.components.host import plans
from azure_swarm.components.registry import container_image, copied_image
from azure_swarm.components.swarm import (
    disk_guard,
    notices,
    password_check,
    swarm_cluster,
)
from azure_swarm.components.swarm.releases import (
    declarations,
    other_applications,
    service_images,
    service_plans,
    update_start,
)
from azure_swarm.components.swarm.services import (
    deferred_checks,
    hostnames,
    schedules,
    update_order,
    worker_watch,
)
from azure_swarm.components.swarm.variables import (
    env_values,
    missing_files,
    missing_outputs,
    sample_secrets,
    secret_values,
    stack_variables,
    untracked_files,
    variable_upgrade,
)
from azure_swarm.components.swarm.volumes import (
    disk_volumes,
    image_volumes,
    storage,
    unnamed_volumes,
    volume_names,
)
from azure_swarm.compose import data_folders, env_files, env_sources
from azure_swarm.engine_api import ApiObject, Service, comparison, disk, one_off_jobs
from azure_swarm.engine_api import names as engine_names
from azure_swarm.migrations import format_4, project_names
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import record, requests, versions
from azure_swarm.releases import storage as record_storage


@dataclasses.dataclass(frozen=True)
class ComposeFiles:
    """The parsed and converted compose files of one application."""

    model: compose.StackSpec
    """The specs of the swarm objects that the compose files define."""


class ServiceInputs(TypedDict):
    """Service options. Each is a stack setting and an input of `Cluster` and `ComposeStack`."""

    mirrored_images: NotRequired[Sequence[Annotated[str, validators.image_pattern]]]
    """Patterns of external images to mirror into the private registry; default none.

    Nodes then pull the mirrored copies. Patterns match full image names, such as `*` or
    `docker.io/library/redis`. An image with only a tag is copied for the hosts'
    architecture, and an image with a digest for all its platforms. The preview shows the
    digest of each tag, which tags have moved, and the size of the copies.
    """
    image_digests: NotRequired[Mapping[str, Annotated[str, validators.digest]]]
    """Image digests (sha256:…) to deploy instead of building the images; default none.

    The keys are service names such as `shop_web`. A later `promote` or `rollback` overrides
    these digests.
    """
    tcp_keepalive: NotRequired[Annotated[bool, inputs.StackDefault(True)]]
    """Whether tasks send TCP keepalives on connections idle for 10 minutes; default yes.

    This applies only to programs that enable keepalive. Docker drops an idle connection to
    a service's virtual IP address after 15 minutes.
    """


class ImageInputs(TypedDict):
    """Additional image sources. Each field is an input of `Cluster` and `ComposeStack`."""

    registry_accounts: NotRequired[
        Mapping[Annotated[str, validators.registry], pulumi.Input[str]]
    ]
    """Credentials that nodes use to pull from other registries; default none.

    Each key is a server, and each value is user:password.
    """
    images_from: NotRequired[copied_image.ImageSource]
    """A cluster whose images are deployed instead of building new images; default none."""


class ComposeStackArgs(ServiceInputs, ImageInputs):
    """Arguments of a `ComposeStack`."""

    cluster: swarm_cluster.SwarmCluster
    """The swarm that the application runs on."""
    model: compose.StackSpec
    """The model that `read_compose_files` returns."""
    registry: NotRequired[container_image.Registry]
    """The registry that built images are pushed to, required if any image is built.

    Nodes may also pull other images from it.
    """
    secrets: NotRequired[Mapping[str, pulumi.Input[str] | None]]
    """Secret values, keyed by name, that replace the secrets' files; default none.

    Any other secret whose file is named `*.example` gets a random value.
    """
    external_from: NotRequired[Sequence[ComposeStack]]
    """The applications that create this file's `external` objects; default none.

    These objects can be networks, configs and secrets.
    """
    networks: NotRequired[Mapping[str, pulumi.Output[str]]]
    """The ids of networks that the program creates elsewhere, by name; default none."""
    after: NotRequired[Sequence[pulumi.Resource]]
    """The resources that must succeed before any service changes; default none."""
    passwords: NotRequired[password_check.PasswordCheck]
    """A check of database passwords that applications share; default one of its own."""


def read_compose_files(
    name: str,
    files: Sequence[str],
    environment: secret_values.Variables | None = None,
    *,
    allow_outside: bool = False,
    engine: int | None = None,
    secrets: Mapping[str, pulumi.Input[str]] | None = None,
    env_files: Mapping[str, str] | None = None,
    provider: pulumi.ProviderResource | None = None,
    replicas: Mapping[str, int] | None = None,
    defaults_version: int = 0,
    is_built_in: bool = False,
) -> ComposeFiles:
    """Read compose files and merge them as `docker stack deploy -c` does.

    `${NAME}` is interpolated from `environment`, which is empty by default so that a
    preview does not depend on who runs it. Its values override those of an `env_file`, and may
    be Pulumi secrets or other outputs. Paths are relative to the first file's folder, and must
    stay inside it unless `allow_outside` is set. Values in `secrets` replace the secrets' files.
    `env_files` is the `envFiles` setting, which `azure-swarm env` writes. `provider` replaces the
    default swarm provider, which inspects the images. `replicas` overrides the replicas of
    services, such as `{"web": 4}`. `defaults_version` 3 is the consent to a restart that an
    upgrade asks for. `is_built_in` is only for azure-swarm's own applications.

    If `engine`, the hosts' major Docker version, is given, keys that this version would
    ignore are dropped with a warning. An invalid file raises a `ComponentError` that names
    the file and the key. So does an untracked file, except in the sandbox.

    Services with swarm-cronjob's labels are left unchanged, because managers run schedules
    only for the applications of a `Cluster`.
    """
    with inputs.Checks(f"ComposeStack '{name}'") as checks:
        for path, value in (env_files or {}).items():
            expected = env_sources.check_value(value)
            checks.require(f"env_files[{path!r}]", inputs.Hidden(), expected)
        for key, number in (replicas or {}).items():
            checks.require(f"replicas[{key!r}]", number, validators.at_least(0)(number))
    variables = stack_variables.complete(environment or {})
    project = load_project(
        name,
        files,
        secret_values.make_environment(variables),
        allow_outside=allow_outside,
        secrets=secrets,
        stored=env_sources.StoredFiles(env_files),
        replicas=replicas,
    )
    if unknown := explain_unknown_replicas(replicas or {}, [project]):
        raise inputs.ComponentError(f"ComposeStack '{name}': {unknown}")
    project.has_cronjob = True
    access = image_volumes.Access(provider=provider, pull=requests.read().pull)
    model = convert_project(project, engine, access)
    model.warnings.extend(schedules.list_unstarted(project, model))
    if not is_built_in:
        upgrade_consent.require_same_reading(project, model, defaults_version)
        variable_upgrade.refuse_changes([project], variables)
        if stack_hints.is_deploying_to_azure():
            model.untracked_secrets.update(
                untracked_files.refuse_except_secrets(project)
            )
    return ComposeFiles(model)


def load_project(
    name: str,
    files: Sequence[str],
    environment: Mapping[str, str] | None,
    *,
    allow_outside: bool,
    secrets: Mapping[str, pulumi.Input[str]] | None = None,
    stored: env_sources.StoredFiles | None = None,
    replicas: Mapping[str, int] | None = None,
) -> compose.Project:
    """Load and merge compose files into a project, which may be edited before conversion.

    This is the first step of `read_compose_files`.
    """
    try:
        project = compose.load(
            [pathlib.Path(file) for file in files],
            name,
            environment={} if environment is None else environment,
            allow_outside=allow_outside,
            secrets=secrets,
            stored=stored,
            replicas=replicas,
        )
    except compose.ComposeError as error:
        message = f"ComposeStack '{name}': {error}"
        match error.missing:
            case ("env_file", path):
                message += f" {env_values.advise_on_missing(pathlib.Path(path))}"
        raise inputs.ComponentError(message) from error
    env_files.override(project, project.given.environment)
    return project


def explain_unknown_replicas(
    replicas: Mapping[str, int], projects: Sequence[compose.Project]
) -> str:
    """Return an error if a key of `replicas` names no service of these projects; else nothing."""
    services = [(one.stack, key) for one in projects for key in one.services]
    full_names = sorted({f"{stack}_{key}" for stack, key in services})
    unknown = replicas.keys() - {*full_names, *(key for _, key in services)}
    if not unknown:
        return ""
    return (
        f"Each key of {wording.spell('the setting replicas')} must name a service "
        f"({', '.join(full_names)}); got '{min(unknown)}'. Correct or remove that key."
    )


def convert_project(
    project: compose.Project,
    engine: int | None,
    access: image_volumes.Access | None = None,
    deployed: data_folders.Deployed = last_update.list_specs,
) -> compose.StackSpec:
    """Convert a loaded compose project to swarm specs and validate them.

    This is the second step of `read_compose_files`.
    """
    name = project.stack
    owner = f"ComposeStack '{name}'"
    try:
        format_4.keep_bind_mounts(project, deployed)
        project_names.keep_deployed(project, deployed)
        compose.attach_local_files(project, deployed)
        model = compose.convert(project, engine)
    except compose.ComposeError as error:
        raise inputs.ComponentError(f"{owner}: {error}") from error
    if name not in record.BUILT_IN:
        image_volumes.read(model, access or image_volumes.Access())
    for service, reason in volume_names.assign(model):
        notice = project.make_notice(("services", service), reason)
        # For a running service, the notice explains a change.
        is_running = bool(last_update.list_specs(model.services[service]["Name"]))
        model.warnings.append(notice if is_running else notice.make_preview_note())
    missing_files.refuse_losses(project, model)
    missing_outputs.guard(model)
    with inputs.Checks(owner) as checks:
        for port in model.published:
            field = f"services.{port.service}.ports"
            expected = validators.published_port(port.published)
            checks.require(field, port.published, expected)
    order_services(name, model)
    if engine is not None:
        model.warnings.extend(model.list_too_new(engine))
    return dataclasses.replace(model, check_command=notices.make_check_command(project))


def list_ports(model: compose.StackSpec) -> list[tuple[str, int]]:
    """List the published TCP ports, each with the name of its service on the swarm."""
    return [
        (model.services[port.service]["Name"], port.published)
        for port in model.published
        if port.protocol == "tcp"
    ]


def list_dependencies(model: compose.StackSpec) -> dict[str, list[str]]:
    """Map each service to the services in its `depends_on`."""
    return {
        service: sorted(set(model.depends_on.get(service, {})) & set(model.services))
        for service in model.services
    }


def list_entries(model: compose.StackSpec) -> list[str]:
    """List the entry points: global services that publish ports and that no service depends on.

    They are updated after all other services. Swarm replaces their outdated tasks whenever
    something changes on their nodes, such as a network, regardless of the update's
    parallelism (swarmkit, orchestrator/global). Updating them together with other services
    could therefore stop all entry points of an application at once.
    """
    needed = set().union(*list_dependencies(model).values())
    published = {port.service for port in model.published} - needed
    return [
        service
        for service, spec in model.services.items()
        if service in published and Service(spec).is_daemon
    ]


def order_services(name: str, model: compose.StackSpec) -> dict[str, list[str]]:
    """Return the services in dependency order, each mapped to the services it depends on.

    Raise a `ComponentError` if there is a cycle.
    """
    rule = f"ComposeStack '{name}': depends_on must not form a cycle"
    return _sort_by_needs(list_dependencies(model), rule)


def order_stacks(models: Mapping[str, compose.StackSpec]) -> dict[str, list[str]]:
    """Return the applications in dependency order, each mapped to its dependencies.

    An application depends on the applications that create its `external` networks, configs
    and secrets. Raise a `ComponentError` if there is a cycle.
    """
    declared = {name: index_objects(model).keys() for name, model in models.items()}
    uses = {}
    for name, model in models.items():
        external = list_external(model)
        uses[name] = [other for other in models if declared[other] & external]

    objects = "networks, configs and secrets"
    rule = f"Applications must not use each other's {objects} in a cycle"
    return _sort_by_needs(uses, rule)


def index_objects(model: compose.StackSpec) -> dict[str, ApiObject]:
    """Return an application's networks, configs and secrets by reference, such as `net:a_b`."""
    sections = {"net": model.networks, "config": model.configs, "secret": model.secrets}
    return {
        f"{prefix}:{spec['Name']}": spec
        for prefix, specs in sections.items()
        for spec in specs.values()
    }


def list_external(model: compose.StackSpec) -> set[str]:
    """List the references to objects that an application uses, but does not create."""
    references = map(engine_names.list_references, model.services.values())
    return set().union(*references) - index_objects(model).keys()


def _sort_by_needs(needs: Mapping[str, list[str]], rule: str) -> dict[str, list[str]]:
    """Sort a dependency map topologically. A cycle raises an error that starts with `rule`."""
    try:
        order = list(graphlib.TopologicalSorter(needs).static_order())
    except graphlib.CycleError as error:
        cycle = " -> ".join(reversed(error.args[1]))
        raise inputs.ComponentError(f"{rule}; got {cycle}.") from error
    return {name: needs[name] for name in order}


class ComposeStack(pulumi.ComponentResource):
    """Deploys an application like `docker stack deploy`, with one Pulumi resource per object.

    Each object therefore has its own diff. The result depends on the previous state: a
    rolled-back service stays rolled back until its source changes. During `up` of another
    application, its objects stay as they are, and `services` is empty.
    """

    services: dict[str, sdk.Service]
    """The service resources, keyed by their names in the compose file."""
    images: dict[str, pulumi.Output[str]]
    """The image of every service. Images that this program builds include their digest."""
    built_images: dict[str, pulumi.Output[str]]
    """The images built by this or another cluster, keyed by service name such as `shop_web`.

    If the component's name differs from the application's, each image is also listed under
    the component's name, such as `prod-shop_web`.
    """
    ports: list[tuple[str, int]]
    """The published TCP ports, each with the name of its service on the swarm."""
    ids: dict[str, pulumi.Output[str]]
    """The IDs of the networks, configs and secrets that this application's services can use.

    The keys are references such as `net:shop_front`.
    """
    object_names: dict[str, pulumi.Output[str]]
    """The actual swarm names of the configs and secrets, with the same keys as `ids`."""

    def __init__(
        self,
        name: str,
        args: ComposeStackArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        args = inputs.normalize(f"ComposeStack '{name}'", ComposeStackArgs, args)
        _check(name, args)
        model = _prepare(name, args["model"], args["cluster"])
        secrets = sample_secrets.complete(name, model, args.get("secrets", {}), opts)
        facts = {"serviceNames": sorted(model.services)}
        super().__init__("azure-swarm:components:ComposeStack", name, facts, opts)
        self._name = name
        self._args: ComposeStackArgs = {**args, "model": model, "secrets": secrets}
        self._model = model
        self._cluster = args["cluster"]
        self.services = {}
        self.images = {}
        self.built_images = {}
        self.ids = {}
        self.object_names = {}
        if self._cluster.update.skips(model.name):
            self._describe_running()
        else:
            self._deploy()

    def _deploy(self) -> None:
        """Plan the services, and then declare the swarm objects that the plans need."""
        model = self._model
        cluster = self._cluster
        for key, spec in model.services.items():
            cluster.host_change.check(self._make_name(key), spec)
        sources = update_start.list_sources(model, cluster.update.record)
        self._report_notices()
        self._images = service_images.ServiceImages(self, cluster, self._args)
        self._configs: list[sdk.Config] = []
        self._config_inputs = dict(cluster.declared.config_inputs)
        self._collect_objects()

        planned = service_plans.ServicePlans(
            self, model, cluster, self._images, dict(self._config_inputs)
        ).by_key
        self._guard = unnamed_volumes.Guard(self, model, cluster.update, planned)
        self._hostnames = hostnames.Hostnames(self._name, model, cluster)
        self._passwords = self._args.get("passwords") or password_check.PasswordCheck(
            cluster
        )

        self._add_networks()
        for key, spec in model.configs.items():
            self._add_config(self._make_name(key), f"config:{spec['Name']}")
        self._add_secrets()
        services = self._add_services(planned)
        cluster.declared.add(
            declarations.Application(
                model.name,
                {} if model.name in record.BUILT_IN else services,
                sources,
                self._configs,
                self._config_inputs,
                self._list_logins() if model.name in cluster.applications else (),
            )
        )
        if cluster.update.request.application:
            names = list(self.services)
            other_applications.guard(self._name, names, self.ids, self._list_skipped())
        self._add_anchor(list(self.services.values()))
        self._register()

    def _report_notices(self) -> None:
        if self._model.reading:
            notes.report_once(self._model.reading, self)
        notices.report(self._model, self)
        if unchecked := self._model.image_volumes.unchecked:
            notes.report_once(image_volumes.describe_unchecked(unchecked), self)

    def _collect_objects(self) -> None:
        """Note the objects that others have created, and the inputs of the own configs."""
        for key, network_id in self._args.get("networks", {}).items():
            self.ids[f"net:{key}"] = network_id
        for stack in self._args.get("external_from", ()):
            self.ids |= stack.ids
            self.object_names |= stack.object_names
        for other in self._list_skipped():
            self._use_running_objects(other)
        for spec in self._model.configs.values():
            self._config_inputs[f"config:{spec['Name']}"] = {
                "name": spec["Name"],
                "data": spec["Data"],
                "labels": dict(spec["Labels"]),
                "templating": spec.get("Templating"),
            }

    def _add_networks(self) -> None:
        on_managers = self._cluster.make_options(self, self._cluster.managers)
        for key, spec in self._model.networks.items():
            if spec["Name"] in self._args.get("networks", {}):
                continue
            args: sdk.NetworkArgs = {"name": spec["Name"], "spec": _without_name(spec)}
            hidden, options = self._hide_secrets(args, on_managers)
            network = sdk.Network(self._make_name(key), hidden, options)
            self.ids[f"net:{spec['Name']}"] = network.network_id

    def _add_secrets(self) -> None:
        on_managers = self._cluster.make_options(self, self._cluster.managers)
        for key, spec in self._model.secrets.items():
            value = self._args.get("secrets", {}).get(key)
            if value is None:
                data = secret_values.fill_data(spec["Data"], self._model.outputs)
            else:
                data = secret_values.encode(missing_outputs.require_secret(key, value))
            self._passwords.add_content(self._model, f"secret:{spec['Name']}", data)
            data, on_sources = secret_values.detach(data, on_managers)
            args: sdk.SecretArgs = {
                "name": spec["Name"],
                "data": data,
                "labels": dict(spec["Labels"]),
                "templating": spec.get("Templating"),
                "driver": spec.get("Driver"),
            }
            hidden, options = self._hide_secrets(args, on_sources)
            secret = sdk.Secret(self._make_name(key), hidden, options)
            self.ids[f"secret:{spec['Name']}"] = secret.secret_id
            self.object_names[f"secret:{spec['Name']}"] = secret.object_name

    def _add_services(
        self, planned: Mapping[str, service_plans.Planned]
    ) -> dict[str, declarations.Service]:
        """Declare the services in the order of their dependencies, and the entry points last."""
        needs = order_services(self._name, self._model)
        entries = list_entries(self._model)
        others = [service for service in needs if service not in entries]
        declared = {}
        for service in [*others, *entries]:
            needed = [*self._args.get("after", ())]
            needed += [self.services[key] for key in needs[service]]
            earlier = [self.services[key] for key in others if service in entries]
            added = self._add_service(service, planned[service], needed, earlier)
            declared[planned[service].candidate.name] = added
        return declared

    def _list_logins(self) -> list[Mapping[str, pulumi.Input[str]]]:
        accounts = self._args.get("registry_accounts", {})
        logins = [container_image.make_login(*pair) for pair in accounts.items()]
        own = [self._args["registry"].pull_login] if "registry" in self._args else []
        return [*own, *logins]

    def _register(self) -> None:
        """Set the remaining attributes, and the outputs that the next update reads."""
        model = self._model
        update = self._cluster.update
        for service in model.builds:
            image = self.images[service]
            full_name = model.services[service]["Name"]
            if update.keeps_images and full_name in update.record.services:
                # Other stacks must not copy an image that a failed update has left.
                image = pulumi.Output.from_input(
                    update.record.services[full_name].image
                )
            self.built_images[full_name] = image
            self.built_images[self._make_name(service)] = image
        self.ports = list_ports(model)
        env_entries: pulumi.Output[dict[str, list[list[str]]]] = (
            pulumi.Output.from_input(missing_files.make_record(model, self.services))
        )
        fixed_names: pulumi.Output[dict[str, str]] = pulumi.Output.from_input(
            self._hostnames.make_record(self.services)
        )
        self.register_outputs(
            {
                "services": sorted(self.services),
                notes.OUTPUT: notes.make_record(self),
                hostnames.OUTPUT: fixed_names,
                image_volumes.OUTPUT: image_volumes.make_record(model),
                missing_files.OUTPUT: env_entries,
            }
        )

    def _add_anchor(self, after: Sequence[pulumi.Resource]) -> sdk.Anchor:
        options = self._cluster.make_options(self, after)
        args: sdk.AnchorArgs = {"application": self._model.name}
        return sdk.Anchor(self._make_name("anchor"), args, options)

    def _describe_running(self) -> None:
        """Declare only the anchor, and read the images and ports from the previous state.

        Pulumi keeps an excluded resource with its previous dependencies, which the program must not
        declare afterwards. So the anchor comes last, and the images wait for it.
        """
        anchored: pulumi.Output[Any] = pulumi.Output.from_input(None)
        if last_update.find(sdk.Anchor.token, self._make_name("anchor")):
            earlier = disk_guard.omit_guards(self._cluster.declared.resources)
            anchored = self._add_anchor(earlier).id

        def delay(image: str) -> pulumi.Output[str]:
            return anchored.apply(lambda _: image)

        self.ports = list_ports(self._model)
        stored = self._cluster.update.record
        for key, service in other_applications.index_services(self._name).items():
            self.images[key] = delay(service.image)
            # Other stacks must not copy an image that a failed update has left.
            image = stored.services.get(service.name, service).image
            if f"/{azure_names.make_repository(self._name, key)}@" in image:
                self.built_images[service.name] = delay(image)
                self.built_images[self._make_name(key)] = delay(image)

    def _list_skipped(self) -> list[str]:
        """List the components of the cluster's applications that this update leaves alone."""
        prefix = self._name.removesuffix(self._model.name)
        names = filter(self._cluster.update.skips, self._cluster.applications)
        return [prefix + name for name in names]

    def _use_running_objects(self, component: str) -> None:
        """Take the `external` objects that a skipped application has from the previous state."""
        external = list_external(self._model)
        for reference, object_id, state in other_applications.list_objects(component):
            if reference not in external:
                continue
            self.ids[reference] = pulumi.Output.from_input(object_id)
            if name := state.get("objectName"):
                self.object_names[reference] = pulumi.Output.from_input(name)
            if reference.startswith("config:"):
                self._config_inputs[reference] = state

    def _make_name(self, key: str) -> str:
        """Return the resource name `<application>_<key>`, following Docker's stack naming.

        Application names cannot contain "_", so the names of two applications never
        collide.
        """
        return f"{self._name}_{key}"

    def _hide_secrets(
        self,
        args: Mapping[str, Any],
        options: pulumi.ResourceOptions,
    ) -> tuple[Any, pulumi.ResourceOptions]:
        """Return a resource's inputs and options with sensitive strings marked as secrets."""
        keys = secret_values.list_secret_inputs(args)
        if not keys:
            return args, options
        # Mark the outputs too: making an unchanged value secret triggers no update, so the
        # provider would not return a new, secret output.
        secret = pulumi.ResourceOptions(additional_secret_outputs=keys)
        hidden = secret_values.hide(args, self._model.outputs)
        return hidden, options.merge(secret)

    def _add_service(
        self,
        service: str,
        planned: service_plans.Planned,
        needed: Sequence[pulumi.Resource],
        earlier: Sequence[sdk.Service],
    ) -> declarations.Service:
        """Declare a service that is deployed after the `needed` and `earlier` resources.

        The `needed` resources must succeed. The `earlier` services only have to finish.
        """
        written = self._model.services[service]
        if planned.first.values:
            written = versions.replace_parts(
                written, planned.first.values, self._restore_config
            )
        spec = self._make_spec(service, written)
        container = spec["TaskTemplate"]["ContainerSpec"]
        requested = planned.requested
        container["Image"], login = self._images.supply(
            service, requested, planned.final
        )
        self.images[service] = pulumi.Output.from_input(container["Image"])
        if requested.is_private and versions.PINNED_DIGEST in Service(spec).environment:
            index = container["Env"].index(versions.PINNED_DIGEST)
            variable = self.images[service].apply(versions.make_digest_variable)
            container["Env"][index] = variable

        args: sdk.ServiceArgs = {
            "name": spec["Name"],
            "spec": _without_name(spec),
            "registry_auth": login,
            "recorded_image": self._images.find_recorded(service),
            "disk_id": self._cluster.disk_id if disk.follows(spec) else None,
            "snapshot_disk_id": self._cluster.snapshot_disk_id,
            "watch_seconds": worker_watch.find_seconds(self._model, service),
            "shared_with": storage.list_sharers(self._model, spec),
        }
        nodes = self._cluster.list_needed(spec)
        parts = pulumi.Output.all(nodes, needed, failures.list_succeeded(earlier))
        depends_on = parts.apply(lambda lists: [*itertools.chain(*lists)])
        self._passwords.add_service(self._model, written)
        depends_on = self._passwords.delay(self._guard.delay(depends_on))
        on_swarm = self._cluster.make_options(self, depends_on)
        hidden, options = self._hide_secrets(args, on_swarm)
        deferred_checks.defer(
            self._make_name(service),
            hidden["spec"],
            self._model.written_checks.get(service, {}),
        )
        if planned.first.is_suspended or planned.first.questions.job_versions:
            modes = {False: spec["Mode"], True: one_off_jobs.scale(spec["Mode"], 0)}
            hidden["spec"]["Mode"] = inputs.apply(
                planned.final, lambda plan: modes[plan.is_suspended]
            )
        self.services[service] = sdk.Service(self._make_name(service), hidden, options)
        if needed or earlier:
            self._images.pull_early(service, requested, hidden, nodes)
        return declarations.Service(self.services[service], hidden["spec"], planned)

    def _make_spec(self, service: str, written: ApiObject) -> dict[str, Any]:
        """Return a service's spec with the IDs of its objects, and with our own additions."""
        spec: dict[str, Any] = engine_names.replace_references(
            written, self.ids, self.object_names
        )
        container = spec["TaskTemplate"]["ContainerSpec"]
        view = Service(spec)

        if update_order.stop_first(spec):
            pulumi.warn(
                f"Service '{self._make_name(service)}' gets 'order: stop-first', since two "
                "tasks would write to the same files. It has downtime during each update.",
                self,
            )

        if view.ports:
            # A service may take over a published port only from a service of the same
            # Pulumi project and stack.
            program = f"{pulumi.get_project()}/{pulumi.get_stack()}"
            spec["Labels"] = {**spec["Labels"], engine_names.PROGRAM_LABEL: program}

        # Docker rejects these sysctls on the host network.
        targets = [network["Target"] for network in view.networks]
        has_vip = view.endpoint_mode == "vip" and "net:host" not in targets
        if has_vip and self._args.get("tcp_keepalive", True):
            own = container.get("Sysctls", {})
            container["Sysctls"] = {**comparison.KEEPALIVE, **own}

        if service in self._hostnames.by_service:
            container["Hostname"] = self._hostnames.by_service[service]
        return spec

    def _restore_config(self, content: Mapping[str, Any]) -> dict[str, str]:
        """Return a reference to a swarm config with this content, declaring it if necessary."""
        for reference, declared in self._config_inputs.items():
            if reference in self.ids and versions.select_content(declared) == content:
                break
        else:
            name = record_storage.make_config_name(self._name, content)
            reference = f"config:{name}"
            labels = {engine_names.STACK_LABEL: self._model.name}
            self._config_inputs[reference] = {
                **content,
                "labels": labels,
            }
            self._add_config(name, reference)
        return {"ConfigID": reference, "ConfigName": content["name"]}

    def _add_config(self, name: str, reference: str) -> None:
        written = self._config_inputs[reference]
        data = secret_values.fill_data(str(written["data"]), self._model.outputs)
        self._passwords.add_content(self._model, reference, data)
        on_managers = self._cluster.make_options(self, self._cluster.managers)
        data, options = secret_values.detach(data, on_managers)
        args: Any = {**written, "data": data}
        config = sdk.Config(name, args, options)
        self.ids[reference] = config.config_id
        self.object_names[reference] = config.object_name
        self._configs.append(config)


def _check(name: str, args: ComposeStackArgs) -> None:
    """Refuse invalid arguments, and a model of which the swarm has edited another copy."""
    with inputs.Checks(f"ComposeStack '{name}'") as checks:
        checks.check(ComposeStackArgs, args)
        model = args["model"]
        if model.builds and "registry" not in args:
            built = sorted(model.builds)
            expected = f"given, since the program builds the images of {built}"
            checks.require("registry", None, expected)
        if args.get("mirrored_images") and "registry" not in args:
            expected = "given, because mirrored images are copied to it"
            checks.require("registry", None, expected)
        if unknown := sorted(args.get("secrets", {}).keys() - model.secrets.keys()):
            expected = f"among the file's secrets {sorted(model.secrets)}"
            checks.require("secrets", unknown, expected)

    edited = args["cluster"].applications.get(model.name, model).services
    if any(edited.get(key, spec) is not spec for key, spec in model.services.items()):
        raise inputs.ComponentError(
            f"ComposeStack '{name}': the swarm has checked and edited another model named "
            f"'{model.name}'. Read the compose files once, and pass the same model to both."
        )


def _prepare(
    name: str, model: compose.StackSpec, cluster: swarm_cluster.SwarmCluster
) -> compose.StackSpec:
    """Return a model with the swarm's defaults, whose services use the data disk as expected."""
    if cluster.storage_host and cluster.disk is None:
        raise inputs.ComponentError(
            f"ComposeStack '{name}': declare the VolumeDisk first, because the swarm has a "
            "storage_host."
        )
    if model.name in cluster.applications:
        return model

    # Another swarm may run the same model.
    model = dataclasses.replace(model, services=copy.deepcopy(model.services))
    if cluster.storage_host:
        _use_data_disk(name, model, cluster, cluster.plan_host(cluster.storage_host))
    if model.name not in record.BUILT_IN:
        # The reservations of the other applications are unknown, and so is the free capacity.
        cluster.apply_defaults({model.name: model}, hosts=())
    return model


def _use_data_disk(
    name: str,
    model: compose.StackSpec,
    cluster: swarm_cluster.SwarmCluster,
    host: plans.HostPlan,
) -> None:
    """Put the volumes that `VolumeDisk` lists on the data disk, and warn of the others."""
    reason = "its application is not among the swarm's applications"
    if not cluster.applications:
        reason = "the input services of VolumeDisk does not list it"
        disk_volumes.put_listed_on_disk(model, cluster.on_disk, host)
    for key, spec in model.services.items():
        if (
            disk.list_volumes(spec)
            and Service(spec).is_single
            and not disk.follows(spec)
        ):
            pulumi.warn(
                f"ComposeStack '{name}': service '{key}' keeps its volumes on its host, "
                f"because {reason}."
            )


def _without_name(spec: Mapping[str, Any]) -> dict[str, Any]:
    return {field: value for field, value in spec.items() if field != "Name"}
