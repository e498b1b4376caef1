"""A database's new password is checked before clients get it. The database servers are real."""

import contextlib
import io
import re
import shlex
import urllib.parse
from unittest import mock

import pytest

from azure_swarm import hints
from azure_swarm.engine_api import Service, Task
from azure_swarm.operate.access import openssh
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import passwords
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk
from tests import manual, ports, variations
from tests.doubles import local_databases, memory_volumes
from tests.team import lab as labs
from tests.team.data_story import PGDATA, Story, service

_OLD = "first-password"
_NEW = """ it's "a" $HOME \\n `ä` {{.x}} \\"""
_TWICE = f"{_NEW}\n{_NEW}\n"
_UNPREVIEWED = "pulumi up --yes --skip-preview"
_CHANGE = "docs/secrets.md#change-a-databases-password"
_RESTORED = "docs/secrets.md#after-a-restore"
_UNCHECKED = "could not be checked against service 'notes_db'"
_SITES = {"sites": "true", "publicPorts": [80, 443]}
_MYSQL_SERVERS = [
    pytest.param(local_databases.MySql, marks=pytest.mark.long),
    local_databases.MariaDb,
]


def _postgres(volume="data", **variables):
    variables = variables or {"POSTGRES_PASSWORD": "${DB_PASSWORD}"}
    return service(f"{volume}:{PGDATA}", image="postgres:17", environment=variables)


def _mysql(**variables):
    return service("data:/var/lib/mysql", image="mysql:8.4", environment=variables)


def _client(password="${DB_PASSWORD}", **keys):
    return service(environment={"URL": f"postgres://postgres:{password}@db"}, **keys)


def _make_site(**keys):
    labels = {
        "traefik.http.routers.notes.rule": "Host(`notes.example.org`)",
        "traefik.http.services.notes.loadbalancer.server.port": "80",
    }
    web = _client(build="web", deploy={"labels": labels}, **keys)
    del web["image"]
    return web


class _Team(Story):
    """A story whose service `db` is backed by a real server."""

    def __init__(self, lab, server, settings=None, sections=None, **services):
        server.start(_OLD)
        self.server = server
        self.sections = sections or {}
        self.logins = []
        """The commands that the provider has run in a container."""
        run = labs.Machines.run

        async def run_or_exec(machines, host, command, **options):
            if not command.startswith("docker exec"):
                return await run(machines, host, command, **options)
            self.logins.append(command)
            done = self._exec(command, options["stdin"])
            if done.returncode:
                raise kit.ResourceError(f"A command on '{host}' failed: {done.stderr}")
            return done.stdout

        lab.enter_context(mock.patch.object(labs.Machines, "run", run_or_exec))
        settings = {"variables": {"DB_PASSWORD": _OLD}} | (settings or {})
        super().__init__(lab, settings, **services)

    def edit(self, **services):
        with mock.patch.object(self.ada, "compose") as compose:
            super().edit(**services)
        self.ada.compose(self.services, **compose.call_args.kwargs, **self.sections)
        self.ada.commit()

    def store(self, value, key="variables.DB_PASSWORD"):
        """Set a secret setting."""
        command = f"pulumi config set --secret --path {key} -- {shlex.quote(value)}"
        self.ada.must(command)
        self.ada.commit()

    def type(self, command, typed=""):
        """Run an `azure-swarm exec` command that must succeed, and return its output."""
        program, *words = shlex.split(command)
        assert program == "azure-swarm"
        finished = []

        def run(_environment, _host, line):
            finished.append(self._exec(line, typed))
            return finished[0].returncode

        with mock.patch.object(openssh, "run", run):
            result = self.ada.run(shlex.join(words), cloud=None)
        assert result.code == 0, finished or result.text
        return finished[0].stdout

    def list_lockouts(self):
        """Ask as `restore` does at its end."""

        async def ask():
            machines = self.lab.machines["dev"]
            client = SwarmClient(machines, machines.all)
            services = await client.list_services()
            commands = hints.Hints(cloud="azure")
            return await passwords.list_lockouts(client, services, commands)

        return "\n".join(self.lab.wait_for(ask()))

    def _exec(self, command, stdin):
        _, _, _, container, *words = shlex.split(command)
        objects = self.lab.machines["dev"].swarm.objects
        tasks = map(Task, objects.tasks.values())
        (spec,) = [Service(one.spec) for one in tasks if one.container_id == container]
        assert "/var/lib" in str(spec.mounts)
        entries = [entry.replace('{{"{{"}}', "{{") for entry in spec.environment]
        for secret in spec.secrets:
            file = self.server.folder / secret["File"]["Name"]
            file.write_bytes(objects.contents[secret["SecretID"]])
        folder = str(self.server.folder)
        entries = [entry.replace("/run/secrets", folder) for entry in entries]
        return self.server.run(words, stdin, dict(one.split("=", 1) for one in entries))


