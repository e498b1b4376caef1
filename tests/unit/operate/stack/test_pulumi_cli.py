"""How `pulumi` is called, with a fake one on PATH, and how the locks of killed runs are removed."""

import fcntl
import signal

import pytest

from azure_swarm import operate
from azure_swarm.operate.stack import pulumi_cli


@pytest.fixture
def pulumi(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setenv("PULUMI_HOME", str(tmp_path / "home"))
    return tmp_path / "pulumi"


@pytest.fixture
def ended():
    """The signals that would have ended this process."""
    received = list[int]()
    numbers = (signal.SIGTERM, signal.SIGHUP)
    before = [
        signal.signal(number, lambda number, _frame: received.append(number))
        for number in numbers
    ]
    yield received
    for number, handler in zip(numbers, before, strict=True):
        signal.signal(number, handler)


def write(pulumi, body):
    pulumi.write_text(f"#!/bin/sh\n{body}\n")
    pulumi.chmod(0o755)


def test_every_call_names_the_stack(pulumi):
    write(pulumi, """printf '["%s"]' "$*" """)

    assert pulumi_cli.Cli("test").read("stack", "export") == [
        "stack export --stack test"
    ]


def test_the_errors_and_changes_of_a_run_are_read_from_its_event_log(pulumi, capfd):
    events = (
        '{"preludeEvent": {}}',
        '{"diagnosticEvent": {"urn": "urn:m", "message": "no room", "severity": "error"}}',
        '{"diagnosticEvent": {"message": "careful", "severity": "warning"}}',
        '{"resOutputsEvent": {"metadata": {"op": "create", "type": "t", "urn": '
        '"urn:dev::p::t::s"}, "planning": true}}',
        '{"resOutputsEvent": {"metadata": {"op": "same", "type": "t", "urn": "urn:t"}}}',
        '{"resOutputsEvent": {"metadata": {"op": "create", "type": '
        '"pulumi:pulumi:Stack", "urn": "urn:dev::p::pulumi:pulumi:Stack::u"}}}',
        '{"resOutputsEvent": {"metadata": {"op": "create-replacement", "type": "t", '
        '"urn": "urn:dev::p::t::s"}}}',
    )
    write(
        pulumi,
        "cat > \"$4\" <<'LOG'\n" + "\n".join(events) + "\nLOG\necho shown; exit 3",
    )

    assert pulumi_cli.Cli("dev").run_with_report("up", "--yes") == pulumi_cli.Report(
        3,
        [pulumi_cli.Error("urn:m", "no room")],
        [pulumi_cli.Change("replaced", "urn:dev::p::t::s")],
        is_complete=False,
    )
    assert capfd.readouterr().out == "shown\n"


def test_half_a_line_in_the_event_log_is_ignored(pulumi):
    events = (
        '{"diagnosticEvent": {"urn": "urn:m", "message": "no room", "severity": "error"}}',
        '{"diagnosticEv',
    )
    write(pulumi, "printf '%s' '" + "\n".join(events) + '\' > "$4"\nexit 137')

    assert pulumi_cli.Cli("dev").run_with_report("up", "--yes") == pulumi_cli.Report(
        137, [pulumi_cli.Error("urn:m", "no room")], [], is_complete=False
    )


def test_a_run_without_an_event_log_has_no_errors(pulumi):
    write(pulumi, "exit 255")

    assert pulumi_cli.Cli("dev").run_with_report("up") == pulumi_cli.Report(
        255, [], [], is_complete=False
    )


def test_only_its_owner_reads_an_event_log(pulumi):
    log = pulumi_cli.find_event_log(
        {"PULUMI_HOME": str(pulumi.parent / "home")}, "azure-swarm", "dev"
    )
    log.parent.mkdir(parents=True)
    log.touch(mode=0o644)
    write(pulumi, 'echo "what the provider logs" > "$3"')

    pulumi_cli.Cli("dev").run_with_report("up")

    assert (log.read_text(), log.stat().st_mode & 0o777) == (
        "what the provider logs\n",
        0o600,
    )


def test_what_a_provider_says_for_its_authors_is_not_kept(pulumi):
    debug = (
        '{"diagnosticEvent":{"message":"[INFO] Using auth config: '
        'the password","severity":"debug"}}'
    )
    other = '{"diagnosticEvent":{"message":"pushed","severity":"info"}}'
    write(pulumi, f"printf '%s\\n' '{debug}' '{other}' > \"$4\"")

    pulumi_cli.Cli("dev").run_with_report("up", "--yes")

    log = pulumi_cli.find_event_log(
        {"PULUMI_HOME": str(pulumi.parent / "home")}, "azure-swarm", "dev"
    )
    assert log.read_text() == f"{other}\n"


def test_a_second_run_is_refused_while_the_first_writes_its_event_log(pulumi):
    log = pulumi_cli.find_event_log(
        {"PULUMI_HOME": str(pulumi.parent / "home")}, "azure-swarm", "dev"
    )
    write(pulumi, 'echo "what the first has done" > "$3"')
    pulumi_cli.Cli("dev").run_with_report("up")

    with log.open() as first:
        fcntl.flock(first, fcntl.LOCK_EX)
        with pytest.raises(operate.ToolError) as caught:
            pulumi_cli.Cli("dev").run_with_report("up")

    assert (
        str(caught.value)
        == "Another run is changing stack dev. Wait for it to finish, or stop it."
    )
    assert log.read_text() == "what the first has done\n"


def test_a_missing_stack_reads_as_none(pulumi):
    write(pulumi, "echo \"error: no stack named 'dev' found\" >&2; exit 255")

    assert pulumi_cli.Cli("dev").read("stack", "output", "--json") is None


def test_a_failure_quotes_pulumis_message(pulumi):
    write(
        pulumi,
        "printf 'error: passphrase must be set\\nwith a variable\\n' >&2; exit 255",
    )

    with pytest.raises(operate.ToolError) as caught:
        pulumi_cli.Cli("dev").write({}, "stack", "import")

    assert str(caught.value) == (
        "'pulumi stack import' of stack dev failed: passphrase must be set with a variable"
    )


def test_json_is_sent_through_a_pipe(pulumi, tmp_path):
    write(pulumi, f'read -r line; printf %s "$line" >{tmp_path}/written')

    pulumi_cli.Cli("dev").write({"secret": 1}, "stack", "import")

    assert (tmp_path / "written").read_text() == '{"secret": 1}'


def test_a_command_on_the_terminal_returns_its_exit_code(pulumi):
    write(pulumi, "exit 3")

    assert pulumi_cli.Cli("dev").run("up") == 3


def test_a_stack_that_is_created_does_not_end_up_in_the_json_that_follows(
    pulumi, capfd
):
    write(pulumi, "echo \"Created stack 'prod'\"")

    pulumi_cli.Cli("prod").run("stack", "select", "--create")

    assert capfd.readouterr() == ("", "Created stack 'prod'\n")


def test_an_interrupt_is_left_to_pulumi(pulumi):
    # Interrupt only the parent. The child continues until the signal is no longer
    # pending there: then the parent has handled it without ending the child.
    handled = "until grep -q '^ShdPnd:.*0000$' /proc/$PPID/status; do :; done"
    write(pulumi, f"kill -INT $PPID\n{handled}\nexit 4")

    assert pulumi_cli.Cli("dev").run("up") == 4


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP])
def test_a_signal_ends_pulumi_before_this_process(pulumi, tmp_path, ended, number):
    # As Pulumi: it finishes its steps.
    finish = f"trap 'echo finished > {tmp_path}/log; exit 1' TERM"
    write(pulumi, f"{finish}\nkill -{number} $PPID\nwhile :; do :; done")

    pulumi_cli.Cli("dev").run("up")

    assert ((tmp_path / "log").read_text(), ended) == ("finished\n", [number])


