"""A compose file on a swarm: built images, networks, configs, secrets and services as one component."""

import base64
import dataclasses
import fnmatch
import graphlib
import pathlib
from collections.abc import Mapping, Sequence
from typing import Annotated, Any, NotRequired, TypedDict

import pulumi

from azure_swarm import compose
from azure_swarm.components import inputs, validators
from azure_swarm.components.azure import names
from azure_swarm.components.registry import container_image, copied_image
from azure_swarm.components.swarm import swarm_cluster
from azure_swarm.engine_api import comparison, disk
from azure_swarm.engine_api import names as engine_names
from azure_swarm.providers.swarm import sdk

# A service with this variable gets the digest of its image as the value: Docker has no
# template for it.
_PINNED_DIGEST = "IMAGE_DIGEST=pinned"

_Image = container_image.ContainerImage | copied_image.CopiedImage


@dataclasses.dataclass(frozen=True)
class ComposeFiles:
    """Compose files after reading."""

    model: compose.StackSpec
    """The files' objects on a swarm."""
    example_secrets: frozenset[str]
    """Secrets whose file (`*.example`) shows only the form of the value."""


class ComposeStackArgs(TypedDict):
    """Arguments of a `ComposeStack`."""

    cluster: swarm_cluster.SwarmCluster
    """The swarm that it runs on."""
    model: compose.StackSpec
    """The model that `read_compose_files` returns."""
    registry: NotRequired[container_image.Registry]
    """The registry for images that are built here; required if there are any.

    Nodes may pull others from it too.
    """
    registry_accounts: NotRequired[
        Mapping[Annotated[str, validators.registry], pulumi.Input[str]]
    ]
    """The accounts that nodes pull with from other registries, as user:password by server; default none."""
    mirrored_images: NotRequired[Sequence[Annotated[str, validators.image_pattern]]]
    """Which images of other registries nodes pull from copies in `registry`, such as docker.io/*; default none."""
    image_digests: NotRequired[Mapping[str, Annotated[str, validators.digest]]]
    """The digests of images that run in place of builds, by service such as `shop_web`; default none."""
    images_from: NotRequired[copied_image.ImageSource]
    """The cluster whose images run in place of builds; default none."""
    secrets: NotRequired[Mapping[str, pulumi.Input[str]]]
    """Values of secrets by name, in place of their files; default none."""
    external_from: NotRequired[Sequence["ComposeStack"]]
    """The applications that declare networks, configs and secrets which are external here; default none."""
    tcp_keepalive: NotRequired[bool]
    """Whether services with a virtual address keep idle connections alive, which Docker forgets; default yes."""


def read_compose_files(
    name: str,
    files: Sequence[str],
    environment: Mapping[str, str] | None = None,
    *,
    allow_outside: bool = False,
    engine: int | None = None,
) -> ComposeFiles:
    """Read compose files, merged as `docker stack deploy -c` merges them.

    The first one's folder is the base.

    `${NAME}` stands for the value in `environment`, by default nothing: a preview must
    not depend on who runs it. Paths stay in the folder of the first file unless
    `allow_outside`. With the major version of the hosts' engine, there are warnings for
    keys that it would ignore. Raise a `ComponentError` that names file and key.
    """
    owner = f"ComposeStack '{name}'"
    try:
        project = compose.load(
            [pathlib.Path(file) for file in files],
            name,
            environment=environment or {},
            allow_outside=allow_outside,
        )
        compose.attach_local_files(project)
        model = compose.convert(project)
    except compose.ComposeError as error:
        raise inputs.ComponentError(f"{owner}: {error}") from error
    with inputs.Checks(owner) as checks:
        for port in model.published:
            checks.require(
                f"services.{port.service}.ports",
                port.published,
                validators.published_port(port.published),
            )
    order_services(name, model)
    if engine is not None:
        model.warnings.extend(model.list_too_new(engine))
    examples = {
        key
        for key, secret in project.secrets.items()
        if str(secret.get("file", "")).endswith(".example")
    }
    return ComposeFiles(model, frozenset(examples & model.secrets.keys()))


def list_ports(model: compose.StackSpec) -> list[tuple[str, int]]:
    """List the published TCP ports, each with the name of its service on the swarm."""
    published = [port for port in model.published if port.protocol == "tcp"]
    return [
        (model.services[port.service]["Name"], port.published) for port in published
    ]


