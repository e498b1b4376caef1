"""`doctor` lists symptoms beneath their cause, and keeps the advice of unrelated problems."""

import asyncio
import dataclasses
import re
import subprocess

import pytest

from azure_swarm.engine_api import disk
from azure_swarm.operate.health import (
    causes,
    doctor,
    endpoints,
    inspection,
    outages,
    verdicts,
)
from azure_swarm.operate.health.observations import Host, HostReport
from azure_swarm.operate.messages import Finding
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.transport.hosts import CONNECT_SECONDS
from tests.doubles import virtual_time
from tests.doubles.fake_pulumi import open_stack
from tests.unit.operate import samples
from tests.unit.operate.health import test_inspection

_NO_ANSWER = endpoints.Answer("timed out", False, responded=False)
_ROLES = {"manager-0": "manager", "worker-0": "worker", "worker-1": "worker"}


def _make_spec(application, *constraints):
    spec = samples.make_spec(Constraints=list(constraints))
    return spec | {"Labels": {"com.docker.stack.namespace": application}}


def _make_tasks(service, spec, *states):
    return [
        samples.make_task(
            task_state,
            number,
            ID=f"{service}-{number}",
            ServiceID=f"id-{service}",
            NodeID="" if task_state == "pending" else "id-worker-1",
            Spec=spec["TaskTemplate"],
            Status={
                "State": task_state,
                "Err": "an error",
                "Timestamp": samples.format_time(3600 - 60 * number),
            },
        )
        for number, task_state in enumerate(states)
    ]


def _observe(storage_state, database_tasks, others=None, **changes):
    """Return a cluster whose database is on worker-0, and whose web service crashes."""
    database = _make_spec("shop")
    disk.follow(database)
    specs = {"shop_db": database, "shop_web": _make_spec("shop")}
    tasks = _make_tasks("shop_db", database, *database_tasks)
    tasks += _make_tasks("shop_web", specs["shop_web"], "failed", "failed", "failed")
    for name, (spec, states) in (others or {}).items():
        specs[name] = spec
        tasks += _make_tasks(name, spec, *states)

    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("worker-0", state=storage_state, Labels={disk.LABEL: "true"}),
        samples.make_node("worker-1"),
    ]
    services = [samples.make_service(spec, name) for name, spec in specs.items()]
    desired = state.DesiredSwarm(
        {name: {"role": role} for name, role in _ROLES.items()},
        specs,
        disk={"host": "worker-0", "sizeGib": 32},
    )
    return samples.make_observation(
        desired=desired,
        swarm=samples.make_swarm(nodes=nodes, services=services, tasks=tasks),
        answers={"shop_web:80": _NO_ANSWER},
        machines=list(_ROLES),
        **changes,
    )


def _observe_outage(others=None):
    hosts = [
        samples.make_host("manager-0"),
        Host("worker-0", error="No answer."),
        samples.make_host("worker-1"),
    ]
    return _observe("down", ["pending"], others, hosts=hosts)


def _summarize(observation):
    summary = {}
    for finding in doctor.examine(observation):
        summary[finding.what] = [symptom.what for symptom in finding.symptoms]
    return summary


def test_a_cause_also_takes_the_symptoms_of_its_symptoms():
    findings = [
        Finding("host", "", "", explains=["a"]),
        Finding("unrelated", "", "", about=["c"]),
        Finding("task", "", "", about=["a"], explains=["b"]),
        Finding("port", "", "", about=["b"]),
    ]

    cause, unrelated = causes.group(findings)

    assert [symptom.what for symptom in cause.symptoms] == ["task", "port"]
    assert (unrelated.what, unrelated.symptoms) == ("unrelated", ())


