"""Fills a real registry on this machine with what cosign, oras and helm push.

As a program, it records their manifests for the unit tests.
"""

import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile

from azure_swarm.providers.swarm.transport import image_registry
from azure_swarm.sandbox.images import names
from tests import checkout, ports, waiting

PACKAGES = ("cosign==3.0.4", "oras==1.2.3", "kubernetes-helm==4.2.0")
# By the version of distribution: its image, its program, and how to build the image.
SERVERS = {
    "2": (names.services_image(), "docker-registry", []),
    "3": (names.registry_image(), "registry", ["blobs"]),
}
FORMATS = ("--new-bundle-format=false", "--new-bundle-format=true")

_RECORDING = checkout.ROOT / "tests/unit/operate/commands/artifacts.json"
_OFFLINE = ("--key=cosign.key", "--use-signing-config=false", "--tlog-upload=false")
_IMAGE = "application/vnd.oci.image.manifest.v1+json"
_INDEX = "application/vnd.oci.image.index.v1+json"


def install(folder):
    """Install the programs from conda-forge, and return their folder."""
    clients = map(shutil.which, ("micromamba", "mamba", "conda"))
    conda = next(filter(None, clients), None)
    assert conda, "This test needs micromamba, mamba or conda."
    channel = ("--override-channels", "-c", "conda-forge")
    command = [conda, "create", "--yes", "--prefix", folder, *channel, *PACKAGES]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return folder / "bin"


@contextlib.contextmanager
def serve(version):
    """Yield an empty registry: its address, and the command that frees its space."""
    image, program, arguments = SERVERS[version]
    if not subprocess.check_output(["docker", "images", "--quiet", image]):
        subprocess.run(
            [checkout.ROOT / "azure_swarm/sandbox/images/build", *arguments], check=True
        )
    port = ports.reserve()
    config = {
        "version": "0.1",
        "storage": {
            "filesystem": {"rootdirectory": "/data"},
            "delete": {"enabled": True},
        },
        "http": {"addr": f"127.0.0.1:{port}"},
    }
    script = f'echo "$CONFIG" >/config.yml && exec {program} serve /config.yml'
    command = [
        *("docker", "run", "--detach", "--network=host", "--entrypoint=sh"),
        *(f"--env=CONFIG={json.dumps(config)}", "--env=OTEL_TRACES_EXPORTER=none"),
        *(image, "-c", script),
    ]

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    container = subprocess.check_output(command, text=True).strip()
    try:
        waiting.wait_for(listens, 60, "the registry listens")
        collect = (
            "docker",
            "exec",
            container,
            program,
            "garbage-collect",
            "/config.yml",
        )
        yield f"127.0.0.1:{port}", collect
    finally:
        subprocess.run(["docker", "rm", "--force", "--volumes", container], check=True)


