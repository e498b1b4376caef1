"""Reads the configuration of images from this machine, without downloading their layers."""

import asyncio
import contextlib
import http.client
import json
import os
import posixpath
import subprocess
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import names
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import image_registry, tags

_Login = Mapping[str, str] | None
_SECONDS = 5
_TIMINGS = ("Interval", "Timeout", "StartPeriod", "StartInterval")
_DEFAULT_INTERVAL = 30 * 10**9
_FAILURES = (
    kit.ResourceError,
    http.client.HTTPException,
    subprocess.SubprocessError,
    OSError,
    LookupError,
    ValueError,
)


async def list_paths(arguments: kit.Plain) -> kit.Plain:
    """Implement the function `listImagePaths`, which needs no swarm.

    It takes `images`, `accounts` (user:password by server) and `authorities` (CA
    certificates). It returns the `volumes` and the timings of the `healthCheck`
    of each readable image, and `hasTriggers` for its `ONBUILD` instructions.
    """
    accounts = arguments.get("accounts") or {}
    authorities = arguments.get("authorities") or ()
    found = {}
    by_server = {names.read_server(key): account for key, account in accounts.items()}

    def add(image: str) -> None:
        server, _, _ = names.split_reference(image)
        user, _, password = by_server.get(server, "").partition(":")
        login = {"username": user, "password": password} if user else None
        config = read(image, login, authorities)
        if config is not None:
            paths = [posixpath.normpath(path) for path in config.get("Volumes") or ()]
            found[image] = {
                "volumes": sorted(path for path in paths if path.startswith("/")),
                "healthCheck": _read_timings(config.get("Healthcheck") or {}),
                "hasTriggers": bool(config.get("OnBuild")),
            }

    await asyncio.gather(
        *(asyncio.to_thread(add, name) for name in arguments["images"])
    )
    return found


def _read_timings(check: Mapping[str, Any]) -> dict[str, int]:
    """Return the timings of an image's health check; empty only if it has no check."""
    timings = {key: check[key] for key in _TIMINGS if check.get(key)}
    has_test = check.get("Test") not in (None, [], ["NONE"])
    return {"Interval": _DEFAULT_INTERVAL, **timings} if has_test else timings


def read(image: str, login: _Login, authorities: Sequence[str] = ()) -> Any:
    """Return an image's container configuration, or None if it cannot be read."""
    config = _ask_registry(image, login, authorities)
    return _ask_local_engine(image) if config is None else config


def _ask_registry(image: str, login: _Login, authorities: Sequence[str]) -> Any:
    """Return an image's container configuration from its registry, or None on any failure."""
    if os.environ.get(tags.ONLY_MANAGERS):
        return None
    server, name, reference = names.split_reference(image)
    with contextlib.suppress(*_FAILURES):
        repository = image_registry.Repository(
            server, name, login, authorities, _SECONDS
        )
        manifest = repository.find_manifest(reference)
        if manifest and manifest.images:
            # An image declares the same volumes for each Linux architecture.
            linux = sorted(
                key for key in manifest.platforms if key.startswith("linux/")
            )
            manifest = repository.find_manifest(manifest.platforms[linux[0]][0])
        if manifest:
            with repository.open_blob(manifest.config) as blob:
                return json.load(blob).get("config") or {}
    return None


def _ask_local_engine(image: str) -> Any:
    """Return the container configuration of an image on this machine, or None."""
    command = ["docker", "image", "inspect", "--", image]
    with contextlib.suppress(*_FAILURES):
        result = subprocess.run(
            command, capture_output=True, check=True, timeout=_SECONDS
        )
        return json.loads(result.stdout)[0].get("Config") or {}
    return None
