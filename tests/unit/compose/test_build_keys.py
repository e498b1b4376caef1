"""A `build` key counts as honoured only if a real build shows its effect."""

from azure_swarm.compose import reference
from tests.sandbox.builds import test_keys

_PREFIX = "services.*.build."


def test_a_real_build_tests_every_honoured_key():
    honoured = {
        key.path.removeprefix(_PREFIX)
        for key in reference.list_keys()
        if key.path.startswith(_PREFIX) and key.treatment.startswith("honoured")
    }

    assert honoured == test_keys.TESTED_KEYS
