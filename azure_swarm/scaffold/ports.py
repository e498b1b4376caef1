"""Chooses the published ports that face the internet: only the application's entry point."""

from collections.abc import Collection, Iterator, Mapping

from azure_swarm import compose
from azure_swarm.components.swarm.ports import entry_points, port_lists
from azure_swarm.engine_api import Service
from azure_swarm.scaffold import choices, override


def choose_public(
    model: compose.StackSpec, stand_ins: Mapping[str, str], ask: choices.Ask
) -> list[compose.PublishedPort]:
    """Return the ports of the entry point, and ask about the doubtful ones."""

    def confirm(port: compose.PublishedPort) -> bool:
        question = f"Open port {port.published} of '{port.service}' to the internet?"
        return choices.confirm(ask, question, False)

    return entry_points.choose(model, stand_ins, confirm)


def publish_entry_point(model: compose.StackSpec) -> Iterator[override.Entry]:
    """Publish port 80 if the only plausible web service lets Docker choose its port."""
    if any(
        not entry_points.explain(model, port, {}) or port.published == 80
        for port in model.published
    ):
        return
    targets = {}
    for key, spec in model.services.items():
        unnumbered = [
            compose.PublishedPort(
                key, 0, port["TargetPort"], port.get("Protocol", "tcp"), "ingress"
            )
            for port in Service(spec).ports
            if not port.get("PublishedPort")
        ]
        if possible := [
            port for port in unnumbered if not entry_points.explain(model, port, {})
        ]:
            targets[key] = min(possible, key=entry_points.rank).target
    match entry_points.list_plausible(model, list(targets)):
        case [key]:
            reason = (
                "Port 80 is published, because the service's port has no fixed number."
            )
            yield override.Entry(
                ("services", key, "ports"), [f"80:{targets[key]}"], reason
            )


def describe(port: compose.PublishedPort) -> str:
    """Return a port with its service, such as "80/tcp of web"."""
    return f"{port.published}/{port.protocol} of {port.service}"


def list_closed(
    model: compose.StackSpec,
    stand_ins: Mapping[str, str],
    public: Collection[port_lists.Port],
) -> Iterator[str]:
    """List the closed ports, each with the reason and the setting that opens it."""
    for port in model.published:
        if port.key in public:
            continue
        reason = entry_points.explain(model, port, stand_ins) or entry_points.UNCERTAIN
        line = f"{describe(port)}, since {reason}"
        if port.protocol != "sctp" and str(port.published) not in stand_ins.values():
            opened = port_lists.format_list([*public, port.key])
            line += f". To open it, set publicPorts: {opened}"
        yield line
