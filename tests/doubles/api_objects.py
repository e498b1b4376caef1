"""Services, tasks and nodes as the Engine API returns them."""

from typing import Any

TEMPLATE = {"ContainerSpec": {"Image": "web@sha256:2"}}


def make_service(mode: dict[str, Any] | None = None, **more: Any) -> dict[str, Any]:
    template = {**TEMPLATE, **more.pop("template", {})}
    return {
        "Spec": {
            "Mode": mode or {"Replicated": {"Replicas": 1}},
            "TaskTemplate": template,
        },
        **more,
    }


def make_task(state: str = "running", **more: Any) -> dict[str, Any]:
    status = {"State": state, "Err": more.pop("error", "")}
    base = {"Slot": 1, "NodeID": "n1", "DesiredState": "running", "Spec": TEMPLATE}
    return {**base, "Status": status, **more}


def make_restarted(state: str, policy: dict[str, Any], **more: Any) -> dict[str, Any]:
    """Return a task that has ended, with a restart policy."""
    return make_task(state, Spec={**TEMPLATE, "RestartPolicy": policy}, **more)


def make_node(
    node_id: str = "n1", state: str = "ready", availability: str = "active", **spec: Any
) -> dict[str, Any]:
    return {
        "ID": node_id,
        "Status": {"State": state},
        "Spec": {"Availability": availability, "Role": "worker", **spec},
        "Description": {
            "Hostname": f"host-{node_id}",
            "Platform": {"OS": "linux", "Architecture": "x86_64"},
            "Engine": {"Labels": {"gpu": "yes"}},
        },
    }
