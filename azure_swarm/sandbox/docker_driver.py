"""The driver that creates Docker objects.

Each subnet is a bridge, and each machine and registry is a container. One more
container, the edge, runs haproxy for all public addresses and load balancers of the
sandbox. Another stands in for Let's Encrypt while a load balancer may serve sites.
"""

import asyncio
import contextlib
import fcntl
import hashlib
import os
import pathlib
import subprocess
import sys
from collections.abc import AsyncIterator, Awaitable, Iterable
from typing import Any

from azure_swarm.migrations import format_1
from azure_swarm.providers import kit
from azure_swarm.sandbox import (
    acme,
    addresses,
    arm,
    balancers,
    certificates,
    disks,
    machines,
    packet_filter,
    registries,
    storage_accounts,
    sweep,
    topology,
)
from azure_swarm.sandbox.driver import Driver
from azure_swarm.sandbox.home import (
    ACME_ADDRESS,
    CLIENT_ADDRESS,
    RESOURCE_LABEL,
    ROLE_LABEL,
    Home,
)
from azure_swarm.sandbox.images import names
from azure_swarm.sandbox.local_engine import (
    ContainerEnded,
    LocalEngine,
    LocalEngineError,
)
from azure_swarm.sandbox.store import Record, Store
from azure_swarm.sandbox.topology import Topology

# Azurite has needed more than a minute on a busy machine. A request to the engine may
# take two.
_START_SECONDS = 110
# A machine that has not shut down by then is killed.
_STOP_SECONDS = 60


