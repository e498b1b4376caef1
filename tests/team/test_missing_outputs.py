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


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ("12345678.0", "12345678"),
        pytest.param("1234567.5", "1234567.5", marks=pytest.mark.long),
    ],
)
def test_a_number_from_an_output_arrives_in_full(fast_lab, value, text):
    output = f"pulumi.Output.from_input({value})"
    ada = start(fast_lab, output, {"environment": {"A": "${HOST}"}})

    ada.must("up -s dev --yes")

    assert read_variables(fast_lab) == [f"A={text}"]


@pytest.mark.long
def test_a_list_from_an_output_is_refused_until_it_is_converted(fast_lab):
    output = 'pulumi.Output.from_input(["a"])'
    ada = start(fast_lab, '"a"', {"environment": {"A": "${HOST}"}})
    ada.must("up -s dev --yes")
    set_host(ada, output)

    refused = ada.run("up -s dev --yes")
    assert (refused.code, read_variables(fast_lab)) == (1, ["A=a"])
    set_host(ada, output + re.search(r"add (\.apply.*?) to that", refused.text)[1])
    ada.must("up -s dev --yes")

    assert read_variables(fast_lab) == ['A=["a"]']