def test_the_text_has_one_command_and_then_the_symptoms():
    observation = _observe_outage()

    lines = doctor.make_text(observation, doctor.examine(observation)).splitlines()

    assert lines[0] == "1. Host worker-0 is unreachable."
    assert lines[2:-2] == [
        "   > ./azure-swarm recover",
        "   Symptoms:",
        "   - Node worker-0 is down: the managers do not hear from it.",
        "   - 1 task of service shop_db cannot be scheduled.",
        "   - Task shop_web.1 keeps restarting: it has failed 3 times.",
        "   - Service shop_db runs 0 of 1 task.",
        "   - Service shop_web runs 0 of 1 task.",
        "   - http://a/ (shop_web:80) does not respond: timed out.",
    ]


def test_symptoms_have_no_advice_in_json():
    observation = _observe_outage()

    report = doctor.make_report(observation, doctor.examine(observation))

    (finding,) = report["findings"]
    assert {tuple(symptom) for symptom in finding["symptoms"]} == {("what", "lines")}


def test_unrelated_problems_keep_their_own_advice():
    others = {
        "shop_gpu": (_make_spec("shop", "node.labels.gpu==true"), ["pending"]),
        "wiki_web": (_make_spec("wiki"), ["failed"] * 3),
    }

    assert list(_summarize(_observe_outage(others))) == [
        "Host worker-0 is unreachable.",
        "Task wiki_web.1 keeps restarting: it has failed 3 times.",
        "1 task of service shop_gpu cannot be scheduled.",
    ]


def test_an_interrupted_disk_move_is_a_symptom_of_the_host_that_it_left():
    observation = _observe_outage()
    _, old, new = observation.swarm.nodes
    disk.pause(observation.swarm.specs["shop_db"])
    old["Spec"]["Labels"] = {}
    new["Spec"]["Labels"] = {"storage": "true"}

    (symptoms,) = _summarize(observation).values()

    assert "Service shop_db is waiting for the data disk." in symptoms
    assert (
        "Drift of node worker-1 labels: expected none, found storage=true." in symptoms
    )


@pytest.mark.parametrize(
    ("former_hosts", "command"),
    [([], "./azure-swarm up --keep-images"), (["worker-1"], "./azure-swarm recover")],
)
def test_an_interrupted_failover_is_finished_by_recover(former_hosts, command):
    observation = _observe("ready", [])
    observation.desired.disk[disk.FORMER_HOSTS] = former_hosts
    disk.pause(observation.swarm.specs["shop_db"])

    assert [finding.command for finding in doctor.examine(observation)] == [command]


@pytest.mark.parametrize(("used", "findings"), [(1.0, 1), (0.9, 3)])
def test_only_a_full_data_disk_explains_failing_services(used, findings):
    report = HostReport(disks={disk.FOLDER: used})
    hosts = [samples.make_host(name, report=report) for name in _ROLES]

    summary = _summarize(_observe("ready", ["failed"] * 3, hosts=hosts))

    # A mere risk comes after the causes of an outage.
    assert list(summary)[-1] == f"The data disk is {used:.0%} full."
    assert len(summary) == findings


@pytest.mark.parametrize(
    ("answer", "command"),
    [
        (endpoints.Answer("200", True), "./azure-swarm status"),
        (_NO_ANSWER, "./azure-swarm recover --host manager-0"),
    ],
)
def test_hosts_that_still_serve_are_not_restarted(answer, command):
    observation = samples.make_observation(
        hosts=[Host("manager-0", error="No answer.")],
        machines=["manager-0"],
        swarm=None,
        answers={"shop_web:80": answer},
    )

    assert [finding.command for finding in doctor.examine(observation)] == [command]


@pytest.mark.parametrize(
    ("node_state", "command", "restarted"),
    [
        ("down", "./azure-swarm recover", ["worker-0"]),
        ("ready", "./azure-swarm recover --host worker-0", []),
    ],
)
def test_doctor_names_a_host_that_recover_restarts_only_by_name(
    node_state, command, restarted
):
    observation = _observe(node_state, ["running"], hosts=_observe_outage().hosts)

    survey = outages.make_survey(observation)

    assert [one.command for one in doctor.check_connections(observation)] == [command]
    assert survey.list_revivable("") == restarted
    assert survey.list_revivable("worker-0") == ["worker-0"]


