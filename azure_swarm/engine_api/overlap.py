"""Decides whether the old and the new task of a service may use its files at the same time.

That is safe for uploads, but can corrupt SQLite or an embedded index, and a spec does not show
which files a service has. So only `LABEL` counts as consent. The order `start-first` does not,
because YAML anchors also put it on databases.
"""

import contextlib
import re

from azure_swarm.engine_api import (
    ApiObject,
    Service,
    automation,
    databases,
    homes,
    names,
    roles,
)

LABEL = "azure-swarm.overlap"
"""The deploy label that says whether a web service's tasks may overlap: true or false."""
RISK = "That is safe for uploads, but can corrupt SQLite or a search index."
# These speak HTTP like a web service, but each process must be alone with its files.
_DATA_STORE = re.compile(
    r"(^|/)(chroma|meilisearch|milvus|minio|prometheus|qdrant|solr|typesense|weaviate)$"
)


def has_consent(spec: ApiObject) -> bool:
    """True if a service's label lets its tasks overlap."""
    with contextlib.suppress(ValueError):
        return automation.parse_switch(Service(spec).labels.get(LABEL, ""))
    return False


def is_allowed(spec: ApiObject) -> bool:
    """True if a service has consent, and its tasks can overlap safely."""
    return has_consent(spec) and not find_obstacle(spec)


def needs_answer(spec: ApiObject) -> bool:
    """True for a web service with files whose tasks could overlap, but that has no label."""
    if LABEL in Service(spec).labels or not homes.list_written_homes(spec):
        return False
    is_fpm = "fpm" in str(Service(spec).health_check.get("Test"))
    return (is_fpm or roles.is_web(spec, is_needed=True)) and not find_obstacle(spec)


def find_obstacle(spec: ApiObject) -> str:
    """Return why the tasks of a service never overlap, even with consent, or an empty string."""
    # The label has the image as the file names it, even if a copy of it runs.
    image = Service(spec).labels.get(databases.IMAGE_LABEL, "")
    _, repository, _ = names.split_reference(image)
    if not roles.may_serve_web(spec) or _DATA_STORE.search(repository):
        return "it is recognized as a database, a worker or a job"
    for home in homes.list_written_homes(spec):
        if home.kind is homes.Kind.HOST:
            return f"{home.title} is not on the data disk"
    if is_limited_by_node(Service(spec)):
        return "it is global, or has max_replicas_per_node or a port in host mode"
    return ""


def is_limited_by_node(service: Service) -> bool:
    """True if a node that runs a task of a service may refuse another, whatever its capacity."""
    has_host_port = "host" in service.publish_modes
    on_host_network = any(item["Target"] == "net:host" for item in service.networks)
    has_limit = service.is_on_every_node or service.most_per_node > 0
    return has_limit or has_host_port or on_host_network
