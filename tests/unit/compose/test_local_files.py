"""Mounts of files that are on this machine."""

import base64
import os
import shutil

import pytest

from azure_swarm import compose


@pytest.fixture
def folder(tmp_path):
    """Return a project with files to mount."""
    (tmp_path / "conf/more").mkdir(parents=True)
    (tmp_path / "nginx.conf").write_text("main")
    (tmp_path / "conf/a.conf").write_text("a")
    (tmp_path / "conf/more/run.sh").write_text("run")
    (tmp_path / "conf/more/run.sh").chmod(0o755)
    return tmp_path


def _convert(folder, volume, rest="", **options):
    text = f"services:\n  a: {{image: nginx, volumes: [{volume}]}}\n{rest}"
    (folder / "compose.yaml").write_text(text)
    project = compose.load([folder / "compose.yaml"], "st", environment={}, **options)
    compose.attach_local_files(project)
    return compose.convert(project)


def _list_files(spec):
    """Return the content and mode of each file that the container gets."""
    content = {
        config["Name"]: base64.b64decode(config["Data"]).decode()
        for config in spec.configs.values()
    }
    references = spec.services["a"]["TaskTemplate"]["ContainerSpec"]["Configs"]
    return {
        entry["File"]["Name"]: (content[entry["ConfigName"]], entry["File"]["Mode"])
        for entry in references
    }


def test_a_file_travels_as_a_config(folder):
    spec = _convert(folder, "./nginx.conf:/etc/nginx/nginx.conf:ro")

    assert _list_files(spec) == {"/etc/nginx/nginx.conf": ("main", 0o644)}
    assert "Mounts" not in spec.services["a"]["TaskTemplate"]["ContainerSpec"]


def test_the_files_of_a_folder_travel_into_an_empty_one(folder):
    spec = _convert(folder, "./conf:/etc/conf.d:ro")

    assert _list_files(spec) == {
        "/etc/conf.d/a.conf": ("a", 0o644),
        "/etc/conf.d/more/run.sh": ("run", 0o755),
    }
    assert spec.services["a"]["TaskTemplate"]["ContainerSpec"]["Mounts"] == [
        {"Type": "tmpfs", "Target": "/etc/conf.d", "ReadOnly": True}
    ]


def test_a_file_without_ro_travels_with_a_warning(folder):
    spec = _convert(folder, "./nginx.conf:/x")

    [notice] = spec.warnings
    assert _list_files(spec) == {"/x": ("main", 0o644)}
    assert notice.key == "volumes[0]"
    assert notice.reason.startswith("is mounted read-only")
    assert "writes are not kept" in notice.reason
    assert _convert(folder, "./nginx.conf:/x:ro").warnings == []


@pytest.mark.parametrize("umask", [0o002, 0o027, 0o077])
def test_the_umask_of_a_checkout_changes_nothing(folder, umask):
    usual = _convert(folder, "./conf:/x:ro")
    (folder / "conf/a.conf").chmod(0o666 & ~umask)
    (folder / "conf/more/run.sh").chmod(0o777 & ~umask)

    assert _convert(folder, "./conf:/x:ro") == usual


@pytest.mark.parametrize(
    "name",
    [
        ".DS_Store",
        "._a.conf",
        "Thumbs.db",
        "a.conf:Zone.Identifier",
        "more/.run.sh.swp",
        "a.conf~",
        "#a.conf#",
        "__pycache__/a.pyc",
    ],
)
def test_leftovers_change_nothing(folder, name):
    clean = _convert(folder, "./conf:/x:ro")
    (folder / "conf" / name).parent.mkdir(exist_ok=True)
    (folder / "conf" / name).write_text("x")

    assert _convert(folder, "./conf:/x:ro") == clean


def test_the_empty_files_of_a_folder_stay_behind_with_a_warning(folder):
    (folder / "conf/.gitkeep").touch()
    (folder / "conf/more/__init__.py").touch()

    spec = _convert(folder, "./conf:/x:ro")

    assert sorted(_list_files(spec)) == ["/x/a.conf", "/x/more/run.sh"]
    assert [notice.reason for notice in spec.warnings] == [
        "is mounted without .gitkeep, more/__init__.py: "
        "an empty file cannot be deployed as a config"
    ]


