"""Each honoured `build` key has its effect on the newest Docker engine.

tests/unit/compose/test_build_keys.py fails if a key has no test here.
"""

import json

import pytest

pytestmark = [pytest.mark.long, pytest.mark.independent]

TESTED_KEYS = set()
# The result of this step shows whether it ran again or came from a cache.
_RANDOM_STEP = "RUN cat /proc/sys/kernel/random/uuid >/result"
_SECRET_STEP = "RUN --mount=type=secret,id={0},required cp /run/secrets/{0} /result"
_PROVENANCE = "https://slsa.dev/provenance/v1"
_SPDX = "https://spdx.dev/Document"
# BuildKit's default generator of SBOMs is on Docker Hub, so the test brings its own.
_GENERATOR = """\
COPY sbom.json /
CMD ["sh", "-c", "cp /sbom.json $BUILDKIT_SCAN_DESTINATION/sbom.spdx.json"]
"""


def _covers(*keys):
    """Record the keys that a test covers, as paths below `build`."""
    TESTED_KEYS.update(keys)
    return lambda test: test


@_covers("context")
def test_the_context_provides_the_files(builder, project):
    project.write_dockerfile("COPY page /result", "site/Dockerfile")
    project.write("site/page", "from the context")

    image = project.build({"context": "site"})

    assert builder.read_file(image) == "from the context"


@_covers("dockerfile")
def test_another_dockerfile_is_used(builder, project):
    project.write_dockerfile("RUN echo default >/result")
    project.write_dockerfile("RUN echo other >/result", "web/docker/Other")

    image = project.build({"dockerfile": "docker/Other"})

    assert builder.read_file(image) == "other"


@_covers("dockerfile_inline")
def test_an_inline_dockerfile_reads_the_context(builder, project):
    project.write("web/page", "inline")
    text = f"FROM {builder.base}\nCOPY page /result"

    image = project.build({"dockerfile_inline": text})

    assert builder.read_file(image) == "inline"


@_covers("args")
def test_arguments_come_from_the_file_and_from_the_environment(builder, project):
    project.write_dockerfile('ARG WRITTEN PASSED\nRUN echo "$WRITTEN $PASSED" >/result')
    project.environment["PASSED"] = "passed"

    image = project.build({"args": ["WRITTEN=a=b,c", "PASSED"]})

    assert builder.read_file(image) == "a=b,c passed"


@_covers("target")
def test_the_target_stage_is_pushed(builder, project):
    stages = [
        f"FROM {builder.base} AS {name}\nRUN echo {name} >/result"
        for name in ("first", "last")
    ]
    project.write("web/Dockerfile", "\n".join(stages))

    image = project.build({"target": "first"})

    assert builder.read_file(image) == "first"


@_covers("labels")
def test_the_image_has_the_labels(builder, project):
    project.write_dockerfile("")
    labels = {"org.example.team_name": "shop", "org.example.empty": ""}

    image = project.build({"labels": labels})

    assert builder.read_config(image)["config"]["Labels"] == labels


@_covers("additional_contexts")
def test_additional_contexts_provide_a_folder_and_an_image(builder, project):
    other = f"{builder.registry}/other:1"
    builder.push_base(other, "from the image")
    project.write("shared/page", "from the folder")
    project.write_dockerfile("COPY --from=shared page /\nCOPY --from=other edition /")
    contexts = {"shared": "shared", "other": f"docker-image://{other}"}

    image = project.build({"additional_contexts": contexts})

    assert builder.read_file(image, "/page") == "from the folder"
    assert builder.read_file(image, "/edition") == "from the image"


@_covers("extra_hosts")
def test_a_step_knows_the_extra_hosts(builder, project):
    project.write_dockerfile("RUN grep mirror /etc/hosts >/result")

    image = project.build({"extra_hosts": {"mirror": "127.0.0.7"}})

    assert builder.read_file(image).split() == ["127.0.0.7", "mirror"]


@_covers("network")
@pytest.mark.parametrize(
    ("network", "interfaces"),
    [("none", []), ("default", ["eth0"]), ("host", ["docker0", "eth0"])],
)
def test_a_step_runs_in_the_network(builder, project, network, interfaces):
    project.write_dockerfile(f"RUN ls /sys/class/net >/result # {network}")

    image = project.build({"network": network})

    found = builder.read_file(image).split()
    assert [name for name in found if name in ("docker0", "eth0")] == interfaces


@_covers("shm_size")
def test_a_step_has_the_shared_memory(builder, project):
    project.write_dockerfile("RUN grep /dev/shm /proc/mounts >/result")

    image = project.build({"shm_size": "3gb"})

    assert f"size={3 * 1024 * 1024}k" in builder.read_file(image)


@_covers("no_cache")
@pytest.mark.parametrize("no_cache", [False, True])
def test_a_step_runs_again_only_without_the_cache(builder, project, no_cache):
    project.write_dockerfile(f"{_RANDOM_STEP}\nLABEL version=1")
    first = project.build({"no_cache": no_cache})
    project.write_dockerfile(f"{_RANDOM_STEP}\nLABEL version=2")

    second = project.build({"no_cache": no_cache})

    assert (builder.read_file(first) != builder.read_file(second)) is no_cache


