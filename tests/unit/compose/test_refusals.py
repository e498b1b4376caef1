"""The list of all refusals in files: independent ones, each once, without their consequences."""

import time

import pytest

from azure_swarm import compose
from azure_swarm.compose import model, refusals
from tests.unit.compose import case_files

_REFUSED = [
    case
    for dialect in compose.Dialect
    for case in case_files.read_cases(dialect)
    if case.refused
]
_STACK = model.Dialect.STACK


def _find(directory, *texts, strict=False):
    files = [directory / f"{number}.yaml" for number, _ in enumerate(texts)]
    for file, text in zip(files, texts, strict=True):
        file.write_text(text)
    refused = refusals.find_refusals(
        files, "st", model.Options({}, strict=strict), _STACK
    )
    return [str(refusal).replace(f"{directory}/", "") for refusal in refused]


@pytest.mark.parametrize("case", _REFUSED, ids=lambda case: case.name)
def test_the_first_refusal_comes_first_and_none_is_repeated(case):
    environment = {"HOME": "/home/somebody", **case.environment}
    options = model.Options(
        environment, allow_outside=True, profiles=frozenset(case.profiles)
    )

    refused = [
        str(refusal)
        for refusal in refusals.find_refusals(
            case.files, case_files.STACK, options, case.dialect
        )
    ]

    assert case_files.shorten(refused[0]) == case.refusal
    assert len(refused) == len(set(refused))


def test_list_entries_keep_their_indexes(tmp_path):
    assert _find(
        tmp_path,
        "services: {a: {image: x, volumes: [bb:/b, cc:/c, '', dd:/d]}}\nvolumes: {cc: }\n",
    ) == [
        "0.yaml:1: services.a.volumes[2] must be a volume such as data:/data; got ''.",
        "0.yaml:1: services.a.volumes[0] must be declared under the top-level "
        "volumes; 'bb' is not.",
        "0.yaml:1: services.a.volumes[3] must be declared under the top-level "
        "volumes; 'dd' is not.",
    ]


def test_a_value_shared_by_aliases_is_refused_at_each_place(tmp_path):
    text = "x-a: &a {user: 1}\nservices:\n  a: {<<: *a, image: x}\n  b: {<<: *a, image: x}\n"

    assert _find(tmp_path, text) == [
        "0.yaml:1: services.a.user must be a string; got 1.",
        "0.yaml:1: services.b.user must be a string; got 1.",
    ]


def test_references_to_a_refused_object_are_not_refused(tmp_path):
    text = (
        "services: {a: {image: x, networks: [n], secrets: [s]}}\nnetworks: {n: 5}\n"
        "secrets:\n  s:\n"
    )

    assert _find(tmp_path, text) == [
        "0.yaml:2: networks.n must be a mapping; got 5.",
        "0.yaml:4: secrets.s must have one of file, content and environment, "
        "or be external; got none.",
    ]


def test_a_required_key_is_refused_once(tmp_path):
    assert _find(
        tmp_path, "services: {a: {image: X, volumes: [{type: 1, target: /a}]}}\n"
    ) == [
        "0.yaml:1: services.a.volumes[0].type must be a string; got 1.",
        "0.yaml:1: services.a.image must be an image reference such as nginx:1.27; got 'X'.",
    ]


def test_merged_files_keep_their_own_lines(tmp_path):
    base = "version: '3.8'\nservices: {a: {image: x, user: 1, volumes: [bb:/b]}}\n"
    over = "version: '3.9'\nservices:\n  a: {tty: 1, volumes: [cc:/c]}\n"

    assert _find(tmp_path, base, over) == [
        "0.yaml:2: services.a.user must be a string; got 1.",
        "1.yaml:3: services.a.tty must be true or false; got 1.",
        "0.yaml:2: services.a.volumes[0] must be declared under the top-level "
        "volumes; 'bb' is not.",
    ]


def test_every_file_that_is_not_yaml_is_listed(tmp_path):
    refused = _find(tmp_path, "a: [\n", "services: {}", "- 1")

    assert [refusal.partition(" ")[0] for refusal in refused] == [
        "0.yaml:2:",
        "2.yaml:1:",
    ]


def test_strict_refuses_every_key_without_effect(tmp_path):
    assert _find(
        tmp_path, "services: {a: {image: x, ipc: host, tmpfs: /a}}\n", strict=True
    ) == [
        "0.yaml:1: services.a.ipc has no effect: a swarm service has no such setting.",
        "0.yaml:1: services.a.tmpfs has no effect: use a volume of type tmpfs.",
    ]


def test_many_refusals_are_found_quickly(tmp_path):
    services = "".join(
        f"  s{number}: {{image: x, user: 1}}\n" for number in range(1000)
    )

    started = time.process_time()
    refused = _find(tmp_path, f"services:\n{services}")

    assert len(refused) == 100
    assert time.process_time() - started < 20


@pytest.mark.parametrize(
    ("texts", "key"),
    [
        (["services: {a: {image: x, networks: [a.b]}}\nnetworks: {a.b: }"], "networks"),
        (
            ["services: {a: {image: x, networks: [a.b]}}", "networks: {a.b: }"],
            "networks",
        ),
        (["services: {a.b: {image: x}, c: {image: x, depends_on: [a.b]}}"], "services"),
    ],
)
def test_references_to_a_refused_name_are_not_refused(tmp_path, texts, key):
    files = [tmp_path / f"{number}.yaml" for number, _ in enumerate(texts)]
    for file, text in zip(files, texts, strict=True):
        file.write_text(text)

    refused = refusals.find_refusals(files, "st", model.Options({}), None)

    assert [refusal.path for refusal in refused] == [(key, "a.b")]


@pytest.mark.parametrize(
    "text",
    [
        "include: [{path: [a.yaml, b.yaml]}]",
        "include: [a.yaml, b.yaml]",
        "services: {c: {extends: {file: a.yaml, service: a}}, "
        "d: {extends: {file: b.yaml, service: b}}}",
    ],
)
def test_all_refusals_in_other_files_are_listed(tmp_path, text):
    (tmp_path / "a.yaml").write_text("services: {a: {image: x, user: 1, tty: 2}}")
    (tmp_path / "b.yaml").write_text("services: {b: {image: x, init: 3}}")

    assert [refusal.partition(" must")[0] for refusal in _find(tmp_path, text)] == [
        "a.yaml:1: services.a.user",
        "a.yaml:1: services.a.tty",
        "b.yaml:1: services.b.init",
    ]


def test_the_advice_for_braces_is_accepted(tmp_path):
    text = "services: {a: {image: x, environment: {A: 'rows.%s .Suffix }}'}}}"

    [refusal] = _find(tmp_path, text % "{{")
    advice = refusal.rpartition("write ")[2].removesuffix(".")

    assert _find(tmp_path, text % advice) == []


def test_a_count_beside_device_ids_has_no_effect(tmp_path):
    text = "services: {a: {image: x, gpus: [{count: 3, device_ids: ['0']}]}}"

    assert _find(tmp_path, text, strict=True) == [
        "0.yaml:1: services.a.gpus[0].count has no effect: "
        "the number of device_ids is used instead, which is 1."
    ]