def test_the_only_manager_explains_a_failing_url_although_the_swarm_is_unknown():
    observation = samples.make_observation(
        hosts=[Host("manager-0")],
        desired=state.DesiredSwarm(
            {"manager-0": {"role": "manager"}}, {"shop_web": samples.make_spec()}
        ),
        machines=["jump", "manager-0"],
        stopped=["manager-0"],
        is_skipped=True,
        swarm=None,
        answers={"shop_web:80": _NO_ANSWER},
    )

    assert list(_summarize(observation)) == ["Machine manager-0 is stopped."]
    assert verdicts.make(observation).headline == "Down: machine manager-0 is stopped"


def test_a_host_whose_report_failed_is_not_restarted():
    hosts = [samples.make_host("manager-0", report=None, error="No sudo.")]
    observation = samples.make_observation(hosts=hosts, machines=["manager-0"])

    assert _summarize(observation) == {"Host manager-0 could not be checked.": []}


def test_a_hanging_engine_costs_one_timeout(monkeypatch):
    machines = test_inspection.make_machines()
    request = test_inspection._Engine.request
    durations = []

    async def hang_on_the_worker(engine, *arguments, **options):
        if engine._machine.name == "worker-0":
            await asyncio.Event().wait()
        return await request(engine, *arguments, **options)

    async def measure(work):
        started = asyncio.get_running_loop().time()
        observation = await work(machines)
        durations.append(asyncio.get_running_loop().time() - started)
        return observation

    monkeypatch.setattr(test_inspection._Engine, "request", hang_on_the_worker)
    stack = open_stack(
        test_inspection.make_deployed(),
        connect=lambda _access, work: virtual_time.run(measure(work)),
    )

    first, *_ = doctor.examine(inspection.observe(stack))

    assert first.what == "The engine of host worker-0 does not respond."
    assert sum(durations) == pytest.approx(CONNECT_SECONDS, abs=1)


def test_unused_copies_are_measured_and_removed_by_the_printed_command(tmp_path):
    kept = {"data", "mounted.20260102030405", "pr-1_data", "bound", "lost+found"}
    for name in (*kept, "data.20260102030405", "renamed"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "rows").write_bytes(b"x" * 2**21)

    def run_locally(command):
        command = command.replace(disk.FOLDER, str(tmp_path))
        command = command.replace("sudo -n ", "").replace("sudo ", "")
        return subprocess.check_output(["sh", "-c", command], text=True)

    class Hosts:
        async def run(self, _host, command, *, seconds):
            return run_locally(command)

        async def engine(self, _host):
            return self

        async def request(self, _method, _path, **_options):
            return [*observation.swarm.services, preview]

    mounts = [
        {"Type": "volume", "Source": "pr-1_data"},
        {"Type": "bind", "Source": f"{disk.FOLDER}/bound/sub"},
    ]
    preview = {"Spec": {"TaskTemplate": {"ContainerSpec": {"Mounts": mounts}}}}
    observation = _observe("ready", ["running"])
    container = observation.swarm.specs["shop_db"]["TaskTemplate"]["ContainerSpec"]
    container["Mounts"] = [{"Type": "volume", "Source": "mounted.20260102030405"}]
    observation.desired.disk["services"] = {"shop_missing": ["data"]}

    copies = asyncio.run(inspection._measure_copies(Hosts(), observation))
    text = doctor.make_text(dataclasses.replace(observation, copies=copies), [])
    run_locally(
        " && ".join(re.findall("./azure-swarm ssh --host worker-0 --cmd '(.*)'", text))
    )

    assert "   data.20260102030405: 2.0 MiB\n" in text
    assert {path.name for path in tmp_path.iterdir()} == kept
    assert asyncio.run(inspection._measure_copies(Hosts(), observation)) == {}