@_covers("pull")
@pytest.mark.parametrize(("pull", "edition"), [(False, "local"), (True, "remote")])
def test_a_local_base_image_is_replaced_only_by_a_pull(builder, project, pull, edition):
    base = f"{builder.registry}/moving:{edition}"
    builder.push_base(f"{base}-earlier", "local")
    builder.push_base(base, "remote")
    builder.engine.docker("tag", f"{base}-earlier", base)
    project.write("web/Dockerfile", f"FROM {base}\nRUN cp /edition /result")

    image = project.build({"pull": pull})

    assert builder.read_file(image) == edition


@_covers("platforms")
@pytest.mark.parametrize(
    ("keys", "architecture"),
    [({}, "riscv64"), ({"platforms": ["linux/s390x"]}, "s390x")],
)
def test_the_platform_is_that_of_the_file_or_else_of_the_hosts(
    builder, project, keys, architecture
):
    project.write("web/Dockerfile", "FROM scratch\nCOPY Dockerfile /")
    project.environment["HOST_PLATFORM"] = "linux/riscv64"

    image = project.build(keys)

    assert builder.read_config(image)["architecture"] == architecture


@_covers("provenance")
def test_the_image_has_no_index_without_provenance(builder, project):
    project.write_dockerfile("")

    image = project.build({"provenance": False})

    assert "manifests" not in builder.read_manifest(image)


@pytest.mark.parametrize(
    ("value", "has_steps"), [("mode=min", False), ("mode=max", True)]
)
def test_only_the_full_provenance_has_the_steps(builder, project, value, has_steps):
    project.write_dockerfile("RUN echo a recorded step")

    image = project.build({"provenance": value})

    provenance = builder.read_attestations(image)[_PROVENANCE]
    assert ("a recorded step" in json.dumps(provenance)) is has_steps


@_covers("sbom")
def test_the_image_has_the_sbom_of_the_generator(builder, project):
    sbom = {"spdxVersion": "SPDX-2.3", "SPDXID": "SPDXRef-DOCUMENT", "name": "web"}
    statement = {
        "_type": "https://in-toto.io/Statement/v0.1",
        "predicateType": _SPDX,
        "predicate": sbom,
    }
    project.write("generator/sbom.json", json.dumps(statement))
    project.write_dockerfile(_GENERATOR, "generator/Dockerfile")
    generator = project.build({"context": "generator"})
    project.write_dockerfile("")

    image = project.build({"sbom": f"generator={generator}"})

    assert builder.read_attestations(image)[_SPDX]["name"] == "web"


@_covers("cache_from", "cache_to")
@pytest.mark.parametrize(
    ("source", "target"),
    [
        ("type=registry,ref={}/cache:1", "type=registry,ref={}/cache:1,mode=max"),
        ("type=local,src=cache", "type=local,dest=cache"),
    ],
    ids=["registry", "local"],
)
def test_an_empty_engine_reuses_an_exported_cache(builder, project, source, target):
    project.write_dockerfile(_RANDOM_STEP)
    first = project.build({"cache_to": [target.format(builder.registry)]})

    # Cache options alone cause no build, so each build has another label.
    builder.prune()
    sources = [source.format(builder.registry)]
    cached = project.build({"cache_from": sources, "labels": ["build=second"]})
    builder.prune()
    uncached = project.build({"labels": ["build=third"]})

    assert cached != first
    assert builder.read_file(cached) == builder.read_file(first)
    assert builder.read_file(uncached) != builder.read_file(first)


@_covers("secrets", "secrets.[].source", "secrets.[].target")
def test_a_step_reads_a_secret_from_a_file_under_its_target(builder, project):
    project.write("token.txt", "secret-from-a-file")
    project.write_dockerfile(_SECRET_STEP.format("renamed"))

    image = project.build(
        {"secrets": [{"source": "token", "target": "renamed"}]},
        secrets={"token": {"file": "token.txt"}},
    )

    assert builder.read_file(image) == "secret-from-a-file"
    assert "secret-from-a-file" not in project.read_state()


def test_a_step_reads_a_secret_from_the_environment(builder, project):
    project.environment["NPM_TOKEN"] = "secret-from-a-variable"
    project.write_dockerfile(_SECRET_STEP.format("token"))

    image = project.build(
        {"secrets": ["token"]},
        secrets={"token": {"environment": "NPM_TOKEN"}},
    )

    assert builder.read_file(image) == "secret-from-a-variable"
    assert "secret-from-a-variable" not in project.read_state()


def test_a_step_reads_a_secret_from_the_env_file(builder, project):
    project.write(".env", "NPM_TOKEN=secret-from-the-env-file\n")
    project.write_dockerfile(f"RUN echo not cached\n{_SECRET_STEP.format('token')}")

    image = project.build(
        {"secrets": ["token"]},
        secrets={"token": {"environment": "NPM_TOKEN"}},
    )

    assert builder.read_file(image) == "secret-from-the-env-file"
    assert "secret-from-the-env-file" not in project.read_state()
    project.preview("--expect-no-changes")
