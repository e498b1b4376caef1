"""The sandbox's wrapper around pulumi: signals, and the configuration that it copies back."""

import os
import pathlib
import signal
import subprocess

import pytest
import yaml

from azure_swarm.sandbox import wrapper as module

_BIN = module.SANDBOX / "bin"


@pytest.fixture(autouse=True)
def _same_handlers():
    before = {
        number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM)
    }
    yield
    for number, handler in before.items():
        signal.signal(number, handler)


@pytest.fixture
def wrapper(tmp_path, monkeypatch):
    """The module, with its own checkout and home."""
    monkeypatch.setenv("SANDBOX_HOME", str(tmp_path / "home"))
    monkeypatch.setenv("SANDBOX_PULUMI", str(tmp_path / "pulumi"))
    monkeypatch.setenv("PULUMI_BACKEND_URL", f"file://{tmp_path}/home/state")
    monkeypatch.setattr("sys.argv", ["pulumi"])
    monkeypatch.setenv("SANDBOX_PROJECT", str(tmp_path / "checkout"))
    (tmp_path / "pulumi").touch()
    (tmp_path / "home").mkdir()
    (tmp_path / "checkout").mkdir()
    (tmp_path / "checkout/Pulumi.dev.yaml").write_text("config: {}\n")
    monkeypatch.setattr(module, "SANDBOX", tmp_path / "checkout/azure_swarm/sandbox")
    return module


def write_pulumi(script, tmp_path):
    (tmp_path / "pulumi").write_text(f"#!/bin/sh\n{script}\n")
    (tmp_path / "pulumi").chmod(0o755)


def signal_while_starting(number, monkeypatch):
    """Send a signal after pulumi has started and before `Popen` returns."""
    start = subprocess.Popen

    def signalled(*arguments, **options):
        process = start(*arguments, **options)
        os.kill(os.getpid(), number)
        return process

    monkeypatch.setattr(subprocess, "Popen", signalled)


def test_changes_are_copied_back_after_an_early_interrupt(
    wrapper, tmp_path, monkeypatch
):
    write_pulumi("echo 'config: {a: b}' >Pulumi.dev.yaml; exit 3", tmp_path)
    signal_while_starting(signal.SIGINT, monkeypatch)

    assert wrapper.main() == 3
    assert (tmp_path / "checkout/Pulumi.dev.yaml").read_text() == "config: {a: b}\n"


def test_a_kill_during_the_start_reaches_pulumi(wrapper, tmp_path, monkeypatch):
    # Reading from a pipe without a writer blocks for ever.
    os.mkfifo(tmp_path / "never")
    write_pulumi(f"exec cat {tmp_path}/never", tmp_path)
    signal_while_starting(signal.SIGTERM, monkeypatch)

    assert wrapper.main() == 128 + signal.SIGTERM


def test_pulumi_handles_interrupts_itself(wrapper, tmp_path):
    write_pulumi("kill -INT $$", tmp_path)

    assert wrapper.main() == 128 + signal.SIGINT


def test_changes_are_copied_back_after_an_error(wrapper, tmp_path, monkeypatch):
    def fail(*_arguments, **options):
        pathlib.Path(options["cwd"], "Pulumi.dev.yaml").write_text("config: {a: b}\n")
        raise OSError("no more")

    monkeypatch.setattr(subprocess, "Popen", fail)

    with pytest.raises(OSError, match="no more"):
        wrapper.main()
    assert (tmp_path / "checkout/Pulumi.dev.yaml").read_text() == "config: {a: b}\n"


AZURE = (
    "# Ours.\nsecretsprovider: azurekeyvault://v/k\nencryptedkey: abc=\nconfig:\n  a: "
    "b\nencryptionsalt: v1:s\n"
)


def test_pulumi_does_not_see_the_checkouts_secrets_provider(wrapper, tmp_path):
    (tmp_path / "checkout/Pulumi.dev.yaml").write_text(AZURE)
    write_pulumi(f"cat Pulumi.dev.yaml >{tmp_path}/seen", tmp_path)

    wrapper.main()

    assert (tmp_path / "seen").read_text() == "# Ours.\nconfig:\n  a: b\n"