def _list_commands(text):
    return re.findall(r"(?m)^ +(azure-swarm exec .*)", text)


def _list_documented(section):
    commands = manual.list_commands(section)
    return [
        re.sub(r"^azure-swarm \w+", r"\g<0> --cloud azure", one) for one in commands
    ]


@pytest.fixture(scope="module")
def postgres():
    with local_databases.Postgres() as server:
        yield server


@pytest.fixture(scope="module", params=_MYSQL_SERVERS)
def mysql(request):
    with request.param() as server:
        yield server


def test_a_rejected_password_is_refused_until_the_printed_command_has_run(
    any_lab, postgres
):
    job = _client(restart="no")
    team = _Team(any_lab, postgres, db=_postgres(), web=_client(), migrate=job)
    team.store(_NEW)

    refusal = team.refuse()
    plain = team.ada.pulumi("up -s dev --yes --skip-preview")

    change, show = _list_commands(refusal)
    assert "and notes_migrate, notes_web would be locked out" in refusal
    assert plain.code != 0
    assert _list_commands(plain.text) == [change, show]
    assert _OLD in str(any_lab.specs()["notes_web"])
    assert team.type(show) == f"{_OLD}\n"
    team.type(change, _TWICE)
    deployed = team.up()
    assert not re.search("rejects|not be checked", deployed)
    assert postgres.accepts("postgres", _NEW)
    assert not postgres.accepts("postgres", _OLD)
    everything = [refusal, plain.text, deployed, postgres.log, *team.logins]
    assert not re.search(f"{_OLD}|it's", "".join(everything))


def _store_env(team, text):
    team.ada.set("dev", variables=None)
    team.ada.write(".env", text)
    team.ada.must("env import --yes")


def _make_release():
    """Return a built client, and the migration that it waits for."""
    web = _client(build="web")
    del web["image"]
    needs = {"migrate": {"condition": "service_completed_successfully"}}
    return {"web": web | {"depends_on": needs}, "migrate": web | {"restart": "no"}}


def test_the_procedure_of_the_manual_changes_a_stored_env_file(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), **_make_release())
    _store_env(team, f"DB_PASSWORD={_OLD}\n")
    team.up()
    team.ada.code("broken")
    commands = [one.removeprefix("azure-swarm ") for one in _list_documented(_CHANGE)]
    first_preview, store, second_preview, change, up = commands

    team.ada.must(first_preview, cloud=None)
    with mock.patch("sys.stdin", io.TextIOWrapper(io.BytesIO(b"second $'\n"))):
        team.ada.must(store, cloud=None)
    refusal = team.ada.run(second_preview, cloud=None).text
    team.type(f"azure-swarm {change}", "second $'\n" * 2)
    team.ada.must(f"{up} --yes", cloud=None)

    assert manual.read_code(_CHANGE, "text").splitlines()[0] in refusal
    assert postgres.accepts("postgres", "second $'")
    assert "second $'" in Service(fast_lab.specs()["notes_web"]).environment[0]
    assert fast_lab.running()["web"] == "v1"


@pytest.mark.long
def test_the_first_preview_of_the_manual_leaves_out_an_unreleased_command(
    fast_lab, postgres
):
    team = _Team(fast_lab, postgres, db=_postgres(), **_make_release())
    team.ada.code("v2")
    team.ada.commit()
    first_preview = _list_documented(_CHANGE)[0].removeprefix("azure-swarm ")
    assert "Restart" not in team.ada.must(first_preview, cloud=None).text

    team.edit(web=team.services["web"] | {"command": "only-in-v2"})

    preview = team.ada.must(first_preview, cloud=None).text
    assert "Restart" not in preview
    assert "The edits of compose.yaml wait" in preview


