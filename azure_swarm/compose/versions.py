"""Which Docker Engine a file needs.

An engine that is too old drops a field silently, or refuses the service. Docker's
client checks the engine's API version, but a file does not say where it runs.
"""

import dataclasses

from azure_swarm.compose import model, readers, schema


@dataclasses.dataclass(frozen=True, order=True)
class Need(model.Notice):
    """A key that needs an engine, given by the first number of its version."""

    engine: int


def list_engine_needs(project: model.Project) -> list[Need]:
    """List the keys that need a newer engine than the oldest supported one.

    Keys that have no effect anyway are left out.
    """
    without_effect = {(notice.service, notice.key) for notice in project.notices}
    file_value = {"services": project.services}
    needs = []
    found = readers.find_keys(schema.FILE, file_value, lambda key: bool(key.engine))
    for path, key, value in found:
        engine = key.engine.get(value) if isinstance(key.engine, dict) else key.engine
        if not engine:
            continue
        file, line = project.locate(path)
        reason = f"needs Docker Engine {engine} or newer; Debian 13 has 26.1"
        need = Need.at(file, line, path, reason, engine=engine)
        if (need.service, need.key) not in without_effect:
            needs.append(need)
    return sorted(needs)