def test_copying_a_setting_back_keeps_the_checkouts_secrets_provider(wrapper, tmp_path):
    (tmp_path / "checkout/Pulumi.dev.yaml").write_text(AZURE)
    write_pulumi(
        "echo '  c: d' >>Pulumi.dev.yaml; echo 'encryptionsalt: v1:sandbox' >>Pulumi.dev.yaml",
        tmp_path,
    )

    wrapper.main()

    assert (tmp_path / "checkout/Pulumi.dev.yaml").read_text() == AZURE.replace(
        "  a: b\n", "  a: b\n  c: d\n"
    )


def test_the_mirror_keeps_its_salt_and_no_other_line_about_secrets(wrapper, tmp_path):
    (tmp_path / "home/project").mkdir()
    (tmp_path / "home/project/Pulumi.dev.yaml").write_text(
        "secretsprovider: x\nencryptionsalt: v1:sandbox\n"
    )
    write_pulumi(f"cat Pulumi.dev.yaml >{tmp_path}/seen", tmp_path)

    wrapper.main()

    assert (tmp_path / "seen").read_text() == "config: {}\nencryptionsalt: v1:sandbox\n"
    assert (tmp_path / "checkout/Pulumi.dev.yaml").read_text() == "config: {}\n"


def test_a_folder_of_the_program_may_exist_in_the_checkout_later(wrapper, tmp_path):
    wrapper.mirror(tmp_path / "mirror")
    for folder in ("mirror", "checkout"):
        (tmp_path / folder / ".dockerfiles").mkdir()

    wrapper.mirror(tmp_path / "mirror")

    assert not (tmp_path / "mirror/.dockerfiles").is_symlink()


def test_a_last_line_without_a_newline_stays_a_line(wrapper, tmp_path):
    (tmp_path / "checkout/Pulumi.dev.yaml").write_text(
        "config: {}\nencryptionsalt: v1:s"
    )
    write_pulumi("echo 'config: {a: b}' >Pulumi.dev.yaml", tmp_path)

    wrapper.main()

    assert (
        tmp_path / "checkout/Pulumi.dev.yaml"
    ).read_text() == "config: {a: b}\nencryptionsalt: v1:s"


@pytest.mark.parametrize(
    ("written", "saved"),
    [
        ("sites: true", 'sites: "true"'),
        ("sites: True", 'sites: "true"'),
        ("workers: 3", 'workers: "3"'),
        ("budget: 9.50", 'budget: "9.5"'),
        ("domain:", 'domain: ""'),
        ("zones: [ 1, 'a' ]", "zones: [1, a]"),
    ],
)
def test_settings_that_pulumi_only_respells_stay(wrapper, tmp_path, written, saved):
    file = tmp_path / "checkout/Pulumi.dev.yaml"
    file.write_text(f"config:\n\n  {written}\n")
    write_pulumi(f"echo 'config: {{{saved}}}' >Pulumi.dev.yaml", tmp_path)

    wrapper.main()
    wrapper.main()

    assert file.read_text() == f"config:\n\n  {written}\n"


@pytest.mark.parametrize(
    ("written", "saved"),
    [
        ("sites: true", 'sites: "false"'),
        ("sites: yes", 'sites: "true"'),
        ("tag: 1.10", 'tag: "1.10"'),
        ("variables: {TAG: 3.0}", 'variables: {TAG: "3.0"}'),
    ],
)
def test_a_slightly_different_value_is_copied_back(wrapper, tmp_path, written, saved):
    file = tmp_path / "checkout/Pulumi.dev.yaml"
    file.write_text(f"config: {{{written}}}\n")
    write_pulumi(f"echo 'config: {{{saved}}}' >Pulumi.dev.yaml", tmp_path)

    wrapper.main()

    assert file.read_text() == f"config: {{{saved}}}\n"


