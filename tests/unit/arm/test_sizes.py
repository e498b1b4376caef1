"""What the name of a size says, with names of Azure's list."""

import pytest

from azure_swarm.arm import sizes

_PREMIUM = (
    "a size that supports Premium disks (letter s), since the disk is Premium_LRS"
)


@pytest.mark.parametrize(
    "size",
    [
        "Standard_D2ps_v5",
        "Standard_D2pls_v5",
        "Standard_D4plds_v6",
        "Standard_E2pds_v5",
        "Standard_B2pts_v2",
    ],
)
def test_the_letter_p_is_arm(size):
    assert sizes.is_arm(size) is True


@pytest.mark.parametrize(
    "size",
    [
        "Standard_B2als_v2",
        "Standard_D2as_v5",
        "Standard_DS2_v2",
        "Standard_DS2_v2_Promo",
        "Standard_E4-2ads_v5",
        "Standard_NP10s",
        "Standard_PB6s",
        "Standard_HB120-16rs_v3",
        "Standard_NC24ads_A100_v4",
    ],
)
def test_any_other_size_is_x64(size):
    assert sizes.is_arm(size) is False


@pytest.mark.parametrize(
    "size",
    [
        "Standard_B1s",
        "Standard_B2als_v2",
        "Standard_D2as_v5",
        "Standard_D2ps_v5",
        "Standard_DS2_v2",
        "Standard_DS12-1_v2",
        "Standard_GS5-16",
        "Standard_F2s_v2",
        "Standard_F4s",
        "Standard_E4-2ads_v5",
        "Standard_L8s_v3",
        "Standard_NC24ads_A100_v4",
        "Standard_NV6ads_A10_v5",
        # Of the M series, Azure says, these take them without the letter.
        "Standard_M64",
        "Standard_M128m",
    ],
)
def test_a_size_with_the_letter_s_takes_premium_disks(size):
    assert sizes.check_disk(size, "Premium_LRS") is None


@pytest.mark.parametrize(
    "size",
    [
        "Standard_A2_v2",
        "Standard_A2m_v2",
        "Standard_D2_v2",
        "Standard_D2_v3",
        "Standard_D2a_v4",
        "Standard_D2d_v4",
        "Standard_E4a_v4",
        "Standard_F2",
        "Standard_G1",
        "Standard_H8",
        "Standard_NC6",
        "Standard_NV6",
    ],
)
def test_a_size_without_it_takes_none(size):
    assert sizes.check_disk(size, "Premium_LRS") == _PREMIUM
    assert sizes.check_disk(size, "StandardSSD_LRS") is None


@pytest.mark.parametrize(
    ("size", "cpus", "gib"),
    [
        ("Standard_B1s", 1, 1),
        ("Standard_B2ats_v2", 2, 1),
        ("Standard_B2als_v2", 2, 4),
        ("Standard_B4as_v2", 4, 16),
        ("Standard_D2as_v5", 2, 8),
        ("Standard_D4ds_v5", 4, 16),
        ("Standard_D4lds_v5", 4, 8),
        ("Standard_E8s_v4", 8, 64),
        ("Standard_F4s_v2", 4, 8),
        ("Standard_D2as_v6", 2, 8),
        ("Standard_D2s_v7", 2, 8),
    ],
)
def test_a_common_size_offers(size, cpus, gib):
    assert sizes.find_capacity(size) == sizes.Capacity(cpus, gib * 2**30)


@pytest.mark.parametrize(
    "size",
    [
        "Standard_M128s",
        "Standard_E96s_v5",
        "Standard_D4pls_v5",
        "Standard_DS2_v2",
        "huge",
    ],
)
def test_another_size_is_not_guessed_at(size):
    assert sizes.find_capacity(size) is None


@pytest.mark.parametrize(
    "size",
    [
        "Standard_B2ats_v2",
        "Standard_B2als_v2",
        "Standard_D2as_v5",
        "Standard_D2s_v3",
        "Standard_D2ps_v5",
        "Standard_D2as_v6",
        "Standard_DS2_v2",
        "Standard_E4-2ads_v5",
        "Standard_F2s_v2",
        "Standard_NC24ads_A100_v4",
    ],
)
def test_common_sizes_have_accelerated_networking(size):
    assert sizes.has_accelerated_networking(size) is True


@pytest.mark.parametrize(
    "size",
    [
        "Standard_A2_v2",
        "Standard_B1s",
        "Standard_B2ms",
        "Standard_D2",
        "Standard_D1_v2",
        "Standard_DS1_v2",
        "Standard_DS11-1_v2",
        "Standard_F4s",
        "Standard_GS5-16",
        "Standard_NV6",
    ],
)
def test_old_and_single_core_sizes_have_no_accelerated_networking(size):
    assert sizes.has_accelerated_networking(size) is False


@pytest.mark.parametrize(
    ("size", "share"),
    [
        ("Standard_B2ats_v2", 0.2),
        ("Standard_B4pls_v2", 0.3),
        ("Standard_B8s_v2", 0.4),
        ("Standard_B2s", 0.2),
        ("Standard_B2ms", 0.3),
        ("Standard_B12ms", 0.17),
        ("Standard_D2als_v6", 1),
    ],
)
def test_a_b_size_keeps_a_share_of_its_processors(size, share):
    assert sizes.get_base_share(size) == share
