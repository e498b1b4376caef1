"""Times pushes and pulls on the host of a registry of blobs, where it runs with Python
alone, and prints the seconds.

python3 transfers.py PUSH-PASSWORD PULL-PASSWORD RUNS   needs registry_client.py beside it
"""

import json
import os
import shutil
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
_CONFIG = "/etc/distribution/CONFIG"
_TOKENS = "http://169.254.169.254/metadata/identity/oauth2/token?api-version=2018-02-01&resource=https://storage.azure.com"


def docker(*arguments: str, text: str = "") -> str:
    return subprocess.run(
        ["docker", *arguments], input=text, capture_output=True, text=True, check=True
    ).stdout


def time_once(action: Callable[..., object], *arguments: str | bytes) -> float:
    started = time.monotonic()
    action(*arguments)
    return time.monotonic() - started


def open_blob(method: str, url: str, content: bytes | None = None) -> Any:
    """Send a request for a blob to the storage account itself."""
    asked = urllib.request.Request(_TOKENS, headers={"Metadata": "true"})
    token = json.load(urllib.request.urlopen(asked))["access_token"]
    headers = {
        "Authorization": f"Bearer {token}",
        "Content-Type": "application/octet-stream",
        "x-ms-version": "2023-11-03",
        "x-ms-blob-type": "BlockBlob",
    }
    context = ssl.create_default_context()
    # Since 3.13 Python wants more of a certificate than the sandbox's has.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    request = urllib.request.Request(url, content, headers, method=method)
    return urllib.request.urlopen(request, context=context)


def upload(url: str, content: bytes) -> None:
    open_blob("PUT", url, content).close()


def download(url: str) -> None:
    with open_blob("GET", url) as answer:
        while answer.read(2**20):
            pass


def load(url: str) -> None:
    """Download an image's archive into `docker load`."""
    command = ["docker", "load"]
    with (
        open_blob("GET", url) as answer,
        subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as run,
    ):
        shutil.copyfileobj(answer, run.stdin, 2**20)
        run.communicate()
    assert run.returncode == 0


def time_image(image: str, url: str) -> dict[str, float]:
    """Time how one image gets into the engine, with the registry and without it."""
    pull = time_once(docker, "pull", "--quiet", image)
    image_id = docker("image", "inspect", "--format", "{{.Id}}", image).strip()
    upload(url, subprocess.check_output(["docker", "save", image_id]))
    docker("image", "rm", image)
    seconds = {"pull": pull, "load": time_once(load, url)}
    docker("image", "rm", image_id)
    return seconds


def main(push_password: str, pull_password: str, runs: str) -> None:
    config = json.loads(docker("exec", "registry-pull", "cat", _CONFIG))
    azure = config["storage"]["azure"]
    docker("login", "--username=pull", "--password-stdin", _BLOBS, text=pull_password)
    blobs = registry_client.Registry("http://127.0.0.1:5000", f"push:{push_password}")
    results = []
    for run in range(int(runs)):
        content = os.urandom(_MEGABYTES * 1_000_000)
        url = f"{azure['serviceurl']}/{azure['container']}/bench-{run}"
        seconds = {
            "upload": time_once(upload, url, content),
            "download": time_once(download, url),
            "push": time_once(blobs.upload, content),
        }
        image = f"{_BLOBS}/{registry_client.REPOSITORY}@{blobs.push(_MEGABYTES)}"
        results.append(seconds | time_image(image, url))
    print(json.dumps(results))


if __name__ == "__main__":
    main(*sys.argv[1:])
