"""Damaged files and settings: each is accepted, or refused in sentences that name the
file, with little effort.
"""

import json

import pytest

from azure_swarm import compose, testing
from azure_swarm.components import inputs
from azure_swarm.operate import ToolError, settings_files
from azure_swarm.stacks import settings
from tests import checkout, damage, limits
from tests.client import conftest

_SEEDS = range(conftest.SEED, conftest.SEED + conftest.CASES)


def _find_fault(seed, load, file):
    """Return what is wrong with how a file is refused, if anything."""
    try:
        with limits.bounded():
            load()
    except (compose.ComposeError, inputs.ComponentError, ToolError) as error:
        sentences = str(error).split("\n")
        valid = all(
            sentence.startswith(f"{file}:") and sentence.endswith((".", "?"))
            for sentence in sentences
        )
        return "" if valid else f"seed {seed}: {sentences!r}"
    except Exception as error:
        return f"seed {seed}: {error!r:.200}"
    return ""


def _load_settings(folder):
    """Load the settings as `up` does: first the tools read the file, then the
    program what Pulumi passes to it.
    """
    values = settings_files.read_all("dev", folder)
    config = {
        key: value if isinstance(value, str) else json.dumps(value)
        for key, value in values.items()
    }
    testing.deploy(settings.load, stack="dev", settings=config)


def test_damaged_compose_files_are_loaded_or_refused(tmp_path):
    file = tmp_path / "compose.yaml"
    faults = []
    for seed in _SEEDS:
        file.write_bytes(damage.make_compose_file(seed))
        faults.append(
            _find_fault(
                seed,
                lambda: compose.convert(compose.load([file], "st", environment={})),
                str(file),
            )
        )

    assert [fault for fault in faults if fault] == []


@pytest.mark.long
def test_damaged_settings_are_loaded_or_refused(tmp_path):
    (tmp_path / "Pulumi.yaml").write_text((checkout.ROOT / "Pulumi.yaml").read_text())
    faults = []
    for seed in _SEEDS:
        (tmp_path / "Pulumi.dev.yaml").write_text(damage.make_settings(seed))
        faults.append(
            _find_fault(seed, lambda: _load_settings(tmp_path), "Pulumi.dev.yaml")
        )

    assert [fault for fault in faults if fault] == []
