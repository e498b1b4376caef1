"""The warning about a worker that inherits a web server's `HEALTHCHECK`."""

import pytest

from azure_swarm import compose

_DOCKERFILE = """
FROM python AS web
HEALTHCHECK CMD curl -f http://localhost:8000/up
CMD ["gunicorn", "shop"]
FROM web AS unchecked
HEALTHCHECK NONE
FROM web AS scripted
HEALTHCHECK CMD ./check
FROM web
"""
_WORKER = "build: ., command: celery worker"


@pytest.fixture
def list_warnings(tmp_path):
    def list_warnings(other, web="build: ., image: shop"):
        (tmp_path / "Dockerfile").write_text(_DOCKERFILE)
        file = tmp_path / "compose.yaml"
        file.write_text(f"services:\n  web: {{{web}}}\n  other: {{{other}}}")
        project = compose.load([file], "st", environment={})
        compose.attach_local_files(project)
        return [one for one in compose.convert(project).warnings if not one.is_harmless]

    return list_warnings


@pytest.mark.parametrize(
    "keys",
    [
        _WORKER,
        f"{_WORKER}, healthcheck: {{interval: 5s}}",
        "image: shop, entrypoint: ./work",
        "build: ., command: celery flower, ports: ['5555:5555']",
        "build: {target: scripted}, command: celery worker",
    ],
)
def test_another_command_with_the_inherited_check_is_a_warning(list_warnings, keys):
    (notice,) = list_warnings(keys)

    assert notice.service == "other"
    assert "healthcheck: {disable: true}" in notice.reason


@pytest.mark.parametrize(
    "keys",
    [
        f"{_WORKER}, healthcheck: {{disable: true}}",
        f"{_WORKER}, healthcheck: {{test: celery inspect ping}}",
        "build: {target: unchecked}, command: celery worker",
        "build: {target: scripted}, command: ./start, ports: ['80:8000']",
        "build: ., command: ./start, ports: ['80:8000']",
        "build: ., command: ./start, expose: [8000]",
        "build: ., command: 'daphne --bind :8000'",
        "build: ., command: sh -c './migrate && gunicorn shop'",
    ],
)
def test_a_server_or_a_replaced_check_is_no_warning(list_warnings, keys):
    assert list_warnings(keys) == []


@pytest.mark.parametrize(
    "web",
    ["image: nginx", "build: ., depends_on: {other: {condition: service_healthy}}"],
)
def test_a_check_that_is_meant_for_the_service_is_no_warning(list_warnings, web):
    assert list_warnings(_WORKER, web) == []
