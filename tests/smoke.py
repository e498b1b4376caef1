"""Takes one environment from `up` to `down`, with requests during each change: `make
smoke CLOUD=azure`.

CI takes the same steps in the sandbox, so that only Azure itself is untried; `make test`
only deploys, changes a service and destroys. On Azure it asks before it spends money, and
writes a record that can be committed. A failure leaves smoke-failure.md.
"""

import argparse
import contextlib
import dataclasses
import datetime
import ipaddress
import json
import os
import pathlib
import re
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import yaml

from azure_swarm import operate
from azure_swarm.arm import images, quotas, sizes
from azure_swarm.components import validators
from azure_swarm.operate import messages, settings_files
from azure_swarm.providers.swarm.volumes import snapshots
from tests import load, smoke_failure
from tests.doubles import ssh_server
from tests.e2e import environment

RECORD = environment.CHECKOUT / "tests/azure/last-run.md"
_RECORD_HEAD = "# The last run on Azure\n\n`make smoke CLOUD=azure` writes this page. "
_COMPOSE = "examples/shop/compose.yaml"
# What the environment takes from the settings of the user's own stack.
_TAKEN = (
    *("location", "operatorNetworks", "tags"),
    *("jumpSize", "managerSize", "workerSize", "hostDiskType", "hostImage"),
)
# The forms in which Azure's errors arrive.
CODE = re.compile(r'(?:Code="|ERROR CODE: |"code": ?")(\w+)')
_FEWEST_REQUESTS = 100
_HOURS_A_MONTH = 730
_DAYS_A_MONTH = 30


@dataclasses.dataclass(frozen=True)
class Step:
    """What a step took, how many requests were sent and lost meanwhile, and the codes
    of Azure's errors.
    """

    name: str
    seconds: float
    requests: int
    lost: int
    codes: Sequence[str]

    def __str__(self) -> str:
        return (
            f"| {self.name} | {self.seconds:.0f} | {self.requests} | {self.lost} | "
            f"{', '.join(self.codes) or 'none'} |"
        )


