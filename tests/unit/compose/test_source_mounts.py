"""The refusal of writable folders with files, and the advice that it gives."""

import pytest

from azure_swarm import compose

_ADVICE = (
    "let the service's Dockerfile COPY the files into the image, and remove the mount. "
    "To keep it for development, remove it in an override file with "
    "'volumes: !override [...]', which lists only the other mounts."
)
_ROWS = "./rows:/data"


@pytest.fixture
def folder(tmp_path):
    """Return a project with a small and a large folder of source code."""
    for name in ("Dockerfile", "src/main.py", *(f"many/{n}.py" for n in range(51))):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("text")
    return tmp_path


def _convert(*files):
    project = compose.load(files, "st", environment={})
    compose.attach_local_files(project)
    return compose.convert(project)


def _write(folder, image, mount):
    file = folder / "compose.yaml"
    file.write_text(
        f"services:\n  web: {{{image}, volumes: ['{mount}', {_ROWS}]}}\n"
        "  builder: {build: ., image: app}"
    )
    return file


@pytest.mark.parametrize(
    ("image", "mount"),
    [
        ("build: .", ".:/app"),
        ("build: .", "./src:/app/src"),
        ("build: .", "./many:/app/many:ro"),
        ("image: app", "./src:/app/src"),
        ("image: python", ".:/app"),
        ("image: python", "./many:/app"),
    ],
)
def test_the_advice_for_source_code_leads_to_a_deployment(folder, image, mount):
    file = _write(folder, image, mount)
    override = folder / "prod.yaml"
    override.write_text(f"services:\n  web:\n    volumes: !override [{_ROWS}]")

    with pytest.raises(compose.KeyRefused) as refused:
        _convert(file)
    web = _convert(file, override).services["web"]["TaskTemplate"]["ContainerSpec"]

    assert _ADVICE in refused.value.text
    assert [mount["Target"] for mount in web["Mounts"]] == ["/data"]


@pytest.mark.parametrize("image", ["build: .", "image: python"])
@pytest.mark.parametrize(
    "mounts",
    [
        "./src:/x",
        "${PWD}/src:/x",
        "./src:/y:ro', './src:/x",
        "./src/uploads:/x/uploads', './src:/x",
    ],
)
def test_a_folder_with_a_file_gets_advice_for_each_purpose(folder, image, mounts):
    advice = (
        "holds code, .* holds data, mount a named volume .* configuration .* add :ro"
    )

    with pytest.raises(compose.KeyRefused, match=advice) as refused:
        _convert(_write(folder, image, mounts))

    assert refused.value.text.endswith("in the long form).")


@pytest.mark.parametrize("mount", [".:/app", "${PWD}:/app", "$PWD/:/app"])
def test_a_copy_of_the_whole_project_is_not_advised(folder, mount):
    with pytest.raises(compose.KeyRefused, match="holds code") as refused:
        _convert(_write(folder, "build: .", mount))

    assert ":ro" not in refused.value.text
    assert refused.value.missing is None


def test_the_advice_for_data_replaces_the_mount_in_an_override_file(folder):
    override = folder / "prod.yaml"
    override.write_text("services: {web: {volumes: ['kept:/x']}}\nvolumes: {kept: {}}")

    spec = _convert(_write(folder, "build: .", "./src:/x"), override)

    mounts = spec.services["web"]["TaskTemplate"]["ContainerSpec"]["Mounts"]
    assert {mount["Source"] for mount in mounts} == {"st_kept", "st_folder.rows"}


def test_a_small_read_only_folder_inside_the_context_is_copied(folder):
    spec = _convert(_write(folder, "build: .", "./src:/app/src:ro"))

    assert len(spec.configs) == 1
