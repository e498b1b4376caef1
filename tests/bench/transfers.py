"""Times pushes and pulls on the host of a registry of blobs, where it runs with Python
alone, and prints the seconds.

python3 transfers.py PUSH-PASSWORD PULL-PASSWORD RUNS   needs registry_client.py beside it
"""

import json
import os
import pathlib
import ssl
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from typing import Any

import registry_client  # type: ignore[import-not-found]

_MEGABYTES = 200
_BLOBS = "127.0.0.1:443"
_FILES = "127.0.0.1:5443"
_FILES_FOR_PUSHES = "127.0.0.1:5001"
_FOLDER = "/etc/distribution"
_TOKENS = "http://169.254.169.254/metadata/identity/oauth2/token?api-version=2018-02-01&resource=https://storage.azure.com"


def docker(*arguments: str, text: str = "") -> str:
    return subprocess.run(
        ["docker", *arguments], input=text, capture_output=True, text=True, check=True
    ).stdout


def time_once(action: Callable[..., object], *arguments: str | bytes) -> float:
    started = time.monotonic()
    action(*arguments)
    return time.monotonic() - started


def start_files(config: dict[str, Any]) -> None:
    """Start the registry for hosts again with a folder for its images, and beside it
    one that takes pushes.
    """
    del config["auth"]
    config["storage"] = {"filesystem": {"rootdirectory": "/var/lib/registry"}}
    folder = pathlib.Path("/tmp/files")
    docker("cp", f"registry-pull:{_FOLDER}", str(folder))
    image = docker("inspect", "--format", "{{.Config.Image}}", "registry-pull").strip()
    mounts = [f"--volume={folder}:{_FOLDER}", "--volume=files:/var/lib/registry"]
    for name, http in (
        ("PULL", {**config["http"], "addr": _FILES}),
        ("PUSH", {"addr": _FILES_FOR_PUSHES}),
    ):
        (folder / name).write_text(json.dumps({**config, "http": http}))
        docker(
            "run",
            "--detach",
            "--network=host",
            *mounts,
            image,
            "registry",
            "serve",
            f"{_FOLDER}/{name}",
        )


def send(method: str, url: str, content: bytes | None = None) -> None:
    """Upload or download a blob of the storage account itself."""
    asked = urllib.request.Request(_TOKENS, headers={"Metadata": "true"})
    token = json.load(urllib.request.urlopen(asked))["access_token"]
    headers = {
        "Authorization": f"Bearer {token}",
        "x-ms-version": "2023-11-03",
        "x-ms-blob-type": "BlockBlob",
    }
    headers["Content-Type"] = "application/octet-stream"
    context = ssl.create_default_context()
    # Since 3.13 Python wants more of a certificate than the sandbox's has.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    with urllib.request.urlopen(
        urllib.request.Request(url, content, headers, method=method), context=context
    ) as answer:
        while answer.read(2**20):
            pass


def pull(server: str, digest: str) -> float:
    """Pull an image with Docker's engine, and forget it."""
    image = f"{server}/{registry_client.REPOSITORY}@{digest}"
    seconds = time_once(docker, "pull", "--quiet", image)
    docker("image", "rm", image)
    return seconds


def main(push_password: str, pull_password: str, runs: str) -> None:
    config = json.loads(docker("exec", "registry-pull", "cat", f"{_FOLDER}/CONFIG"))
    azure = config["storage"]["azure"]
    start_files(config)
    docker("login", "--username=pull", "--password-stdin", _BLOBS, text=pull_password)
    blobs = registry_client.Registry("http://127.0.0.1:5000", f"push:{push_password}")
    files = registry_client.Registry(f"http://{_FILES_FOR_PUSHES}", "")
    seconds: dict[str, list[float]] = {
        what: [] for what in ("upload", "download", "push", "pull", "pull from files")
    }
    for run in range(int(runs)):
        content = os.urandom(_MEGABYTES * 1_000_000)
        url = f"{azure['serviceurl']}/{azure['container']}/bench-{run}"
        seconds["upload"].append(time_once(send, "PUT", url, content))
        seconds["download"].append(time_once(send, "GET", url))
        seconds["push"].append(time_once(blobs.upload, content))
        seconds["pull"].append(pull(_BLOBS, blobs.push(_MEGABYTES)))
        seconds["pull from files"].append(pull(_FILES, files.push(_MEGABYTES)))
    print(json.dumps(seconds))


if __name__ == "__main__":
    main(*sys.argv[1:])
