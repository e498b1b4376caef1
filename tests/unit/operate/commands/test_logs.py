"""`logs` with hosts that fail. tests/sandbox/test_logs.py checks the same formats on a real host."""

import asyncio
import contextlib
import dataclasses
import datetime
import decimal
import json
import re
import shlex
import tracemalloc

import pytest

from azure_swarm import operate
from azure_swarm.cli.commands import logs
from azure_swarm.operate.logs import entries, host_logs, prefixes
from azure_swarm.providers.swarm.transport.hosts import EngineError, HostUnreachable
from tests.doubles import virtual_time
from tests.doubles.fake_pulumi import open_stack
from tests.unit.operate.commands import test_sessions

START = datetime.datetime(2026, 12, 23, 10, tzinfo=datetime.UTC)
TASK = "shop_web.1.0123456789abcdefghijklmno"
HOSTS = ("manager-0", "manager-1", "worker-0")


@dataclasses.dataclass
class Container:
    """A container's output by the seconds after `START`, and how reading it fails."""

    lines: dict[int, bytes]
    state: str = "running"
    has_tty: bool = False
    stalls: bool = False
    error: EngineError | None = None

    def encode(self, second):
        time = entries.format_time(START + datetime.timedelta(seconds=second))
        message = f"{time} ".encode() + self.lines[second]
        header = b"" if self.has_tty else b"\1\0\0\0" + len(message).to_bytes(4, "big")
        return header + message


class Host:
    """A host and its engine. `state` is up, down, frozen or 'without Docker'."""

    def __init__(self, name, swarm):
        self.name = name
        self.state = "up"
        self.containers = {}
        self.journal = {}
        self.requests = {}
        self._swarm = swarm

    async def reach(self):
        if self.state == "frozen":
            await asyncio.Event().wait()
        if self.state != "up":
            raise HostUnreachable(f"Host '{self.name}' is {self.state}.")

    async def request(self, method, path, *, query=None):
        await self.reach()
        if path != "/containers/json":
            if not self._swarm.has_quorum:
                await asyncio.Event().wait()
            if path == "/info":
                swarm = {
                    "LocalNodeState": "active",
                    "NodeID": "1",
                    "Cluster": {"ID": "1"},
                }
                return {"Swarm": swarm}
            return [{"Spec": {"Name": name}} for name in self._swarm.services]
        (pattern,) = json.loads(query["filters"])["name"]
        return [
            {"Names": [f"/{name}"], "State": container.state}
            for name, container in self.containers.items()
            if re.search(pattern, name)
        ]

    async def stream(self, path, *, query):
        container = self.containers[path.split("/")[2]]
        if container.error:
            raise container.error
        since = decimal.Decimal(query.get("since", 0)) - int(START.timestamp())
        until = decimal.Decimal(query.get("until", 10**12)) - int(START.timestamp())
        sent = set(list(container.lines)[: -int(query.get("tail", 10**9))])
        while True:
            await self.reach()
            for second in sorted(container.lines.keys() - sent):
                sent.add(second)
                data = container.encode(second) if since <= second <= until else b""
                # The network cuts a stream anywhere.
                for start in range(0, len(data), 7):
                    yield data[start : start + 7]
            if container.stalls:
                await asyncio.Event().wait()
            if "follow" not in query or container.state != "running":
                return
            await asyncio.sleep(0.1)


class Swarm:
    """The `Hosts` of a stack."""

    def __init__(self):
        self.hosts = {name: Host(name, self) for name in HOSTS}
        self.services = ["shop_web"]
        self.has_quorum = True

    async def engine(self, name):
        if self.hosts[name].state == "down":
            await self.hosts[name].reach()
        return self.hosts[name]

    async def stream(self, name, command):
        host = await self.engine(name)
        if host.state == "frozen":
            await host.reach()
        journal = host.requests if "--namespace requests" in command else host.journal
        for container, lines in journal.items():
            if "--output json" not in command:
                yield f"{container}\n".encode()
            elif container not in command and _matches(command, container):
                for second, text in lines.items():
                    record = {
                        "__REALTIME_TIMESTAMP": f"{int(START.timestamp()) + second}000000",
                        "SYSLOG_IDENTIFIER": container,
                        "MESSAGE": text,
                    }
                    yield f"{json.dumps(record)}\n\n".encode()