def test_a_password_that_changes_only_in_the_client_is_named(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client())
    _store_env(team, f"DB_PASSWORD={_OLD}\nPOSTGRES_PASSWORD={_OLD}\n")
    unchanged = team.up(db=_postgres(POSTGRES_PASSWORD="${POSTGRES_PASSWORD}"))
    _store_env(team, f"DB_PASSWORD=second\nPOSTGRES_PASSWORD={_OLD}\n")

    preview = team.ada.must("preview").text

    assert "locked out" not in unchanged
    assert "The password in notes_web (URL) changes, but POSTGRES_PASSWORD" in preview
    assert _OLD not in preview
    _store_env(team, "DB_PASSWORD=second\nPOSTGRES_PASSWORD=second\n")
    team.type(_list_commands(team.refuse())[0], "second\n" * 2)
    assert "locked out" not in team.up()


@pytest.mark.long
def test_a_rollback_names_a_config_that_loses_the_password(fast_lab, postgres):
    def configure(password):
        return {"configs": {"settings": {"content": f"password: {password}"}}}

    web = service(configs=["settings"])
    team = _Team(fast_lab, postgres, sections=configure(_OLD), db=_postgres(), web=web)
    team.store(_OLD)
    team.up(web=web | {"image": "box:2"})
    team.sections = configure("second")
    team.store("second")
    team.type(_list_commands(team.refuse())[0], "second\n" * 2)
    team.up()

    rollback = team.ada.must("rollback --yes").text

    assert "The password in notes_web (/settings) changes" in rollback


@pytest.mark.long
def test_the_refusal_names_an_update_that_works_after_a_failed_release(
    fast_lab, postgres
):
    team = _Team(fast_lab, postgres, db=_postgres(), **_make_release())
    team.ada.code("broken")
    team.store("second")
    refusal = team.refuse()
    team.type(_list_commands(refusal)[0], "second\n" * 2)
    assert team.ada.run("up --yes").code != 0

    advised = re.search("deploy with 'azure-swarm (.*?)' first", refusal)[1]
    team.ada.must(f"{advised} --yes", cloud=None)

    assert ":second@" in Service(fast_lab.specs()["notes_web"]).environment[0]
    assert fast_lab.running()["web"] == "v1"


@pytest.mark.long
@pytest.mark.parametrize(
    "web",
    [service(env_file=[".env"]), service(environment={"URL": "${URL}"})],
    ids=["refused", "warned"],
)
def test_a_url_that_keeps_the_old_password_is_named_first(fast_lab, postgres, web):
    env = "DB_PASSWORD={}\nURL=postgres://postgres:{}@db\n".format
    named = "The old value of POSTGRES_PASSWORD is still in notes_web (URL)."
    team = _Team(fast_lab, postgres, db=_postgres())
    _store_env(team, env(_OLD, _OLD))
    team.up(web=web)
    _store_env(team, env("second", _OLD))

    rejected = team.ada.run("preview").text
    team.type(_list_commands(rejected)[0], "second\n" * 2)
    accepted = team.ada.must("preview").text
    _store_env(team, env("second", "${DB_PASSWORD}"))

    assert rejected.index(named) < rejected.index("azure-swarm exec")
    assert named in accepted
    assert _OLD not in rejected + accepted
    assert "is still in" not in team.up()
    assert _OLD not in str(fast_lab.specs()["notes_web"])


@pytest.mark.long
def test_databases_with_one_password_are_not_each_others_clients(fast_lab, postgres):
    fixed = _postgres("third", POSTGRES_PASSWORD=_OLD)
    team = _Team(fast_lab, postgres, db=_postgres(), db2=_postgres("other"), db3=fixed)
    team.store(_NEW)

    assert not re.search("locked out|is still in", team.up())


@contextlib.contextmanager
def _close_default_port(server, variable):
    """Leave the server's port to its command. A closed port stands in for the default one."""
    with mock.patch.dict(server.variables, {variable: str(ports.reserve())}):
        yield


@pytest.mark.long
def test_postgres_is_checked_and_changed_on_its_own_port(fast_lab, postgres):
    database = _postgres() | {"command": f"-p {postgres.port}"}
    team = _Team(fast_lab, postgres, db=database, web=_client())
    team.store(_NEW)

    with _close_default_port(postgres, "PGPORT"):
        team.type(_list_commands(team.refuse())[0], _TWICE)
        assert not re.search("rejects|not be checked", team.up())


def test_other_updates_and_a_reverted_password_try_no_login(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client())
    team.store(_NEW)
    team.refuse(_UNPREVIEWED)
    team.logins.clear()

    team.store(_OLD)
    team.up(web=_client(image="box:2"), worker=_client())

    assert team.logins == []


