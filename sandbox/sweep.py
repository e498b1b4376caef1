"""Remove everything that a sandbox has on this machine, even after an interrupted run.

This removes the containers, networks and volumes with the sandbox's label, and its
packet filter. It also deletes the records of resources, the names that deleted ones
keep, and the accounts of registries, so the next `up` creates all again; keys and
Pulumi's state stay. SANDBOX_HOME and SANDBOX_PREFIX select the sandbox, as for
sandbox/run. Each removed object is printed.
"""

import argparse
import asyncio
import json
import os
import pathlib
import sys
from collections.abc import Mapping

from azure_swarm.providers import kit
from sandbox import arm, balancers, disks
from sandbox.home import Home, find_home
from sandbox.images import names
from sandbox.local_engine import LocalEngine


async def sweep(home: Home, engine: LocalEngine) -> list[str]:
    """Remove everything and return a line for each object.

    Raise a `kit.ResourceError`; may run again.
    """
    labelled = {
        "filters": json.dumps(
            {"label": [f"{key}={value}" for key, value in home.labels.items()]}
        )
    }
    containers = await engine.request(
        "GET", "/containers/json", query={"all": "true", **labelled}
    )
    for container in containers:
        await engine.remove_container(container["Id"])
    networks = await engine.request("GET", "/networks", query=labelled)
    for network in networks:
        await engine.remove(f"/networks/{network['Id']}")
    volumes = (await engine.request("GET", "/volumes", query=labelled))["Volumes"] or []
    for volume in volumes:
        await engine.remove(f"/volumes/{volume['Name']}", {"force": "true"})
    await remove_filter(home, engine)
    files = [
        home.folder / name
        for name in ("resources.json", arm.DELETED)
        if (home.folder / name).exists()
    ]
    for file in files:
        file.unlink()
    return [
        *(
            f"container {container['Names'][0].removeprefix('/')}"
            for container in containers
        ),
        *(f"network {network['Name']}" for network in networks),
        *(f"volume {volume['Name']}" for volume in volumes),
        *(f"file {path}" for path in files),
    ]


async def remove_filter(home: Home, engine: LocalEngine) -> None:
    """Free this machine's devices from the sandbox's disks, and remove its chains from the packet filter."""
    await run(
        home,
        engine,
        disks.render_release(f"{home.prefix}-") + balancers.render_clean_up(home.chain),
    )


async def run(
    home: Home,
    engine: LocalEngine,
    script: str,
    volumes: Mapping[str, str] | None = None,
) -> int:
    """Run a script as root of this machine, and return its exit code.

    In a container: users need not be root.
    """
    name = f"{home.prefix}-sweep"
    body = {
        "Image": names.services_image(),
        "Labels": home.labels,
        "Cmd": ["sh", "-c", script],
        "HostConfig": {
            "NetworkMode": "host",
            "CapAdd": ["NET_ADMIN", "SYS_ADMIN"],
            "DeviceCgroupRules": [*disks.DEVICES],
            "Binds": [f"{volume}:{path}" for volume, path in (volumes or {}).items()],
        },
    }
    # A killed run may have left one.
    await engine.remove_container(name)
    # Without the image no sandbox has run here.
    if await engine.find(f"/images/{names.services_image()}/json") is None:
        return 0
    await engine.request("POST", "/containers/create", query={"name": name}, body=body)
    try:
        await engine.request("POST", f"/containers/{name}/start")
        return int(
            (await engine.request("POST", f"/containers/{name}/wait"))["StatusCode"]
        )
    finally:
        await engine.remove_container(name)


async def _main(home: Home) -> int:
    engine = LocalEngine(home.docker_socket)
    try:
        for line in await sweep(home, engine):
            print(line)
    except kit.ResourceError as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    argparse.ArgumentParser(
        prog="python -m sandbox.sweep",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    ).parse_args()
    sys.exit(
        asyncio.run(
            _main(find_home(os.environ, pathlib.Path(__file__).resolve().parents[1]))
        )
    )