def _matches(command, container):
    pattern = shlex.split(command.partition("grep -E ")[2].partition(" | ")[0])[0]
    return re.search(pattern, container)


@pytest.fixture
def swarm():
    """Three hosts, two of which have a task."""
    made = Swarm()
    made.hosts["manager-1"].containers["shop_web.2.b"] = Container(
        {2: b"b\n", 3: b"c\n"}
    )
    made.hosts["worker-0"].containers[TASK] = Container({1: b"a\n", 4: b"d\n"})
    return made


def run(
    swarm, service="web", *, since="", tail="", as_json=False, story=None, **options
):
    """Run the command. With a story, follow the logs, and press Ctrl-C at its end."""

    async def follow(work):
        following = asyncio.ensure_future(work(swarm))
        for step in [*story, lambda: None]:
            await asyncio.wait([following], timeout=60)
            step()
        if following.cancel():
            await asyncio.wait([following])
        else:
            following.result()

    def connect(_access, work):
        if story is None:
            return virtual_time.run(asyncio.wait_for(work(swarm), 60))
        virtual_time.run(follow(work))
        raise KeyboardInterrupt

    stack = open_stack(test_sessions.make_stack(), connect=connect)
    return logs.run(
        stack, service.split(), since, story is not None, as_json, tail, **options
    )


def read_texts(output):
    return [line.partition(" | ")[2] for line in output.split("\n")[:-1]]


def test_lines_of_all_hosts_are_merged_by_time(swarm, capsys):
    assert run(swarm) == 0

    out, err = capsys.readouterr()
    assert out.startswith("2026-12-23T10:00:01Z web.1 | a\n")
    assert (read_texts(out), err) == (["a", "b", "c", "d"], "")


@pytest.fixture
def busy(swarm):
    """The swarm with a new service, a proxy and a preview environment."""
    containers = swarm.hosts["worker-0"].containers
    containers["shop_worker.1.w"] = Container({5: b"job\n"})
    containers["pr-12_web.1.p"] = Container({6: b"preview\n"})
    containers["sites_proxy.x7k2.s"] = Container({8: b"GET 8\n", 9: b"GET 9\n"})
    swarm.services += ["shop_worker", "pr-12_web", "sites_proxy"]
    return swarm


def test_without_a_service_all_services_of_the_applications_are_merged(busy, capsys):
    busy.hosts["manager-1"].journal["shop_removed.1.r"] = {0: "gone"}

    assert run(busy, "") == 0

    assert read_texts(capsys.readouterr().out) == ["gone", *"abcd", "job"]


def test_several_services_are_merged(busy, capsys):
    run(busy, "worker pr-12_web shop_worker")

    assert read_texts(capsys.readouterr().out) == ["job", "preview"]


def test_a_service_without_logs_does_not_fail_the_logs_of_all(busy, capsys):
    busy.hosts["worker-0"].containers["shop_worker.1.w"].error = EngineError(501, "no")

    assert run(busy, "") == 0

    out, err = capsys.readouterr()
    assert read_texts(out) == list("abcd")
    assert err == "The log driver of shop_worker keeps no logs on host 'worker-0'.\n"


@pytest.mark.parametrize(
    ("options", "line"),
    [
        ({}, "2026-12-23T10:00:04Z web.1         | d"),
        ({"no_log_prefix": True}, "d"),
        (
            {"timestamps": True},
            "2026-12-23T10:00:04.000000000Z shop_web.1.0123456789ab@worker-0    | d",
        ),
    ],
)
def test_the_prefix_is_short_by_default(busy, capsys, options, line):
    run(busy, "web shop_worker", tail="2", **options)

    assert capsys.readouterr().out.splitlines()[0] == line


