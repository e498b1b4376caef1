"""What conversion makes of a project beside the specs, and the names that it refuses
because no swarm accepts them.
"""

import json

import pytest

from azure_swarm import compose
from azure_swarm.compose import __main__ as command_line
from azure_swarm.compose import conversion, model, refusals

_RULE = "letters, digits, '-' and '_', a letter or digit first and last"


def _load(folder, text, stack="st", **options):
    (folder / "a.yaml").write_text(text)
    return compose.load([folder / "a.yaml"], stack, environment={}, **options)


def _list_invalid_names(folder, text, stack="st"):
    invalid = conversion.list_invalid_names(_load(folder, text, stack))
    return [str(refusal).replace(f"{folder}/", "") for refusal in invalid]


def test_a_service_that_is_built_has_no_image_yet(tmp_path):
    text = "services: {a: {build: {context: app, args: [A=1], target: t, dockerfile: D}}}\n"

    spec = compose.convert(_load(tmp_path, text))

    assert spec.builds == {"a": compose.Build(tmp_path / "app", "D", {"A": "1"}, "t")}
    assert spec.services["a"]["TaskTemplate"]["ContainerSpec"]["Image"] == ""
    assert "com.docker.stack.image" not in spec.services["a"]["Labels"]


def test_the_builder_gets_every_option_that_it_has(tmp_path):
    (tmp_path / "token").write_text("x")
    build = {
        "labels": ["a=b"],
        "cache_from": ["x"],
        "cache_to": ["type=inline"],
        "provenance": False,
        "sbom": "true",
        "network": "host",
        "shm_size": "1k",
        "extra_hosts": ["h:1.1.1.1"],
        "platforms": ["linux/arm64"],
        "additional_contexts": {"lib": "lib", "web": "https://example.com/x.git"},
        "secrets": [{"source": "s", "target": "t"}],
        "no_cache": True,
    }

    spec = compose.convert(
        _load(
            tmp_path,
            json.dumps(
                {
                    "services": {"a": {"build": build}},
                    "secrets": {"s": {"file": "token"}},
                }
            ),
        )
    )

    assert spec.builds["a"].options == {
        "label": {"a": "b"},
        "cache_froms": ["x"],
        "cache_tos": ["type=inline"],
        "provenance": "false",
        "sbom": "true",
        "network_mode": "host",
        "shm_size": 1024,
        "extra_hosts": ["h:1.1.1.1"],
        "platform": "linux/arm64",
        "additional_contexts": {
            "lib": str(tmp_path / "lib"),
            "web": "https://example.com/x.git",
        },
        "secrets": [{"id": "t", "src": str(tmp_path / "token")}],
        "no_cache": True,
    }


def test_the_ulimits_of_a_build_are_ignored_since_they_crash_the_builder(tmp_path):
    text = "services: {a: {build: {context: ., ulimits: {nofile: 5}}}}\n"

    spec = compose.convert(_load(tmp_path, text))

    assert spec.builds["a"].options == {}
    assert [notice.key for notice in spec.warnings] == ["build.ulimits"]


def test_a_network_that_the_builder_does_not_have_is_refused(tmp_path):
    project = _load(tmp_path, "services: {a: {build: {network: backend}}}\n")

    with pytest.raises(compose.KeyRefused, match="must be default, host or none"):
        compose.convert(project)


_TOKEN = "secrets: {s: {environment: TOKEN}}\nservices:\n  a: {build: {secrets: [s]}}\n"


def test_a_variable_that_only_a_build_uses_is_optional_and_stays_off_the_swarm(
    tmp_path,
):
    spec = compose.convert(_load(tmp_path, _TOKEN))

    assert spec.builds["a"].secrets == {"s": conversion.BuildSecret("TOKEN", "")}
    assert (spec.secrets, spec.warnings) == ({}, [])


