"""`fit` says what services need, and which workers are enough for that."""

import dataclasses
import json
import random
import time
import urllib.parse

import pytest

from azure_swarm import hints, operate
from azure_swarm.arm import catalogue
from azure_swarm.cli.commands import fit
from azure_swarm.components.host import plans
from azure_swarm.operate import settings_files
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from tests import checkout
from tests.doubles.fake_pulumi import AZURE, open_stack
from tests.unit.operate import samples
from tests.unit.operate.health import test_inspection
from tests.unit.operate.hosts import test_power

pytestmark = pytest.mark.slow

GIB = 2**30
MIB = 2**20
DAY = 86_400
ON_WORKERS = ["node.role == worker"]
D2 = "Standard_D2as_v5"
D4 = "Standard_D4as_v5"
B2 = "Standard_B2als_v2"
PRICES = settings_files.read_prices()
EXAMPLE = """\
WORKERS, WITH DISKS   USD A MONTH   (20 tasks of 0.36 vCPUs and 1.4 GiB, and 15% more; one host may be lost)
9 x Standard_D4as_v5         1222   today
6 x Standard_D2as_v5          438   the cheapest
4 x Standard_D4as_v5          543
"""


@dataclasses.dataclass
class Stack:
    """A deployed stack. It also stands in for its hosts and their engines."""

    managers: int = 3
    workers: int = 9
    size: str = D4
    manager_size: str = D2
    zones: tuple = ()
    host_sizes: dict = dataclasses.field(default_factory=dict)
    node_specs: dict = dataclasses.field(default_factory=dict)
    services: list = dataclasses.field(default_factory=list)
    lines: list = dataclasses.field(default_factory=list)
    history: dict | None = None
    """By service, what Prometheus answers to the three queries."""
    silent: str = ""

    def add(self, name, replicas=1, *, use=None, reserves=None, spec=None, **placement):
        """Add a service. `use` and `reserves` are processors and GiB."""
        whole = {**samples.make_spec(replicas, **placement), **(spec or {})}
        if reserves:
            whole["TaskTemplate"]["Resources"] = {"Reservations": convert(*reserves)}
        self.services.append(samples.make_service(whole, name))
        if use:
            self.lines.append(
                f"id {name} {2 * DAY} {use[0] * 2 * DAY} 1 {use[1] * GIB:.0f} "
                "1970-01-01 01:00:00 +0100 CET\n"
            )
        return whole

    @property
    def plan(self):
        return plans.make_plan(self.managers, self.workers, zones=self.zones)

    async def engine(self, _host):
        return self

    async def request(self, method, path, **_):
        assert method == "GET"
        nodes = [
            samples.make_node(
                host.name, host.role, **self.node_specs.get(host.name, {})
            )
            for host in self.plan
        ]
        status = {"State": "running", "ContainerStatus": {"ContainerID": "c1"}}
        task = samples.make_task(ServiceID="id-monitoring_prometheus", Status=status)
        membership = {
            "ControlAvailable": True,
            "LocalNodeState": "active",
            "NodeID": "id-manager-0",
            "Cluster": {"ID": "swarm"},
        }
        return {
            "/containers/json": [],
            "/configs": [],
            "/info": {"Swarm": membership},
            "/nodes": nodes,
            "/services": self.services,
            "/tasks": [task],
        }[path]

    async def run(self, host, command, **_):
        if host == self.silent:
            raise HostUnreachable(f"Host '{host}' does not answer.")
        if command.startswith("sh -c"):
            return "".join(self.lines) if host == "manager-0" else ""
        if self.history is None:
            raise kit.ResourceError("wget: server returned error.")
        query = urllib.parse.unquote(command)
        index = ["quantile_over" in query, "memory" in query, True].index(True)
        result = [
            {"metric": {"service": name}, "value": [0, str(values[index])]}
            for name, values in self.history.items()
            if name in query
        ]
        return json.dumps({"data": {"result": result}})

    def list_resources(self):
        disk = {"diskSizeGB": 64, "managedDisk": {"storageAccountType": "Premium_LRS"}}
        for host in self.plan:
            size = self.size if host.role == "worker" else self.manager_size
            machine = {
                "hardwareProfile": {"vmSize": self.host_sizes.get(host.name, size)},
                "storageProfile": {"osDisk": disk},
                "zones": [host.zone] if host.zone else None,
            }
            node = {"host": host.name, "role": host.role}
            urn = f"urn::{host.name}"
            yield {"type": catalogue.MACHINE, "urn": urn, "inputs": machine}
            yield {"type": "swarm:index:SwarmNode", "urn": urn, "inputs": node}


def convert(cpus, gib):
    return {"NanoCPUs": round(cpus * 1e9), "MemoryBytes": round(gib * GIB)}


