"""Sites protect no less than Traefik. `tests/client/test_random_sites.py` asks Traefik."""

import pytest

from azure_swarm import compose, sites
from azure_swarm.components import inputs
from azure_swarm.components.swarm.variables import secret_values
from tests.unit.sites import cases

EXPOSED = cases.read("exposed.yaml")
SECRET = {"KEY": inputs.Hidden("hush")}


def say(case, folder, variables=None, **arguments):
    """Return the refusal of a case, or else its notices."""
    try:
        environment = secret_values.make_environment(variables or {})
        [project] = cases.load(case, folder, environment)
        sites.make_routes([project], **arguments)
    except compose.ComposeError as error:
        return f"refused: {error}"
    return "\n".join(map(str, project.notices))


def with_middleware(option, value="${KEY}"):
    return {
        "labels": {"routers.shop.middlewares": "a", f"middlewares.a.{option}": value}
    }


def with_flag(flag):
    return {"proxy": {"command": ["--providers.swarm", flag]}}


@pytest.mark.parametrize("case", EXPOSED.values(), ids=EXPOSED)
def test_a_new_site_that_loses_protection_is_refused(case, tmp_path):
    said = say(case, tmp_path, tolerated=["", "blog.acme.com"])

    assert said.startswith("refused")
    assert case["loss"] in said


@pytest.mark.parametrize("case", EXPOSED.values(), ids=EXPOSED)
def test_a_running_site_is_told_what_is_open(case, tmp_path):
    [project] = cases.load(case, tmp_path)

    routes = sites.make_routes([project], tolerated=["shop.acme.com", "blog.acme.com"])

    [warning] = [each for each in map(str, project.notices) if " opens " in each]
    assert case["loss"] in warning
    assert routes.exposed == ["shop.acme.com"]


def test_the_settings_end_the_notices_and_the_refusal(tmp_path):
    flags = [
        "--providers.swarm",
        "--entrypoints.web.transport.respondingTimeouts.readTimeout=1m30s",
        "--entrypoints.web.forwardedHeaders.trustedIPs=192.0.2.1",
    ]
    case = EXPOSED["a rate limit that skips addresses"] | {"proxy": {"command": flags}}

    said = say(case, tmp_path, timeout_seconds=90, trusted_proxies=["192.0.2.1/32"])

    [notice] = said.splitlines()
    assert "is not deployed" in notice


@pytest.mark.parametrize(
    ("option", "written", "value", "expected"),
    [
        ("basicauth.users", "${KEY}", "a:$1, b:2", {"users": ["a:$1", "b:2"]}),
        ("digestauth.users", "a:r:${KEY}", "1", {"users": ["a:r:1"]}),
        (
            "ipallowlist.sourcerange",
            "${KEY},::1",
            "::2",
            {"sourceRange": ["::2", "::1"]},
        ),
        (
            "headers.customrequestheaders.X-Key",
            "Bearer ${KEY}",
            'a,"b',
            {"customRequestHeaders": {"X-Key": 'Bearer a,"b'}},
        ),
    ],
)
def test_a_secret_reaches_its_middleware(option, written, value, expected, tmp_path):
    variables = secret_values.make_environment(SECRET)
    projects = cases.load(with_middleware(option, written), tmp_path, variables)

    http = sites.make_routes(projects).fill({"KEY": value})

    assert list(http["middlewares"]["a"].values()) == [expected]
    assert "__variable" not in str(http)


@pytest.mark.parametrize(
    ("option", "value"),
    [
        ("basicauth.users", "hush"),
        ("basicauth.users", ""),
        ("ipallowlist.sourcerange", "hush"),
        ("headers.customrequestheaders.X-Key", "hush\0"),
    ],
)
def test_a_secret_that_would_turn_off_a_middleware_is_refused(option, value, tmp_path):
    variables = secret_values.make_environment(SECRET)
    routes = sites.make_routes(cases.load(with_middleware(option), tmp_path, variables))

    with pytest.raises(compose.KeyRefused, match="Correct the variable KEY") as refused:
        routes.fill({"KEY": value})

    assert "hush" not in str(refused.value)


