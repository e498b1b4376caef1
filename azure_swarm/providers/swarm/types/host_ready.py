"""HostReady: waits for a host to boot."""

import asyncio
import json

from azure_swarm import wording
from azure_swarm.boot import first_boot
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.membership import traffic
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import (
    HOST_INPUT,
    EngineError,
    HostUnreachable,
)
from azure_swarm.providers.swarm.transport.swarm_client import (
    ACCESS_SECONDS,
    SwarmClientSource,
)

_READY_SECONDS = 900
_LOGIN_SECONDS = 20
_FINISHED = ("done", "disabled")
# An existing machine may have neither our script nor cloud-init. The exit status is ignored,
# because cloud-init 23 and newer exit with 2 even for a warning.
CLOUD_INIT = (
    f"[ ! -x {first_boot.SCRIPT} ] || exec {first_boot.STATUS}; "
    "command -v cloud-init >/dev/null || exit 0; "
    "cloud-init status --wait --format json 2>/dev/null || true"
)
_LOG = "/var/log/cloud-init-output.log"
# Prints the last output lines of the user-data commands, which run in cloud-init's final
# stage. Omits cloud-init's own log messages about them.
READ_LOG = (
    r"sudo sed -n '/modules:final/,/\[WARNING\]\|^Cloud-init .* finished/{//!p}' "
    f"{_LOG} | tail -n 5"
)
REPEAT_SETUP = (
    f"sudo systemctl start {first_boot.UNIT} 2>/dev/null; {first_boot.STATUS}"
)
READ_REPEAT_LOG = f"sudo tail -n 5 {first_boot.LOG}"
_HOW_TO_CONTINUE = "Fix the cause and run 'up' again, which repeats the host's setup."