def test_a_build_and_a_service_can_share_a_secret(tmp_path):
    (tmp_path / ".env").write_text("TOKEN=hunter2\n")

    spec = compose.convert(_load(tmp_path, _TOKEN + "  b: {image: b, secrets: [s]}\n"))

    assert spec.builds["a"].secrets["s"].value == "hunter2"
    assert list(spec.secrets) == ["s"]
    assert "hunter2" not in repr(spec)


def test_a_dockerfile_may_be_in_the_compose_file(tmp_path):
    text = "services: {a: {build: {dockerfile_inline: FROM scratch}}}\n"

    assert (
        compose.convert(_load(tmp_path, text)).builds["a"].dockerfile_inline
        == "FROM scratch"
    )


def test_a_dockerfile_is_either_a_file_or_inline(tmp_path):
    text = "services: {a: {build: {dockerfile_inline: FROM scratch, dockerfile: D}}}\n"

    with pytest.raises(
        compose.KeyRefused,
        match=r"services\.a\.build\.dockerfile_inline conflicts with dockerfile\.",
    ):
        compose.convert(_load(tmp_path, text))


def test_a_service_may_name_the_image_that_another_one_builds(tmp_path):
    text = "services: {a: {image: app, build: .}, b: {image: 'app:latest'}, c: {image: other}}\n"

    assert compose.convert(_load(tmp_path, text)).built_by == {"b": "a"}


def test_published_ports_are_listed_by_service(tmp_path):
    long = "{target: 53, published: 53, protocol: udp, mode: host}"
    text = f"services: {{a: {{image: nginx, ports: ['8080:80', 90, {long}]}}}}\n"

    spec = compose.convert(_load(tmp_path, text))

    assert spec.published == [
        compose.PublishedPort("a", 8080, 80, "tcp", "ingress"),
        compose.PublishedPort("a", 53, 53, "udp", "host"),
    ]


def test_the_local_ports_of_a_service_share_one_notice(tmp_path):
    ports = "['127.0.0.1:80-89:90-99', '127.0.0.1:514:514/udp']"
    text = f"services: {{a: {{image: nginx, ports: {ports}}}}}\n"

    (notice,) = compose.convert(_load(tmp_path, text)).warnings

    assert "86, 87 and 3 more on every IP address" in notice.reason
    assert "closed to the internet" in notice.reason
    assert notice.reason.endswith("'./azure-swarm forward --service a --port 8080:90'")


def test_an_image_from_a_variable_that_is_not_set_names_it(tmp_path):
    project = _load(tmp_path, "services: {a: {image: '${APP_IMAGE}'}}\n")

    with pytest.raises(compose.KeyRefused) as raised:
        compose.convert(project)

    assert str(raised.value).endswith(
        "services.a.image must name an image; got nothing, "
        "since the variable APP_IMAGE is not set."
    )


def test_dependencies_are_listed_with_their_condition(tmp_path):
    text = (
        "services: {a: {image: nginx, depends_on: {b: {condition: service_healthy}}}, "
        "b: {image: nginx}}\n"
    )

    assert compose.convert(_load(tmp_path, text)).depends_on == {
        "a": {"b": "service_healthy"}
    }


@pytest.mark.parametrize(
    ("dependencies", "expected"),
    [
        ({"a": ["b"]}, {"a": {"b": "service_started"}}),
        ({"a": ["b", "missing"], "b": ["missing"]}, {"a": {"b": "service_started"}}),
        ({"a": ["b"], "b": ["a"]}, {}),
    ],
)
def test_stack_files_order_services_if_docker_accepts_them(
    dependencies, expected, tmp_path
):
    services = {
        name: {"image": "nginx", "depends_on": dependencies.get(name, [])}
        for name in "ab"
    }

    spec = compose.convert(
        _load(tmp_path, json.dumps({"version": "3.8", "services": services}))
    )

    assert spec.depends_on == expected


def test_strict_refuses_keys_that_conversion_ignores(tmp_path):
    project = _load(
        tmp_path,
        "services: {a: {image: nginx}}\nvolumes: {v: {}}\n",
        strict=True,
        dialect=compose.Dialect.STACK,
    )

    with pytest.raises(
        compose.StrictError, match=r"volumes\.v has no effect: no service mounts it"
    ):
        compose.convert(project)


