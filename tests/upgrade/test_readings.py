"""A compose file means today what it meant to each release, or there is a stated reason."""

import collections
import functools
import re
from unittest import mock

import pytest

from azure_swarm.components import last_update
from azure_swarm.compose import behavior_changes
from azure_swarm.engine_api import comparison, names
from tests.upgrade import compose_cases, project, releases

FIRST = "6c9ab74"
RELEASES = releases.list_releases()
REASONS = compose_cases.OWN["reasons"]
NAMED = "with this version of azure-swarm, "


def update(files, deployed, more=()):
    """Deploy cases with today's program where these resources run."""
    state = [*more]
    for resources in deployed.values():
        state += resources
    with mock.patch.object(last_update, "read_resources", return_value=state):
        return compose_cases.deploy(files, list(deployed))


@functools.cache
def upgrade(release):
    """Return, by case, the resources of a release and today's result.

    What is just as in the first release is left to that one.
    """
    record = compose_cases.read_record(releases.FOLDER / release)
    first = compose_cases.read_record(releases.FOLDER / FIRST)

    def get_case(record, case):
        return record["files"].get(case), record["deployed"].get(case)

    deployed = {
        case: resources
        for case, resources in record["deployed"].items()
        if release == FIRST or get_case(record, case) != get_case(first, case)
    }
    results = update(record["files"], deployed)
    return {case: (deployed[case], results[case]) for case in deployed}


def flatten(resources):
    """Return the fields of resources, by kind and name without that of the stack."""
    # Other data makes another object, but the mocks give it the same id.
    data = {
        state.get("configId") or state["secretId"]: state["data"]
        for _, state in resources
        if "data" in state
    }
    flat = {}
    for token, state in resources:
        name = re.sub(r"^s[0-9a-f]{6}_", "", state["name"])
        fields = names.replace_references(state.get("spec", state), data)
        flat[token.rpartition(":")[2], name] = dict(comparison.flatten(fields))
    return flat


def list_differences(before, result):
    """List the kind, name and path of what differs. A whole object has no path."""
    if result["refused"]:
        return [("refused", "", "")]
    old = flatten(before)
    new = flatten(result["resources"])
    found = [(*key, "") for key in sorted(old.keys() ^ new.keys())]
    for key in sorted(old.keys() & new.keys()):
        paths = sorted(old[key] | new[key])
        found += [
            (*key, path) for path in paths if old[key].get(path) != new[key].get(path)
        ]
    return found


def find_reason(case, difference, result):
    """Return the cause that the preview names, or else the stated reason, or None."""
    kind, name, path = difference
    said = "\n".join([result["refused"], *result["warnings"]])
    # `.env`, the first, may change any field.
    for reading in reversed(behavior_changes.READINGS):
        cause = reading.cause.format(name=name, variables="\0")
        is_named = re.search(re.escape(cause).replace("\0", ".+"), said)
        if kind == "Service" and path and is_named and re.search(reading.fields, path):
            return reading.cause
    for stated in REASONS:
        is_meant = re.search(stated["case"], case) and re.search(
            stated["difference"], " ".join(difference)
        )
        if is_meant and stated.get("says", "") in said:
            return stated["reason"]
    return None


def list_reasons(release):
    """Return the reason for each difference, by case and difference."""
    reasons = {}
    for case, (before, result) in upgrade(release).items():
        for difference in list_differences(before, result):
            reasons[case, *difference] = find_reason(case, difference, result)
    return reasons


def list_named(result):
    """List the causes that a preview names, without their advice."""
    found = [text.partition(NAMED)[2] for text in result["warnings"] if NAMED in text]
    return [text.partition(";")[0] for text in found]


@pytest.mark.parametrize("release", RELEASES)
def test_our_cases_are_recorded(release):
    files = compose_cases.read_record(releases.FOLDER / release)["files"]

    recorded = {path: text for path, text in files.items() if path.startswith("own/")}

    assert recorded == compose_cases.list_own_files(), (
        f"Run: .venv/bin/python -m tests.upgrade.record {release} compose"
    )


