"""The hashes with which `up APPLICATION` notices a change of the shared settings."""

import pytest

from azure_swarm.components import options
from azure_swarm.components.swarm.releases import shared_settings
from azure_swarm.migrations import format_4


def make_hash(group):
    return shared_settings.make_hashes({"group": group})["group"]


@pytest.mark.parametrize(
    ("group", "recorded"),
    [
        (options.HostOptions(), "182e7bd9f84667ca"),
        (options.NetworkOptions(), "54f60df87f1a7958"),
    ],
)
def test_an_upgrade_from_0_4_0_is_no_change_of_the_settings(group, recorded):
    assert format_4.has_setting(recorded, group)


def test_each_option_is_a_change():
    groups = [
        options.NetworkOptions(),
        options.NetworkOptions(resource_group="shop"),
        options.NetworkOptions(existing_resource_group="shop"),
    ]

    assert len(set(map(make_hash, groups))) == 3
