"""Docker builds the volumes that we read from a Dockerfile, and we can read them from its image."""

import asyncio
import subprocess
import uuid

import pytest

from azure_swarm.providers.swarm.transport import image_configs
from tests import variations
from tests.unit.compose.test_dockerfiles import ARGUMENTS, CASES


@pytest.mark.parametrize("case", variations.sample(list(CASES), every=5))
def test_the_built_image_has_the_expected_volumes(tmp_path, case):
    text, target, paths = CASES[case]
    (tmp_path / "Dockerfile").write_bytes(text.encode())
    image = f"azure-swarm-test/volumes:{uuid.uuid4().hex}"
    options = [f"--build-arg={name}={value}" for name, value in ARGUMENTS.items()]
    options += [f"--tag={image}", f"--target={target}"]
    subprocess.run(["docker", "build", *options, tmp_path], check=True)

    found = asyncio.run(
        image_configs.list_paths({"images": [image, f"{image}-missing"]})
    )
    subprocess.run(["docker", "image", "rm", image], check=True)

    assert {name: found[name]["volumes"] for name in found} == {image: sorted(paths)}
