"""Names that a swarm accepts, and references by name in specs."""

import pytest

from azure_swarm.engine_api import names
from azure_swarm.values import UNKNOWN


@pytest.mark.parametrize(
    ("name", "valid"),
    [
        ("a", True),
        ("a-b_c", True),
        ("A1", True),
        ("a.b", False),
        ("a_", False),
        ("-a", False),
        ("", False),
        ("ä", False),
    ],
)
def test_a_name_has_letters_and_digits_at_both_ends(name, valid):
    assert (names.find_broken_rule("service", name) == "") is valid


@pytest.mark.parametrize(("kind", "longest"), [("service", 63), ("network", 52)])
def test_a_network_needs_room_for_a_hash(kind, longest):
    assert names.find_broken_rule(kind, "n" * longest) == ""
    assert names.find_broken_rule(kind, "n" * (longest + 1)).startswith(
        f"at most {longest} characters"
    )


@pytest.mark.parametrize(
    ("image", "registry"),
    [
        ("nginx", "docker.io"),
        ("team/web:1.2", "docker.io"),
        ("docker.io/team/web", "docker.io"),
        ("index.docker.io/team/web", "docker.io"),
        ("localhost/web", "localhost"),
        ("localhost:5000/web", "localhost:5000"),
        ("registry.example.org/web@sha256:1", "registry.example.org"),
    ],
)
def test_the_registry_of_an_image_is_the_one_that_docker_asks(image, registry):
    assert names.get_registry(image) == registry


@pytest.mark.parametrize(
    ("spec", "references"),
    [
        (None, []),
        ({"TaskTemplate": UNKNOWN}, []),
        (
            {
                "TaskTemplate": {
                    "Networks": UNKNOWN,
                    "ContainerSpec": {"Configs": [UNKNOWN]},
                }
            },
            [],
        ),
        (
            {
                "TaskTemplate": {
                    "Networks": [{"Target": UNKNOWN}, {"Target": "abc"}, {}]
                }
            },
            [],
        ),
        (
            {
                "TaskTemplate": {
                    "Networks": [
                        {"Target": "net:b"},
                        {"Target": "net:a"},
                        {"Target": "net:a"},
                    ]
                }
            },
            ["net:a", "net:b"],
        ),
    ],
)
def test_references_are_listed(spec, references):
    assert names.list_references(spec) == references


def test_known_references_are_replaced_and_the_spec_stays_as_it_was():
    container = {
        "Secrets": [{"SecretID": "secret:s", "SecretName": "s"}],
        "Labels": {"Target": "net:n"},
    }
    spec = {
        "TaskTemplate": {
            "Networks": [{"Target": "net:n"}, {"Target": "net:host"}],
            "ContainerSpec": container,
        }
    }

    replaced = names.replace_references(
        spec, {"net:n": "id-n", "secret:s": "id-s"}, {"secret:s": "s-hash"}
    )

    assert replaced["TaskTemplate"] == {
        "Networks": [{"Target": "id-n"}, {"Target": "net:host"}],
        "ContainerSpec": {
            "Secrets": [{"SecretID": "id-s", "SecretName": "s-hash"}],
            "Labels": {"Target": "net:n"},
        },
    }
    assert spec["TaskTemplate"]["Networks"] == [
        {"Target": "net:n"},
        {"Target": "net:host"},
    ]


@pytest.mark.parametrize(
    ("image", "parts"),
    [
        ("redis", ("docker.io", "library/redis", "latest")),
        ("index.docker.io/redis:8", ("docker.io", "library/redis", "8")),
        ("docker.io/grafana/grafana:12", ("docker.io", "grafana/grafana", "12")),
        ("127.0.0.1:5000/web:1@sha256:0", ("127.0.0.1:5000", "web", "sha256:0")),
    ],
)
def test_the_names_of_images_are_read_as_docker_reads_them(image, parts):
    assert names.split_reference(image) == parts
