"""Which services a state orders before a service, in the programs that users write themselves."""

import pytest

from azure_swarm.operate.stack import release_state


def make_entry(name, kind="component", **links):
    return {"urn": name, "type": kind, "inputs": {"name": name}, **links}


def make_service(name, **links):
    return make_entry(name, release_state.SERVICE, **links)


@pytest.mark.parametrize(
    ("wiki", "web", "expected"),
    [
        ({}, {}, set()),
        ({}, {"dependencies": ["record"]}, {"shop_db"}),
        ({"dependencies": ["shop_db"]}, {}, {"shop_db"}),
        ({"dependencies": ["shop"]}, {}, {"shop_db"}),
    ],
    ids=["independent", "another resource", "its parent", "a whole component"],
)
def test_a_service_waits_for_its_indirect_dependencies(wiki, web, expected):
    resources = [
        make_entry("root"),
        make_entry("shop", parent="root"),
        make_entry("shop-stack", parent="shop"),
        make_service("shop_db", parent="shop-stack"),
        make_entry("record", "dns", parent="root", dependencies=["shop_db"]),
        make_entry("wiki", parent="root", **wiki),
        make_service("wiki_web", parent="wiki", **web),
    ]

    found = release_state.index_dependencies({"deployment": {"resources": resources}})

    assert found == {"shop_db": set(), "wiki_web": expected}
