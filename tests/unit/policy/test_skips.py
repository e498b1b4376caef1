"""Each id of the thirty important rules has a rule here or an audit check, or a reason
in skips.yaml.
"""

import pathlib
import re

import pytest
import yaml

from azure_swarm import policy
from azure_swarm.arm import catalogue
from azure_swarm.operate import audit
from tests import checkout
from tests.unit.operate import samples

_TABLE = yaml.safe_load(
    pathlib.Path(__file__).with_name("thirty-rules.yaml").read_text(encoding="utf-8")
)
_SKIPS = yaml.safe_load(
    (checkout.ROOT / "tools/policy/skips.yaml").read_text(encoding="utf-8")
)
_SKIPPED = [id_ for skip in _SKIPS for id_ in skip["ids"]]
# As the descriptions of rules write them: CKV_AZURE_1, 149, MCSB PV-4, CIS Docker 5.3, 5.31.
_IDS = re.compile(r"(CKV2?_AZURE_|MCSB |CIS Docker |CIS )([\w.-]+(?:, [\d.]+)*)")


def _find_ids(text):
    return [
        f"{prefix}{number.strip('.')}"
        for prefix, numbers in _IDS.findall(text)
        for number in numbers.split(", ")
    ]


def _list_covered():
    descriptions = [rule.description for rule in policy.RULES] + [
        rule.description for rule in policy.STACK_RULES
    ]
    return {
        *(id_ for description in descriptions for id_ in _find_ids(description)),
        *(
            f"CIS Docker {row.rule}"
            for row in audit.examine([samples.make_audited_host()], [])
        ),
    }


def test_ids_are_read_from_the_descriptions_of_rules():
    text = (
        "Machines encrypt (CKV_AZURE_97, 151, MCSB DP-4). "
        "Others do not (CKV2_AZURE_31); see (CIS Docker 5.3, 5.31)."
    )

    assert _find_ids(text) == [
        *(
            "CKV_AZURE_97",
            "CKV_AZURE_151",
            "MCSB DP-4",
            "CKV2_AZURE_31",
            "CIS Docker 5.3",
            "CIS Docker 5.31",
        )
    ]


def test_there_are_thirty_rules():
    assert [row["number"] for row in _TABLE] == list(range(1, 31))


@pytest.mark.parametrize("row", _TABLE, ids=lambda row: str(row["number"]))
def test_every_id_is_covered_or_skipped_with_a_reason(row):
    assert set(row["ids"]) - _list_covered() - set(_SKIPPED) == set(), row["title"]


def test_a_skipped_id_is_in_the_table_listed_once_and_not_covered():
    assert sorted(_SKIPPED) == sorted(set(_SKIPPED) - _list_covered())
    assert set(_SKIPPED) - {id_ for row in _TABLE for id_ in row["ids"]} == set()


def test_every_skip_has_a_reason():
    assert [
        skip["ids"]
        for skip in _SKIPS
        if not re.fullmatch(r"[A-Z].{15,}\.", skip["reason"])
    ] == []


def test_no_component_uses_a_type_that_is_out_of_scope():
    absent = tuple(token for skip in _SKIPS for token in skip.get("types", []))

    assert len(absent) > 3
    assert [token for token in catalogue.TYPES if token.startswith(absent)] == []
