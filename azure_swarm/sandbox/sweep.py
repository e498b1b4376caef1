"""Remove everything that a sandbox has on this machine, even after an interrupted run.

This removes the containers, networks and volumes with the sandbox's label, and its
packet filter. It also deletes the records of resources, the names that deleted ones
keep, and the accounts of registries, so the next `up` creates all again; keys and
Pulumi's state stay. The project, SANDBOX_HOME and SANDBOX_PREFIX select the
sandbox. Each removed object is printed.
"""

import asyncio
import json
import os
import pathlib
import sys
from collections.abc import Mapping

from azure_swarm.providers import kit
from azure_swarm.sandbox import arm, balancers, disks, environment
from azure_swarm.sandbox.home import Home, find_home
from azure_swarm.sandbox.images import names
from azure_swarm.sandbox.local_engine import LocalEngine


async def sweep(home: Home, engine: LocalEngine) -> list[str]:
    """Remove everything and return a line for each object.

    Raise a `kit.ResourceError`; may run again.
    """
    labels = [f"{key}={value}" for key, value in home.labels.items()]
    labelled = {"filters": json.dumps({"label": labels})}
    removed = []

    query = {"all": "true", **labelled}
    for container in await engine.request("GET", "/containers/json", query=query):
        await engine.remove_container(container["Id"])
        name = container["Names"][0].removeprefix("/")
        removed.append(f"container {name}")

    for network in await engine.request("GET", "/networks", query=labelled):
        await engine.remove(f"/networks/{network['Id']}")
        removed.append(f"network {network['Name']}")

    listing = await engine.request("GET", "/volumes", query=labelled)
    for volume in listing["Volumes"] or []:
        name = volume["Name"]
        await engine.remove(f"/volumes/{name}", {"force": "true"})
        removed.append(f"volume {name}")

    await remove_filter(home, engine)

    for name in ("resources.json", arm.DELETED):
        file = home.folder / name
        if file.exists():
            file.unlink()
            removed.append(f"file {file}")
    return removed


async def remove_filter(home: Home, engine: LocalEngine) -> None:
    """Free the loop devices of the sandbox's disks, and remove its packet filter."""
    release = disks.render_release(home.prefix)
    clean_up = balancers.render_clean_up(home.chain)
    await run(home, engine, release + clean_up)


async def run(
    home: Home,
    engine: LocalEngine,
    script: str,
    volumes: Mapping[str, str] | None = None,
) -> int:
    """Run a script as root of this machine, and return its exit code.

    The script runs in a container, so that users need not be root.
    """
    name = f"{home.prefix}-sweep"
    image = names.services_image()
    volumes = volumes or {}
    body = {
        "Image": image,
        "Labels": home.labels,
        "Cmd": ["sh", "-c", script],
        "HostConfig": {
            "NetworkMode": "host",
            "CapAdd": ["NET_ADMIN", "SYS_ADMIN"],
            "DeviceCgroupRules": [*disks.DEVICES],
            "Binds": [f"{volume}:{path}" for volume, path in volumes.items()],
        },
    }

    # A killed run may have left the container.
    await engine.remove_container(name)
    # Without the image no sandbox has run here.
    if await engine.find(f"/images/{image}/json") is None:
        return 0

    await engine.request("POST", "/containers/create", query={"name": name}, body=body)
    try:
        await engine.request("POST", f"/containers/{name}/start")
        result = await engine.request("POST", f"/containers/{name}/wait")
        return int(result["StatusCode"])
    finally:
        await engine.remove_container(name)


def run_for(project: pathlib.Path) -> int:
    """Sweep the sandbox of a project, print what it had, and return the exit code."""
    home = find_home(environment.locate(os.environ, project), project)
    try:
        for line in asyncio.run(sweep(home, LocalEngine(home.docker_socket))):
            print(line)
    except kit.ResourceError as error:
        print(error, file=sys.stderr)
        return 1
    return 0