class DockerDriver(Driver):
    """`Driver` on the Docker engine of this machine."""

    def __init__(self, home: Home, store: Store) -> None:
        self._home = home
        self._store = store
        self._engine = LocalEngine(home.docker_socket)
        self._edge = f"{home.prefix}-edge"
        self._acme = f"{home.prefix}-acme"
        self._shared_volume = f"{home.prefix}-shared"
        self._reconciling = asyncio.Lock()
        self._helping = asyncio.Lock()
        # How many calls of `reconcile` there were, and how many of them are done.
        self._requested = 0
        self._reconciled = 0
        # The digest of the last script that a container ran, by its id and start time.
        self._applied: dict[str, str] = {}

    def _name(self, record: Record) -> str:
        if record.token in (topology.MACHINE, *topology.SERVERS):
            return f"{self._home.prefix}-{record.name}"
        return f"{self._home.prefix}-{self._home.short_name(record.id)}"

    def _list_names(self, ids: Iterable[str]) -> list[str]:
        """List the containers' names for those ids that have a record."""
        records = [self._store.find(resource_id) for resource_id in ids]
        return [self._name(record) for record in records if record is not None]

    def _bridge(self, record: Record) -> str:
        # The kernel allows 15 characters.
        return f"az{self._home.short_name(record.id)}"

    def _labels(self, record: Record) -> dict[str, str]:
        return {
            **self._home.labels,
            RESOURCE_LABEL: record.id,
            ROLE_LABEL: record.token.rpartition(":")[2],
        }

    async def create_subnet(self, record: Record) -> bool:
        address_range = {
            "Subnet": str(addresses.range_of(record)),
            "Gateway": addresses.gateway_of(record),
        }
        body = {
            "Name": self._name(record),
            "Driver": "bridge",
            "Labels": self._labels(record),
            "IPAM": {"Config": [address_range]},
            "Options": {"com.docker.network.bridge.name": self._bridge(record)},
        }
        try:
            await self._engine.request("POST", "/networks/create", body=body)
        except LocalEngineError as error:
            if "overlap" not in str(error):
                raise
            return False
        return True

    async def create_machine(
        self,
        record: Record,
        inputs: kit.Plain,
        interface: Record,
    ) -> None:
        user_data = machines.decode_user_data(inputs)
        engine = machines.read_engine(record.name, user_data)
        await self.remove(record)

        subnet_id = arm.id_of(interface.inputs["ipConfigurations"][0]["subnet"])
        subnet = self._store.find(subnet_id)
        script = Topology(self._store.list_all()).script_of(record)
        if subnet is None or script is None:
            raise kit.ResourceError(
                f"Subnet '{subnet_id}' of machine '{record.name}' does not exist."
            )

        offer = inputs["storageProfile"]["imageReference"]["offer"]
        container = machines.Container(
            name=self._name(record),
            image=names.engine_image(engine, offer),
            labels=self._labels(record),
            network=self._name(subnet),
            address=interface.facts["address"],
            volume=f"{self._name(record)}-docker",
            shared_volume=self._shared_volume,
        )
        files = machines.seed_files(record.name, inputs["osProfile"], user_data)
        files[machines.FILTER] = script.encode()
        body = machines.container_body(inputs["osProfile"]["computerName"], container)
        if not machines.is_registry(record):
            await self._start(container.name, body, files, ready=machines.BOOTING)
            return

        # A registry uses a storage account, so it must trust the sandbox's certificates.
        bundle = certificates.ensure_bundle(self._home.folder / "ca")
        files[machines.AUTHORITIES] = bundle.read_bytes()
        image = names.registry_image()
        await self._require_image(image)
        archive = await self._engine.fetch(f"/images/{image}/get")
        files[machines.REGISTRY_ARCHIVE] = archive

        await self._start(container.name, body, files, ready=machines.BOOTING)
        load = machines.render_image_load(image, names.REGISTRY)
        await self._engine.execute(container.name, load)

    async def create_server(self, record: Record) -> None:
        """Start a server at a public address unless it is running.

        Replace a container that runs another command.
        """
        name = self._name(record)
        is_registry = record.token == topology.REGISTRY
        start = registries.START if is_registry else storage_accounts.START
        command = ["sh", "-euc", start]
        running = await self._engine.find_running(name)
        if running is not None and running["Config"]["Cmd"] == command:
            return

        labels = self._labels(record)
        volume = {
            "Type": "volume",
            "Source": f"{name}-data",
            "Target": "/var/lib/registry",
            "VolumeOptions": {"Labels": labels},
        }
        body: kit.Plain = {"Labels": labels, "Cmd": command}
        body["HostConfig"] = {"Mounts": [volume]}
        address = record.facts["address"]
        port = balancers.listen_port(packet_filter.REGISTRY_PORT)
        if is_registry:
            body["Image"] = names.services_image()
            files = registries.make_files(address, port, self._certify(address))
            await self._serve(name, body, files, ready=registries.ANSWERS)
            return

        body["Image"] = names.storage_image()
        body["Env"] = storage_accounts.make_environment(record.name, address, port)
        endpoint = addresses.endpoint_of(record)
        grants = storage_accounts.make_grants(record, [])
        files = {
            f"{registries.STATE}/tls.pem": self._certify(endpoint),
            storage_accounts.GRANTS: grants.encode(),
        }
        await self._serve(name, body, files, ready=storage_accounts.ANSWERS)

    async def create_blob_container(self, record: Record, name: str) -> None:
        script = storage_accounts.render_container(name)
        await self._engine.execute(self._name(record), script)

    async def copy_disk(
        self,
        source: Record,
        target: Record,
        machine: Record | None,
    ) -> None:
        """Copy the file of a disk.

        If a running machine has the disk, its file system is frozen meanwhile.
        """
        script = disks.render_copy(source.facts["file"], target.facts["file"])
        if machine is not None:
            running = await self._engine.find_running(self._name(machine))
            if running and not running["State"]["Paused"]:
                await self._engine.execute(self._name(machine), script)
                return

        if await self._run_on_disks(script) != 0:
            raise kit.ResourceError(
                f"The sandbox could not copy '{source.name}'; "
                "this machine's disk may be full."
            )

    def start_clock(self) -> None:
        if not self._store.list_of(topology.BACKUP_INSTANCE):
            return
        variables = {
            "PATH": os.environ["PATH"],
            "AZURE_SWARM_PYTHON": sys.executable,
            "DOCKER_HOST": f"unix://{self._home.docker_socket}",
            "SANDBOX_HOME": str(self._home.folder),
            "SANDBOX_PREFIX": self._home.prefix,
        }
        with open(self._home.folder / "clock.log", "ab") as log:
            subprocess.Popen(
                [pathlib.Path(__file__).with_name("bin") / "next-backup", "--wait"],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=variables,
                start_new_session=True,
            )

    async def _run_on_disks(self, script: str) -> int:
        """Run a script on the files of the disks, and return its exit code."""
        volumes = {self._shared_volume: disks.SHARED}
        # The helper's container always has the same name, so only one can run.
        async with self._helping:
            return await sweep.run(self._home, self._engine, script, volumes)

    def _certify(self, address: str) -> bytes:
        """Return a key and a certificate for an address."""
        authority = self._home.folder / "ca"
        key, certificate = certificates.make_server_certificate(authority, address)
        return key + certificate

    async def _serve(
        self,
        name: str,
        body: kit.Plain,
        files: dict[str, bytes],
        *,
        ready: str,
    ) -> None:
        """Replace a container in this machine's network namespace.

        There, public addresses are local and the bridges are interfaces.
        """
        await self._engine.remove_container(name)
        body["HostConfig"]["NetworkMode"] = "host"
        body["HostConfig"]["RestartPolicy"] = {"Name": "on-failure"}
        await self._start(name, body, files, ready=ready)

    async def _start(
        self,
        name: str,
        body: kit.Plain,
        files: dict[str, bytes],
        *,
        ready: str,
    ) -> None:
        """Start a container and wait until the command `ready` succeeds in it."""
        await self._require_image(body["Image"])
        await self._engine.request(
            "POST",
            "/containers/create",
            query={"name": name},
            body=body,
        )
        await self._engine.put_files(name, files)
        await self._boot(name, ready)

    async def _require_image(self, image: str) -> None:
        """Build an image if it is missing.

        The set-up builds only those that every sandbox needs.
        """
        if await self._engine.find(f"/images/{image}/json") is not None:
            return

        process = await asyncio.create_subprocess_exec(
            names.BUILD,
            *names.list_build_arguments(image),
            stdin=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.PIPE,
        )
        _, errors = await process.communicate()
        if process.returncode != 0:
            reason = errors.decode(errors="replace").strip()
            raise kit.ResourceError(f"The image {image} could not be built: {reason}")

    async def _boot(self, name: str, ready: str) -> None:
        await self._engine.request("POST", f"/containers/{name}/start")
        wait = f"timeout {_START_SECONDS} sh -c 'until {ready}; do sleep 0.1; done'"
        await self._engine.execute(name, wait)

    async def prepare_boot(self, record: Record) -> None:
        name = self._name(record)
        container = await self._engine.find(f"/containers/{name}/json")
        script = Topology(self._store.list_all()).script_of(record)
        if container and script and not container["State"]["Running"]:
            await self._engine.put_files(name, {machines.FILTER: script.encode()})

    async def exists(self, record: Record) -> bool:
        name = self._name(record)
        if record.token == topology.SUBNET:
            return await self._engine.find(f"/networks/{name}") is not None
        if record.token == topology.MACHINE:
            container = await self._engine.find(f"/containers/{name}/json")
            # A stopped machine exists, as on Azure. One that never started was left by
            # a killed run.
            return container is not None and container["State"]["Status"] != "created"
        return await self._engine.find_running(name) is not None

    async def start_machines(self, ids: Iterable[str]) -> None:
        """Start stopped machines.

        Also start servers, edge and clock, if a restart of this computer stopped them.
        If a machine fails, start all the rest, then raise its `LocalEngineError`.
        """
        self.start_clock()
        containers = self._list_names(ids)
        boots = (self._boot(name, machines.BOOTING) for name in containers)
        failures = await _run_all(boots)

        for token in topology.SERVERS:
            await asyncio.gather(*map(self.create_server, self._store.list_of(token)))
        await self.reconcile()
        if failures:
            raise failures[0]

    async def stop_machines(self, ids: Iterable[str]) -> None:
        """Shut machines down. If one fails, stop the others, then raise its error."""
        query = {"t": str(_STOP_SECONDS)}
        stops = (
            self._engine.request("POST", f"/containers/{name}/stop", query=query)
            for name in self._list_names(ids)
        )
        failures = await _run_all(stops)
        if failures:
            raise failures[0]

    async def remove(self, record: Record) -> None:
        name = self._name(record)
        if record.token == topology.SUBNET:
            await self._engine.remove(f"/networks/{name}")
        elif record.token in (topology.DISK, topology.SNAPSHOT):
            await self._run_on_disks(disks.render_removal(record.facts["file"]))
        elif record.token == topology.MACHINE:
            await self._engine.remove_container(name)
            await self._engine.remove(f"/volumes/{name}-docker", {"force": "true"})
        elif record.token in topology.SERVERS:
            await self._engine.remove_container(name)
            await self._engine.remove(f"/volumes/{name}-data", {"force": "true"})

    async def reconcile(self) -> None:
        """Update machines' filters and disks, servers' permissions, edge and authority.

        Only scripts that differ from what this process last applied are run. Calls that
        arrive during a run share the next one, which starts after all of their records
        were written.
        """
        self._requested += 1
        mine = self._requested
        async with self._reconciling, self._take_turn():
            if self._reconciled >= mine:
                return
            requested = self._requested
            records = self._store.list_all()
            ready = [record for record in records if await self._has_network(record)]
            layout = Topology(ready)

            scripts = []
            for machine in layout.list_of(topology.MACHINE):
                script = layout.script_of(machine)
                if script is not None:
                    scripts.append((machine, machines.render_filter_update(script)))
            for registry in layout.list_of(topology.REGISTRY):
                accounts = layout.accounts_of(registry)
                opens = registry.facts.get("opens", 0)
                scripts.append((registry, registries.render_accounts(accounts, opens)))
            assignments = layout.list_of(topology.ROLE_ASSIGNMENT)
            for account in layout.list_of(topology.STORAGE):
                grants = storage_accounts.make_grants(account, assignments)
                scripts.append((account, storage_accounts.render_grants(grants)))

            updates = [self._update(record, script) for record, script in scripts]
            await asyncio.gather(*updates)
            await self._update_edge(layout)
            await self._update_acme(layout)
            self._reconciled = requested

    @contextlib.asynccontextmanager
    async def _take_turn(self) -> AsyncIterator[None]:
        """Wait for other processes, such as a command that adds a temporary firewall rule."""
        lock = os.open(self._home.folder / "reconcile.lock", os.O_CREAT, 0o600)
        try:
            await asyncio.to_thread(fcntl.flock, lock, fcntl.LOCK_EX)
            yield
        finally:
            os.close(lock)

    async def _has_network(self, record: Record) -> bool:
        """False for a subnet that is still being created: haproxy cannot listen there."""
        if record.token != topology.SUBNET:
            return True
        network = await self._engine.find(f"/networks/{self._name(record)}")
        if network is None:
            return False
        gateway: str = network["IPAM"]["Config"][0]["Gateway"]
        return gateway == addresses.gateway_of(record)

    async def _update(self, record: Record, script: str) -> None:
        """Run a script in the container of a resource, if that is running."""
        container = await self._engine.find_running(self._name(record))
        if container is not None and not container["State"].get("Paused"):
            # A container that ends meanwhile, as in a deletion, needs no update.
            with contextlib.suppress(ContainerEnded):
                await self._apply(container, script)

    async def _apply(self, container: Any, script: str) -> None:
        """Run a script in a container, unless it is the last one that this boot ran."""
        boot = f"{container['Id']} {container['State']['StartedAt']}"
        digest = hashlib.sha256(script.encode()).hexdigest()
        if self._applied.get(boot) == digest:
            return

        if disks.ATTACH in script and (
            permission := format_1.render_device_permission(container, disks.DEVICES)
        ):
            groups = {format_1.CGROUPS: format_1.CGROUPS}
            await sweep.run(self._home, self._engine, permission, groups)
        await self._engine.execute(container["Name"].removeprefix("/"), script)
        self._applied[boot] = digest

    async def _update_edge(self, layout: Topology) -> None:
        """Update the edge, or remove it once there is neither subnet nor registry."""
        bridges = [self._bridge(subnet) for subnet in layout.list_of(topology.SUBNET)]
        if not bridges and not layout.list_of(topology.REGISTRY):
            if await self._engine.find(f"/containers/{self._edge}/json") is not None:
                await sweep.remove_filter(self._home, self._engine)
                # The container goes last: while it exists, the next run knows that
                # there is something to remove.
                await self._engine.remove_container(self._edge)

            # Backups outlive their environment, and they are in the shared volume.
            volume_users = (topology.MACHINE, topology.DISK, topology.SNAPSHOT)
            if not any(layout.list_of(token) for token in volume_users):
                await self._engine.remove(f"/volumes/{self._shared_volume}")
            return

        forwards = layout.forwards()
        has_udp = any(forward.protocol == "udp" for forward in forwards)
        edge = await self._engine.find_running(self._edge)
        # The relay of UDP ports must be that of the current image. A new edge loses requests.
        is_outdated = (
            edge is not None and edge["Config"]["Image"] != names.services_image()
        )
        if edge is None or (is_outdated and has_udp):
            edge = await self._start_edge()

        gateway_ports = [forward.port for forward in forwards if not forward.public]
        script = ""
        for bridge in bridges:
            for address in (CLIENT_ADDRESS, packet_filter.PROBE_ADDRESS):
                script += f"ip address replace {address}/32 dev {bridge}\n"
        for subnet, address in layout.list_private():
            script += f"ip address replace {address}/32 dev {self._bridge(subnet)}\n"
        script += balancers.render_reload(forwards)
        script += balancers.render_relay(forwards)
        script += balancers.render_filter(
            self._home.chain,
            layout.published(),
            bridges,
            gateway_ports,
        )

        try:
            await self._apply(edge, script)
        except ContainerEnded:
            # A container that keeps failing counts as running during each restart.
            edge = await self._start_edge()
            await self._apply(edge, script)

    async def _start_edge(self) -> Any:
        body = {
            "Image": names.services_image(),
            "Labels": {**self._home.labels, ROLE_LABEL: "Edge"},
            "Cmd": ["sh", "-c", balancers.START],
            "HostConfig": {"CapAdd": ["NET_ADMIN"]},
        }
        files = {balancers.CONFIG: balancers.render_haproxy([]).encode()}
        await self._serve(self._edge, body, files, ready=balancers.ANSWERS)
        return await self._engine.find(f"/containers/{self._edge}/json")

    async def _update_acme(self, layout: Topology) -> None:
        """Run the stand-in for Let's Encrypt if a load balancer may serve sites."""
        served = layout.list_site_addresses()
        if not served:
            await self._engine.remove_container(self._acme)
            return

        seconds = acme.read_lifetime(self._home.certificate_seconds)
        command = ["sh", "-euc", acme.render_start(served, seconds)]
        roots = self._home.site_roots
        running = await self._engine.find_running(self._acme)
        # A new container knows no account, so one that fits stays.
        if running and running["Config"]["Cmd"] == command and roots.exists():
            return

        files = {acme.CERTIFICATE: self._certify(ACME_ADDRESS)}
        # The container only appends to the file, so it stays the user's.
        roots.touch()
        mount = {"Type": "bind", "Source": str(roots), "Target": acme.ROOTS}
        body = {
            "Image": names.acme_image(),
            "Labels": {**self._home.labels, ROLE_LABEL: "Acme"},
            "Cmd": command,
            "HostConfig": {"Mounts": [mount]},
        }
        await self._serve(self._acme, body, files, ready=acme.ANSWERS)


async def _run_all(steps: Iterable[Awaitable[Any]]) -> list[BaseException]:
    """Await all steps, and return the errors of those that fail."""
    results = await asyncio.gather(*steps, return_exceptions=True)
    return [result for result in results if isinstance(result, BaseException)]