class Smoke:
    """One run in one environment."""

    def __init__(self, env: environment.Environment, is_short: bool) -> None:
        self.steps: list[Step] = []
        self.last_begun = "prepare"
        self._env = env
        self._is_short = is_short
        self._backup = ""

    def change(self) -> None:
        """Deploy the environment and change it. Raise an `AssertionError` at the first problem."""
        self._take("deploy", lambda: self._env.make("up"))
        self._take("change a service", self._change_service, loaded=True)
        if self._is_short:
            return
        self._take("replace a host", self._replace_host, loaded=True)
        self._take("back up, and move the disk", self._move_disk)
        self._take("restore the backup", self._restore)
        self._take("stop and start all machines", self._sleep_and_wake)
        self._take("find no drift, then a manual change", self._find_drift)
        self._take("refresh and preview, without a change", self._refresh)

    def destroy(self) -> None:
        """Destroy the environment. Raise an `AssertionError` if anything is left."""
        group = self._find_group()
        output = self._take("destroy", lambda: self._env.make("down", check=False))
        left = self._list_left(group)
        assert left == [], f"{output}\nLeft behind: {', '.join(left)}."

    def _take(
        self, name: str, action: Callable[[], str], *, loaded: bool = False
    ) -> str:
        print(f"{datetime.datetime.now():%H:%M:%S} {name}", file=sys.stderr, flush=True)
        self.last_begun = name
        began = time.monotonic()
        with (
            self._env.load()
            if loaded
            else contextlib.nullcontext(load.Tally()) as tally
        ):
            output = action()
        seconds = time.monotonic() - began
        codes = sorted(set(CODE.findall(output)))
        self.steps.append(
            Step(name, seconds, tally.requests, len(tally.failures), codes)
        )
        assert tally.requests >= (_FEWEST_REQUESTS if loaded else 0), (
            f"Only {tally.requests} requests were answered."
        )
        assert tally.failures == [], f"Requests were lost: {tally.failures[:5]}."
        return output

    def _change_service(self) -> str:
        self._env.edit(
            _COMPOSE, lambda text: text.replace("DRAIN_SECONDS=5", "DRAIN_SECONDS=6", 1)
        )
        return self._env.run("up")

    def _replace_host(self) -> str:
        before = {node["name"] for node in self._env.outputs["nodes"]}
        self._env.configure(
            workerSize=choose_other_size(
                settings_files.read_all(self._env.stack, self._env.folder)
            )
        )
        output = self._env.run("up")
        kept = before & {node["name"] for node in self._env.outputs["nodes"]}
        assert len(kept) == len(before) - 1, (
            f"{output}\nOf {before}, these hosts are left: {kept}."
        )
        return output

    def _move_disk(self) -> str:
        assert self._env.count_orders("PUT", "orders/customer/first-order") == 1
        (backup,) = self._env.run_json("backup")
        self._backup = backup["name"]
        assert self._env.count_orders("PUT", "orders/customer/later-order") == 2
        self._env.configure(storageHost="worker-0")
        output = self._env.run("up", "--verbose")
        assert "moving the data disk to worker-0-" in output, (
            f"{output}\nNo disk has moved."
        )
        assert self._env.count_orders() == 2, f"{output}\nThe move has lost orders."
        return output

    def _restore(self) -> str:
        output = self._env.run("restore", "shop_data", f"--from={self._backup}")
        assert self._env.count_orders() == 1, f"{output}\nThe backup is not back."
        return output

    def _sleep_and_wake(self) -> str:
        shop = f"http://{self._env.address}/api"
        order = urllib.request.Request(
            f"{shop}/carts/sleepyhead/honey", b'{"quantity": 7}', method="PUT"
        )
        products = json.load(urllib.request.urlopen(order, timeout=10))["products"]
        stopped = self._env.run("sleep")
        refused = self._env.run("up", check=False)
        assert "are stopped. Run './azure-swarm wake" in refused, refused
        started = self._env.run("wake")
        assert (
            json.load(urllib.request.urlopen(f"{shop}/shop/sleepyhead", timeout=10))[
                "products"
            ]
            == products
        )
        return stopped + started

    def _find_drift(self) -> str:
        """Check that nothing so far counts as drift, but that a label added by hand does."""
        clean = self._env.run("drift")
        assert "No drift in " in clean, clean

        self._label_node("--label-add=by=hand")
        changed = self._env.run("drift", check=False)
        self._label_node("--label-rm=by")
        assert re.search(r"SwarmNode \S+ was changed.\n  labels", changed), changed
        assert "Drift in 1 of " in changed, changed
        return clean + changed

    def _label_node(self, option: str) -> None:
        """Change a node's labels without Pulumi, which restarts no task."""
        name = self._env.outputs["nodes"][0]["name"]
        command = f"docker node update {option} {name}"
        self._env.run("ssh", "manager-0", "--", command)

    def _refresh(self) -> str:
        return self._env.run("refresh") + self._env.pulumi(
            "preview", "--expect-no-changes"
        )

    def _find_group(self) -> str:
        """Return the id of the resource group, or an empty string if there is none."""
        resources = (
            self._env.read("stack", "export")["deployment"].get("resources") or []
        )
        groups = (
            item["id"]
            for item in resources
            if item["type"] == "azure-native:resources:ResourceGroup"
        )
        return next(groups, "")

    def _list_left(self, group: str) -> list[str]:
        """Delete the backups, which outlive an environment. List what else is left."""
        if self._env.cloud == "sandbox" or not group:
            backups = f"{self._env.prefix}-shared"
            return [name for name in self._env.leftovers() if name != backups]

        backups = snapshots.make_backup_group(group)
        if _ask_az("exists", backups) != "false":
            _ask_az("delete", backups, "--yes")
        if _ask_az("exists", group) == "false":
            return []
        name = group.rpartition("/")[2]
        return [f"resource group {name}, which 'az group delete --name {name}' deletes"]


def _ask_az(verb: str, group: str, *options: str) -> str:
    """Run `az group` for the id of a resource group, and return its answer."""
    _, _, subscription, _, name = group.split("/")
    command = ["az", "group", verb, "--name", name, "--subscription", subscription]
    done = subprocess.run(
        [*command, *options], capture_output=True, text=True, check=True
    )
    return done.stdout.strip()