def test_the_task_of_a_global_service_is_named_after_its_host():
    lines = prefixes.ShortLines(["sites_proxy"], [])
    time = entries.format_time(START)

    line = lines.make(entries.Entry(time, "sites_proxy.x7k2.s", "worker-0-3fa9c1", "a"))

    assert line == "2026-12-23T10:00:00Z sites_proxy.worker-0 | a"


def test_the_request_log_has_the_lines_that_docker_has_dropped(busy, capsys):
    requests = {"sites_proxy.x7k2.s": {7: "GET 7", 8: "GET 8"}}
    busy.hosts["worker-0"].requests = {"sites_proxy.x7k2.o": {1: "GET 1"}, **requests}

    run(busy, "sites_proxy")

    assert read_texts(capsys.readouterr().out) == ["GET 1", "GET 7", "GET 8", "GET 9"]


@pytest.mark.parametrize(
    ("options", "texts"),
    [
        ({"until": "2026-12-23T10:00:02Z"}, "ab"),
        ({"until": "2026-12-23T10:00:02Z", "tail": "1"}, "b"),
        ({"since": "2026-12-23T10:00:02Z", "until": "2026-12-23T10:00:03Z"}, "bc"),
        ({"since": "9999w", "until": "2026-12-23T10:00:01Z"}, "a"),
        ({"until": "36500d"}, ""),
    ],
)
def test_until_ends_the_window_before_the_tail_is_taken(swarm, capsys, options, texts):
    swarm.hosts["worker-0"].journal["shop_web.1.old"] = {9: "too new"}

    run(swarm, **options)

    assert read_texts(capsys.readouterr().out) == list(texts)


def test_a_window_that_ends_before_it_begins_is_refused(swarm):
    with pytest.raises(
        operate.ToolError, match=r"^--until must be a later time than 1h; got '1d'"
    ):
        run(swarm, since="1h", until="1d")


def test_following_ends_at_a_past_until(swarm, capsys):
    def add_line():
        swarm.hosts["worker-0"].containers[TASK].lines[0] = b"late\n"

    run(swarm, until="2026-12-23T10:00:01Z", story=[add_line])

    assert read_texts(capsys.readouterr().out) == ["a"]


def test_json_names_time_task_and_host(swarm, capsys):
    swarm.hosts["worker-0"].containers[TASK].lines[4] = b'a | "b"\n'

    run(swarm, tail="1", as_json=True)

    assert json.loads(capsys.readouterr().out) == {
        "time": "2026-12-23T10:00:04.000000000Z",
        "task": "shop_web.1.0123456789ab",
        "host": "worker-0",
        "text": 'a | "b"',
    }


@pytest.mark.parametrize(
    ("tail", "texts"), [("0", ""), ("3", "bcd"), ("9", "abcd"), ("all", "abcd")]
)
def test_the_tail_counts_the_lines_of_all_tasks_together(swarm, capsys, tail, texts):
    run(swarm, tail=tail)

    assert read_texts(capsys.readouterr().out) == list(texts)


@pytest.mark.parametrize(
    ("since", "texts"),
    [
        ("2026-12-23T10:00:03Z", "cd"),
        ("2026-12-23T10:00:02.000001000", "cd"),
        ("2026-12-23T12:00:04+02:00", "d"),
        ("2026-12-23", "abcd"),
        ("2026-12-24+23:00", "abcd"),
        ("2026-12-23-11:00", ""),
        (f"{START.timestamp() + 3.5}", "d"),
        ("876000h30m1.5s", "abcd"),
    ],
)
def test_since_takes_dockers_notations(swarm, capsys, since, texts):
    swarm.hosts["worker-0"].journal["shop_web.1.old"] = {-(10**6): "too old"}

    run(swarm, since=since)

    printed = read_texts(capsys.readouterr().out)
    assert printed == ["too old"] * since.endswith("s") + list(texts)


@pytest.mark.parametrize("since", ["yesterday", "-5m", "2y", "2026-13-45", "1.2.3s"])
def test_an_invalid_time_is_refused(swarm, since):
    with pytest.raises(
        operate.ToolError, match=f"^--since must be .*; got '{since}'.$"
    ):
        run(swarm, since=since)


