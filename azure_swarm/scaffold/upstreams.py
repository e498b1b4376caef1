"""Finds the hosts that an nginx configuration names, although no deployed service has them."""

import contextlib
import pathlib
import re
from collections.abc import Iterator

from azure_swarm import user_files
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import Service
from azure_swarm.scaffold import trial

# A name with a dot is outside the swarm.
_HOST = re.compile(
    r"^\s*(?:proxy_pass\s+https?://|(?:fastcgi_pass|uwsgi_pass|server)\s+)([a-zA-Z][\w-]*)[:;/]",
    re.MULTILINE,
)
_UPSTREAM = re.compile(r"^\s*upstream\s+([\w-]+)", re.MULTILINE)


def list_warnings(application: trial.Application) -> Iterator[str]:
    """Warn of each unknown host, such as a disabled tool, because nginx would not start."""
    texts = []
    for file in _list_files(application):
        with contextlib.suppress(OSError):
            texts.append(user_files.read(file).decode(errors="replace"))
    text = "\n".join(texts)

    known = {"localhost", "unix", *_UPSTREAM.findall(text)}
    for service in map(Service, application.model.services.values()):
        known.add(service.name)
        for network in service.networks:
            known.update(network.get("Aliases", ()))
    if unknown := sorted(set(_HOST.findall(text)) - known):
        yield (
            f"An nginx configuration names {', '.join(unknown)}, which is not a deployed "
            "service, so nginx does not start. Use a configuration without that host."
        )


def _list_files(application: trial.Application) -> list[pathlib.Path]:
    """List the .conf files that services mount, or that Dockerfiles copy by name."""
    configs = application.project.configs.values()
    files = [pathlib.Path(config["file"]) for config in configs if "file" in config]
    for build in application.model.builds.values():
        files += [build.context / path for path in dockerfiles.list_sources(build)]
    return [file for file in dict.fromkeys(files) if file.suffix == ".conf"]
