"""Checks that a running database accepts a password before its clients get it."""

import dataclasses
import posixpath
import re
from collections.abc import Mapping, Sequence

from azure_swarm import hints
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    accounts,
    databases,
    homes,
    mounts,
)
from azure_swarm.engine_api.accounts import Account, Contents, Texts
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.services import password_advice
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)

_MANUAL = "docs/secrets.md#change-a-databases-password"
_SECONDS = 15
_REJECTIONS = ("password authentication failed", "ERROR 1045 ", "ERROR 1698 ")
# Other errors may never end, such as a missing client or a rule that bars our login.
_BUSY = re.compile(
    r"(?i)too many|connection slots|starting up|shutting down|recovery mode|not yet accepting"
    r"|timeout expired|did not finish a command"
)
# The images trust local connections, so these use the container's address, as a client does.
_POSTGRES_LOGIN = (
    'PGPASSWORD=$password PGCONNECT_TIMEOUT=5 psql -Xw -h "$HOSTNAME" -U "$user" '
    '-d postgres -c ""'
)
_MYSQL_LOGIN = (
    f"MYSQL_PWD=$password {password_advice.MYSQL_CLIENT} --no-defaults "
    '--connect-timeout=5 -h "{host}" -u "$user" -e "DO 1"'
)


class _NoAnswerError(kit.ResourceError):
    """A database's container runs, but its server neither accepts nor rejects a login."""


@dataclasses.dataclass(frozen=True)
class Finding:
    """A password that a database rejects, that could not be checked, or that a client keeps."""

    service: str
    """The service whose update causes the finding."""
    text: str
    locks_out: bool = False
    """Whether another service would get a password that the database rejects."""
    show_old: str = ""
    """The command that prints the password with which the database was started."""


@dataclasses.dataclass(frozen=True)
class _Database:
    """A deployed database, and its container if it has one."""

    client: SwarmClient
    name: str
    spec: ApiObject
    """The spec that the container was started with, or else that of the service."""
    task: ApiObject | None

    async def accepts(self, account: Account) -> bool:
        """Try to log in. Raises a `ResourceError` with the reason if that proves nothing."""
        if account.user.unknown or account.password.unknown:
            raise kit.ResourceError("The content of its secret is not known.")
        if not await self.log_in(account, "$(cat)"):
            return False
        if await self.log_in(account, "wrong-$(cat)"):
            raise kit.ResourceError("It accepts any password from its own container.")
        return True

    async def log_in(self, account: Account, password: str) -> bool:
        """Log in with a shell expression as the password; False if the server rejects it."""
        if self.task is None:
            raise kit.ResourceError("It is not running.")
        node = await self.client.request("GET", f"/nodes/{self.task['NodeID']}")
        host = "$HOSTNAME" if account.root_host in ("", "%") else "localhost"
        login = _MYSQL_LOGIN.format(host=host)
        if account.is_postgres:
            login = _POSTGRES_LOGIN
        if port := accounts.find_port(self.spec):
            login = f"PGPORT={port} MYSQL_TCP_PORT={port} {login}"
        user = "$user" if account.user.text else password_advice.expand(account.user)
        script = f'read -r user; user="{user}"; password="{password}"; {login}'
        container = Task(self.task).container_id
        try:
            await self.client.hosts.run(
                read_hostname(node),
                f"docker exec --interactive {container} sh -c '{script}'",
                stdin=f"{account.user.text}\n{account.password.text}",
                seconds=_SECONDS,
            )
        except kit.ResourceError as error:
            if any(rejection in str(error) for rejection in _REJECTIONS):
                return False
            if _BUSY.search(str(error)):
                raise _NoAnswerError(str(error)) from error
            raise
        return True

    def advise(self, account: Account, commands: hints.Hints) -> str:
        """Return the command that changes the password of an account."""
        script = password_advice.change_password(account, accounts.find_port(self.spec))
        return commands.exec(self.name, script)


async def answer(source: SwarmClientSource, arguments: Plain) -> Plain:
    """Implement the function `checkPasswords`, which takes `services`, `contents` and `hints`.

    Return the `findings` of `check`, or nothing if the swarm does not respond.
    """
    client = source.find()
    if client is not None and arguments.get("expectsManager"):
        client.expect_manager()
    try:
        live = await source.try_read(SwarmClient.index_services)
        if live is None:
            return {}
        commands = hints.Hints(**arguments["hints"])
        findings = await check(
            source.get(), live, arguments["services"], arguments["contents"], commands
        )
    except kit.ResourceError as error:
        if "expectsManager" not in arguments:
            return {}
        findings = [Finding("", f"No database password could be checked. {error}")]
    # An answer without any value would make the program ask again.
    return {"isChecked": True, "findings": list(map(dataclasses.asdict, findings))}


