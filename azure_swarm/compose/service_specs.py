"""Makes the `ServiceSpec` of a service as `docker stack deploy` does.

Fields that the file does not set are left out, except the objects that Docker always
sends, if only empty: `Resources`, `Placement`, `Privileges` and `EndpointSpec`.
"""

import re
from typing import Any

from azure_swarm.compose import container_specs, errors, model
from azure_swarm.compose.container_specs import filled, present

IMAGE_LABEL = "com.docker.stack.image"

# Networks of the engine itself, on which a service has no alias.
_ENGINE_NETWORKS = frozenset(("host", "bridge", "none", "nat"))
_MODES = ("replicated", "global", "replicated-job", "global-job")
_RESTART = re.compile(
    r"(?:(no|always|unless-stopped|on-failure)(?::([+]?[0-9]{1,18})?)?)?$"
)


def make_service(project: model.Project, name: str) -> dict[str, Any]:
    """Return the spec of one service. It refers to networks, configs and secrets by name."""
    service = project.services[name]
    deploy = service.get("deploy", {})
    # A service whose image is built gets the image, and with it the label, when it is deployed.
    image_label = {IMAGE_LABEL: service["image"]} if service.get("image") else {}
    policies = {
        "UpdateConfig": _make_update(deploy.get("update_config")),
        "RollbackConfig": _make_update(deploy.get("rollback_config")),
    }
    return {
        "Name": f"{project.stack}_{name}",
        "Labels": project.make_labels(deploy.get("labels")) | image_label,
        "TaskTemplate": _make_task(project, name),
        "Mode": _make_mode(project, name),
        "EndpointSpec": _make_endpoint(service),
        **present(policies),
    }


def _make_task(project: model.Project, name: str) -> dict[str, Any]:
    service = project.services[name]
    deploy = service.get("deploy", {})
    resources = deploy.get("resources", {})
    logging = service.get("logging")
    log_driver = logging and filled(
        {"Name": logging.get("driver"), "Options": logging.get("options")}
    )
    return {
        "ContainerSpec": container_specs.make_container(project, name),
        "Resources": {
            field: _make_resources(resources[key])
            for field, key in (("Limits", "limits"), ("Reservations", "reservations"))
            if key in resources
        },
        "Placement": _make_placement(
            deploy.get("placement", {}), service.get("platform", "")
        ),
        "Networks": _make_attachments(project, name),
        **present(
            {"RestartPolicy": _make_restart(project, name), "LogDriver": log_driver}
        ),
    }


def _make_resources(amounts: dict[str, Any]) -> dict[str, Any]:
    generic: list[dict[str, Any]] = []
    for resource in amounts.get("generic_resources", []):
        discrete = resource.get("discrete_resource_spec")
        if discrete is not None:
            fields = {
                "Kind": discrete.get("kind"),
                "Value": int(discrete.get("value", 0)),
            }
            generic.append({"DiscreteResourceSpec": filled(fields)})
        else:
            generic.append({})
    return filled(
        {
            "NanoCPUs": amounts.get("cpus"),
            "MemoryBytes": amounts.get("memory"),
            "Pids": amounts.get("pids"),
            "GenericResources": generic,
        }
    )


def _make_placement(placement: dict[str, Any], platform: str) -> dict[str, Any]:
    spreads = [
        preference.get("spread", "") for preference in placement.get("preferences", [])
    ]
    system, _, architecture = platform.partition("/")
    return filled(
        {
            "Constraints": placement.get("constraints"),
            "Preferences": [
                {"Spread": {"SpreadDescriptor": spread}} for spread in spreads
            ],
            "MaxReplicas": placement.get("max_replicas_per_node"),
            "Platforms": [
                filled({"OS": system, "Architecture": architecture.split("/")[0]})
            ]
            if platform
            else None,
        }
    )


def _make_attachments(project: model.Project, name: str) -> list[dict[str, Any]]:
    attachments = []
    for key, attachment in (
        project.services[name].get("networks") or {model.DEFAULT_NETWORK: None}
    ).items():
        if key not in project.networks and key != model.DEFAULT_NETWORK:
            path = ("services", name, "networks", key)
            raise project.refuse(
                path, "must be declared under the top-level networks; it is not."
            )
        target = project.object_name("networks", key)
        options = attachment or {}
        own_alias = [] if target in _ENGINE_NETWORKS else [name]
        fields = {
            "Aliases": [*options.get("aliases", []), *own_alias],
            "DriverOpts": options.get("driver_opts"),
        }
        attachments.append({"Target": f"net:{target}", **filled(fields)})
    return sorted(attachments, key=lambda attachment: str(attachment["Target"]))


def _make_restart(project: model.Project, name: str) -> dict[str, Any] | None:
    """Return the policy of `deploy`, or else of `restart`, which Docker says it ignores but does not."""
    service = project.services[name]
    policy = service.get("deploy", {}).get("restart_policy")
    if policy is not None:
        fields = {
            "Delay": policy.get("delay"),
            "MaxAttempts": policy.get("max_attempts"),
            "Window": policy.get("window"),
        }
        return filled({"Condition": policy.get("condition")}) | present(fields)
    restart = service.get("restart", "")
    match = _RESTART.match(restart)
    if match is None:
        text = (
            "must be no, always, unless-stopped or on-failure[:times]; "
            f"got {errors.show(restart)}."
        )
        raise project.refuse(("services", name, "restart"), text)
    if match[1] == "on-failure":
        return {"Condition": "on-failure", "MaxAttempts": int(match[2] or 0)}
    return {"Condition": "any"} if match[1] in ("always", "unless-stopped") else None


def _make_mode(project: model.Project, name: str) -> dict[str, Any]:
    deploy = project.services[name].get("deploy", {})
    mode = deploy.get("mode") or "replicated"
    replicas = deploy.get("replicas")
    if mode not in _MODES:
        raise project.refuse(
            ("services", name, "deploy", "mode"), errors.expected_one(_MODES, mode).text
        )
    if mode.startswith("global"):
        if replicas is not None:
            text = f"must not be set, since the mode is {mode}."
            raise project.refuse(("services", name, "deploy", "replicas"), text)
        return {"Global": {}} if mode == "global" else {"GlobalJob": {}}
    if mode == "replicated-job":
        return {
            "ReplicatedJob": present(
                {"MaxConcurrent": replicas, "TotalCompletions": replicas}
            )
        }
    return {"Replicated": present({"Replicas": replicas})}


def _make_endpoint(service: dict[str, Any]) -> dict[str, Any]:
    fields = {
        "Protocol": "protocol",
        "TargetPort": "target",
        "PublishedPort": "published",
        "PublishMode": "mode",
    }
    ports = sorted(
        service.get("ports", []), key=lambda port: int(port.get("published", 0))
    )
    return filled(
        {
            "Mode": service.get("deploy", {}).get("endpoint_mode", "").lower(),
            "Ports": [
                filled({field: port.get(key) for field, key in fields.items()})
                for port in ports
            ],
        }
    )


def _make_update(policy: dict[str, Any] | None) -> dict[str, Any] | None:
    if policy is None:
        return None
    optional = {
        "Delay": policy.get("delay"),
        "FailureAction": policy.get("failure_action"),
        "Monitor": policy.get("monitor"),
        "MaxFailureRatio": policy.get("max_failure_ratio"),
        "Order": policy.get("order"),
    }
    return {"Parallelism": policy.get("parallelism", 1), **filled(optional)}
