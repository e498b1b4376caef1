"""HostReady on machines in memory."""

import pytest

from azure_swarm.providers import kit
from tests.doubles import swarm_provider, virtual_time


def test_a_ready_host_reports_its_engine():
    host = swarm_provider.SwarmProvider("host-0").create(
        "HostReady", {"host": "host-0"}
    )

    assert (
        host.state["engineVersion"],
        host.state["cpus"],
        host.state["memoryBytes"],
    ) == ("20.10.24", 2, 2**32)


def test_the_create_waits_for_a_booting_host():
    provider = swarm_provider.SwarmProvider("host-0")
    provider.machines.all["host-0"].booted_at = 1_000_300

    host = provider.create("HostReady", {"host": "host-0"})

    assert host.id == "host-0"
    assert provider.progress == [
        "waiting for SSH",
        "waiting for cloud-init",
        "waiting for Docker's engine",
    ]


def test_a_host_that_never_answers_fails_after_the_users_own_timeout():
    provider = swarm_provider.SwarmProvider("host-0")
    provider.machines.kill("host-0")

    with pytest.raises(kit.ResourceError) as caught:
        provider.create("HostReady", {"host": "host-0"}, timeout=30)

    assert str(caught.value) == (
        "Waited 30 s for host 'host-0' to respond over SSH; last seen: "
        "Host 'host-0' cannot be reached over SSH: no answer."
    )


def test_a_login_from_before_the_docker_group_is_repeated():
    provider = swarm_provider.SwarmProvider("host-0")
    provider.machines.all["host-0"].docker_group_at_login = False

    assert provider.create("HostReady", {"host": "host-0"}).id == "host-0"


@pytest.mark.parametrize(
    "answer",
    [
        "",
        '{"status": "disabled"}',
        # cloud-init 24: warnings are recoverable errors and no failure.
        '{"status": "done", "extended_status": "degraded done", "errors": [], '
        '"recoverable_errors": {"WARNING": []}}',
    ],
)
def test_a_host_without_failures_is_ready(answer):
    provider = swarm_provider.SwarmProvider("host-0")
    provider.machines.all["host-0"].cloud_init = answer

    assert provider.create("HostReady", {"host": "host-0"}).id == "host-0"


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        # cloud-init 22.4, as Debian 12 has it.
        (
            '{"status": "error", "errors": ["(\'scripts-user\', '
            'RuntimeError(\'runparts\'))"], "detail": "x"}',
            "Cloud-init failed on host 'host-0': ('scripts-user', RuntimeError('runparts')).",
        ),
        (
            '{"status": "error"}',
            "Cloud-init failed on host 'host-0': error.",
        ),
        ("no json", "Cloud-init on host 'host-0' reported no status; got 'no json'."),
    ],
)
def test_the_hosts_own_errors_are_quoted(answer, error):
    provider = swarm_provider.SwarmProvider("host-0")
    provider.machines.all["host-0"].cloud_init = answer

    with pytest.raises(kit.ResourceError) as caught:
        provider.create("HostReady", {"host": "host-0"})

    assert str(caught.value) == error


def test_a_failure_quotes_the_end_of_the_hosts_log():
    provider = swarm_provider.SwarmProvider("host-0")
    machine = provider.machines.all["host-0"]
    machine.cloud_init = '{"status": "error"}'
    machine.installation_log = "usermod: user 'azureuser' does not exist\n"

    with pytest.raises(kit.ResourceError, match="does not exist"):
        provider.create("HostReady", {"host": "host-0"})


def test_an_unfinished_setup_is_repeated():
    provider = swarm_provider.SwarmProvider("host-0")
    machine = provider.machines.all["host-0"]
    machine.cloud_init = '{"status": "unfinished"}\n'
    machine.after_repetition = '{"status": "done"}\n'

    assert provider.create("HostReady", {"host": "host-0"}).id == "host-0"
    assert "repeating the unfinished setup" in provider.progress


def test_a_setup_that_fails_again_quotes_both_attempts():
    provider = swarm_provider.SwarmProvider("host-0")
    machine = provider.machines.all["host-0"]
    machine.cloud_init = '{"status": "unfinished"}\n'
    machine.installation_log = "curl: (7) Failed to connect\n"
    machine.repetition_log = "mkdir: File exists\n"

    with pytest.raises(kit.ResourceError) as caught:
        provider.create("HostReady", {"host": "host-0"})

    assert str(caught.value).splitlines() == [
        "Cloud-init failed on host 'host-0': its setup is unfinished. "
        "/var/log/cloud-init-output.log there ends with:",
        "curl: (7) Failed to connect",
        "The latest attempt, in /var/log/azure-swarm-setup.log, ends with:",
        "mkdir: File exists",
        "Fix the cause and run 'up' again, which repeats the host's setup.",
    ]