def test_a_secret_file_is_checked_and_may_replace_the_variable(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client())
    team.sections = {"secrets": {"password": {"file": "password.secret"}}}
    team.store(f"{_OLD}\n", "secrets.password")
    database = _postgres(POSTGRES_PASSWORD_FILE="/run/secrets/password")
    mounted = {"secrets": ["password"]}
    team.up(db=database | mounted, web=service(**mounted))
    team.up()
    assert team.logins == []

    team.store(f"{_NEW}\n", "secrets.password")
    change, show = _list_commands(team.refuse(_UNPREVIEWED))

    assert team.type(show) == f"{_OLD}\n"
    team.type(change, _TWICE)
    assert "rejects" not in team.up()
    assert team.list_lockouts() == ""


@pytest.mark.long
def test_a_config_with_the_password_in_a_url_is_refused(fast_lab, postgres):
    def write(password):
        url = f"url: postgres://postgres:{urllib.parse.quote(password)}@db"
        return {"configs": {"settings": {"content": url}}}

    web = service(configs=["settings"])
    team = _Team(fast_lab, postgres, sections=write(_OLD), db=_postgres(), web=web)
    team.sections = write(_NEW)
    team.store(_NEW)

    assert "notes_web would be locked out" in team.refuse()


@pytest.mark.long
def test_a_password_that_no_other_service_gets_only_warns(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client("other"))
    team.store("postgres")

    warned = team.up()
    late = team.refuse(web=_client())

    assert "The old password stays valid. To change" in warned
    assert "notes_web would be locked out" in late
    team.type(_list_commands(warned)[0], "postgres\n" * 2)
    assert "rejects" not in team.up()


def _deploy_with_blog(lab, postgres):
    team = _Team(lab, postgres, db=_postgres())
    team.ada.write("blog.yaml", f"services: {{web: {_client()}}}")
    applications = ["blog=../blog.yaml", "notes=../compose.yaml"]
    team.ada.set("dev", applications=applications)
    team.up()
    return team


@pytest.mark.long
def test_a_client_in_another_application_is_protected(fast_lab, postgres):
    team = _deploy_with_blog(fast_lab, postgres)
    team.store(_NEW)

    assert "blog_web would be locked out" in team.refuse(_UNPREVIEWED)


@pytest.mark.long
def test_own_applications_share_the_check_of_the_manual(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=service())
    store = {"services": {"db": _postgres()}, "volumes": {"data": {}}}
    team.ada.write("deploy/store.yaml", str(store))
    team.ada.write("deploy/blog.yaml", str({"services": {"web": _client()}}))
    shared = manual.read_code(
        "docs/api/programs.md#combine-the-components-yourself", "python"
    )
    program = f"""
from azure_swarm import ComposeStack, read_compose_files, stacks
swarm = stacks.main().swarm
values = {{"DB_PASSWORD": "{_OLD}"}}
models = [read_compose_files(n, [n + ".yaml"], values).model for n in ("blog", "store")]
{shared}"""
    team.ada.write("deploy/__main__.py", program)
    team.up()

    team.ada.write("deploy/__main__.py", program.replace(_OLD, "second-password"))

    assert "blog_web would be locked out" in team.refuse(_UNPREVIEWED)


@pytest.mark.long
def test_a_client_is_protected_if_it_is_deployed_after_its_database(lab, postgres):
    team = _deploy_with_blog(lab, postgres)
    team.store(_NEW)

    database_alone = team.ada.must("up notes --yes").text
    client_alone = team.refuse("up blog --yes")

    assert "The old password stays valid." in database_alone
    assert "blog_web would be locked out" in client_alone


@pytest.mark.long
def test_a_generated_password_is_checked_once_it_is_known(lab, postgres):
    mounted = {"secrets": ["password"]}
    database = _postgres(POSTGRES_PASSWORD_FILE="/run/secrets/password") | mounted
    team = _Team(lab, postgres, db=_postgres(), web=_client())
    team.ada.write("password.example", "example")
    team.sections = {"secrets": {"password": {"file": "password.example"}}}

    team.edit(db=database, web=service(**mounted))

    assert _UNCHECKED in team.ada.must("preview").text
    assert "notes_web would be locked out" in team.refuse()