def test_a_signal_does_not_cut_a_state_off(pulumi, tmp_path, ended):
    write(pulumi, f"kill -TERM $PPID\ncat > {tmp_path}/state")

    pulumi_cli.Cli("dev").write({"resources": []}, "stack", "import")

    assert ((tmp_path / "state").read_text(), ended) == (
        '{"resources": []}',
        [signal.SIGTERM],
    )


def test_a_plan_with_its_secrets_is_in_no_folder(pulumi, tmp_path):
    write(pulumi, f'echo "$4" > {tmp_path}/name; echo \'{{"secret": "Grüße"}}\' > "$4"')

    assert pulumi_cli.Cli("dev").read_plan() == {"secret": "Grüße"}
    assert (tmp_path / "name").read_text().startswith("/dev/fd/")


@pytest.fixture
def locks(tmp_path):
    locks = tmp_path / ".pulumi/locks/organization/azure-swarm/dev"
    locks.mkdir(parents=True)
    (locks / "one.json").write_text('{"pid": 4711}')
    return locks


def add_process(processes, command, state="S"):
    (processes / "4711").mkdir(parents=True)
    (processes / "4711/stat").write_text(f"4711 ({command}) {state} 1 4711 4711 0\n")
    return processes


def test_the_lock_of_a_dead_process_is_removed(locks, tmp_path):
    assert pulumi_cli.remove_stale_locks(locks, tmp_path / "proc") == 1
    assert list(locks.iterdir()) == []


def test_a_reused_process_id_does_not_keep_the_lock(locks, tmp_path):
    processes = add_process(tmp_path / "proc", "bash")

    assert pulumi_cli.remove_stale_locks(locks, processes) == 1


def test_a_zombie_does_not_keep_the_lock(locks, tmp_path):
    assert (
        pulumi_cli.remove_stale_locks(
            locks, add_process(tmp_path / "proc", "pulumi", "Z")
        )
        == 1
    )


def test_a_running_pulumi_keeps_its_lock_and_is_named(locks, tmp_path):
    processes = add_process(tmp_path / "proc", "pulumi")

    with pytest.raises(operate.ToolError) as caught:
        pulumi_cli.remove_stale_locks(locks, processes)

    assert str(caught.value) == (
        "Another pulumi (process 4711) is working on stack dev. "
        "Wait for it to finish, or stop it."
    )
    assert (locks / "one.json").exists()


def test_a_half_written_lock_is_removed(locks):
    (locks / "one.json").write_text('{"pi')

    assert pulumi_cli.remove_stale_locks(locks) == 1


def test_a_backend_on_this_machine_has_a_lock_folder(locks, tmp_path):
    assert (
        pulumi_cli.find_lock_folder(
            {"PULUMI_BACKEND_URL": f"file://{tmp_path}"}, "azure-swarm", "dev"
        )
        == locks
    )


def test_the_folder_of_a_backend_may_have_any_name(tmp_path):
    locks = tmp_path / "C# 100%/.pulumi/locks/organization/azure-swarm/dev"
    locks.mkdir(parents=True)
    url = f"file://{tmp_path}/C%23 100%25?metadata=skip"

    assert (
        pulumi_cli.find_lock_folder({"PULUMI_BACKEND_URL": url}, "azure-swarm", "dev")
        == locks
    )


@pytest.mark.parametrize("url", ["https://api.example.com", "azblob://state", ""])
def test_other_backends_have_none(url):
    assert (
        pulumi_cli.find_lock_folder({"PULUMI_BACKEND_URL": url}, "azure-swarm", "dev")
        is None
    )
    assert pulumi_cli.remove_stale_locks(None) == 0
