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
    """Return a service's spec. It refers to networks, configs and secrets by name."""
    service = project.services[name]
    deploy = service.get("deploy", {})

    labels = project.make_labels(deploy.get("labels"))
    # A service whose image is built gets the image, and with it the label, when it is deployed.
    if service.get("image"):
        labels[IMAGE_LABEL] = service["image"]

    ports = []
    for port in service.get("ports", []):
        fields = {
            "Protocol": port.get("protocol"),
            "TargetPort": port.get("target"),
            "PublishedPort": port.get("published"),
            "PublishMode": port.get("mode"),
        }
        ports.append(filled(fields))
    ports.sort(key=lambda port: int(port.get("PublishedPort", 0)))
    endpoint = {
        "Mode": deploy.get("endpoint_mode", "").lower(),
        "Ports": ports,
    }

    policies = {
        "UpdateConfig": _make_update(deploy.get("update_config")),
        "RollbackConfig": _make_update(deploy.get("rollback_config")),
    }
    return {
        "Name": f"{project.stack}_{name}",
        "Labels": labels,
        "TaskTemplate": _make_task(project, name),
        "Mode": _make_mode(project, name),
        "EndpointSpec": filled(endpoint),
        **present(policies),
    }


def _make_task(project: model.Project, name: str) -> dict[str, Any]:
    service = project.services[name]
    deploy = service.get("deploy", {})
    container = container_specs.make_container(project, name)

    amounts = deploy.get("resources", {})
    resources = {}
    if "limits" in amounts:
        resources["Limits"] = _make_resources(amounts["limits"])
    if "reservations" in amounts:
        resources["Reservations"] = _make_resources(amounts["reservations"])

    rules = deploy.get("placement", {})
    preferences = [
        {"Spread": {"SpreadDescriptor": preference.get("spread", "")}}
        for preference in rules.get("preferences", [])
    ]
    placement = {
        "Constraints": rules.get("constraints"),
        "Preferences": preferences,
        "MaxReplicas": rules.get("max_replicas_per_node"),
    }
    if service.get("platform"):
        system, _, rest = service["platform"].partition("/")
        architecture, _, _ = rest.partition("/")
        placement["Platforms"] = [filled({"OS": system, "Architecture": architecture})]

    log_driver = None
    logging = service.get("logging")
    if logging is not None:
        fields = {
            "Name": logging.get("driver"),
            "Options": logging.get("options"),
        }
        log_driver = filled(fields)

    return present(
        {
            "ContainerSpec": container,
            "Resources": resources,
            "Placement": filled(placement),
            "Networks": _make_attachments(project, name),
            "RestartPolicy": make_restart(project, name),
            "LogDriver": log_driver,
        }
    )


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


def _make_attachments(
    project: model.Project,
    name: str,
) -> list[dict[str, Any]]:
    service = project.services[name]
    networks = service.get("networks") or {model.DEFAULT_NETWORK: None}
    attachments = []
    for key, attachment in networks.items():
        if key not in project.networks and key != model.DEFAULT_NETWORK:
            text = "must be declared under the top-level networks; it is not."
            raise project.refuse(("services", name, "networks", key), text)

        target = project.object_name("networks", key)
        options = attachment or {}
        aliases = list(options.get("aliases", []))
        if target not in _ENGINE_NETWORKS:
            aliases.append(name)
        fields = {"Aliases": aliases, "DriverOpts": options.get("driver_opts")}
        attachments.append({"Target": f"net:{target}", **filled(fields)})
    return sorted(attachments, key=lambda attachment: str(attachment["Target"]))


def make_restart(project: model.Project, name: str) -> dict[str, Any] | None:
    """Return the policy of `deploy`, or else that of `restart`.

    Docker says that it ignores `restart`, but it ignores only `no`, and so restarts
    what should run once.
    """
    service = project.services[name]
    policy = service.get("deploy", {}).get("restart_policy")
    if policy is not None:
        fields = {
            "Condition": policy.get("condition") or None,
            "Delay": policy.get("delay"),
            "MaxAttempts": policy.get("max_attempts"),
            "Window": policy.get("window"),
        }
        return present(fields)

    restart = service.get("restart", "")
    match = _RESTART.match(restart)
    if match is None:
        text = (
            "must be no, always, unless-stopped or on-failure[:times]; "
            f"got {errors.show(restart)}."
        )
        raise project.refuse(("services", name, "restart"), text)

    condition, attempts = match.groups()
    if condition == "on-failure":
        return {"Condition": "on-failure", "MaxAttempts": int(attempts or 0)}
    if condition in ("always", "unless-stopped"):
        return {"Condition": "any"}
    if condition == "no":
        return {"Condition": "none"}
    return None


def _make_mode(project: model.Project, name: str) -> dict[str, Any]:
    deploy = project.services[name].get("deploy", {})
    mode = deploy.get("mode") or "replicated"
    replicas = deploy.get("replicas")
    if mode not in _MODES:
        refusal = errors.expected_one(_MODES, mode)
        raise project.refuse(("services", name, "deploy", "mode"), refusal.text)

    if mode.startswith("global"):
        if replicas is not None:
            text = f"must not be set, since the mode is {mode}."
            raise project.refuse(("services", name, "deploy", "replicas"), text)
        return {"Global": {}} if mode == "global" else {"GlobalJob": {}}
    if mode == "replicated-job":
        counts = {"MaxConcurrent": replicas, "TotalCompletions": replicas}
        return {"ReplicatedJob": present(counts)}
    return {"Replicated": present({"Replicas": replicas})}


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