@pytest.mark.long
def test_a_promotion_to_a_stack_with_sites_is_refused_too(fast_lab, postgres):
    team = _Team(fast_lab, postgres, _SITES, db=_postgres(), web=_make_site())
    team.ada.set("test", variables={"DB_PASSWORD": _OLD}, **_SITES)
    team.store(_NEW)
    team.ada.must("pulumi stack init test")
    team.ada.release("v2", "test")

    assert "would be locked out" in team.refuse("promote --from test -s dev --yes")


@pytest.mark.long
def test_a_preview_environment_is_checked_without_a_state(lab, postgres):
    mounted = {"secrets": ["password"]}
    database = _postgres(POSTGRES_PASSWORD_FILE="/run/secrets/password") | mounted
    web = _make_site(**mounted)
    sections = {"secrets": {"password": {"environment": "DB_PASSWORD"}}}
    team = _Team(lab, postgres, _SITES, sections, db=database, web=web)
    for _ in range(2):
        team.ada.must("branch up pr-1")
    assert team.logins == []
    team.store(_NEW)

    refusal = team.refuse("branch up pr-1")

    change, *_ = _list_commands(refusal)
    assert "--keep-images" not in refusal
    assert change.startswith("azure-swarm exec pr-1_db --cloud azure -- ")
    team.type(change, _TWICE)
    team.ada.must("branch up pr-1")


@pytest.mark.long
def test_a_stopped_server_only_warns(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client())
    postgres.stop()
    team.store(_NEW)

    assert re.search(f"{_UNCHECKED}.*Connection refused", team.up())


@pytest.mark.long
def test_a_task_whose_health_check_has_not_passed_is_checked(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client())
    team.store(_NEW)

    with mock.patch.object(Task, "state", "starting"):
        assert "would be locked out" in team.refuse("preview")


@pytest.mark.long
def test_a_server_that_trusts_everybody_proves_nothing(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client())
    postgres.start(_OLD, method="trust")
    team.store(_NEW)

    assert re.search(f"{_UNCHECKED}.*accepts any password", team.up())


@pytest.mark.long
def test_a_database_that_starts_on_a_new_empty_volume_is_not_checked(
    fast_lab, postgres
):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client())
    team.store(_NEW)
    team.refuse(db=_postgres("copy"))

    team.ada.set("dev", allowDataLoss=["notes_data"])

    assert "rejects" not in team.up()


@pytest.mark.long
def test_a_new_user_is_refused_until_it_exists(fast_lab, postgres):
    web = service(environment={"USER": "postgres", "PASSWORD": "${DB_PASSWORD}"})
    team = _Team(fast_lab, postgres, db=_postgres(), web=web)
    web = service(environment=web["environment"] | {"USER": "owner"})
    database = _postgres(POSTGRES_USER="owner", POSTGRES_PASSWORD="${DB_PASSWORD}")

    refusal = team.refuse(db=database, web=web)
    team.type(
        "azure-swarm exec db --cloud azure -- createuser -U postgres -P owner",
        f"{_OLD}\n" * 2,
    )

    assert re.search("rejects the new user.*Create that user", refusal)
    assert "rejects" not in team.up()


@pytest.mark.parametrize("image", variations.first(["postgres:17", "postgres:17.9"]))
def test_a_rollback_does_not_bring_back_a_rejected_password(fast_lab, postgres, image):
    team = _Team(
        fast_lab, postgres, db=_postgres(POSTGRES_PASSWORD=_OLD), web=_client(_OLD)
    )
    database = _postgres(POSTGRES_PASSWORD="second") | {"image": image}
    refusal = team.refuse(db=database, web=_client("second"))
    team.type(_list_commands(refusal)[0], "second\n" * 2)
    team.up()

    refusal = team.refuse("rollback --yes")
    team.type(*_list_commands(refusal), f"{_OLD}\n" * 2)
    team.ada.must("rollback --yes")
    team.up()

    assert "notes_web would be locked out" in refusal
    assert _OLD in str(fast_lab.specs()["notes_web"])


@pytest.mark.long
def test_a_rollback_names_a_service_that_keeps_the_current_password(fast_lab, postgres):
    services = {"web": _client("former"), "worker": _client(_OLD)}
    team = _Team(
        fast_lab, postgres, db=_postgres(POSTGRES_PASSWORD="former"), **services
    )
    team.up(db=_postgres(POSTGRES_PASSWORD=_OLD), web=_client(_OLD))

    assert "is still in notes_worker (URL)" in team.refuse("rollback --yes")