def publish(port, mode="host"):
    return {"EndpointSpec": {"Ports": [{"PublishedPort": port, "PublishMode": mode}]}}


@pytest.fixture
def run(monkeypatch, capsys):
    """Return a function that runs the command, and returns its exit code and output."""

    def run_fit(stack, as_json=False, **changes):
        settings = {
            "workers": str(stack.workers),
            "workerSize": stack.size,
            "hostSizes": stack.host_sizes,
            "zones": list(stack.zones),
            **changes,
        }
        monkeypatch.setattr(settings_files, "read_all", lambda *_: settings)
        monkeypatch.setattr(settings_files, "read_prices", lambda _: PRICES)
        pulumi = test_inspection.make_deployed(resources=list(stack.list_resources()))
        code = fit.run(
            open_stack(pulumi, AZURE, test_inspection.connect_to(stack)), as_json
        )
        assert (pulumi.commands, pulumi.exports) == ([], [True])
        return code, capsys.readouterr().out

    return run_fit


@pytest.fixture
def ask(run):
    """Return a function that returns the command's JSON."""
    return lambda stack: json.loads(run(stack, as_json=True)[1])


def make_example(**changes):
    stack = Stack(**changes)
    stack.add("shop_web", 20, use=(0.36, 1.4), Constraints=ON_WORKERS)
    return stack


def test_nine_machines_become_four_or_six_smaller_ones(run):
    code, text = run(make_example())

    assert code == 0
    assert EXAMPLE in text
    assert 'reservations: {cpus: "0.414", memory: 1656M}' in text
    assert text.endswith(
        "  ./azure-swarm pulumi config set workers 6 -s dev --cloud azure\n"
        "  ./azure-swarm pulumi config set workerSize Standard_D2as_v5 -s dev --cloud azure\n"
        "  ./azure-swarm up --cloud azure\n"
    )


def test_the_manual_shows_what_the_command_prints(run, monkeypatch):
    monkeypatch.setenv(hints.VARIABLE, json.dumps({"program": hints.SCRIPT}))
    _, text = run(make_example())

    assert text in (checkout.ROOT / "docs/sizing.md").read_text()


def test_who_has_followed_the_advice_gets_no_other(run):
    stack = Stack(workers=6, size=D2)
    pasted = (0.414, 1656 / 1024)
    stack.add("shop_web", 20, use=(0.36, 1.4), reserves=pasted, Constraints=ON_WORKERS)

    _, text = run(stack)

    assert "438   today, and the cheapest\n\n" in text
    assert text.endswith("The settings already have the cheapest workers.\n")


def test_a_lost_zone_takes_more_workers_than_a_lost_host(ask):
    report = ask(make_example(zones=("1", "2", "3")))

    assert report["mayLose"] == "host or zone"
    assert report["sameSize"]["workers"] == {D4: 5}
    assert report["cheapest"]["workers"] == {D2: 8}


def test_a_single_zone_is_never_lost(ask):
    assert ask(make_example(zones=("2",)))["cheapest"]["workers"] == {D2: 6}


def test_too_few_workers_today_are_named(run):
    _, text = run(make_example(workers=3))

    assert (
        "The current hosts do not have enough capacity: no host has capacity for a "
        "task of shop_web"
    ) in text


def test_tasks_are_spread_and_not_packed(ask):
    """Packed, two hosts hold all. Spread, the small tasks leave no host to the large."""
    stack = Stack()
    stack.add("small", 4, reserves=(1, 0), Constraints=ON_WORKERS)
    stack.add("large", 1, reserves=(3.5, 0), Constraints=ON_WORKERS)

    assert ask(stack)["sameSize"]["workers"] == {D4: 6}


def test_a_need_is_the_larger_of_reservation_and_use_but_never_above_the_limit(ask):
    stack = Stack()
    stack.add("mixed", use=(1, 0.1), reserves=(0.5, 1))
    limited = stack.add("limited", use=(0.5, 1))
    limited["TaskTemplate"]["Resources"] = {"Limits": convert(0.5, 1)}

    assert {item["name"]: item["need"] for item in ask(stack)["services"]} == {
        "mixed": {"cpus": 1.15, "memoryBytes": GIB},
        "limited": {"cpus": 0.5, "memoryBytes": GIB},
    }


SCHEDULED = {"swarm.cronjob.enable": "true", "swarm.cronjob.replicas": "2"}