def prepare(folder: pathlib.Path, base: str, cloud: str) -> environment.Environment:
    """Return an environment of one manager and one worker, with the region, operator
    and sizes of the stack `base`.
    """
    # A name that nobody else has, since the resource group is named after it.
    stack = f"smoke-{secrets.token_hex(3)}"
    copy = environment.copy_checkout(folder)
    if cloud == "sandbox":
        environment.check_health_seldom((copy / _COMPOSE).parent)
    own = settings_files.read(base, environment.CHECKOUT)
    settings = {
        key: value
        for key, value in own.items()
        if key in _TAKEN or key.startswith("azure-native:")
    }
    config = {
        key if ":" in key else f"azure-swarm:{key}": value
        for key, value in {**settings, "managers": 1, "workers": 1}.items()
    }
    (copy / f"Pulumi.{stack}.yaml").write_text(yaml.safe_dump({"config": config}))
    return environment.Environment(
        copy, folder / "sandbox", f"azsw-{stack}", stack, cloud=cloud
    )


def choose_other_size(settings: Mapping[str, Any]) -> str:
    """Return the size of the worker that replaces the first one: the managers', or else
    one of another family.
    """
    manager = settings["managerSize"]
    worker = settings["workerSize"]
    if manager != worker:
        return str(manager)
    # Of an unlisted series, such as an Arm one, the size with twice the processors.
    return sizes.find_alternative(worker) or re.sub(
        r"\d+", lambda cpus: str(2 * int(cpus[0])), worker, count=1
    )


def list_machines(settings: Mapping[str, Any]) -> list[quotas.Machine]:
    """List the machines that exist at the same time during the run."""
    trusted = images.get_image(settings["hostImage"]).trusted_launch
    return [
        quotas.Machine("the jump host", settings["jumpSize"]),
        quotas.Machine("the manager", settings["managerSize"], trusted=trusted),
        quotas.Machine("the worker", settings["workerSize"], trusted=trusted),
        quotas.Machine(
            "the second worker", choose_other_size(settings), trusted=trusted
        ),
    ]


def list_problems(settings: Mapping[str, Any]) -> list[str]:
    """List why Azure would refuse machines of the run, as far as its CLI knows."""
    subscription = settings.get("azure-native:subscriptionId") or os.environ.get(
        "ARM_SUBSCRIPTION_ID", ""
    )
    found = operate.run(quotas.ask(settings["location"], subscription))
    return list(found.list_problems(list_machines(settings))) if found else []


@dataclasses.dataclass(frozen=True)
class Price:
    """The list price of a month in USD, and what it does not include because its price
    is unknown.
    """

    month: float
    unknown: Sequence[str]

    @property
    def remark(self) -> str:
        """What to add to a sentence with the price."""
        return (
            f", without {', '.join(self.unknown)}, whose price is unknown"
            if self.unknown
            else ""
        )


def read_price(env: environment.Environment) -> Price:
    """Return the environment's price. Raise a `ToolError` if its program refuses the settings."""
    command = [environment.COMMAND, "cost", "--stack", env.stack, "--json"]
    done = subprocess.run(command, cwd=env.folder, capture_output=True, text=True)
    if done.returncode != 0:
        raise operate.ToolError(done.stderr.strip().rpartition("azure-swarm: ")[2])
    found = json.loads(done.stdout)
    return Price(
        found["month"],
        [cost["item"] for cost in found["costs"] if cost["month"] is None],
    )


def make_record(steps: Sequence[Step], place: str, price: Price) -> str:
    """Return the report of a run."""
    command = ["git", "rev-parse", "--short", "HEAD"]
    commit = subprocess.run(
        command, cwd=environment.CHECKOUT, capture_output=True, text=True
    ).stdout.strip()
    hours = sum(step.seconds for step in steps) / 3600
    rows = "\n".join(map(str, steps))
    return f"""\
This run was on {datetime.date.today()} in {place}, with commit {commit}.

| step | seconds | requests | lost | errors of Azure |
|---|--:|--:|--:|---|
{rows}

It took {hours * 60:.0f} minutes, which costs {price.month / _HOURS_A_MONTH * hours:.2f} USD at \
list prices{price.remark}.
"""


def explain(error: Exception) -> str:
    """Return the reason of a failure: the last line that the failed command printed, or
    the error itself.
    """
    text = getattr(error, "stderr", None) or (
        str(error) if isinstance(error, AssertionError) else repr(error)
    )
    return str(text).strip().rpartition("\n")[2]