@pytest.mark.parametrize("tail", ["-1", "ten", "1.5", "²"])
def test_an_invalid_tail_is_refused(swarm, tail):
    with pytest.raises(operate.ToolError, match=f"^--tail must be .*; got '{tail}'.$"):
        run(swarm, tail=tail)


@pytest.mark.parametrize("has_tty", [False, True])
def test_any_bytes_are_shown(swarm, capsys, has_tty):
    lines = [b"\xff\x01\n", b"10%\r50%\n", b"\n", b"x" * 16_384, b"rest\n", b"no end"]
    container = Container(dict(enumerate(lines, 5)), has_tty=has_tty)
    swarm.hosts["worker-0"].containers[TASK] = container

    run(swarm, tail="6")

    texts = ["\ufffd\x01", "10%\r50%", "", "x" * 16_384, "rest", "no end"]
    assert read_texts(capsys.readouterr().out) == texts


@pytest.mark.parametrize(
    ("state", "cause"),
    [("down", "Host 'manager-1' is down."), ("frozen", "It sent nothing for 15 s.")],
)
def test_a_host_that_does_not_respond_is_named(swarm, capsys, state, cause):
    swarm.hosts["manager-1"].state = state

    assert run(swarm) == 1

    out, err = capsys.readouterr()
    assert read_texts(out) == ["a", "d"]
    assert err == f"Logs from host 'manager-1' are missing: {cause}\n"


def test_streams_that_stop_midway_share_one_deadline_and_keep_their_lines(
    swarm, capsys
):
    swarm.hosts["manager-1"].containers["shop_web.2.b"].stalls = True
    swarm.hosts["manager-1"].journal["shop_web.2.b"] = {2: "b", 3: "c"}
    swarm.hosts["worker-0"].containers[TASK].stalls = True
    start = virtual_time.get_time()

    assert run(swarm) == 1

    out, err = capsys.readouterr()
    assert virtual_time.get_time() - start == pytest.approx(host_logs.SILENCE_SECONDS)
    assert (read_texts(out), err.count("are missing")) == (list("abcd"), 2)


def test_without_any_host_the_error_lets_the_caller_advise_wake(swarm):
    for host in swarm.hosts.values():
        host.state = "down"

    with pytest.raises(HostUnreachable, match=r"^No host can be reached"):
        run(swarm)


def test_the_journal_adds_only_the_containers_that_docker_has_lost(swarm, capsys):
    worker = swarm.hosts["worker-0"]
    worker.containers["shop_web.1.going"] = Container(
        {}, error=EngineError(404, "gone")
    )
    worker.journal[TASK] = {1: "a", 4: "d"}
    worker.journal["shop_web.1.going"] = {0: list(b"just \xff removed")}

    assert run(swarm) == 0

    assert read_texts(capsys.readouterr().out) == ["just \ufffd removed", *"abcd"]


def test_the_journal_is_read_when_docker_is_down(swarm, capsys):
    swarm.hosts["worker-0"].state = "without Docker"
    swarm.hosts["worker-0"].journal[TASK] = {1: "a"}

    assert run(swarm) == 1

    assert read_texts(capsys.readouterr().out) == ["a", "b", "c"]


def test_the_journal_names_a_service_when_docker_is_down(swarm, capsys):
    swarm.hosts["worker-0"].state = "without Docker"
    swarm.hosts["worker-0"].journal["pr-3_web.1.a"] = {1: "preview"}
    swarm.hosts["manager-1"].containers.clear()

    assert run(swarm, "pr-3_web") == 1

    assert read_texts(capsys.readouterr().out) == ["preview"]


def test_a_driver_that_stores_nothing_is_reported(swarm, capsys):
    refusal = "configured logging driver does not support reading"
    swarm.hosts["worker-0"].containers[TASK].error = EngineError(501, refusal)

    assert run(swarm) == 1

    assert (
        capsys.readouterr().err == f"Logs from host 'worker-0' are missing: {refusal}\n"
    )


