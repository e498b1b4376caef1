"""Outputs that a compose file uses are missing, or are unknown in a preview."""

import re

import pytest

from azure_swarm.engine_api import Service
from tests import variations
from tests.team.lab import FAST, WEB

_PROGRAM = """
import json
import pulumi
from pulumi_azure_native import resources
from azure_swarm import stacks

stacks.prepare()
stacks.main(variables={"HOST": %s})
"""
_MISSING = "pulumi.Output.from_input(None)"
_GIVEN = 'pulumi.Output.from_input("db.example.org")'
_ACCOUNT = """storage.StorageAccount(
    "files", account_name="notesfiles", location="westus", kind="StorageV2",
    resource_group_name=resources.ResourceGroup(
        "own", resource_group_name="own", location="westus"
    ).name,
    sku={"name": "Standard_LRS"}, tags={"team": "%s"},
).primary_endpoints.blob"""


def set_host(ada, expression):
    program = (_PROGRAM % expression).replace("resources\n", "resources, storage\n")
    ada.write("deploy/__main__.py", program)


def start(lab, expression, service, **sections):
    api = {"image": "box:1", "deploy": FAST, **service}
    ada = lab.start({"web": WEB, "api": api}, stacks=("dev",), **sections)
    set_host(ada, expression)
    ada.release("v1", "dev")
    return ada


def read_variables(lab):
    return Service(lab.specs("dev")["notes_api"]).environment


@pytest.mark.parametrize(
    ("before", "path"),
    variations.first([(_GIVEN, "/x"), ('"db.example.org"', "/x?sslmode=require")]),
)
def test_a_lost_value_is_refused_despite_a_default_until_it_is_meant(
    fast_lab, before, path
):
    ada = start(fast_lab, before, {"environment": {"URL": "pg://${HOST:-db}/x"}})
    set_host(ada, _MISSING)
    file = ada.folder / "compose.yaml"
    file.write_text(file.read_text().replace("/x", path))

    refused = ada.pulumi("up -s dev --yes --skip-preview")

    assert refused.code != 0
    assert "HOST has no value, but the deployed service 'notes_api'" in refused.text
    assert read_variables(fast_lab) == ["URL=pg://db.example.org/x"]

    set_host(ada, _MISSING + re.search(r"add (\.apply.*) to that", refused.text)[1])
    assert "uses the default in its compose file" in ada.must("up -s dev --yes").text
    assert read_variables(fast_lab) == [f"URL=pg://db{path}"]


@pytest.mark.parametrize(
    ("section", "source"),
    [
        pytest.param(
            "configs", {"content": "host = ${HOST}\n"}, marks=pytest.mark.long
        ),
        ("secrets", {"environment": "HOST"}),
    ],
)
def test_a_value_in_a_file_is_not_lost(fast_lab, section, source):
    ada = start(fast_lab, _GIVEN, {section: ["host"]}, **{section: {"host": source}})
    set_host(ada, _MISSING)

    refused = ada.pulumi("preview -s dev")

    assert refused.code != 0
    assert f"the deployed {section[:-1]} 'notes_host' has another" in refused.text


def test_an_output_that_never_had_a_value_blocks_no_release(fast_lab):
    environment = {"A": "${HOST}", "B": "${HOST:-db}"}
    ada = start(fast_lab, _MISSING, {"environment": environment})

    released = ada.release("v2", "dev")

    assert "HOST has no value, so application 'notes' uses an empty" in released.text
    assert read_variables(fast_lab) == ["A=", "B=db"]


@pytest.mark.long
def test_an_unknown_value_is_not_missing_and_announces_no_certain_restart(lab):
    ada = start(lab, _ACCOUNT % "a", {"environment": {"BLOB": "${HOST:?}"}})
    before = lab.specs("dev")["notes_api"]
    set_host(ada, _ACCOUNT % "b")

    summary = " ".join(ada.must("up -s dev --yes --summary").text.split())

    assert "a variable that is unknown until the update" in summary
    assert "It restarts only if a variable changes during the update." in summary
    assert "fewer secret variables" not in summary
    assert lab.specs("dev")["notes_api"] == before


@pytest.mark.long
@pytest.mark.parametrize(
    ("value", "garbled", "meant"),
    [("10485760.0", "1.048576e+07", "10485760"), ('["a"]', "['a']", '["a"]')],
)
def test_an_output_that_is_garbled_as_a_string_causes_a_warning(
    fast_lab, value, garbled, meant
):
    """Release 0.4.0 deployed the same texts, and an upgrade must not restart a service."""
    output = f"pulumi.Output.from_input({value})"
    ada = start(fast_lab, output, {"environment": {"A": "${HOST}"}})

    warned = ada.must("up -s dev --yes").text
    before = read_variables(fast_lab)
    advice = re.search(r"add (\.apply.*) to that", warned)[1]
    set_host(ada, output + advice)

    assert "is not a string" not in ada.must("up -s dev --yes").text
    assert (before, read_variables(fast_lab)) == ([f"A={garbled}"], [f"A={meant}"])