async def check(
    client: SwarmClient,
    live: Mapping[str, ApiObject],
    wanted: Mapping[str, ApiObject],
    contents: Contents,
    commands: hints.Hints,
) -> list[Finding]:
    """Try the database passwords that are new in the wanted specs, which are keyed by name.

    A password is also tried if a deployed service gets it later than the database did.
    """
    findings = []
    all_texts = {key: accounts.index_texts(wanted[key], contents) for key in wanted}
    deployed = {
        key: accounts.index_texts(live.get(key, {}), contents) for key in wanted
    }
    for name, service in live.items():
        spec = wanted.get(name, service)
        findings += _find_unchecked(client, service, spec, contents, commands)
        if not _keeps_files(client, service, spec):
            continue
        database = await _find_database(client, service)
        current = accounts.index(database.spec, contents)
        future = accounts.index(spec, contents)
        others = {other: all_texts[other] for other in sorted(wanted.keys() - {name})}
        for purpose, new in future.items():
            old = current.get(purpose, new)
            findings += _find_copies(name, old, new, future, others)
            if new == old and old.password.text:
                findings += _find_replaced_copies(name, old, deployed, others)
            receivers = [
                other
                for other, texts in others.items()
                if _receives(deployed[other], texts, old, new)
            ]
            if new.is_set and (new != old or receivers):
                findings += await _try(database, old, new, receivers, commands)
    return findings


async def list_lockouts(
    client: SwarmClient, services: Sequence[ApiObject], commands: hints.Hints
) -> list[str]:
    """Say which configured passwords these services reject, as they may after a restore."""
    lines = []
    for service in filter(accounts.find_directory, services):
        lines += await _list_rejected(await _find_database(client, service), commands)
    return lines


async def _list_rejected(database: _Database, commands: hints.Hints) -> list[str]:
    lines = []
    for account in accounts.index(database.spec, {}).values():
        password = password_advice.expand(account.password)
        try:
            if not account.is_set or await database.log_in(account, password):
                continue
        except kit.ResourceError:
            continue
        command = database.advise(account, commands)
        lines.append(
            f"Service '{database.name}' rejects the password in {account.password.variable}, "
            f"because its files have another one. To let clients log in with it, run:\n  {command}"
        )
    return lines


def _find_unchecked(
    client: SwarmClient,
    live: ApiObject,
    wanted: ApiObject,
    contents: Contents,
    commands: hints.Hints,
) -> list[Finding]:
    """Warn of a new account for RabbitMQ or MongoDB, if the server keeps its files.

    A refusal would need a login, to learn when the user has changed the password.
    """
    name = Service(live).name
    findings = []
    for kind in accounts.UNCHECKED:
        old = kind.read(live, contents)
        new = kind.read(wanted, contents)
        if new == old or not new.is_set or not databases.is_server(live):
            continue
        files = mounts.locate(live, kind.directory)
        if not _keeps_location(client, files, wanted, kind.directory):
            continue
        subject = f"new user with the password in {new.password.variable}"
        remedy = "Create that user on the server, unless it exists."
        if old.user == new.user:
            subject = f"new password in {new.password.variable}"
            advice = password_advice.advise_unchecked(kind, name, old, commands)
            remedy = f"Unless you have already changed it on the server, {advice}"
        text = (
            f"Service '{name}' will ignore the {subject}, because its image applies that "
            "variable only to an empty volume. The old password stays valid, and clients "
            f"with the new value will be locked out. {remedy}"
        )
        findings.append(
            Finding(name, text, show_old=_show_old(name, old, new, commands))
        )
    return findings


def _find_copies(
    name: str,
    old: Account,
    new: Account,
    future: Mapping[str, Account],
    others: Mapping[str, Texts],
) -> list[Finding]:
    """Warn of the services that keep a replaced password, which may also be another database's."""
    before = old.password.text
    after = new.password.text
    if old.user != new.user or not before or after in ("", before):
        return []
    is_shared = any(one.password == old.password for one in future.values())
    places = [
        f"{other} ({key})"
        for other, texts in others.items()
        for key in accounts.list_copies(texts, old, after, is_shared=is_shared)
    ]
    text = (
        f"The old value of {old.password.variable} is still in {', '.join(places)}. If it is "
        f"used to log in to service '{name}', change it there first, or those logins will fail."
    )
    return [Finding(name, text)] if places else []


