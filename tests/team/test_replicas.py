"""The setting `replicas` scales a stack without a release of code or files."""

import pytest

from tests import variations
from tests.team import ahead, notes
from tests.team.ahead import KEYED, UP, WORKER
from tests.team.lab import FAST, WEB


def count_tasks(lab, stack):
    return {name: len(lab.tasks(name, stack)) for name in lab.specs(stack)}


def test_prod_is_scaled_while_main_is_ahead_and_keeps_its_size(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED | {"scale": 2}})
    tasks = fast_lab.tasks("notes_web", "prod")
    ada.compose({"web": KEYED | {"scale": 2}, "worker": WORKER})
    ada.release("v2", "test")
    ada.must("pulumi config set --path replicas.web 4 -s prod")

    ada.must(UP)

    assert count_tasks(fast_lab, "prod") == {"notes_web": 4}
    assert set(tasks) < set(fast_lab.tasks("notes_web", "prod"))
    ahead.ship(ada)
    assert count_tasks(fast_lab, "prod") == {"notes_web": 4, "notes_worker": 1}
    assert count_tasks(fast_lab, "test") == {"notes_web": 2, "notes_worker": 1}


@pytest.mark.long
def test_one_application_is_scaled_and_the_full_name_wins(fast_lab):
    ada = fast_lab.start({"web": WEB, "worker": WORKER})
    ada.must("up --yes")
    ada.set("dev", replicas={"web": 2, "notes_web": 3, "worker": 0})

    ada.must("up notes --keep-images --yes")

    assert count_tasks(fast_lab, "dev") == {"notes_web": 3, "notes_worker": 0}


@pytest.mark.parametrize(
    ("replicas", "error"),
    variations.first(
        [
            ({"db": 2}, "notes_db"),
            (
                {"wbe": 2},
                "Each key of the setting replicas must name a service (notes_agent, notes_db, "
                "notes_web); got 'wbe'. Correct or remove that key.",
            ),
            ({"web": -1}, "a whole number, 0 or more"),
            ({"web": "many"}, "replicas"),
            (
                {"web": 9},
                "must be 1 to 3, as azure-swarm.replicas says; got 9. "
                "The value comes from the setting replicas.web.",
            ),
            (
                {"agent": 2},
                "since the mode is global. The value comes from the setting replicas.agent.",
            ),
        ]
    ),
    ids=["database", "unknown", "negative", "text", "range", "global"],
)
def test_replicas_pass_the_checks_of_a_compose_file(fast_lab, replicas, error):
    services = {
        "web": WEB | {"deploy": FAST | {"labels": {"azure-swarm.replicas": "1-3"}}},
        "agent": WEB | {"deploy": FAST | {"mode": "global"}},
        "db": notes.DATABASE,
    }
    ada = fast_lab.start(services, volumes=notes.VOLUMES)
    ada.must("up --yes")
    specs = fast_lab.specs()
    ada.set("dev", replicas=replicas)

    refused = ada.run(ahead.KEEP)

    assert (refused.code, fast_lab.specs()) == (1, specs)
    assert error in ahead.unwrap(refused.text)


@pytest.mark.long
def test_a_service_with_a_range_is_not_scaled_silently(fast_lab):
    labels = {"azure-swarm.replicas": "1-3"}
    ada = fast_lab.start({"web": WEB | {"deploy": FAST | {"labels": labels}}})
    ada.must("up --yes")
    ada.set("dev", replicas={"web": 3})

    result = ada.must(ahead.KEEP)

    assert count_tasks(fast_lab, "dev") == {"notes_web": 1}
    assert (
        "takes only its initial number from the setting replicas.web"
        in ahead.unwrap(result.text)
    )


@pytest.mark.long
def test_a_key_that_main_has_renamed_does_not_scale_prod_down(fast_lab):
    ada = ahead.start(
        fast_lab, {"web": KEYED, "worker": WORKER}, replicas={"worker": 3}
    )
    ada.compose({"web": KEYED, "jobs": WORKER})
    ada.set("prod", replicas={"jobs": 3})

    assert "still use replicas.worker" in ahead.unwrap(ada.run(UP).text)
    assert count_tasks(fast_lab, "prod")["notes_worker"] == 3


@pytest.mark.long
def test_an_unknown_key_is_named_even_if_main_needs_a_new_variable(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED})
    ada.compose({"web": KEYED | {"command": ["${QUEUE:?}"]}})
    ada.set("prod", replicas={"wbe": 3})

    assert "got 'wbe'" in ahead.unwrap(ada.must(UP).text)