def test_an_edit_does_not_conflict_with_new_quotes(wrapper, tmp_path, capsys):
    file = tmp_path / "checkout/Pulumi.dev.yaml"
    file.write_text("config: {a: 1}\n")
    save = """echo 'config: {a: "1"}' >Pulumi.dev.yaml"""
    write_pulumi(f"{save}; echo 'config: {{a: 2}}' >{file}", tmp_path)

    wrapper.main()

    assert file.read_text() == "config: {a: 2}\n"
    assert capsys.readouterr().err == ""


def test_an_edit_during_a_command_stays(wrapper, tmp_path, monkeypatch):
    file = tmp_path / "checkout/Pulumi.dev.yaml"

    def edit_twice(project, _environment):
        file.write_text("config: {a: 1}\n")
        # Any other command brings the first edit into the mirror.
        wrapper.synchronize(project)
        file.write_text("config: {a: 2}\n")
        return 0

    monkeypatch.setattr(wrapper, "run", edit_twice)

    wrapper.main()

    assert file.read_text() == "config: {a: 2}\n"


def test_an_edit_wins_over_what_pulumi_changed_meanwhile(wrapper, tmp_path, capsys):
    file = tmp_path / "checkout/Pulumi.dev.yaml"
    write_pulumi(
        f"echo 'config: {{a: 1}}' >Pulumi.dev.yaml; echo 'config: {{a: 2}}' >{file}",
        tmp_path,
    )

    wrapper.main()

    assert file.read_text() == "config: {a: 2}\n"
    assert (
        "You and Pulumi changed Pulumi.dev.yaml at the same time. "
        "Your edit was kept, and Pulumi's change was discarded."
        in capsys.readouterr().err
    )


def test_a_command_does_not_undo_what_another_one_is_changing(wrapper, tmp_path):
    write_pulumi("true", tmp_path)
    wrapper.main()
    (tmp_path / "home/project/Pulumi.dev.yaml").write_text("config: {a: b}\n")

    wrapper.main()

    assert (tmp_path / "checkout/Pulumi.dev.yaml").read_text() == "config: {a: b}\n"


def test_settings_that_another_pulumi_is_writing_are_read_when_they_are_complete(
    wrapper, tmp_path, monkeypatch
):
    write_pulumi("true", tmp_path)
    wrapper.main()
    copy = tmp_path / "home/project/Pulumi.dev.yaml"
    copy.write_text("")
    monkeypatch.setattr(
        "time.sleep",
        lambda _seconds: copy.write_text("config: {a: b}\nencryptionsalt: v1:s\n"),
    )

    wrapper.main()

    assert (tmp_path / "checkout/Pulumi.dev.yaml").read_text() == "config: {a: b}\n"
    assert copy.read_text() == "config: {a: b}\nencryptionsalt: v1:s\n"


def test_settings_that_a_killed_pulumi_has_not_completed_are_dropped(wrapper, tmp_path):
    write_pulumi("true", tmp_path)
    wrapper.main()
    copy = tmp_path / "home/project/Pulumi.dev.yaml"
    copy.write_text("config: {a")

    wrapper.main()

    assert (
        (tmp_path / "checkout/Pulumi.dev.yaml").read_text()
        == copy.read_text()
        == "config: {}\n"
    )


def test_settings_in_another_encoding_do_not_concern_other_stacks(wrapper, tmp_path):
    text = "# Für Tests\nconfig: {}\n".encode("latin-1")
    (tmp_path / "checkout/Pulumi.test.yaml").write_bytes(text)
    write_pulumi("echo '# new' >>Pulumi.test.yaml", tmp_path)

    assert wrapper.main() == 0
    assert (tmp_path / "checkout/Pulumi.test.yaml").read_bytes() == text + b"# new\n"


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_settings_from_windows_keep_their_encoding(wrapper, tmp_path, encoding):
    (tmp_path / "checkout/Pulumi.yaml").write_text("name: notes\n", encoding)
    settings = tmp_path / "checkout/Pulumi.dev.yaml"
    settings.write_text("encryptionsalt: azure\nconfig: {a: für}\n", encoding)
    write_pulumi("sed -i s/für/b/ Pulumi.dev.yaml", tmp_path)

    assert wrapper.main() == 0

    project = yaml.safe_load((tmp_path / "home/project/Pulumi.yaml").read_bytes())
    assert project["name"] == "notes"
    assert "azure" not in (tmp_path / "home/project/Pulumi.dev.yaml").read_text()
    expected = "encryptionsalt: azure\nconfig: {a: b}\n"
    assert settings.read_bytes() == expected.encode(encoding)