@pytest.fixture(params=[{}, {".gitkeep": ""}, {".gitignore": "*"}, {".DS_Store": "x"}])
def data(folder, request):
    """Add a folder for data, as a checkout has it."""
    (folder / "data").mkdir()
    for name, content in request.param.items():
        (folder / "data" / name).write_text(content)


def test_an_empty_folder_becomes_the_same_volume_as_a_missing_one(folder, data):
    spec = _convert(folder, "./data:/x")
    shutil.rmtree(folder / "data")

    assert spec == _convert(folder, "./data:/x")


def test_an_empty_folder_at_home_is_refused_without_the_advice_to_add_ro(
    folder, data, monkeypatch
):
    monkeypatch.setenv("HOME", str(folder))

    with pytest.raises(compose.KeyRefused) as refused:
        _convert(folder, "~/data:/x")

    assert refused.value.text.startswith("must be a named volume")
    assert ":ro" not in refused.value.text


def test_an_empty_folder_with_ro_is_read_only_and_causes_a_warning(folder, data):
    spec = _convert(folder, "./data:/x:ro")

    assert spec.services["a"]["TaskTemplate"]["ContainerSpec"]["Mounts"] == [
        {"Type": "tmpfs", "Target": "/x", "ReadOnly": True}
    ]
    assert "writes there is rejected" in spec.warnings[0].reason


@pytest.mark.parametrize("volume", ["./conf/k:/x:ro", "./conf:/x:ro"])
@pytest.mark.parametrize(
    "start",
    [
        "-----BEGIN PRIVATE KEY-----",
        "-----BEGIN OPENSSH PRIVATE KEY-----",
        "-----BEGIN CERTIFICATE-----\nabc\n-----BEGIN RSA PRIVATE KEY-----",
    ],
)
def test_a_private_key_travels_with_a_warning(folder, volume, start):
    (folder / "conf/k").write_text(f"{start}\ns3cret\n")

    [notice] = _convert(folder, volume).warnings

    assert notice.reason.startswith("has a private key in conf/k,")
    assert "s3cret" not in str(notice)


def test_a_public_key_is_no_warning(folder):
    (folder / "conf/k").write_text("-----BEGIN PUBLIC KEY-----\nabc\n")

    assert _convert(folder, "./conf:/x:ro").warnings == []


@pytest.mark.parametrize(
    ("target", "allow_outside", "warned"),
    [
        ("../../nginx.conf", False, ["takes link from outside the project"]),
        ("../../nginx.conf", True, []),
        ("../a.conf", False, []),
    ],
)
def test_a_link_out_of_the_project_travels_with_a_warning(
    folder, target, allow_outside, warned
):
    (folder / "conf/more/link").symlink_to(target)

    spec = _convert(folder / "conf", "./more:/x:ro", allow_outside=allow_outside)

    assert "/x/link" in _list_files(spec)
    assert [notice.reason.partition(". ")[0] for notice in spec.warnings] == warned


@pytest.mark.parametrize("target", ["more", "gone", "link"])
def test_a_link_to_no_file_stays_behind_with_a_warning(folder, target):
    (folder / "conf/link").symlink_to(target)

    spec = _convert(folder, "./conf:/x:ro")

    assert sorted(_list_files(spec)) == ["/x/a.conf", "/x/more/run.sh"]
    assert [notice.reason for notice in spec.warnings] == [
        "is mounted without link: a symbolic link is deployed only if it points to a file"
    ]


def test_a_name_that_is_not_utf_8_travels(folder):
    (folder / "conf" / os.fsdecode(b"gr\xfcn")).write_text("x")

    assert "/x/gr\ufffdn" in _list_files(_convert(folder, "./conf:/x:ro"))


def test_volumes_after_a_local_file_keep_their_numbers_in_messages(folder):
    spec = _convert(folder, "./nginx.conf:/x:ro, /srv:/srv:z")

    assert [notice.key for notice in spec.warnings] == ["volumes[1]"]


def test_a_mount_without_a_target_is_refused(folder):
    with pytest.raises(compose.KeyRefused, match="must have a target"):
        _convert(folder, "{type: bind, source: ./nginx.conf}", "version: '3'")


def test_a_path_of_the_nodes_stays_a_mount(folder):
    spec = _convert(folder, "/etc/localtime:/etc/localtime:ro")

    assert (
        spec.services["a"]["TaskTemplate"]["ContainerSpec"]["Mounts"][0]["Source"]
        == "/etc/localtime"
    )