@pytest.mark.parametrize("release", RELEASES)
def test_each_difference_has_a_reason(release):
    reasons = list_reasons(release)

    unstated = [" ".join(key) for key, reason in reasons.items() if reason is None]

    assert not unstated, "\n".join(
        [
            f"These files meant something else to {release}. Keep that, or add the cause "
            "to READINGS in azure_swarm/compose/behavior_changes.py and to CHANGELOG.md:",
            *unstated,
        ]
    )


def test_each_reason_is_needed():
    stated = {reading.cause for reading in behavior_changes.READINGS}
    stated |= {reason["reason"] for reason in REASONS}

    needed = set().union(*(list_reasons(release).values() for release in RELEASES))

    assert stated - needed == set()


@pytest.mark.parametrize("release", RELEASES)
def test_the_preview_names_one_cause_for_each_service_that_it_changes(release):
    causes = [reading.cause for reading in behavior_changes.READINGS]
    explained = {
        (case, name, reason)
        for (case, _, name, _), reason in list_reasons(release).items()
        if reason in causes
    }

    named = []
    for case, (_, result) in upgrade(release).items():
        named += [case] * len(list_named(result))

    assert collections.Counter(named) == collections.Counter(
        case for case, _, _ in explained
    )


def test_the_preview_names_variables_and_shows_no_value():
    _, result = upgrade(FIRST)["own/dotenv/compose.yaml"]

    assert result["warnings"][0] == (
        "own/dotenv/compose.yaml:3: with this version of azure-swarm, .env now sets "
        "DATABASE and PORT of api; delete the lines that are not meant for it."
    )
    assert list_named(result)[1:] == [
        ".env now sets DATABASE of passing",
        ".env now sets TAG of tagged",
    ]
    _, result = upgrade(FIRST)["own/dotenv-and-objects/compose.yaml"]
    assert ".env now sets KEY and NETWORK of joining" in list_named(result)
    warnings = [result["warnings"] for _, result in upgrade(FIRST).values()]
    assert "value-of" not in str(warnings)


def test_new_services_and_the_next_update_get_no_cause():
    files = compose_cases.list_own_files()
    new = update(files, dict.fromkeys(compose_cases.list_cases(files), ()))

    again = update(files, {case: new[case]["resources"] for case in new})

    assert NAMED not in str([new, again])


@pytest.mark.parametrize(
    ("case", "file", "old", "new"),
    [
        ("dotenv", ".env", "value-of-a-laptop", "another"),
        ("dotenv", "compose.yaml", "node:22", "node:24"),
        ("security-opt", "compose.yaml", "seccomp=unconfined", "seccomp=builtin"),
        ("running-once", "compose.yaml", "{condition: any}", "{condition: none}"),
        ("entrypoint", "compose.yaml", "main.js", "other.js"),
        ("local-files", "site/index.html", "b", "another"),
    ],
)
def test_an_edit_that_comes_with_the_upgrade_gets_no_cause(case, file, old, new):
    before, _ = upgrade("f74b921")[f"own/{case}/compose.yaml"]
    files = compose_cases.list_own_files()
    files[f"own/{case}/{file}"] = files[f"own/{case}/{file}"].replace(old, new)

    [result] = update(files, {f"own/{case}/compose.yaml": before}).values()

    assert list_differences(before, result)
    assert list_named(result) == []


def test_pulumi_names_the_causes_until_they_are_deployed_and_not_for_later_edits(
    tmp_path,
):
    recorded = releases.read(f"{FIRST}/existing-hosts")
    program = tmp_path / "program"
    releases.unpack_files(FIRST, tmp_path / "files")
    project.lay_out(program, tmp_path / "files", "existing-hosts")
    (program / "Pulumi.existing-hosts.yaml").write_text(recorded.settings)
    texts = compose_cases.OWN["cases"]["page"]
    (program / ".env").write_text(texts[".env"])
    (program / "compose.yaml").write_text(texts["compose.yaml"])

    with project.Project(program, "existing-hosts").open() as stack:
        stack.restore(recorded)
        preview = stack.preview()
        update = stack.up()
        (program / "compose.yaml").write_text(
            texts["compose.yaml"] + '    restart: "no"\n'
        )
        edited = stack.preview()

    assert preview.error + update.error + edited.error == ""
    assert list_named(vars(preview)) == [
        ".env now sets COPIES of page",
        "security_opt now applies to page",
    ]
    assert len(edited.changes) == 1
    assert list_named(vars(edited)) == []