def test_damaged_settings_in_utf_16_are_named(wrapper, tmp_path):
    text = "config: {}\n".encode("utf-16") + b"\n"
    (tmp_path / "checkout/Pulumi.dev.yaml").write_bytes(text)

    with pytest.raises(SystemExit, match=r"Pulumi\.dev\.yaml must be UTF-8 text; save"):
        wrapper.main()


def test_a_mirror_that_holds_utf_16_is_repaired_and_keeps_its_salt(wrapper, tmp_path):
    text = "config: {a: b}\n".encode("utf-16")
    for folder in ("checkout", "home/project", "home/settings"):
        (tmp_path / folder).mkdir(exist_ok=True)
        (tmp_path / folder / "Pulumi.dev.yaml").write_bytes(text)
    copy = tmp_path / "home/project/Pulumi.dev.yaml"
    copy.write_bytes(text + b"\nencryptionsalt: own\n")
    write_pulumi("true", tmp_path)

    assert wrapper.main() == 0
    assert copy.read_text() == "config: {a: b}\nencryptionsalt: own\n"
    assert (tmp_path / "checkout/Pulumi.dev.yaml").read_bytes() == text


def test_changed_settings_keep_their_place_and_mode(wrapper, tmp_path):
    shared = tmp_path / "shared.yaml"
    shared.write_text("config: {}\n")
    shared.chmod(0o664)
    (tmp_path / "checkout/Pulumi.test.yaml").symlink_to(shared)
    write_pulumi("echo 'config: {a: b}' >Pulumi.test.yaml", tmp_path)

    wrapper.main()

    assert (tmp_path / "checkout/Pulumi.test.yaml").is_symlink()
    assert shared.read_text() == "config: {a: b}\n"
    assert shared.stat().st_mode & 0o777 == 0o664


PROJECT = "name: p\nplugins:\n  providers:\n    - name: swarm\n      path: bin\n"


def test_the_project_file_names_the_sandboxs_plugins(wrapper, tmp_path):
    (tmp_path / "checkout/Pulumi.yaml").write_text(PROJECT)
    (tmp_path / "checkout/azure_swarm/sandbox/bin").mkdir(parents=True)
    (tmp_path / "checkout/azure_swarm/sandbox/bin/pulumi-resource-azure-native").touch()
    write_pulumi(f"cat Pulumi.yaml >{tmp_path}/seen", tmp_path)

    wrapper.main()

    assert yaml.safe_load((tmp_path / "seen").read_text())["plugins"]["providers"] == [
        {
            "name": "azure-native",
            "path": f"{tmp_path}/checkout/azure_swarm/sandbox/bin",
        },
        {"name": "swarm", "path": "bin"},
    ]


def test_an_older_mirrors_link_does_not_change_the_checkouts_project_file(
    wrapper, tmp_path
):
    (tmp_path / "checkout/Pulumi.yaml").write_text(PROJECT)
    (tmp_path / "home/project").mkdir()
    (tmp_path / "home/project/Pulumi.yaml").symlink_to(
        tmp_path / "checkout/Pulumi.yaml"
    )
    (tmp_path / "pulumi-resource-docker").touch()
    write_pulumi("grep -q docker Pulumi.yaml", tmp_path)

    assert wrapper.main() == 0
    assert (tmp_path / "checkout/Pulumi.yaml").read_text() == PROJECT