@pytest.mark.parametrize("has_quorum", [True, False])
@pytest.mark.parametrize(
    ("given", "text"), [("web", "d"), ("pr-12_web", "preview"), ("app", "new")]
)
def test_services_outside_the_state_are_found(swarm, capsys, has_quorum, given, text):
    swarm.has_quorum = has_quorum
    swarm.services += ["pr-12_web", "new_app"]
    swarm.hosts["worker-0"].containers["pr-12_web.1.a"] = Container({9: b"preview\n"})
    swarm.hosts["worker-0"].containers["new_app.1.a"] = Container({9: b"new\n"})

    assert run(swarm, given, tail="1") == 0

    assert read_texts(capsys.readouterr().out) == [text]


def test_an_unknown_service_is_refused_with_those_that_have_logs(swarm):
    swarm.hosts["worker-0"].journal["pr-3_web.1.a"] = {0: "removed"}

    with pytest.raises(
        operate.ToolError,
        match=r"^--service must be one of pr-3_web, shop_web; got 'w'",
    ):
        run(swarm, "w")


def test_a_service_without_containers_is_explained(capsys):
    assert run(Swarm()) == 0

    assert capsys.readouterr().err.startswith("No host has a container of shop_web. ")


def test_a_service_that_the_swarm_has_lost_is_an_error():
    swarm = Swarm()
    swarm.services.clear()

    with pytest.raises(operate.ToolError, match=r"^The swarm has no service shop_web"):
        run(swarm)


@pytest.mark.parametrize(("tail", "old"), [("", "abcd"), ("1", "d"), ("0", "")])
def test_following_shows_each_line_once_also_of_new_tasks(swarm, capsys, tail, old):
    containers = swarm.hosts["worker-0"].containers
    new = Container({}, state="created")
    story = [
        lambda: containers[TASK].lines.update({5: b"e\n"}),
        lambda: setattr(containers[TASK], "state", "exited"),
        lambda: containers.update({"shop_web.1.new": new}),
        lambda: vars(new).update(state="running", lines={6: b"f\n", 7: b"g\n"}),
    ]

    assert run(swarm, tail=tail, story=story) == 0

    out, err = capsys.readouterr()
    assert (read_texts(out), err) == (list(f"{old}efg"), "")


def test_following_resumes_where_a_host_was_lost(swarm, capsys):
    worker = swarm.hosts["worker-0"]
    story = [
        lambda: setattr(worker, "state", "down"),
        lambda: worker.containers[TASK].lines.update({5: b"e\n"}),
        lambda: setattr(worker, "state", "up"),
    ]

    run(swarm, story=story)

    out, err = capsys.readouterr()
    assert read_texts(out) == list("abcde")
    assert err.splitlines() == [
        "Logs from host 'worker-0' are missing: Host 'worker-0' is down.",
        "Host 'worker-0' responds again.",
    ]


def test_following_ends_when_the_reader_has_gone(swarm, monkeypatch):
    def refuse(_text):
        raise BrokenPipeError

    story = [
        lambda: monkeypatch.setattr("sys.stdout.write", refuse),
        lambda: swarm.hosts["worker-0"].containers[TASK].lines.update({5: b"e\n"}),
    ]

    with pytest.raises(BrokenPipeError):
        run(swarm, story=story)
    monkeypatch.undo()


def test_a_large_log_is_sorted_in_bounded_memory(monkeypatch):
    monkeypatch.setattr(entries, "_MEMORY_BYTES", 2**19)
    count = 2000
    tracemalloc.start()

    with contextlib.ExitStack() as cleanup:
        sorter = entries.Sorter(cleanup)
        for number in range(count):
            text = f"{number:04}" * 1000
            sorter.add(entries.Entry(f"{number % 7}", "task", "host", text))
        order = [(entry.time, entry.text[:4]) for entry in sorter.merge()]
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()

    assert (len(order), order) == (count, sorted(order))
    assert peak < count * 4000 / 4