@pytest.mark.parametrize("volume", ["/srv/wiki:/x", "/srv/wiki/:/x:ro", "db:/x"])
def test_a_folder_that_new_hosts_lack_has_one_warning(folder, volume):
    rest = (
        "  b: {image: x, volumes: ['/srv/wiki:/y', 'db:/z']}\n"
        "volumes: {db: {driver_opts: {type: none, o: bind, device: /srv/wiki}}}"
    )

    [notice] = _convert(folder, volume, rest).warnings

    assert notice.full_key == "services.a.volumes[0]"
    assert notice.reason.startswith(
        "prevents tasks from starting on a host without /srv/wiki,"
    )
    assert "hostConfig" in notice.reason


@pytest.mark.parametrize(
    "path",
    ["/", "/var/run/docker.sock", "/var/log", "/srv", "/var/lib/azure-swarm/metrics"],
)
def test_what_every_host_has_is_no_warning(folder, path):
    assert _convert(folder, f"'{path}:/x'").warnings == []


@pytest.mark.parametrize(
    ("volume", "refusal"),
    [
        (
            "./conf:/x",
            "must not be a writable mount of FOLDER/conf, since the nodes cannot reach it.",
        ),
        (
            "{type: bind, source: ./conf, target: /x}",
            "must not be a writable mount of FOLDER/conf, since the nodes cannot reach it.",
        ),
        (
            "./gone.conf:/x",
            "must name a file or folder that exists, or a named volume for data; "
            "FOLDER/gone.conf does not exist.",
        ),
        (
            "./gone:/x:ro",
            "must name a file or folder that exists, or a named volume for data; "
            "FOLDER/gone does not exist.",
        ),
        (
            "../x:/x:ro",
            "must be a path inside FOLDER, unless the setting composeAllowOutside or "
            "the option --allow-outside is on; got '../x'.",
        ),
        (
            "~/x:/x:ro",
            "must be a named volume for data, or a path beside this file for code or "
            "configuration, "
            "since ~ is your home directory on this machine, from which no files are "
            "deployed unless the setting composeAllowOutside or the option --allow-outside "
            "is on; got '~/x'.",
        ),
        (
            "./empty:/x:ro",
            "must have files of 1 to 1023999 bytes, since they are deployed as configs; "
            "FOLDER/empty has 0, so put a line into it, or use a named volume for data.",
        ),
        (
            "./many:/x:ro",
            "must not mount FOLDER/many, since it has 51 files, and only 50 can be copied",
        ),
    ],
)
def test_what_cannot_travel_is_refused(folder, volume, refusal):
    (folder / "empty").touch()
    (folder / "many").mkdir()
    for number in range(51):
        (folder / f"many/{number}").write_text("x")

    with pytest.raises(compose.KeyRefused) as refused:
        _convert(folder, volume)

    assert refused.value.key == "services.a.volumes[0]"
    assert refused.value.text.startswith(refusal.replace("FOLDER", str(folder)))


@pytest.mark.parametrize(
    ("build", "refusal"),
    [
        ("conf", "must be a folder with the file Dockerfile; got 'FOLDER/conf'."),
        (
            "{context: ., dockerfile: nginx}",
            "must be a folder with the file nginx; got 'FOLDER'.",
        ),
        (
            "{context: nginx.conf, dockerfile_inline: FROM scratch}",
            "must be a folder; got 'FOLDER/nginx.conf'.",
        ),
        (
            "https://example.com/x.git",
            "must be a folder with the file Dockerfile; got 'https://example.com/x.git'.",
        ),
    ],
)
def test_a_build_without_its_files_is_refused(folder, build, refusal):
    with pytest.raises(compose.KeyRefused) as refused:
        _convert(folder, "", f"  b: {{build: {build}}}\n")

    assert refused.value.key == "services.b.build.context"
    assert refused.value.text == refusal.replace("FOLDER", str(folder))


@pytest.mark.parametrize("driver", ["", "driver: local, "])
def test_a_folder_as_a_named_volume_is_refused(folder, driver):
    volumes = f"volumes: {{v: {{{driver}driver_opts: {{type: none, o: bind, device: ./conf}}}}}}\n"

    with pytest.raises(
        compose.KeyRefused,
        match=r"volumes\.v\.driver_opts\.device must be an absolute path",
    ):
        _convert(folder, "v:/v", volumes)