def run_in(folder, name, wrapper, monkeypatch):
    """Run pulumi for a project that is not a checkout, and has a name and a setting."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "Pulumi.yaml").write_text(f"name: {name}\n")
    (folder / "__main__.py").write_text(f"{name}\n")
    (folder / "Pulumi.dev.yaml").write_text("config: {}\n")
    monkeypatch.setenv("SANDBOX_PROJECT", str(folder))
    assert wrapper.main() == 0


def test_two_projects_in_one_sandbox_keep_their_programs_and_secrets(
    wrapper, tmp_path, monkeypatch
):
    secret = "printf 'config:\\n  hub:key:\\n    secure: v1:a\\n' >Pulumi.dev.yaml"
    write_pulumi(secret, tmp_path)
    run_in(tmp_path / "spoke/hub", "hub", wrapper, monkeypatch)
    write_pulumi(f"cat .program/__main__.py Pulumi.dev.yaml >{tmp_path}/seen", tmp_path)

    run_in(tmp_path / "spoke", "spoke", wrapper, monkeypatch)
    assert (tmp_path / "seen").read_text() == "spoke\nconfig: {}\n"

    run_in(tmp_path / "spoke/hub", "hub", wrapper, monkeypatch)
    assert "secure: v1:a" in (tmp_path / "seen").read_text()


def test_a_renamed_project_keeps_its_mirror(wrapper, tmp_path, monkeypatch):
    write_pulumi(f"pwd >>{tmp_path}/mirrors", tmp_path)

    run_in(tmp_path / "web", "old", wrapper, monkeypatch)
    run_in(tmp_path / "web", "new", wrapper, monkeypatch)

    assert len(set((tmp_path / "mirrors").read_text().split())) == 1


def test_a_project_without_plugins_gets_those_of_the_sandbox(wrapper):
    (wrapper.SANDBOX / "bin").mkdir(parents=True)
    (wrapper.SANDBOX / "bin/pulumi-resource-azure-native").touch()

    project = yaml.safe_load(wrapper.with_plugins("name: web\nruntime: python"))

    assert [provider["name"] for provider in project["plugins"]["providers"]] == [
        "azure-native"
    ]


@pytest.mark.parametrize(
    ("text", "main"),
    [("name: web", ".program"), ("name: web\nmain: src\n", ".program/src")],
)
def test_the_program_of_another_project_runs_in_its_own_folder(wrapper, text, main):
    assert yaml.safe_load(wrapper.with_program(text)) == {"name": "web", "main": main}


@pytest.mark.parametrize(
    "section",
    [
        "packages: {near: ./near, far: ../far}",
        "packages:\n  near: ./near\n\n  # Elsewhere.\n  far: '../far'",
    ],
)
def test_a_package_outside_the_project_is_found_from_the_mirror(wrapper, section):
    mirror = wrapper.get_original() / ".sandbox/project"

    text = wrapper.with_packages(f"{section}\nmain: ../program\n", mirror)

    assert yaml.safe_load(text) == {
        "packages": {"near": "./near", "far": "../../../far"},
        "main": "../program",
    }


def test_a_virtual_environment_above_the_project_is_found_from_the_mirror(wrapper):
    mirror = wrapper.get_original() / ".sandbox/project"

    text = wrapper.with_packages("runtime:\n  options: {virtualenv: ../env}\n", mirror)

    assert yaml.safe_load(text)["runtime"]["options"]["virtualenv"] == "../../../env"


def test_a_stack_finds_a_compose_file_beside_the_checkout(wrapper, tmp_path):
    settings = "config: {applications: [web=../compose.yaml]}"
    (tmp_path / "checkout/Pulumi.dev.yaml").write_text(settings)
    (tmp_path / "checkout/Pulumi.yaml").write_text("name: web")
    (tmp_path / "compose.yaml").touch()
    mirror = tmp_path / "home/project"

    wrapper.mirror(mirror)

    main = yaml.safe_load((mirror / "Pulumi.yaml").read_text())["main"]
    assert (mirror / main / "../compose.yaml").is_file()


@pytest.mark.parametrize(
    ("arguments", "created"),
    [
        ("config set a b --stack dev", True),
        ("config set a --stack=dev b=c", True),
        ("preview -s dev", True),
        # It says itself what is missing, or creates the stack.
        ("stack output -s dev", False),
        # Probably misspelt.
        ("config set a b -s dve", False),
        ("config set a b", False),
    ],
)
def test_a_stack_that_has_settings_is_created_before_it_is_needed(
    wrapper, tmp_path, monkeypatch, arguments, created
):
    monkeypatch.setattr("sys.argv", ["pulumi", *arguments.split()])
    write_pulumi(f'echo "$@" >>{tmp_path}/commands', tmp_path)

    wrapper.main()

    init = ["stack init dev"] if created else []
    assert (tmp_path / "commands").read_text().splitlines() == [*init, arguments]


def test_a_stack_that_exists_is_not_created(wrapper, tmp_path, monkeypatch):
    monkeypatch.setattr("sys.argv", ["pulumi", "config", "-s", "dev"])
    state = tmp_path / "home/state/.pulumi/stacks/azure-swarm/dev.json"
    state.parent.mkdir(parents=True)
    state.touch()
    write_pulumi('test "$1" = config', tmp_path)

    assert wrapper.main() == 0


def test_pulumi_gets_a_login_to_the_sandbox_and_not_to_azure(
    wrapper, tmp_path, monkeypatch
):
    monkeypatch.setenv("ARM_CLIENT_SECRET", "real")
    monkeypatch.setenv("ARM_OIDC_TOKEN", "real")
    write_pulumi(f"env >{tmp_path}/environment", tmp_path)

    assert wrapper.main() == 0

    lines = (tmp_path / "environment").read_text().splitlines()
    assert [line for line in lines if line.startswith("ARM_") and "real" in line] == []
    assert [line for line in lines if line.startswith("ARM_METADATA_HOSTNAME=127.")]


@pytest.mark.parametrize(
    ("typed", "passed"),
    [
        ("stack export --file state.json", "stack export --file /here/state.json"),
        ("stack import --file=../state.json", "stack import --file=/state.json"),
        ("preview --save-plan /tmp/plan.json", "preview --save-plan /tmp/plan.json"),
        ("import -f new.json", "import -f /here/new.json"),
        # Not a file in these commands.
        ("up -f", "up -f"),
        ("config set --path a[0] b", "config set --path a[0] b"),
        ("env set --file - a", "env set --file - a"),
        # The mirror has these.
        (
            "preview --config-file Pulumi.test.yaml",
            "preview --config-file Pulumi.test.yaml",
        ),
    ],
)
def test_files_are_where_the_user_is(wrapper, monkeypatch, typed, passed):
    monkeypatch.setattr("os.getcwd", lambda: "/here")

    assert wrapper.make_arguments(typed.split()) == passed.split()


# Without the variable, Pulumi takes the backend that Pulumi.yaml names.
@pytest.mark.parametrize("backend", ["azblob://team", "", "file://{}/home-of-prod"])
def test_a_state_that_the_users_shell_has_chosen_is_refused(
    backend, wrapper, tmp_path, monkeypatch
):
    url = backend.format(tmp_path)
    monkeypatch.setenv("PULUMI_BACKEND_URL", url)
    write_pulumi(f"touch {tmp_path}/called", tmp_path)

    with pytest.raises(
        SystemExit,
        match=f"must point to the sandbox in {tmp_path}/home; got '{url}'",
    ):
        wrapper.main()
    assert not (tmp_path / "called").exists()


def test_only_the_sandboxs_pulumi_may_use_the_stand_in_for_azure():
    plugin = _BIN / "pulumi-resource-azure-native"

    variables = {**os.environ, "SANDBOX_PULUMI": "/usr/bin/pulumi"}
    done = subprocess.run(
        [plugin], env=variables, capture_output=True, text=True, timeout=60
    )

    assert done.returncode == 1
    assert done.stderr.startswith(
        "azure-swarm: Only the sandbox's own pulumi may use its stand-in for Azure"
    )


def test_a_second_clone_with_the_same_home_runs_its_own_program(
    wrapper, tmp_path, monkeypatch
):
    project = tmp_path / "home/project"
    for clone in ("first", "second"):
        (tmp_path / clone).mkdir()
        (tmp_path / clone / "__main__.py").write_text(clone)
        monkeypatch.setenv("SANDBOX_PROJECT", str(tmp_path / clone))

        wrapper.mirror(project)

    assert (project / "__main__.py").read_text() == "second"
    assert (project / wrapper.PROGRAM).readlink() == tmp_path / "second"