def _find_replaced_copies(
    name: str,
    account: Account,
    deployed: Mapping[str, Texts],
    others: Mapping[str, Texts],
) -> list[Finding]:
    """Warn of the services that get another value in place of a database's unchanged password."""
    variable = account.password.variable
    findings = []
    for other, texts in others.items():
        had = accounts.list_copies(deployed[other], account, "", is_shared=False)
        has = accounts.list_copies(texts, account, "", is_shared=False)
        if keys := [key for key in had if texts.get(key) and key not in has]:
            text = (
                f"The password in {other} ({', '.join(keys)}) changes, but {variable} "
                f"of service '{name}' does not. If {other} still logs in as that user, it will "
                f"be locked out. In that case, give both the same password ({_MANUAL})."
            )
            findings.append(Finding(other, text))
    return findings


async def _try(
    database: _Database,
    old: Account,
    new: Account,
    receivers: list[str],
    commands: hints.Hints,
) -> list[Finding]:
    """Log in with a new account, and return a finding unless the database accepts it."""
    name = database.name
    subject = f"password in {new.password.variable}"
    effect = "The old password stays valid"
    remedy = "To change the password in the database, run"
    if not old.is_postgres:
        remedy += (
            " this before you deploy, or else type the old password at its first prompt"
        )
    remedy += f":\n  {database.advise(old, commands)}"
    if old.user != new.user:
        subject = f"new user with the {subject}"
        effect = "The old users and passwords stay valid"
        remedy = "Create that user in the database first, or keep the old name."

    try:
        if await _ask_patiently(database, new):
            return []
    except kit.ResourceError as error:
        if receivers and isinstance(error, _NoAnswerError):
            text = (
                f"Service '{name}' does not answer a login with the {subject}, so "
                f"{', '.join(receivers)} might be locked out. Run the same command again once it "
                f"accepts connections. {' '.join(str(error).split())}"
            )
            return [Finding(name, text, locks_out=True)]
        text = (
            f"The {subject} could not be checked against service '{name}'. If its volume "
            "already has files, the variable has no effect, and clients may be locked out "
            f"({_MANUAL}). {' '.join(str(error).split())}"
        )
        return [Finding(name, text)]

    if receivers:
        effect += f", and {', '.join(receivers)} would be locked out"
    text = (
        f"Service '{name}' rejects the {subject}, because its image applies that variable "
        f"only to an empty volume. {effect}. {remedy}"
    )
    return [Finding(name, text, bool(receivers), _show_old(name, old, new, commands))]


async def _ask_patiently(database: _Database, account: Account) -> bool:
    """Return `database.accepts`, after waiting briefly for a server that is busy or starting."""
    waiter = waiting.Waiter("the database to answer", _SECONDS)
    while True:
        try:
            return await database.accepts(account)
        except _NoAnswerError as error:
            try:
                await waiter.pause()
            except waiting.DeadlineReached:
                raise error from None


def _show_old(name: str, old: Account, new: Account, commands: hints.Hints) -> str:
    """Return the command that prints a replaced password; empty if it is not replaced."""
    if not old.is_set or old.password == new.password:
        return ""
    return commands.exec(name, password_advice.show(old.password))


def _keeps_files(client: SwarmClient, live: ApiObject, wanted: ApiObject) -> bool:
    """True if a service is a database that does not start again on an empty volume."""
    old = mounts.locate(live, accounts.find_directory(live))
    return _keeps_location(client, old, wanted, accounts.find_directory(wanted))


def _keeps_location(
    client: SwarmClient, old: mounts.Location, wanted: ApiObject, directory: str
) -> bool:
    """True if the wanted spec has the files of an old location in a directory."""
    if not old.data or not directory:
        return False
    disposable = map(posixpath.normpath, client.options.allow_data_loss)
    is_dropped = homes.is_ephemeral(wanted, directory) or old.data in disposable
    return not is_dropped or old.is_same(mounts.locate(wanted, directory))


def _receives(before: Texts, after: Texts, old: Account, new: Account) -> bool:
    """True if an update gives a service an account's password, or its new user name."""
    if new == old:
        # An added variable or service changes no password.
        after = {key: after[key] for key in after.keys() & before.keys()}
    texts = ["\n".join(one.values()) for one in (before, after)]
    if new != old and new.password == old.password:
        return accounts.is_added(new.user.text, old.user.text, *texts)
    return accounts.is_added(new.password.text, old.password.text, *texts)


async def _find_database(client: SwarmClient, service: ApiObject) -> _Database:
    name = Service(service).name
    filters = {"service": [service["ID"]], "desired-state": ["running"]}
    for task in await client.list_tasks(filters):
        # A health check that logs in with the old password keeps a new task from running.
        if Task(task).state in ("running", "starting") and Task(task).container_id:
            spec = {**service["Spec"], **Task(task).spec}
            return _Database(client, name, spec, task)
    return _Database(client, name, service, None)