@pytest.mark.parametrize(
    "case",
    [
        with_middleware("chain.middlewares"),
        with_middleware("forwardauth.address", "https://${KEY}.acme.com"),
        with_middleware("ratelimit.average"),
        {"labels": {"routers.shop.rule": "Host(`${KEY}`)"}},
        {"labels": {"routers.shop.middlewares": "${KEY}"}},
        with_flag("--providers.swarm.constraints=!Label(`tier`,`db`)")
        | {
            "labels": {
                "routers.shop.rule": None,
                "services.shop.loadbalancer.server.port": None,
            }
        }
        | {"web": {"labels": {"tier": "${KEY}", "traefik.enable": "true"}}},
    ],
)
def test_a_secret_that_the_preview_must_read_is_refused(case, tmp_path):
    said = say(case, tmp_path, SECRET)

    assert said.startswith("refused")
    assert "must not use the variable KEY" in said


@pytest.mark.parametrize(
    ("case", "unread"),
    [
        (with_flag("--providers.swarm.exposedByDefault=${KEY}"), "the variable KEY"),
        (with_flag("${KEY}"), "the variable KEY"),
        (
            {
                "proxy": {
                    "environment": {"TRAEFIK_PROVIDERS_SWARM_CONSTRAINTS": "${KEY}"}
                }
            },
            "the variable KEY",
        ),
        (
            {
                "proxy": {
                    "command": ["--providers.file.filename=/a.yml"],
                    "configs": ["a.yml"],
                },
                "file": {"configs": {"a.yml": {"content": "http: ${KEY}"}}},
            },
            "/a.yml",
        ),
    ],
)
def test_a_secret_in_the_own_traefik_cannot_be_read(case, unread, tmp_path):
    new = say(case, tmp_path, SECRET)
    marked = say(case | {"marked": True}, tmp_path, SECRET)

    assert (
        f"without any access control that is defined in {unread}, which a preview cannot read"
        in new
    )
    assert f"Any access control in {unread} no longer applies" in marked
    assert "__variable" not in new + marked


def test_a_given_secret_takes_the_place_of_a_readable_file(tmp_path):
    case = {
        "proxy": {
            "command": ["--providers.file.filename=/run/secrets/a"],
            "secrets": ["a"],
        },
        "file": {"secrets": {"a": {"file": "a.yml"}}},
        "files": {"a.yml": "http: {}"},
    }
    [project] = cases.load(case, tmp_path, secrets={"a": "hush"})

    with pytest.raises(
        compose.KeyRefused,
        match="any access control that is defined in /run/secrets/a,",
    ):
        sites.make_routes([project])


@pytest.mark.parametrize("as_line", [False, True])
@pytest.mark.parametrize(
    ("flag", "value"),
    [
        ("--entrypoints.websecure.http.middlewares=${KEY}", "hush"),
        ("--entrypoints.web.http.middlewares=${KEY}", "hush"),
        ("--entrypoints.websecure.http.tls.options=${KEY}", "hush"),
        ("--entrypoints.web.forwardedHeaders.trustedIPs=${KEY}", "hush"),
        (
            "--entrypoints.web.transport.respondingTimeouts.readTimeout=${KEY}",
            "7654321",
        ),
        ("--providers.file.filename=${KEY}", "/hush"),
        ("--providers.file.directory=${KEY}", "/hush"),
        ("--providers.redis.password=${KEY}", "a --hush"),
        ("${KEY}", "--entrypoints.web.http.hush=1"),
    ],
)
def test_no_message_shows_what_dotenv_gives_to_a_flag(flag, value, as_line, tmp_path):
    words = ["--providers.swarm", "--entrypoints.web.address=:80", flag]
    case = {
        "proxy": {"command": " ".join(words) if as_line else words},
        "files": {".env": f"KEY={value}"},
    }

    said = say(case, tmp_path)

    assert "hidden value" in said or "'providers.redis.password'" in said
    assert "hush" not in said
    assert "7654321" not in said