def list_dependencies(model: compose.StackSpec) -> dict[str, list[str]]:
    """Return, for each service, the services that it waits for.

    A global service that publishes ports is updated after all others. Swarm replaces
    its outdated tasks whenever something changes on their nodes, such as the networks,
    whatever the update's parallelism (swarmkit, orchestrator/global). An update at the
    same time as others could so stop all entries of an application at once.
    """
    known = {
        service: sorted(set(model.depends_on.get(service, {})) & set(model.services))
        for service in model.services
    }
    needed = {
        dependency for dependencies in known.values() for dependency in dependencies
    }
    published = {port.service for port in model.published} - needed
    entries = {
        service
        for service in published
        if "Global" in model.services[service].get("Mode", {})
    }
    return known | {entry: sorted(set(known) - entries) for entry in entries}


def order_services(name: str, model: compose.StackSpec) -> dict[str, list[str]]:
    """Return the services in order, each with those that it waits for.

    Raise a `ComponentError` if there is a cycle.
    """
    dependencies = list_dependencies(model)
    try:
        return {
            service: dependencies[service]
            for service in graphlib.TopologicalSorter(dependencies).static_order()
        }
    except graphlib.CycleError as error:
        cycle = " -> ".join(reversed(error.args[1]))
        raise inputs.ComponentError(
            f"ComposeStack '{name}': depends_on must not form a cycle; got {cycle}."
        ) from error


def order_stacks(models: Mapping[str, compose.StackSpec]) -> dict[str, list[str]]:
    """Return the applications in order, each with those whose networks, configs and secrets it uses as external.

    Raise a `ComponentError` if there is a cycle.
    """
    declared = {name: _list_declared(model) for name, model in models.items()}
    uses = {}
    for name, model in models.items():
        references = {
            reference
            for spec in model.services.values()
            for reference in engine_names.list_references(spec)
        }
        external = references - declared[name]
        uses[name] = [
            other for other in models if other != name and declared[other] & external
        ]
    try:
        return {
            name: uses[name] for name in graphlib.TopologicalSorter(uses).static_order()
        }
    except graphlib.CycleError as error:
        cycle = " -> ".join(reversed(error.args[1]))
        expected = "Applications must not use each other's networks, configs and secrets in a cycle"
        raise inputs.ComponentError(f"{expected}; got {cycle}.") from error


def _list_declared(model: compose.StackSpec) -> set[str]:
    sections = {"net": model.networks, "config": model.configs, "secret": model.secrets}
    return {
        f"{kind}:{spec['Name']}"
        for kind, section in sections.items()
        for spec in section.values()
    }


