"""Override files, and the places that messages name when files are merged."""

import pytest

from azure_swarm import compose

_WITH_ROWS = "volumes: {rows: {}}\nservices:\n  web:\n    image: web\n    volumes:\n"


def _convert(folder, *texts):
    files = [folder / name for name in ("compose.yaml", "prod.yaml")[: len(texts)]]
    for file, text in zip(files, texts, strict=True):
        file.write_text(text)
    project = compose.load(files, "st", environment={})
    compose.attach_local_files(project)
    return compose.convert(project)


def _list_warnings(folder, *texts):
    notices = _convert(folder, *texts).warnings
    warnings = [str(notice) for notice in notices if not notice.is_harmless]
    return [text.replace(f"{folder}/", "") for text in warnings]


def test_a_notice_names_the_included_file_that_has_the_mount(tmp_path):
    (tmp_path / "cache.conf").write_text("appendonly yes")
    (tmp_path / "cache.yaml").write_text(
        "services:\n  web:\n    volumes: ['./cache.conf:/etc/cache.conf']"
    )

    spec = _convert(tmp_path, f"include: [cache.yaml]\n{_WITH_ROWS}    - rows:/data")

    (notice,) = spec.warnings
    assert (notice.file, notice.line) == (str(tmp_path / "cache.yaml"), 3)


def test_a_refusal_names_the_index_that_the_mount_has_in_its_own_file(tmp_path):
    override = "services:\n  web:\n    volumes: ['./absent.conf:/absent.conf']"

    with pytest.raises(compose.KeyRefused) as refused:
        _convert(tmp_path, f"{_WITH_ROWS}    - rows:/data", override)

    assert f"{tmp_path}/prod.yaml:3: services.web.volumes[0] " in str(refused.value)


def test_a_tag_that_hides_a_volume_is_a_warning_with_the_line_to_add(tmp_path):
    base = f"{_WITH_ROWS}    - rows:/data"

    warnings = _list_warnings(tmp_path, base, "services:\n  web: {volumes: !reset []}")

    assert warnings == [
        "prod.yaml:2: services.web.volumes drops the mount at /data that compose.yaml:6 "
        "declares, so the files there are lost with each task. To keep them, add "
        "'- rows:/data' under 'volumes: !override' in this file. If they are disposable, "
        "add 'azure-swarm.ephemeral: /data' to the service's deploy.labels (or append "
        "',/data' if that label exists)."
    ]


@pytest.mark.parametrize(
    "mount",
    ["rows:/data", "./uploads:/data", "{type: volume, source: rows, target: /data}"],
)
@pytest.mark.parametrize(
    "web", ["{volumes: !override [/scratch]}", "!override {image: web}"]
)
def test_adding_the_advised_line_ends_the_warning(tmp_path, mount, web):
    base = f"{_WITH_ROWS}    - {mount}"
    (warning,) = _list_warnings(tmp_path, base, f"services:\n  web: {web}")
    line = warning.split("'")[1]

    override = f"services:\n  web:\n    volumes: !override\n    {line}"

    assert _list_warnings(tmp_path, base, override) == []


@pytest.mark.parametrize(
    ("mount", "web"),
    [
        ("rows:/data:ro", "{volumes: !reset []}"),
        ("rows:/app/node_modules", "{volumes: !reset []}"),
        (".:/app", "{volumes: !reset []}"),
        ("/scratch", "{volumes: !reset []}"),
        ("rows:/data/", "{volumes: !override ['./rows:/data']}"),
        ("rows:/data", "{volumes: !reset [], profiles: [development]}"),
        ("rows:/data", "!reset null"),
        (
            "rows:/data",
            "{volumes: !reset [], deploy: {labels: {azure-swarm.ephemeral: /data}}}",
        ),
    ],
)
def test_a_tag_that_loses_no_data_is_no_warning(tmp_path, mount, web):
    override = f"services:\n  web: {web}\n  other: {{image: other}}"

    assert _list_warnings(tmp_path, f"{_WITH_ROWS}    - {mount}", override) == []


def test_an_override_of_a_removed_service_is_refused_with_the_cause(tmp_path):
    override = "services:\n  old: {volumes: !reset []}"

    with pytest.raises(compose.KeyRefused) as refused:
        _convert(tmp_path, "services: {web: {image: web}}", override)

    assert str(refused.value).replace(f"{tmp_path}/", "") == (
        "prod.yaml:2: services.old has neither image nor build, since the earlier files "
        "(compose.yaml) do not have this service. Remove or rename the entry in this file."
    )


@pytest.mark.parametrize(
    "override", ["services:", "services:\n  web:", "services:\n  web:\n    volumes:"]
)
def test_a_null_value_in_an_override_changes_nothing(tmp_path, override):
    base = f"{_WITH_ROWS}    - rows:/data"

    spec = _convert(tmp_path, base, override)

    assert spec == _convert(tmp_path, base)


@pytest.mark.parametrize(
    "remedy",
    [
        "volumes: !override ['rows:/app/pics']",
        "volumes: !reset [], deploy: {labels: {azure-swarm.ephemeral: '/app,/app/pics'}}",
    ],
)
def test_a_hidden_folder_with_committed_files_is_a_warning(tmp_path, remedy):
    (tmp_path / "pics").mkdir()
    (tmp_path / "pics/a.png").write_text("x")
    base = f"{_WITH_ROWS}    - ./pics:/app/pics"
    hiding = "volumes: !reset [], deploy: {labels: {azure-swarm.ephemeral: /app}}"

    (warning,) = _list_warnings(tmp_path, base, f"services:\n  web: {{{hiding}}}")

    assert "add a named volume for each folder with data" in warning
    assert _list_warnings(tmp_path, base, f"services:\n  web: {{{remedy}}}") == []