class Publisher:
    """Somebody with a key, who pushes to a registry."""

    def __init__(self, programs, folder, server):
        self.server = server
        self._folder = folder
        self._environment = {
            "PATH": f"{programs}:{os.environ['PATH']}",
            "HOME": str(folder),
            "COSIGN_PASSWORD": "",
            # The registry is no proxy, so no request can leave this machine.
            "HTTPS_PROXY": f"http://{server}",
        }
        self.run("cosign", "generate-key-pair")
        self.run("cosign", "trusted-root", "create", "--out=root.json")

    def run(self, *command, **variables):
        done = subprocess.run(
            command,
            cwd=self._folder,
            env=self._environment | variables,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    def run_oras(self, *arguments):
        """Push something, and return its description."""
        return json.loads(self.run("oras", *arguments, "--plain-http", "--format=json"))

    def sign(self, *arguments, **variables):
        self.run("cosign", "sign", "--yes", *_OFFLINE, *arguments, **variables)

    def verify(self, *arguments, **variables):
        trust = ("--key=cosign.pub", "--trusted-root=root.json")
        self.run("cosign", *arguments, *trust, "--insecure-ignore-tlog", **variables)

    def push_image(self, name, created, architecture="amd64"):
        config = {"created": created, "architecture": architecture, "os": "linux"}
        (self._folder / "config.json").write_text(json.dumps(config))
        (self._folder / "layer").write_text(created)
        option = "--config=config.json:application/vnd.oci.image.config.v1+json"
        return self.run_oras("push", f"{self.server}/{name}", option, "layer")

    def push_release(self, day):
        """Push an image for two platforms with all its attachments.

        Return the references of its list, its first platform, and an SBOM.
        """
        name = f"{self.server}/shop/web"
        parts = []
        for architecture in ("amd64", "arm64"):
            image = self.push_image("shop/web", f"{day}T00:00:00Z", architecture)
            part = {key: image[key] for key in ("mediaType", "digest", "size")}
            platform = {"architecture": architecture, "os": "linux"}
            parts.append({**part, "platform": platform})
        index = {"schemaVersion": 2, "mediaType": _INDEX, "manifests": parts}
        (self._folder / "index.json").write_text(json.dumps(index))
        push = ("oras", "manifest", "push", "--plain-http", "--descriptor")
        pushed = json.loads(self.run(*push, f"{name}:{day}", "index.json"))
        release = f"{name}@{pushed['digest']}"

        document = {"spdxVersion": "SPDX-2.3", "name": day}
        (self._folder / "sbom.json").write_text(json.dumps(document))
        self.run("cosign", "attach", "sbom", "--sbom=sbom.json", release)
        kind = "--artifact-type=application/spdx+json"
        sbom = self.run_oras("attach", kind, release, "sbom.json")["reference"]

        predicate = ("--predicate=sbom.json", "--type=spdxjson")
        for form in FORMATS:
            self.sign(form, "--recursive", release)
            self.sign(form, "--record-creation-timestamp", sbom)
            self.run("cosign", "attest", "--yes", *_OFFLINE, form, *predicate, release)
        self.sign(FORMATS[0], release, COSIGN_REPOSITORY=f"{self.server}/signatures")
        return release, f"{name}@{parts[0]['digest']}", sbom

    def push_others(self):
        """Push a signed chart, a signed image of a reproducible build, and a file."""
        self.run("helm", "create", "shop")
        self.run("helm", "package", "shop")
        charts = f"{self.server}/charts"
        self.run("helm", "push", "--plain-http", "shop-0.1.0.tgz", f"oci://{charts}")
        self.sign(FORMATS[1], f"{charts}/shop:0.1.0")

        image = self.push_image("shop/tool:1", "1970-01-01T00:00:00Z")
        self.sign(FORMATS[0], image["reference"])

        (self._folder / "notes").write_text("no JSON")
        config = "--config=notes:text/plain"
        self.run_oras("push", f"{self.server}/notes:1", config, "notes")


def read_registry(server):
    """Return all manifests that tags lead to, by repository and digest."""
    items = {}
    for name in image_registry.Repository(server, "all").list_repositories():
        repository = image_registry.Repository(server, name)
        references = repository.list_images()
        for reference in references:
            manifest = repository.find_manifest(reference)
            references.extend(manifest.images)
            item = {
                "repository": name,
                "digest": manifest.digest,
                "tags": [],
                "kind": manifest.kind,
                "content": manifest.content.decode(),
            }
            item = items.setdefault((name, manifest.digest), item)
            if reference != manifest.digest:
                item["tags"].append(reference)
            if manifest.kind == _IMAGE:
                config = json.loads(manifest.content)["config"]["digest"]
                with repository.open_blob(config) as content:
                    item["config"] = content.read().decode()
    return items


def fill(publisher):
    """Push what must stay, then what must go.

    Return the references of the release that runs, and both kinds of manifests.
    """
    running = publisher.push_release("2026-01-02")
    publisher.push_others()
    staying = read_registry(publisher.server)
    publisher.push_release("2026-01-01")
    going = read_registry(publisher.server)
    for key in staying:
        del going[key]
    return running, staying, going


def record():
    with tempfile.TemporaryDirectory() as name, serve("3") as (server, _):
        folder = pathlib.Path(name)
        publisher = Publisher(install(folder / "programs"), folder, server)
        (release, _, _), staying, going = fill(publisher)
    recording = {
        "running": release.partition("@")[2],
        "stays": list(staying.values()),
        "goes": list(going.values()),
    }
    _RECORDING.write_text(json.dumps(recording, indent=1) + "\n")


if __name__ == "__main__":
    record()