@pytest.mark.parametrize(
    ("text", "refused"),
    [
        ("services:\n  a-b_c: {image: x}\n", []),
        (f"services:\n  {'a' * 60}: {{image: x}}\n", []),
        (
            f"services:\n  {'a' * 61}: {{image: x}}\n",
            [
                f"a.yaml:2: services.{'a' * 61} must have a name on the swarm of at "
                f"most 63 characters ({_RULE}); "
                f"got 'st_{'a' * 61}'."
            ],
        ),
        (
            "services:\n  my.web: {image: x}\n",
            [
                "a.yaml:2: services.my.web must have a name on the swarm of at most 63 characters "
                f"({_RULE}); got 'st_my.web'."
            ],
        ),
        (
            "services:\n  a_: {image: x}\n",
            [
                "a.yaml:2: services.a_ must have a name on the swarm of at most 63 "
                f"characters ({_RULE}); got 'st_a_'."
            ],
        ),
        (
            f"services: {{a: {{image: x, networks: [n]}}}}\nnetworks: "
            f"{{n: {{name: {'n' * 52}}}}}\n",
            [],
        ),
        (
            f"services: {{a: {{image: x, networks: [n]}}}}\nnetworks:\n  n:\n"
            f"    name: {'n' * 53}\n",
            [
                "a.yaml:4: networks.n.name must have a name on the swarm of at most "
                f"52 characters ({_RULE}); "
                f"got '{'n' * 53}'."
            ],
        ),
        (
            "services: {a: {image: x, networks: [my.net]}}\nnetworks:\n  my.net:\n",
            [
                "a.yaml:3: networks.my.net must have a name on the swarm of at most "
                f"52 characters ({_RULE}); "
                "got 'st_my.net'."
            ],
        ),
        (
            "services: {a: {image: x, networks: [n]}}\nnetworks: {n: {name: my.net, "
            "external: true}}\n",
            [],
        ),
        ("services: {a: {image: x}}\nnetworks: {unused.one: {}}\n", []),
        ("services: {a: {image: x}}\nconfigs: {a.conf: {content: x}}\n", []),
        (
            "services: {a: {image: x}}\nsecrets: {a.: {content: x}}\n",
            [
                "a.yaml:2: secrets.a. must have a name on the swarm of at most 53 "
                "characters (letters, digits, '-', "
                "'_' and '.', a letter or digit first and last); got 'st_a.'."
            ],
        ),
    ],
)
def test_names_that_no_swarm_accepts_are_refused(tmp_path, text, refused):
    refusals = _list_invalid_names(tmp_path, text)

    assert [refusal.partition(" Rename it")[0] for refusal in refusals] == refused


def test_the_stack_is_part_of_a_name(tmp_path):
    refused = _list_invalid_names(tmp_path, "services: {a: {image: x}}\n", "my.stack")

    assert [refusal.partition(" must ")[0] for refusal in refused] == [
        "a.yaml:1: services.a",
        "a.yaml:1: networks.default",
    ]


@pytest.mark.parametrize("command", ["convert", "check"])
def test_the_command_line_refuses_an_invalid_name(tmp_path, capsys, command):
    (tmp_path / "a.yaml").write_text("services: {my.web: {image: x}}\n")

    status = command_line.main([command, str(tmp_path / "a.yaml"), "--stack", "st"])

    captured = capsys.readouterr()
    assert status == 1
    assert (
        "services.my.web must have a name on the swarm" in captured.out + captured.err
    )


def test_check_lists_every_invalid_name(tmp_path):
    (tmp_path / "a.yaml").write_text(
        "services:\n  a.b: {image: x}\n  c.d: {image: x}\n"
    )

    refused = refusals.find_refusals(
        [tmp_path / "a.yaml"], "st", model.Options({}), None
    )

    assert [refusal.key for refusal in refused] == ["services.a.b", "services.c.d"]