def test_the_setup_of_an_existing_host_is_not_repeated():
    provider = swarm_provider.SwarmProvider("host-0")
    machine = provider.machines.all["host-0"]
    machine.cloud_init = '{"status": "unfinished"}\n'
    machine.after_repetition = '{"status": "done"}\n'

    provider.create("HostReady", {"host": "host-0", "existing": True})

    assert "its setup is unfinished" in provider.warnings[0]


def test_a_host_must_run_the_requested_engine():
    provider = swarm_provider.SwarmProvider("host-0")
    provider.machines.all[
        "host-0"
    ].installation_log = "docker.io is already the newest version\n"

    assert (
        provider.create("HostReady", {"host": "host-0", "dockerVersion": "20.10.24"}).id
        == "host-0"
    )
    with pytest.raises(kit.ResourceError) as caught:
        provider.create("HostReady", {"host": "host-0", "dockerVersion": "28.5.1"})

    assert str(caught.value) == (
        "Docker's engine on host 'host-0' must have version 28.5.1; got 20.10.24. "
        "/var/log/cloud-init-output.log there ends with:\ndocker.io is already the newest version"
    )


def test_an_existing_host_may_have_a_failed_cloud_init():
    provider = swarm_provider.SwarmProvider("host-0")
    provider.machines.all[
        "host-0"
    ].cloud_init = '{"status": "error", "errors": ["old"]}'

    host = provider.create("HostReady", {"host": "host-0", "existing": True})

    assert provider.warnings == ["Cloud-init failed on host 'host-0': old."]
    assert provider.read(host) == host


def test_a_refresh_needs_an_answer_of_the_host():
    provider = swarm_provider.SwarmProvider("host-0")
    host = provider.create("HostReady", {"host": "host-0"})
    before = provider.read(host)
    provider.machines.kill("host-0")

    assert before == host
    with pytest.raises(kit.NoAnswer):
        provider.read(host)


def test_another_machine_of_the_same_name_is_waited_for_although_its_engine_answers():
    provider = swarm_provider.SwarmProvider("host-0")
    host = provider.create("HostReady", {"host": "host-0"})
    provider.machines.boot("host-0")

    with pytest.raises(kit.InitializationFailed, match="a different machine") as caught:
        provider.read(host)

    assert caught.value.outputs == host.state
    assert provider.read(provider.update(host)) is not None


def test_a_new_timeout_changes_only_the_state():
    provider = swarm_provider.SwarmProvider("host-0")
    host = provider.create("HostReady", {"host": "host-0"})

    assert provider.update(host, timeoutSeconds=5).state["timeoutSeconds"] == 5


def test_another_access_is_no_change_if_a_host_answers_by_it():
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1")
    host = provider.create("HostReady", {"host": "manager-0", "access": "192.0.2.1"})
    provider.machines.kill("manager-0")
    host.state["access"] = "192.0.2.2"

    assert provider.diff(host, access="192.0.2.3") == {}
    assert provider.find_drift(host, access="192.0.2.3") == {}


@pytest.mark.parametrize("before", ["192.0.2.1", None])
def test_an_update_fails_if_no_host_answers_by_the_new_access(before):
    """A state of an older program has noted none."""
    provider = swarm_provider.SwarmProvider("manager-0")
    host = provider.create("HostReady", {"host": "manager-0", "access": before})
    provider.machines.kill("manager-0")

    found = provider.find_drift(host, access="ssh -W %h:%p gaet")
    with pytest.raises(kit.ResourceError) as caught:
        provider.update(host, access="ssh -W %h:%p gaet")

    assert found == {"access": kit.Change(kit.ChangeKind.UPDATE)}
    assert str(caught.value) == (
        "Waited 180 s for a host to respond through the new access method 'ssh -W %h:%p "
        "gaet'; last seen: Host 'manager-0' cannot be reached over SSH: no answer. "
        "The previous access method is kept. "
        "Correct or revert 'access' or 'proxyCommand', then run 'up' again."
    )


def test_a_new_jump_host_has_time_to_boot():
    provider = swarm_provider.SwarmProvider("manager-0")
    host = provider.create("HostReady", {"host": "manager-0", "access": "192.0.2.1"})
    provider.machines.all["manager-0"].booted_at = virtual_time.get_time() + 60

    assert provider.update(host, access="192.0.2.2").state["access"] == "192.0.2.2"


def test_a_host_outside_the_swarm_stops_serving_before_it_is_deleted():
    provider = swarm_provider.SwarmProvider("host-0")
    host = provider.create("HostReady", {"host": "host-0", "drainSeconds": 10})

    provider.delete(host)

    leaving_since = provider.machines.all["host-0"].leaving_since
    assert leaving_since is not None
    assert virtual_time.get_time() > leaving_since + 10


def test_any_other_host_is_deleted_without_a_request():
    provider = swarm_provider.SwarmProvider("host-0")
    host = provider.create("HostReady", {"host": "host-0"})
    provider.machines.kill("host-0")

    provider.delete(host)

    assert provider.warnings == []