@pytest.mark.long
def test_restored_postgres_files_get_the_configured_password(fast_lab, postgres):
    team = _Team(
        fast_lab, postgres, {"variables": {"DB_PASSWORD": "new"}}, db=_postgres()
    )
    assert "rejects the password in POSTGRES_PASSWORD" in team.list_lockouts()

    team.type(_list_documented(_RESTORED)[0], "new\n" * 2)

    assert team.list_lockouts() == ""


def _restore(team, password):
    """Restore a backup whose files have a password, and return the result."""
    team.ada.must("backup")
    team.volumes.read_backup = lambda: {"notes_data": memory_volumes.Folder([-1])}
    swap = HostDisk.swap

    async def swap_with_password(*arguments):
        team.server.start(password)
        return await swap(*arguments)

    with mock.patch.object(HostDisk, "swap", swap_with_password):
        return team.ada.run("restore data --yes")


def test_restore_ends_with_the_command_instead_of_a_verdict(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client())
    assert "Healthy" in _restore(team, _OLD).last

    restored = _restore(team, "of-the-backup")
    team.type(*_list_commands(restored.text), f"{_OLD}\n" * 2)

    assert restored.code == 1
    assert "Healthy" not in restored.text
    assert postgres.accepts("postgres", _OLD)


def test_mysql_accounts_change_with_the_printed_commands(fast_lab, mysql):
    variables = dict.fromkeys(
        ["MYSQL_PASSWORD", "MYSQL_ROOT_PASSWORD"], "${DB_PASSWORD}"
    )
    team = _Team(
        fast_lab, mysql, db=_mysql(MYSQL_USER="app", **variables), web=_client()
    )
    team.store(_NEW)

    for command in _list_commands(team.refuse())[:2]:
        with pytest.raises(AssertionError, match="They differ"):
            team.type(command, f"\n{_NEW}\ntypo\n")
        team.type(command, f"\n{_TWICE}")
    assert not re.search("rejects|not be checked", team.up())

    for login in [("app",), ("root",), ("root", "localhost")]:
        assert mysql.accepts(login[0], _NEW, *login[1:])
        assert not mysql.accepts(login[0], _OLD, *login[1:])
    assert "it's" not in mysql.log + "".join(team.logins)


@pytest.mark.long
def test_a_root_password_on_another_port_changes_after_the_warning(fast_lab, mysql):
    database = _mysql(
        MYSQL_USER="app", MYSQL_PASSWORD=_OLD, MYSQL_ROOT_PASSWORD="${DB_PASSWORD}"
    )
    database["command"] = f"--port={mysql.port}"
    team = _Team(fast_lab, mysql, db=database, web=_client(_OLD))
    team.store(_NEW)

    with _close_default_port(mysql, "MYSQL_TCP_PORT"):
        warned = team.ada.must("preview").text
        change, show = _list_commands(warned)
        old = team.type(show)
        team.up()
        team.type(change, f"{old}{_TWICE}")

    assert "before you deploy, or else type the old password" in warned
    assert "is still in" not in warned
    assert mysql.accepts("root", _NEW)


@pytest.mark.long
def test_restored_mysql_files_get_the_configured_passwords(fast_lab, mysql):
    database = _mysql(MYSQL_USER="app", MYSQL_PASSWORD=_OLD, MYSQL_ROOT_PASSWORD=_OLD)
    team = _Team(fast_lab, mysql, db=database)

    for command in _list_commands(_restore(team, "of-the-backup").text):
        team.type(command, f"of-the-backup\n{_OLD}\n{_OLD}\n")

    assert mysql.accepts("app", _OLD)
    assert mysql.accepts("root", _OLD)


def test_a_busy_database_refuses_the_update_until_it_answers(fast_lab, postgres):
    team = _Team(fast_lab, postgres, db=_postgres(), web=_client())
    team.store(_NEW)
    # PostgreSQL 17 gives this answer at max_connections, before it looks at the password.
    busy = mock.Mock(returncode=2, stderr="FATAL:  sorry, too many clients already")
    barred = mock.Mock(returncode=2, stderr="FATAL:  no pg_hba.conf entry for host")

    with mock.patch.object(team, "_exec", return_value=busy):
        assert "notes_web might be locked out" in team.refuse()
    with mock.patch.object(team, "_exec", return_value=barred):
        assert _UNCHECKED in team.ada.must("preview").text

    assert "notes_web would be locked out" in team.refuse()