@pytest.mark.parametrize(
    ("spec", "tasks"),
    [
        ({"Labels": {"azure-swarm.replicas": "2-20"}}, [20]),
        ({"Mode": {"Replicated": {"Replicas": 0}}}, []),
        ({"Mode": {"ReplicatedJob": {"MaxConcurrent": 3, "TotalCompletions": 9}}}, [3]),
        ({"Mode": {"ReplicatedJob": {"MaxConcurrent": 0}}, "Labels": SCHEDULED}, [2]),
        ({"Mode": {"Global": {}}}, [12]),
        ({"Mode": {"GlobalJob": {}}}, [12]),
    ],
)
def test_a_service_counts_with_the_most_tasks_that_it_may_have(ask, spec, tasks):
    stack = Stack()
    stack.add("service", 2, spec=spec)

    assert [service["tasks"] for service in ask(stack)["services"]] == tasks


@pytest.mark.parametrize(
    ("rules", "workers"),
    [({}, 2), ({"MaxReplicas": 2}, 3), ({"spec": publish(80)}, 5)],
)
def test_tasks_that_cannot_share_a_host_take_more_workers(ask, rules, workers):
    stack = Stack()
    stack.add("web", 4, Constraints=ON_WORKERS, **rules)

    assert ask(stack)["sameSize"]["workers"] == {D4: workers}


def test_two_services_cannot_share_a_port_of_a_host(ask):
    stack = Stack()
    stack.add("one", 2, spec=publish(53), Constraints=ON_WORKERS)
    stack.add("other", 2, spec=publish(53), Constraints=ON_WORKERS)

    assert ask(stack)["sameSize"]["workers"] == {D4: 5}


def test_a_global_service_takes_room_on_every_host(ask):
    stack = make_example()
    stack.add("agent", reserves=(1.2, 0), spec={"Mode": {"Global": {}}})

    assert ask(stack)["sameSize"]["workers"] == {D4: 5}


def test_a_preference_crowds_the_only_host_with_a_label(ask):
    stack = Stack(size=B2, node_specs={"worker-0": {"Labels": {"rack": "a"}}})
    spread = [{"Spread": {"SpreadDescriptor": "node.labels.rack"}}]
    stack.add("web", 8, reserves=(0.2, 0), Constraints=ON_WORKERS, Preferences=spread)

    assert (
        "worker-0 needs more than the baseline CPU performance of its burstable size"
        in ask(stack)["today"]["shortage"]
    )


def test_b_sizes_count_with_their_base_speed(ask):
    stack = Stack(size=B2)
    stack.add("web", 6, reserves=(0.3, 0), Constraints=ON_WORKERS)

    assert ask(stack)["sameSize"]["workers"] == {B2: 4}


def test_the_system_keeps_some_memory(ask):
    stack = Stack(size="Standard_B2ats_v2")
    stack.add("web", 3, reserves=(0, 0.3), Constraints=ON_WORKERS)

    assert ask(stack)["sameSize"]["workers"] == {"Standard_B2ats_v2": 4}


@pytest.mark.parametrize(("order", "size"), [("stop-first", "2"), ("start-first", "4")])
def test_a_start_first_update_needs_room_for_one_more_task(ask, order, size):
    stack = Stack()
    spec = {"Mode": {"Global": {}}, "UpdateConfig": {"Order": order}}
    stack.add("edge", reserves=(1.5, 0), spec=spec, Constraints=ON_WORKERS)

    assert ask(stack)["cheapest"]["workers"] == {f"Standard_D{size}ls_v5": 2}


def test_the_storage_host_stays_and_its_service_is_lost_with_it(ask):
    stack = Stack(node_specs={"worker-3": {"Labels": {"storage": "true"}}})
    stack.add("db", reserves=(0, 10), Constraints=["node.labels.storage == true"])

    report = ask(stack)

    assert report["cheapest"]["workers"] == {"Standard_E2as_v5": 4}
    assert "Pinned to worker-3, and down if that host fails: db." in report["notes"]
    assert "worker-3 cannot be removed, since storageHost" in report["notes"][-1]


def test_a_drained_worker_takes_no_tasks(ask):
    stack = make_example(node_specs={"worker-0": {"Availability": "drain"}})

    assert ask(stack)["sameSize"]["workers"] == {D4: 5}


def test_managers_carry_their_share(ask):
    stack = Stack()
    stack.add("web", 20, use=(0.36, 1.4))

    assert ask(stack)["cheapest"]["workers"] == {D2: 3}


def test_small_managers_are_spared_and_do_not_call_for_many_workers(ask):
    stack = Stack(manager_size=B2)
    stack.add("web", 20, use=(0.36, 1.4))

    report = ask(stack)

    assert report["cheapest"]["workers"] == {D2: 6}
    assert report["cheapest"]["sparesManagers"]
    assert "Add the constraint node.role == worker" in report["notes"][-1]


def test_a_stack_without_workers_may_need_none(run):
    stack = Stack(workers=0)
    stack.add("web", 2, use=(0.1, 0.1))

    _, text = run(stack)

    assert "none                            0   today, and the cheapest" in text
    assert "The stack has no workers: its managers run the services." in text


