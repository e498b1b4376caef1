"""The ports that a new project opens to the internet."""

import pytest

from azure_swarm.scaffold import choices, ports
from tests.unit.scaffold.repository import answer


def built(*published, **keys):
    return {"build": ".", "ports": list(published), **keys}


def pulled(image, *published):
    return {"image": image, "ports": list(published)}


def choose(repo, services, ask=choices.ask_nobody):
    repo.adapt(services)
    return [port.published for port in ports.choose_public(repo.model, {}, ask)]


@pytest.mark.parametrize(
    ("services", "public"),
    [
        ({"web": pulled("nginx", "80:80", "443:443", "8080:8080")}, [80, 443]),
        (
            {
                "web": pulled("nginx", "80:80"),
                "files": pulled("minio/minio", "9000:9000"),
            },
            [80],
        ),
        ({"web": built("9229:9229", "3000:3000")}, [3000]),
        ({"web": built("8081:8081", "9090:8080")}, [9090]),
        ({"web": built("8000:8000"), "edge": pulled("nginx", "8080:80")}, [8080]),
        ({"web": built("8000:8000"), "other": pulled("unknown", "7000:7000")}, [8000]),
        ({"web": built("8000:8000"), "worker": built("9000:9000")}, [8000]),
        (
            {"blog": pulled("ghost", "2368:2368"), "db": pulled("mysql", "3306:3306")},
            [2368],
        ),
        ({"web": built(), "other": pulled("unknown", "7000:7000")}, []),
        ({"web": built(), "files": pulled("minio/minio", "80:9001")}, []),
        ({"one": pulled("a", "7000:7000"), "two": pulled("b", "7001:7001")}, []),
        ({"web": built("443", "8080")}, [80]),
        ({"web": built("127.0.0.1:8000:8000")}, []),
        ({"web": built("8000:8000"), "admin": built("80:80")}, [8000]),
        ({"admin": built("80:80")}, []),
        ({"phpmyadmin": built("80:80")}, []),
        ({"dns": pulled("coredns", "53:53/udp")}, []),
    ],
)
def test_only_the_entry_point_is_public(repo, services, public):
    assert choose(repo, services) == public


def test_the_user_chooses_between_plausible_services(repo):
    services = {"api": built("8000:8000"), "shop": built("3000:3000")}

    assert choose(repo, services, answer("no", "yes")) == [3000]


@pytest.mark.parametrize(
    ("ask", "public"), [(choices.ask_nobody, []), (answer("yes", "no"), [3000])]
)
def test_a_dashboard_may_be_the_application(repo, ask, public):
    services = {"dashboard": built("3000:3000"), "media": built("8888:8888")}

    assert choose(repo, services, ask) == public