class ComposeStack(pulumi.ComponentResource):
    """The objects that `docker stack deploy` would create, each a resource with a diff of its own."""

    services: dict[str, sdk.Service]
    """The services, by their names in the file."""
    images: dict[str, pulumi.Output[str]]
    """The image of every service, with its digest if it was built here."""
    built_images: dict[str, pulumi.Output[str]]
    """Those that were built, here or for another cluster, by service such as `shop_web`."""
    ports: list[tuple[str, int]]
    """The published TCP ports, each with the name of its service on the swarm."""
    ids: dict[str, pulumi.Output[str]]
    """The ids of the networks, configs and secrets that services here can refer to, such as `net:shop_front`."""
    object_names: dict[str, pulumi.Output[str]]
    """The names on the swarm of these configs and secrets."""

    def __init__(
        self,
        name: str,
        args: ComposeStackArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        _check(f"ComposeStack '{name}'", args)
        model = args["model"]
        super().__init__(
            "azure-swarm:components:ComposeStack",
            name,
            {"serviceNames": sorted(model.services)},
            opts,
        )
        if model.reading:
            pulumi.info(model.reading, self)
        for notice in model.warnings:
            pulumi.warn(str(notice), self)
        self._name = name
        self._args = args
        self._cluster = args["cluster"]
        images = self._create_images()
        self.built_images = {
            self._make_name(service): image.reference
            for service, image in images.items()
        }
        networks = {
            f"net:{spec['Name']}": self._create_network(key, spec)
            for key, spec in model.networks.items()
        }
        configs = {
            f"config:{spec['Name']}": self._create_config(key, spec)
            for key, spec in model.configs.items()
        }
        secrets = {
            f"secret:{spec['Name']}": self._create_secret(key, spec)
            for key, spec in model.secrets.items()
        }
        self.ids = {}
        self.object_names = {}
        for stack in args.get("external_from", ()):
            self.ids |= stack.ids
            self.object_names |= stack.object_names
        self.ids |= {
            reference: network.network_id for reference, network in networks.items()
        }
        self.ids |= {
            reference: config.config_id for reference, config in configs.items()
        }
        self.ids |= {
            reference: secret.secret_id for reference, secret in secrets.items()
        }
        self.object_names |= {
            reference: content.object_name
            for reference, content in (configs | secrets).items()
        }
        self.services = {}
        self.images = {}
        for service, dependencies in order_services(name, model).items():
            earlier = [self.services[key] for key in dependencies]
            spec = engine_names.replace_references(
                model.services[service], self.ids, self.object_names
            )
            image = images.get(
                model.built_by.get(service, service)
            ) or self._mirror_image(service, _get_image(spec))
            self.images[service] = (
                image.reference if image else pulumi.Output.from_input(_get_image(spec))
            )
            self.services[service] = self._create_service(service, spec, image, earlier)
        self.ports = list_ports(model)
        self.register_outputs({"services": sorted(self.services)})

    def _make_name(self, key: str) -> str:
        """Return a name like those on the swarm.

        The name of an application has no "_", so no other one gets it.
        """
        return f"{self._name}_{key}"

    def _make_options(self, depends_on: Any) -> pulumi.ResourceOptions:
        return pulumi.ResourceOptions(
            parent=self,
            provider=self._cluster.provider,
            depends_on=depends_on,
            deleted_with=self._cluster.deleted_with,
        )

    def _create_images(self) -> dict[str, _Image]:
        """Build the images, or copy those that another cluster has built."""
        builds = self._args["model"].builds
        digests = self._args.get("image_digests", {})
        if "images_from" in self._args:
            return {service: self._copy_image(service) for service in builds}
        copied = {
            service: self._copy_image(service)
            for service in builds
            if self._make_name(service) in digests
        }
        return {
            **copied,
            **self._build_images(
                {key: build for key, build in builds.items() if key not in copied}
            ),
        }

    def _copy_image(self, service: str) -> copied_image.CopiedImage:
        name = self._make_name(service)
        args: copied_image.CopiedImageArgs = {
            "registry": self._args["registry"],
            "repository": names.make_repository(self._name, service),
        }
        if name in self._args.get("image_digests", {}):
            args["digest"] = self._args["image_digests"][name]
        if "images_from" in self._args:
            args["source"] = self._args["images_from"]
        return copied_image.CopiedImage(name, args, pulumi.ResourceOptions(parent=self))

    def _mirror_image(
        self, service: str, image: str
    ) -> copied_image.CopiedImage | None:
        """Copy an image of another registry, or return None if nodes pull it from there."""
        server, repository, _ = engine_names.split_reference(image)
        full_name = f"{server}/{repository}"
        patterns = self._args.get("mirrored_images", ())
        if not any(fnmatch.fnmatchcase(full_name, pattern) for pattern in patterns):
            return None
        name = self._make_name(service)
        args: copied_image.CopiedImageArgs = {
            "registry": self._args["registry"],
            # A port is no part of a repository's name.
            "repository": f"mirror/{full_name.replace(':', '-')}",
            "source": copied_image.ImageSource(
                server, {name: image}, self._find_login(image) or {}
            ),
        }
        return copied_image.CopiedImage(name, args, pulumi.ResourceOptions(parent=self))

    def _build_images(
        self, builds: Mapping[str, compose.Build]
    ) -> dict[str, container_image.ContainerImage]:
        images: dict[str, container_image.ContainerImage] = {}
        for service, build in builds.items():
            args: container_image.ContainerImageArgs = {
                "registry": self._args["registry"],
                "repository": names.make_repository(self._name, service),
                "context": str(build.context),
                "dockerfile": build.dockerfile,
                "dockerfile_inline": build.dockerfile_inline,
                "build_args": build.args,
                "target": build.target,
                "options": build.options,
            }
            if self._cluster.platform:
                args["platform"] = self._cluster.platform
            if images:
                # The images of an application usually share a base, which only the
                # first push has to send.
                args["after"] = next(iter(images.values()))
            child = pulumi.ResourceOptions(parent=self)
            images[service] = container_image.ContainerImage(
                self._make_name(service), args, child
            )
        return images

    def _create_network(self, key: str, spec: Mapping[str, Any]) -> sdk.Network:
        args: sdk.NetworkArgs = {"name": spec["Name"], "spec": _without_name(spec)}
        return sdk.Network(
            self._make_name(key), args, self._make_options(self._cluster.managers)
        )

    def _create_config(self, key: str, spec: Mapping[str, Any]) -> sdk.Config:
        args: sdk.ConfigArgs = {
            "name": spec["Name"],
            "data": spec["Data"],
            "labels": dict(spec["Labels"]),
        }
        if "Templating" in spec:
            args["templating"] = spec["Templating"]
        return sdk.Config(
            self._make_name(key), args, self._make_options(self._cluster.managers)
        )

    def _create_secret(self, key: str, spec: Mapping[str, Any]) -> sdk.Secret:
        value = self._args.get("secrets", {}).get(key)
        data = spec["Data"] if value is None else _encode(value)
        args: sdk.SecretArgs = {
            "name": spec["Name"],
            "data": data,
            "labels": dict(spec["Labels"]),
        }
        if "Templating" in spec:
            args["templating"] = spec["Templating"]
        if "Driver" in spec:
            args["driver"] = spec["Driver"]
        return sdk.Secret(
            self._make_name(key), args, self._make_options(self._cluster.managers)
        )

    def _create_service(
        self,
        service: str,
        spec: dict[str, Any],
        image: _Image | None,
        earlier: Sequence[sdk.Service],
    ) -> sdk.Service:
        program = {
            engine_names.PROGRAM_LABEL: f"{pulumi.get_project()}/{pulumi.get_stack()}"
        }
        if spec.get("EndpointSpec", {}).get("Ports"):
            # A service takes a port only from services of its own program.
            spec["Labels"] = {**spec["Labels"], **program}
        args: sdk.ServiceArgs = {"name": spec["Name"], "spec": _without_name(spec)}
        container = spec["TaskTemplate"]["ContainerSpec"]
        if self._args.get("tcp_keepalive", True) and _has_virtual_address(spec):
            container["Sysctls"] = {
                **comparison.KEEPALIVE,
                **container.get("Sysctls", {}),
            }
        if image is not None:
            container["Image"] = image.reference
            digest = pulumi.Output.concat("IMAGE_DIGEST=", image.digest)
            if "Env" in container:
                container["Env"] = [
                    digest if entry == _PINNED_DIGEST else entry
                    for entry in container["Env"]
                ]
            args["registry_auth"] = self._args["registry"].pull_login
        elif (login := self._find_login(container["Image"])) is not None:
            args["registry_auth"] = login
        if self._cluster.disk_id is not None and disk.follows(spec):
            args["disk_id"] = self._cluster.disk_id
        needed = self._cluster.list_needed(spec).apply(lambda nodes: [*nodes, *earlier])
        return sdk.Service(self._make_name(service), args, self._make_options(needed))

    def _find_login(self, image: str) -> pulumi.Input[Any] | None:
        """Return the account for the registry that an image comes from, or None if no account is known."""
        server = engine_names.get_registry(image)
        accounts = self._args.get("registry_accounts", {})
        if server in accounts:
            return container_image.make_login(server, accounts[server])
        registry = self._args.get("registry")
        if registry is None:
            return None
        # A preview may know the server and not the password, which other images do not need.
        return pulumi.Output.from_input(registry.pull_login["serveraddress"]).apply(
            lambda known: (
                pulumi.Output.all(**registry.pull_login) if server == known else None
            )
        )


def refuse_tags(models: Mapping[str, compose.StackSpec]) -> None:
    """Refuse images without a digest. Those that are built here get theirs."""
    for stack, model in models.items():
        with inputs.Checks(f"ComposeStack '{stack}'") as checks:
            for service, spec in model.services.items():
                if model.built_by.get(service, service) not in model.builds:
                    image = _get_image(spec)
                    checks.require(
                        f"the image of service '{service}'",
                        image,
                        validators.image_with_digest(image),
                    )


def _check(owner: str, args: ComposeStackArgs) -> None:
    with inputs.Checks(owner) as checks:
        checks.check(ComposeStackArgs, args)
        model = args["model"]
        if model.builds and "registry" not in args:
            checks.require(
                "registry",
                None,
                f"given, since the program builds the images of {sorted(model.builds)}",
            )
        if args.get("mirrored_images") and "registry" not in args:
            checks.require("registry", None, "given, since it gets copies of images")
        unknown = sorted(set(args.get("secrets", {})) - set(model.secrets))
        expected = f"among the file's secrets {sorted(model.secrets)}"
        checks.require("secrets", unknown, expected if unknown else None)


def _without_name(spec: Mapping[str, Any]) -> dict[str, Any]:
    return {field: value for field, value in spec.items() if field != "Name"}


def _encode(value: pulumi.Input[str]) -> pulumi.Output[str]:
    return pulumi.Output.from_input(value).apply(
        lambda text: base64.b64encode(text.encode()).decode()
    )


def _has_virtual_address(spec: Mapping[str, Any]) -> bool:
    """True unless the service has the mode `dnsrr`, or the network of its host, where Docker refuses such sysctls."""
    networks = [
        network["Target"] for network in spec["TaskTemplate"].get("Networks", ())
    ]
    return (
        spec.get("EndpointSpec", {}).get("Mode", "vip") == "vip"
        and "net:host" not in networks
    )


def _get_image(spec: Mapping[str, Any]) -> str:
    return str(spec["TaskTemplate"]["ContainerSpec"]["Image"])
