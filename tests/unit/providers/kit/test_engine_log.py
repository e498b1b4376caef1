"""Log lines reach the engine in order, before the operation ends."""

import asyncio
import concurrent.futures
import contextlib
import pathlib
import sys

import grpc
import pytest
from google.protobuf import empty_pb2
from pulumi.runtime.proto import engine_pb2_grpc

from azure_swarm.providers.kit import engine_log
from tests.doubles import virtual_time
from tests.doubles.plugin_client import run_command

ECHO = "echo:index:Echo"


class _Stub:
    """Takes the longer for a line the shorter it is; says nothing to a line that is empty."""

    def __init__(self):
        self.shown: list[str] = []

    async def Log(self, request):
        if request.message == "":
            await asyncio.Event().wait()
        await asyncio.sleep(1 / len(request.message))
        self.shown.append(request.message)


class _Engine(engine_pb2_grpc.EngineServicer):
    def __init__(self):
        self.shown: list[str] = []

    def Log(self, request, context):
        self.shown.append(request.message)
        return empty_pb2.Empty()


@pytest.fixture
def stub(monkeypatch):
    made = _Stub()
    monkeypatch.setattr(grpc.aio, "insecure_channel", lambda _address: None)
    monkeypatch.setattr(engine_pb2_grpc, "EngineStub", lambda _channel: made)
    return made


@contextlib.contextmanager
def serving(engine):
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(4))
    engine_pb2_grpc.add_EngineServicer_to_server(engine, server)
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    try:
        yield f"127.0.0.1:{port}"
    finally:
        server.stop(None).wait()


def test_lines_arrive_in_order_before_the_flush_ends(stub):
    async def main():
        log = engine_log.EngineLog("engine")
        log.info("urn", "one")
        log.progress("urn", "and two")
        log.warn("urn", "and at last three")
        await log.flush()

    virtual_time.run(main())

    assert stub.shown == ["one", "and two", "and at last three"]


def test_an_unresponsive_engine_delays_an_operation_only_briefly(stub):
    async def main():
        log = engine_log.EngineLog("engine")
        log.info("urn", "")
        started = asyncio.get_running_loop().time()
        await log.flush()
        return asyncio.get_running_loop().time() - started

    assert virtual_time.run(main()) == pytest.approx(1, abs=0.1)


def test_what_an_operation_waits_for_is_repeated_with_its_age(stub):
    async def work(log, urn, seconds):
        async with log.follow(urn):
            log.progress(urn, "waiting for SSH")
            await asyncio.sleep(seconds)
            log.progress(urn, "waiting for Docker")

    async def main():
        log = engine_log.EngineLog("engine")
        await asyncio.gather(work(log, "one", 25), work(log, "other", 5))
        await asyncio.sleep(60)

    virtual_time.run(main())

    assert stub.shown == [
        "waiting for SSH",
        "waiting for SSH",
        "waiting for Docker",
        "waiting for SSH, 10 s, others took up to 5 s",
        "waiting for SSH, 20 s, others took up to 5 s",
        "waiting for Docker",
    ]


def test_a_step_that_failed_does_not_say_how_long_others_take(stub):
    async def fail(log):
        async with log.follow("one"):
            log.progress("one", "waiting")
            await asyncio.sleep(5)
            raise TimeoutError

    async def main():
        log = engine_log.EngineLog("engine")
        with pytest.raises(TimeoutError):
            await fail(log)
        async with log.follow("other"):
            log.progress("other", "waiting")
            await asyncio.sleep(11)

    virtual_time.run(main())

    assert stub.shown == ["waiting", "waiting", "waiting, 10 s"]


def test_there_is_nothing_to_flush_without_an_engine():
    async def main():
        log = engine_log.EngineLog("")
        log.info("urn", "unheard")
        started = asyncio.get_running_loop().time()
        await log.flush()
        return asyncio.get_running_loop().time() - started

    assert virtual_time.run(main()) == 0


def test_all_lines_of_an_operation_are_shown_when_it_ends():
    engine = _Engine()
    script = pathlib.Path(__file__).with_name("echo_plugin.py")
    with (
        serving(engine) as address,
        run_command([sys.executable, str(script), address]) as echo,
    ):
        with pytest.raises(grpc.RpcError, match="lost its voice"):
            echo.create(ECHO, {"text": "hoarse", "times": 3})

        assert engine.shown == ["hoarse 0", "hoarse 1", "hoarse 2"]