@pytest.mark.parametrize(("spec", "workers"), [({}, 1), (publish(80, "ingress"), 2)])
def test_requests_need_a_second_worker(ask, spec, workers):
    stack = Stack(managers=1, workers=0)
    stack.add("web", 2, use=(0.1, 0.1), spec=spec)

    report = ask(stack)

    assert report["settings"] == {"workers": workers, "workerSize": "Standard_B2ats_v2"}
    assert "While the only manager is down" in report["notes"][1]


@pytest.mark.parametrize(
    ("service", "reason"),
    [
        ({"reserves": (0, 300)}, "no host has capacity for a task of web"),
        (
            {"use": (3, 0), "Constraints": ["node.role == manager"]},
            "no host has capacity for a task of web",
        ),
        ({"Constraints": ["node.labels.a == b"]}, "leave a task of web without a host"),
    ],
)
def test_if_nothing_fits_the_service_is_named(run, service, reason):
    stack = Stack()
    stack.add("web", **service)

    code, text = run(stack)

    assert code == 1
    assert "More workers would not help. Even with 12 x Standard_E32as_v5, " in text
    assert reason in text.splitlines()[-1]
    assert "./azure-swarm up" not in text


def test_a_size_without_a_price_is_still_counted(run):
    _, text = run(make_example(size="Standard_D4s_v7"))

    assert "4 x Standard_D4s_v7       unknown\n" in text
    assert "6 x Standard_D2as_v5          438   the cheapest" in text
    assert (
        "The built-in price list has no price for Standard_D4s_v7 or its disk." in text
    )


def test_arm_workers_get_no_other_processors(ask):
    report = ask(make_example(size="Standard_D2pls_v5"))

    assert report["cheapest"]["workers"] == {"Standard_D2pls_v5": 11}
    assert "Only Standard_D2pls_v5 was tried" in report["notes"][1]


def test_workers_with_gpus_keep_their_size(ask):
    stack = make_example()
    gpu = {"DiscreteResourceSpec": {"Kind": "gpu", "Value": 1}}
    template = stack.services[0]["Spec"]["TaskTemplate"]
    template["Resources"] = {"Reservations": {"GenericResources": [gpu]}}

    assert ask(stack)["cheapest"]["workers"] == {D4: 4}


def test_workers_of_several_sizes_are_priced_one_by_one(run):
    _, text = run(make_example(host_sizes={"worker-8": D2}))

    assert f"8 x {D4} + 1 x {D2}   1159   today" in text
    assert "Remove the workers from hostSizes" in text


def test_the_history_of_prometheus_comes_before_that_of_the_tasks(ask):
    stack = Stack(history={"old": (0.5, GIB, 14 * DAY)})
    stack.add("monitoring_prometheus")
    stack.add("new", use=(0.1, 2))
    stack.add("old", use=(0.1, 2))

    _, new, old = (service["use"] for service in ask(stack)["services"])

    assert list(new.values()) == [0.1, 2 * GIB, 2 * DAY, "tasks"]
    assert list(old.values()) == [0.5, GIB, 14 * DAY, "monitoring"]


def test_what_cannot_be_measured_is_said(ask):
    stack = make_example(silent="worker-1")
    stack.add("monitoring_prometheus")

    assert ask(stack)["notes"][:3] == [
        "The tasks on worker-1 are not measured: Host 'worker-1' does not answer.",
        "The usage history could not be read from Prometheus: wget: server returned error.",
        "Not measured, so only reservations count: monitoring_prometheus.",
    ]


def test_zones_that_are_no_list_are_refused(run):
    with pytest.raises(operate.ToolError, match="zones must be a list; got '1,2'"):
        run(make_example(), zones="1,2")


def test_a_stack_must_be_deployed():
    with pytest.raises(
        operate.ToolError, match=r"not deployed in the sandbox: '\./azure-swarm up'"
    ):
        fit.run(open_stack(test_inspection.make_deployed({}, [])))


def test_a_stack_must_be_awake(monkeypatch):
    test_power.replace_switch(monkeypatch).stopped = {"manager-0"}

    with pytest.raises(
        operate.ToolError, match=r"manager-0 is stopped\. Run './azure-swarm recover'"
    ):
        fit.run(open_stack(test_power.make_stack()))


def test_a_thousand_services_take_seconds(ask):
    chance = random.Random(1)
    stack = Stack(workers=200)
    for number in range(1000):
        use = (chance.expovariate(10), chance.expovariate(3))
        spec = {"UpdateConfig": {"Order": "start-first"}}
        stack.add(f"service{number}", chance.randint(1, 5), use=use, spec=spec)
    started = time.process_time()

    report = ask(stack)

    assert time.process_time() - started < 30
    assert report["cheapest"]["month"] < report["today"]["month"]