def run(env: environment.Environment, is_short: bool = False) -> bool:
    """Take the steps, and destroy the environment also after a failure.

    Return whether all succeeded.
    """
    settings = settings_files.read_all(env.stack, env.folder)
    place = str(settings["location"])
    price = read_price(env)
    if env.cloud == "azure":
        for problem in list_problems(settings):
            print(problem, file=sys.stderr)
        limit = (
            f"{price.month / _DAYS_A_MONTH:.2f} USD, "
            f"the list price of a whole day{price.remark}"
        )
        question = (
            f"Deploy an environment in {place}, and destroy it after about an hour? It "
            f"costs at most {limit}."
        )
        if not messages.confirm(question):
            raise operate.ToolError("Nothing was deployed.")
    smoke = Smoke(env, is_short)
    errors = list[Exception]()
    evidence = smoke_failure.Evidence(env)
    for work in (smoke.change, smoke.destroy):
        try:
            work()
        except Exception as error:
            # Whatever went wrong, what was deployed costs money until it is destroyed.
            errors.append(error)
            print(error, file=sys.stderr)
            evidence.add(smoke.last_begun, error)
    record = make_record(
        smoke.steps, place if env.cloud == "azure" else "the sandbox", price
    )
    print(record)
    if env.cloud == "sandbox":
        environment.sweep(env)
    elif not errors:
        env.pulumi("stack", "rm", "--yes")
        RECORD.write_text(_RECORD_HEAD + record)
    else:
        print(
            f"Check that nothing is left: 'make down STACK={env.stack} CLOUD=azure' "
            f"in {env.folder} continues."
        )
    if errors:
        taken = {key: settings[key] for key in _TAKEN if key != "operatorNetworks"}
        evidence.write(record, taken)
        print(f"Please send us {smoke_failure.FILE}, which has no secrets.")
        print(f"The run failed: {explain(errors[0])}", file=sys.stderr)
    return not errors


def require_operator(stack: str, cloud: str, folder: pathlib.Path) -> None:
    """Raise a `ToolError` for operatorNetworks that lock out of a new environment."""
    if cloud == "sandbox":
        settings_files.require_operator(stack, folder)
        return

    settings = settings_files.read_all(stack, folder)
    if settings["access"] == "private" or settings["proxyCommand"]:
        return
    try:
        networks = list(map(str, settings_files.parse(settings["operatorNetworks"])))
        for network in networks:
            ipaddress.IPv4Network(network)
    except TypeError, ValueError:
        # The program refuses these itself.
        return
    if expected := validators.reachable_from(networks):
        raise operate.ToolError(
            f"Pulumi.{stack}.yaml: operatorNetworks must be {expected}; got {networks}. "
            f"To allow your own address, run: {validators.allow_own_address(stack)}"
        )


def main(arguments: Sequence[str]) -> int:
    """Run the command line and return its exit code."""
    ssh_server.add_clients_to_path()
    parser = argparse.ArgumentParser(prog="python -m tests.smoke", description=__doc__)
    parser.add_argument(
        "--stack",
        default="dev",
        help="the stack whose region, operatorNetworks and sizes are used",
    )
    parser.add_argument("--cloud", choices=("sandbox", "azure"), default="sandbox")
    parser.add_argument(
        "--short", action="store_true", help="only deploy, change a service and destroy"
    )
    options = parser.parse_args(arguments)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="azure-swarm-smoke-"))
    try:
        require_operator(options.stack, options.cloud, environment.CHECKOUT)
        succeeded = run(prepare(folder, options.stack, options.cloud), options.short)
    except operate.ToolError as error:
        # They are raised before anything is deployed.
        shutil.rmtree(folder)
        print(f"azure-swarm: {error}", file=sys.stderr)
        return 1
    if succeeded or options.cloud == "sandbox":
        shutil.rmtree(folder)
    return 0 if succeeded else 1


if __name__ == "__main__":
    # Ctrl-C reaches Pulumi directly, which then ends its run. This process must live to
    # destroy the environment.
    signal.signal(signal.SIGINT, lambda *_: None)
    sys.exit(main(sys.argv[1:]))