class HostReady(kit.ResourceType):
    """A resource that waits until a host accepts SSH, has finished cloud-init and runs Docker."""

    token = "swarm:index:HostReady"
    description = (
        "Waits until a host has booted, and repeats its first-boot setup once if that is "
        "unfinished. If the setup still fails, the resource fails and reports the cause."
    )
    inputs = {
        "host": HOST_INPUT,
        "existing": kit.Property(
            "boolean",
            "Whether the host is an existing machine that the program did not create. If "
            "true, a cloud-init failure causes only a warning.",
            default=False,
        ),
        "dockerVersion": kit.Property(
            "string",
            "The required Docker engine version, or empty to accept any version.",
            default="",
        ),
        "bootConfig": kit.Property(
            "object",
            "Hashes of the parts of the user's cloud-config that apply only at first boot. "
            "They record the host's configuration, to detect changes that require a new host.",
            secret=True,
        ),
        "timeoutSeconds": kit.Property(
            "integer",
            "The total time to wait for SSH, cloud-init and the Docker engine, in seconds. "
            "The `custom_timeouts` resource option overrides it.",
            default=_READY_SECONDS,
        ),
        "drainSeconds": kit.Property(
            "integer",
            "How many seconds a load balancer may continue sending requests to a host that is "
            "being removed. Set this for a host that serves requests outside the swarm.",
        ),
        "access": kit.Property(
            "string",
            "Identifies the SSH route to the hosts, for example by the jump host's name. If "
            "it changes and no host responds through the new route, `up` fails before "
            "deleting the old route.",
        ),
    }
    outputs = {
        "engineVersion": kit.Property("string", "The Docker engine's version."),
        "engineId": kit.Property(
            "string",
            "The Docker engine's id, which is unique to each machine.",
        ),
        "cpus": kit.Property("integer", "The host's number of vCPUs."),
        "memoryBytes": kit.Property("integer", "The host's total memory in bytes."),
    }

    def __init__(self, client: SwarmClientSource) -> None:
        self._client = client

    def diff(self, state: Plain, inputs: Plain) -> dict[str, kit.Change]:
        """Return the changed inputs, ignoring `access`, the SSH route to the hosts.

        A new route counts as a change only while no host is reachable through it; see
        `find_drift`.
        """
        return {
            path: change
            for path, change in super().diff(state, inputs).items()
            if path != "access"
        }

    async def find_drift(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> dict[str, kit.Change]:
        """Report a change if the SSH route (`access`) is new and no host responds through it.

        The route also counts as new if the state does not have it.
        """
        access = inputs.get("access")
        if access in (None, state.get("access")) or kit.contains_unknown(access):
            return {}
        answered = await self._client.try_read(
            lambda _client: self._reach_any(resource_id)
        )
        return {} if answered else {"access": kit.Change(kit.ChangeKind.UPDATE)}

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Wait for SSH, cloud-init and the Docker engine, with one shared deadline."""
        host = inputs["host"]
        deadline = waiting.get_time() + (context.timeout or inputs["timeoutSeconds"])

        context.progress("waiting for SSH")
        await self._await_output(
            host,
            "true",
            f"host '{host}' to respond over SSH",
            deadline,
            seconds=_LOGIN_SECONDS,
        )

        context.progress("waiting for cloud-init")
        try:
            await self._await_setup(context, inputs, deadline)
        except waiting.DeadlineReached as error:
            # The setup may still be retrying, and its log says why.
            raise waiting.DeadlineReached(
                f"{error}{await self._quote_log(host)}"
            ) from error
        context.progress("waiting for Docker's engine")
        outputs = await self._await_engine(host, deadline)

        expected = inputs["dockerVersion"]
        actual = outputs["engineVersion"]
        if expected not in ("", actual):
            failure = (
                f"Docker's engine on host '{host}' must have version {expected}; "
                f"got {actual}."
            )
            raise kit.ResourceError(failure + await self._quote_log(host))
        return kit.CreateResult(host, outputs)

    async def _await_setup(
        self,
        context: kit.Context,
        inputs: Plain,
        deadline: float,
    ) -> None:
        """Wait for the host's first-boot setup, and repeat it once if it is unfinished."""
        host = inputs["host"]
        what = f"cloud-init of host '{host}'"
        status = await self._await_output(host, CLOUD_INIT, what, deadline)
        if is_unfinished(status) and not inputs["existing"]:
            context.progress("repeating the unfinished setup")
            what = f"the repeated setup of host '{host}'"
            status = await self._await_output(host, REPEAT_SETUP, what, deadline)

        failure = find_failure(host, status)
        if not failure:
            return
        failure += await self._quote_log(host)
        if inputs["existing"]:
            context.warn(failure)
        elif is_unfinished(status):
            raise kit.ResourceError(f"{failure}\n{_HOW_TO_CONTINUE}")
        else:
            raise kit.ResourceError(failure)

    async def _await_engine(self, host: str, deadline: float) -> Plain:
        what = f"the engine of host '{host}'"
        waiter = waiting.Waiter(what, _get_remaining(deadline))
        while True:
            try:
                return await self._read_outputs(host)
            except (HostUnreachable, EngineError) as error:
                # The SSH user may have been added to the `docker` group after this login.
                # Group membership takes effect only at the next login.
                await self._client.get().hosts.disconnect(host)
                await waiter.pause(str(error).rstrip("."))

    async def _quote_log(self, host: str) -> str:
        """Quote the end of the host's setup logs for an error; empty if unavailable.

        A repetition can fail for another reason than the first attempt, so both are quoted.
        """
        first = await self._read_log(host, READ_LOG)
        latest = await self._read_log(host, READ_REPEAT_LOG)
        quote = f" {_LOG} there ends with:\n{first}" if first else ""
        if latest not in ("", first):
            quote += f"\nThe latest attempt, in {first_boot.LOG}, ends with:\n{latest}"
        return quote

    async def _read_log(self, host: str, command: str) -> str:
        try:
            hosts = self._client.get().hosts
            output = await hosts.run(host, command, seconds=_LOGIN_SECONDS)
        except kit.ResourceError:
            # An error while reading the log must not hide the original failure.
            return ""
        return output.strip()

    async def _await_output(
        self,
        host: str,
        command: str,
        what: str,
        deadline: float,
        seconds: float | None = None,
    ) -> str:
        """Run a command on a host and return its output.

        Retries until the deadline while the host is unreachable, because its network may
        restart.
        """
        waiter = waiting.Waiter(what, _get_remaining(deadline))
        while True:
            try:
                limit = seconds or max(_get_remaining(deadline), 1)
                return await self._client.get().hosts.run(host, command, seconds=limit)
            except HostUnreachable as error:
                await waiter.pause(str(error).rstrip("."))

    async def _read_outputs(self, host: str) -> Plain:
        engine = await self._client.get().hosts.engine(host)
        info = await engine.request("GET", "/info")
        return {
            "engineVersion": info["ServerVersion"],
            "engineId": info["ID"],
            "cpus": info["NCPU"],
            "memoryBytes": info["MemTotal"],
        }

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Read the Docker engine's version and id, and the host's CPU count and memory.

        Raises `InitializationFailed` if the VM was recreated under the same name, so that
        the next `up` waits for it. A responding engine is not enough: Docker responds
        before cloud-init has finished, and even if cloud-init has failed.
        """
        try:
            outputs = await self._read_outputs(resource_id)
        except EngineError as error:
            raise kit.NoAnswer(
                f"The engine of host '{resource_id}' reports: {error}"
            ) from error

        inputs = {"host": resource_id}
        for key, prop in self.inputs.items():
            value = state.get(key, prop.default)
            if key != "host" and value is not None:
                inputs[key] = value
        if state.get("engineId") not in (None, outputs["engineId"]):
            raise kit.InitializationFailed(
                f"Host '{resource_id}' is now a different machine. "
                "The next 'up' waits for it to be ready.",
                resource_id=resource_id,
                outputs=state,
                inputs=inputs,
            )
        return kit.ReadResult(resource_id, outputs, inputs)

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Wait until a host responds through the new SSH route, if `access` has changed.

        Only then does Pulumi delete the old route, such as a jump host. If the route is
        unchanged, repeat the boot checks of `create`.
        """
        access = inputs.get("access")
        if access in (None, state.get("access")):
            # The VM may have been replaced while the host was unreachable.
            return (await self.create(context, inputs)).outputs

        async def probe(waiter: waiting.Waiter) -> bool | None:
            try:
                return await self._reach_any(resource_id)
            except HostUnreachable as error:
                waiter.last_seen = str(error).rstrip(".")
                return None

        what = f"a host to respond through the new access method '{access}'"
        context.progress(f"waiting for {what}")
        seconds = context.timeout or ACCESS_SECONDS
        try:
            await waiting.wait_for(what, probe, seconds=seconds)
        except waiting.DeadlineReached as error:
            raise kit.ResourceError(
                f"{error} The previous access method is kept. "
                f"Correct or revert 'access' or '{wording.spell('proxyCommand')}', "
                "then run 'up' again."
            ) from error
        return self.predict_update(state, inputs)

    async def _reach_any(self, host: str) -> bool:
        """Return True if this host or any manager is reachable over SSH.

        Raises `HostUnreachable` otherwise.
        """
        client = self._client.get()
        names = dict.fromkeys([host, *client.known_managers])
        attempts = [
            client.hosts.run(name, "true", seconds=_LOGIN_SECONDS) for name in names
        ]
        results = await asyncio.gather(*attempts, return_exceptions=True)
        failures = [result for result in results if isinstance(result, HostUnreachable)]
        if len(failures) == len(results):
            raise failures[0]
        return True

    async def delete(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> None:
        """Drain load balancer traffic from a host that serves requests outside the swarm.

        By this time, the replacement host already receives requests.
        """
        if seconds := state.get("drainSeconds"):
            client = self._client.get()
            await traffic.stop_serving(client, resource_id, seconds, context.warn)


def _get_remaining(deadline: float) -> float:
    return max(deadline - waiting.get_time(), 0)


def is_unfinished(answer: str) -> bool:
    """True if the output of `CLOUD_INIT` shows an unfinished setup that can be repeated."""
    return answer.strip() == json.dumps({"status": first_boot.UNFINISHED})


def find_failure(host: str, answer: str) -> str:
    """Return an error message if cloud-init's status shows a failure, or else an empty string.

    Empty status output means that cloud-init is not installed, which is not a failure.
    """
    if not answer.strip():
        return ""
    if is_unfinished(answer):
        return f"Cloud-init failed on host '{host}': its setup is unfinished."
    try:
        status = json.loads(answer)
    except ValueError:
        return (
            f"Cloud-init on host '{host}' reported no status; got {answer.strip()!r}."
        )
    if status.get("status") in _FINISHED:
        return ""
    errors = "; ".join(str(error) for error in status.get("errors") or [])
    reasons = errors or str(status.get("status"))
    return f"Cloud-init failed on host '{host}': {reasons}."
