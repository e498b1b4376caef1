"""Every case file: its specs, warnings and refusals.

The specs of the stack dialect are compared with a recording of `docker stack deploy`,
and those of the spec dialect with the specs of a file that means the same in the stack
dialect.
"""

import json

import pytest

from azure_swarm import compose
from tests.unit.compose import case_files, normal_form

_STACK = case_files.read_cases(compose.Dialect.STACK)
_SPEC = case_files.read_cases(compose.Dialect.SPEC)
_ACCEPTED = [case for case in (*_STACK, *_SPEC) if not case.refused]
_REFUSED = [case for case in (*_STACK, *_SPEC) if case.refused]
_RECORDING = case_files.read_recording()


def _name(case):
    return case.name


@pytest.mark.parametrize(
    "case", [case for case in _STACK if not case.refused], ids=_name
)
def test_the_specs_are_those_of_docker_stack_deploy(case):
    specs = json.dumps(normal_form.of_spec(compose.convert(case.load())))

    assert (
        json.loads(specs.replace(str(case_files.ROOT), "ROOT")) == _RECORDING[case.name]
    )


@pytest.mark.parametrize(
    "case", [case for case in _SPEC if not case.refused], ids=_name
)
def test_the_specs_are_those_of_the_same_file_in_the_stack_dialect(case):
    plain = compose.load(
        [case.plain],
        case_files.STACK,
        environment={"HOME": "/home/somebody"},
        dialect=compose.Dialect.STACK,
        allow_outside=True,
    )

    assert normal_form.of_spec(compose.convert(case.load())) == normal_form.of_spec(
        compose.convert(plain)
    )


@pytest.mark.parametrize("case", _ACCEPTED, ids=_name)
def test_every_key_without_effect_has_a_warning(case):
    warnings = compose.convert(case.load()).warnings

    assert [
        case_files.shorten(str(warning)).split(": ", 1)[1] for warning in warnings
    ] == case.warned


@pytest.mark.parametrize("case", _REFUSED, ids=_name)
def test_a_refusal_names_file_line_and_key(case):
    with pytest.raises(compose.ComposeError) as refused:
        compose.convert(case.load())

    assert case_files.shorten(str(refused.value)) == case.refusal


@pytest.mark.parametrize(
    "case", [case for case in _STACK if case.refused and not case.differs], ids=_name
)
def test_docker_stack_deploy_refuses_the_same_files(case):
    assert _RECORDING[case.name] == {"refused": True}
