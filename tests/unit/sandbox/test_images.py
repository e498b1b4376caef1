"""The names of the sandbox's images depend on the files that the images are built from."""

import os
import pathlib
import re
import shutil
import subprocess

import pytest

from azure_swarm.sandbox.images import names

IMAGES = pathlib.Path(names.__file__).parent


def print_names(folder, *arguments):
    return subprocess.run(
        ["python3", folder / "names.py", *arguments],
        capture_output=True,
        text=True,
        check=True,
    ).stdout


def test_the_script_prints_what_the_functions_return():
    assert print_names(IMAGES).splitlines() == [
        "release=trixie",
        f"base={names.base_image()}",
        f"pulled={names.pulled_image()}",
        f"node={names.node_image()}",
        f"engine={names.node_image()}",
        f"services={names.services_image()}",
        f"registry={names.registry_image()}",
        f"storage={names.storage_image()}",
        f"acme={names.acme_image()}",
    ]


def test_each_release_of_debian_has_its_own_image():
    older = print_names(IMAGES, "debian-12")

    assert "base=debian:bookworm-slim\n" in older
    assert f"node={names.node_image('debian-12')}\n" in older
    assert names.node_image("debian-12") != names.node_image()


@pytest.mark.parametrize("offer", names.HOSTS)
@pytest.mark.parametrize("version", ["", *names.list_engines()])
def test_a_missing_image_of_hosts_is_built_with_its_own_arguments(offer, version):
    image = names.engine_image(version, offer)

    built = print_names(IMAGES, *names.list_build_arguments(image))

    assert f"engine={image}\n" in built
    assert names.list_build_arguments(image) == [offer, version]


def test_a_tag_is_a_release_and_a_short_hash():
    assert re.fullmatch(r"azure-swarm/node:trixie-[0-9a-f]{12}", names.node_image())


def test_a_changed_file_changes_only_the_tag_of_its_image(tmp_path):
    copy = shutil.copytree(IMAGES, tmp_path / "images")
    (copy / "node/entrypoint").write_text("#!/bin/sh\n")

    changed = print_names(copy)

    assert names.node_image() not in changed
    assert names.services_image() in changed


def test_pythons_cache_changes_no_tag(tmp_path):
    copy = shutil.copytree(IMAGES, tmp_path / "images")
    (copy / "node/__pycache__").mkdir(exist_ok=True)

    assert names.node_image() in print_names(copy)


def build(folder, docker, **variables):
    """Build the images with a script in place of Docker's client."""
    client = folder / "docker"
    client.write_text(f"#!/bin/sh\n{docker}\n")
    client.chmod(0o755)
    environment = {
        "PATH": f"{folder}:{os.environ['PATH']}",
        "AZURE_SWARM_CACHE": str(folder),
        **variables,
    }
    return subprocess.run(
        [IMAGES / "build"], env=environment, capture_output=True, text=True
    )


def test_docker_desktop_is_refused_with_advice(tmp_path):
    done = build(tmp_path, "[ $1 = image ] && exit 1; echo 'Docker Desktop []'")

    assert done.returncode == 1
    assert "Install Docker Engine inside this Linux distribution." in done.stderr


def test_an_engine_with_remapped_users_is_refused(tmp_path):
    done = build(
        tmp_path,
        "[ $1 = image ] && exit 1; echo '[name=seccomp,profile=default name=userns]'",
    )

    assert done.returncode == 1
    assert done.stderr == (
        "azure-swarm: Hosts of the sandbox do not work on this Docker, "
        "whose root is another user (userns-remap, or "
        "rootless): take userns-remap out of /etc/docker/daemon.json and restart it, "
        "or name another engine in "
        "DOCKER_HOST.\n"
    )


@pytest.mark.parametrize("variables", [{}, {"DOCKER_CONTEXT": "azure-swarm-prod"}])
def test_a_selected_context_gets_no_images(tmp_path, variables):
    """DOCKER_HOST is stronger than `docker context use`."""
    done = build(
        tmp_path,
        f'echo "$DOCKER_HOST $DOCKER_CONTEXT" >>{tmp_path}/engines',
        **variables,
    )

    assert done.returncode == 0
    assert set((tmp_path / "engines").read_text().splitlines()) == {
        "unix:///var/run/docker.sock "
    }


def test_an_engine_elsewhere_gets_no_images(tmp_path):
    done = build(tmp_path, f"touch {tmp_path}/called", DOCKER_HOST="ssh://manager-0")

    assert done.returncode == 1
    assert done.stderr == (
        "azure-swarm: The sandbox needs an engine on this machine, "
        "such as DOCKER_HOST=unix:///var/run/docker.sock; "
        "got DOCKER_HOST=ssh://manager-0.\n"
    )
    assert (
        build(
            tmp_path, "", DOCKER_HOST="ssh://manager-0", SANDBOX_RECORD_ONLY="1"
        ).returncode
        == 0
    )
    assert not (tmp_path / "called").exists()


def test_the_stand_ins_for_sites_need_a_client_of_conda_forge(tmp_path):
    client = tmp_path / "docker"
    client.write_text('#!/bin/sh\n[ "${3:-}" = "${3#traefik:}" ]\n')
    client.chmod(0o755)
    environment = {
        "PATH": f"{tmp_path}:/usr/bin:/bin",
        "AZURE_SWARM_CACHE": str(tmp_path),
    }
    if any(
        shutil.which(name, path=environment["PATH"])
        for name in ("micromamba", "mamba", "conda")
    ):
        pytest.skip("the system has a client")

    done = subprocess.run(
        [IMAGES / "sites/build"], env=environment, capture_output=True, text=True
    )

    assert done.returncode == 1
    assert done.stderr.endswith("install micromamba, mamba or conda, and try again.\n")
