"""The rules of releases, rollbacks and promotions.

Each has a YAML file in planner/ with a history, an update, and the expected plans or refusal.
"""

import pathlib

import pytest
import yaml

from azure_swarm import hints
from azure_swarm.releases import explanations, planner, plans, versions
from tests.unit.releases import cases

_TEXTS = {
    path.stem: path.read_text(encoding="utf-8")
    for path in sorted(pathlib.Path(__file__).with_name("planner").glob("*.yaml"))
}
_CASES = {name: yaml.safe_load(text) for name, text in _TEXTS.items()}
_INPUTS = {
    "services",
    "history",
    "command",
    "promoted",
    "checkout",
    "swarm",
    "registry",
}


def _list_cases(key):
    return [pytest.param(case, id=name) for name, case in _CASES.items() if key in case]


def _shorten(name):
    return name.removeprefix("shop_")


def _answer(stack, situation, name, questions):
    """Answer only the questions that the planner has asked."""
    answers = {"digests": {}}
    running = questions.running
    if reported := stack.case.get("swarm", {}).get(_shorten(running)):
        answers["image"] = cases.make_image(running, reported["image"])
        failed = reported.get("failed", "")
        answers["failed_image"] = failed and cases.make_image(running, failed)
    if questions.job_versions:
        answers["deployed"] = stack.versions.get(name)
        answers["requested"] = situation.services[name].version
    for one in questions.tags:
        digest = stack.case.get("registry", {}).get(situation.services[one].spec.image)
        answers["digests"][one] = f"sha256:{digest}" if digest else ""
    return plans.Answers(**answers)


def _plan(case):
    """Return the situation, the first plans and the final plans of a case."""
    stack = cases.Stack(case)
    situation = stack.make_situation()
    first = planner.plan(situation)
    if _list_refusals(first):
        return situation, first, first
    final = {}
    for name, plan in first.items():
        answers = _answer(stack, situation, name, plan.questions)
        final[name] = planner.settle(situation, name, plan, answers)
    return situation, first, final


def _name_reason(reason, subject):
    return f"{reason.name} {_shorten(subject)}".strip()


def _list_refusals(planned):
    return {
        _shorten(name): _name_reason(reason, subject)
        for name, plan in planned.items()
        for reason, subject in plan.reasons.items()
        if reason.is_refusal
    }


def _describe(plan, expected):
    """Return a plan in the words of the files."""
    image = plan.image.replace("sha256:", "")
    described = {
        "state": plan.state.value,
        "image": image.partition("@")[2] if image.startswith("registry/") else image,
        "env": {
            part.removeprefix("variable "): value and value.partition("=")[2]
            for part, value in plan.values.items()
            if part != versions.BACKEND_PORT
        },
        "port": int(plan.port.removeprefix("http=") or 0),
        "suspended": plan.is_suspended,
        "reasons": sorted(_name_reason(*entry) for entry in plan.reasons.items()),
    }
    described = {key: value for key, value in described.items() if value}
    if "reuses" in expected:
        described["reuses"] = bool(plan.reusable)
    return described


def _read_expected(case):
    expected = {}
    for name, given in case.get("expect", {}).items():
        expected[name] = {"state": given} if isinstance(given, str) else dict(given)
        if "reasons" in expected[name]:
            expected[name]["reasons"] = sorted(given["reasons"])
    return expected


@pytest.mark.parametrize("case", _list_cases("expect"))
def test_each_service_gets_its_plan(case):
    expected = _read_expected(case)

    _, _, final = _plan(case)

    assert {
        _shorten(name): _describe(plan, expected.get(_shorten(name), {}))
        for name, plan in final.items()
    } == expected


@pytest.mark.parametrize("case", _list_cases("refused"))
def test_an_update_that_breaks_a_rule_is_refused(case):
    _, _, final = _plan(case)

    assert _list_refusals(final) == case["refused"]


def test_the_cases_expect_every_state_and_every_reason():
    states = set()
    reasons = []
    for case in _CASES.values():
        reasons += case.get("refused", {}).values()
        for plan in _read_expected(case).values():
            states.add(plans.State(plan["state"]))
            reasons += plan.get("reasons", ())

    assert states == set(plans.State)
    assert {plans.Reason[text.split()[0]] for text in reasons} == set(plans.Reason)


@pytest.mark.parametrize("reason", plans.Reason, ids=lambda reason: reason.name)
def test_a_reason_gets_a_complete_message_in_every_case(reason):
    messages = []
    for case in _CASES.values():
        situation, first, final = _plan(case)
        explainer = explanations.Explainer(situation.update, first, hints.Hints())
        for name, plan in final.items():
            if (subject := plan.reasons.get(reason)) is not None:
                service = situation.services[name]
                message = explainer.explain(service, reason, subject)
                if reason is plans.Reason.ROLLBACK_CONTINUES:
                    (message,) = explainer.explain_rollbacks([service])
                messages.append((message, subject or name))

    assert messages
    for message, subject in messages:
        assert subject in message
        assert message.endswith(".")
        assert [gap for gap in ("{", "}", "''", "None", "  ") if gap in message] == []


@pytest.mark.parametrize("name", _CASES)
def test_a_case_starts_with_its_reason_and_has_one_result(name):
    comment = [line for line in _TEXTS[name].splitlines() if line.startswith("# ")]

    assert _TEXTS[name].startswith("# ")
    assert comment[-1].endswith(".")
    assert _CASES[name].keys() - _INPUTS in ({"expect"}, {"refused"})


@pytest.mark.parametrize(
    ("is_forced", "is_missing", "digest"),
    [
        pytest.param(False, False, "v1", id="another-machine-restarts-nothing"),
        pytest.param(True, False, "rebuilt", id="the-user-has-forced-the-build"),
        pytest.param(False, True, "rebuilt", id="the-registry-has-lost-the-image"),
    ],
)
def test_a_rebuild_replaces_the_running_image_only_for_a_reason(
    is_forced, is_missing, digest
):
    _, _, final = _plan({"history": [{"up": {"web": "v1"}}], "checkout": {"web": "v1"}})
    built = cases.make_image("shop_web", "rebuilt")

    chosen = planner.choose_build(
        final["shop_web"], built, is_forced=is_forced, is_missing=is_missing
    )

    assert chosen == cases.make_image("shop_web", digest)
