"""A team moves PostgreSQL and its uploads to a real host with `run` and `cp`.

The tests share one environment, and run in order. They leave the database with `ROWS`.
"""

import contextlib
import hashlib
import os
import pathlib
import random
import shlex
import signal
import subprocess

import pytest
import yaml

from tests import waiting
from tests.e2e import environment
from tests.installed import gallery_team, guide, team
from tests.installed.gallery_team import query, shell

pytestmark = pytest.mark.long

BYTES = random.Random(1).randbytes(3_000_000)
_IMAGES = [hashlib.sha256(b"%d" % number).digest() for number in range(1, 20_001)]
ROWS = f"20000|{hashlib.md5(b''.join(_IMAGES)).hexdigest()}"
_OLD_SERVER = """
entrypoint postgres >&2 &
until pg_isready --quiet --host=127.0.0.1; do sleep 0.2; done
psql -qU postgres -c 'CREATE TABLE photos AS
    SELECT id, sha256(id::text::bytea) AS image FROM generate_series(1, 20000) AS id'
pg_dump -U postgres -Fc postgres
"""
IMPORT = "docs/migrate.md#2-import-the-database"
VOLUME = "/var/lib/azure-swarm/volumes/gallery_uploads"


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("migration")
    with team.create_empty(folder, f"azsw-migrate-{os.getpid()}", "gallery") as user:
        gallery_team.deploy(user)
        yield user


@pytest.fixture(scope="module")
def migrated(user):
    """Import the data of an old server, which is a container outside the swarm."""
    image = user.run("docker", "build", "--quiet", "db").strip()
    server = f"docker run --rm --network none -e POSTGRES_PASSWORD=old {image}"
    must(user, f"{server} sh -ec {shlex.quote(_OLD_SERVER)} > old.dump")
    must(user, "mkdir -p uploads/2026; echo Zoë > 'uploads/2026/Zoë 1.txt'")
    must(user, "cat > uploads/logo.png; chmod 700 uploads uploads/logo.png", BYTES)

    guide.follow(user, IMPORT)
    guide.follow(user, "docs/migrate.md#3-copy-the-uploads")


def read_rows(user):
    checksum = "md5(string_agg(image, '' ORDER BY id))"
    return query(user, f"SELECT count(*), {checksum} FROM photos")


def must(user, line, stdin=b""):
    done = shell(user, line, stdin)
    assert done.returncode == 0, done.stderr
    return done


def on_host(user, line):
    return environment.docker("exec", user.sandbox.find("manager-0"), "sh", "-c", line)


def wait_for_cleanup(user):
    listing = "docker service ls; docker ps; ls /tmp; ps -eo args"
    waiting.wait_for(
        lambda: "-run-" not in on_host(user, listing), 90, "no job is left"
    )


@contextlib.contextmanager
def start(user, line):
    with subprocess.Popen(
        ["env", "--default-signal=INT", *shlex.split(line)],
        cwd=user.repository,
        env=user.variables,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        start_new_session=True,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def cut_connection(process):
    """Kill the newest child of a command, which is the ssh process that carries its data."""
    children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
    os.kill(int(children.read_text().split()[-1]), signal.SIGKILL)


@contextlib.contextmanager
def scale_web(user, replicas):
    def scale(count):
        on_host(user, f"docker service scale gallery_web={count}")

    scale(replicas)
    try:
        yield
    finally:
        scale(1)


def test_the_rows_and_uploads_arrive_with_the_right_owner(user, migrated):
    count, *_ = guide.follow(user, "docs/migrate.md#4-check-the-result")

    assert count == "20000\n"
    assert read_rows(user) == ROWS
    assert on_host(user, rf"find {VOLUME} -printf '%U:%G\n' | sort -u") == "33:33\n"
    assert on_host(user, f"stat -c %a {VOLUME}") == "755\n"


def test_a_binary_dump_survives_a_round_trip(user, migrated):
    guide.follow(user, "docs/migrate.md#5-take-a-backup")
    query(user, "DROP TABLE photos")
    must(user, "mv new.dump old.dump")

    guide.follow(user, IMPORT)

    assert read_rows(user) == ROWS


def test_one_file_is_recovered_from_a_backup_and_newer_files_stay(user, migrated):
    on_host(user, f"rm {VOLUME}/logo.png; echo newer > {VOLUME}/newer")

    missing = shell(user, "azure-swarm cp --from latest uploads:/newer .")
    guide.follow(user, "docs/backups.md#recover-a-single-file")

    assert missing.returncode == 1
    assert b"No such file" in missing.stderr
    both = must(user, "azure-swarm exec web -- 'cd /app/uploads; cat logo.png newer'")
    assert both.stdout == BYTES + b"newer\n"
    assert "azure-swarm-backup" not in on_host(user, "mount")


def test_run_passes_all_streams_and_the_exit_code(user):
    script = "printf early; tee /dev/stderr; cat /dev/stdin; exit 255"

    done = shell(user, f"azure-swarm run --rm web --volumes -- '{script}'", BYTES)

    assert done.returncode == 255
    assert done.stdout == b"early" + BYTES
    assert done.stderr == BYTES


def test_run_without_a_command_runs_that_of_the_image(user):
    assert must(user, "azure-swarm run bare").stdout == b"own command\n"


def test_run_needs_no_shell_and_keeps_secrets_configs_and_variables(user):
    files = "/run/secrets/token /recipe /proc/1/cmdline /proc/1/environ -"

    output = must(user, f"azure-swarm run bare -- cat {files}", BYTES).stdout

    recipe = (user.repository / "bare/Dockerfile").read_text()
    assert output.startswith(f"{gallery_team.TOKEN}{recipe}/busybox\0cat\0".encode())
    assert b"\0discovery.type=single-node\0" in output
    assert b"\0LD_PRELOAD=/allocator.so\0" in output
    assert output.endswith(BYTES)


@pytest.mark.parametrize(
    ("words", "code", "message"),
    [
        ("-- missing", 127, b"missing: not found"),
        ("-- echo lost > /dev/full", 1, b"No space left"),
        ("-- ls /app/uploads/logo.png", 2, b"add --volumes or --write-volumes"),
        ("--volumes -- rm /app/uploads/logo.png", 1, b"Read-only file system"),
        ("--write-volumes -- chmod 644 /app/uploads/logo.png", 0, b""),
    ],
)
def test_run_reports_the_outcome_despite_unread_input(
    user, migrated, words, code, message
):
    done = shell(user, f"azure-swarm run web {words}", BYTES)

    assert done.returncode == code
    assert message in done.stderr


@pytest.mark.parametrize(("flag", "tty"), [("", b"/dev/pts/0"), ("-T", b"not a tty")])
def test_run_has_a_terminal_if_the_caller_has_one(user, flag, tty):
    line = f"azure-swarm run web --volumes {flag} -- 'tty; read code; exit $code'"

    with start(user, f"script -qec {shlex.quote(line)} /dev/null") as process:
        assert tty in process.stdout.readline()
        os.write(process.stdin.fileno(), b"7\n")

        assert process.wait(120) == 7


@pytest.mark.parametrize(
    ("interrupt", "code"),
    [
        (cut_connection, 1),
        (lambda process: os.killpg(process.pid, signal.SIGINT), 130),
        (subprocess.Popen.kill, -9),
    ],
)
def test_an_interrupted_run_fails_and_leaves_neither_job_nor_log(user, interrupt, code):
    search = "grep -rl 'row-4[2]' /var/lib/docker/containers /var/log || true"

    with start(
        user, "azure-swarm run web -- 'echo row-$((6*7)); sleep 999'"
    ) as process:
        assert process.stdout.readline() == b"row-42\n"
        assert on_host(user, search) == ""
        interrupt(process)

        assert process.wait(120) == code
        wait_for_cleanup(user)


def test_an_interrupted_copy_keeps_the_previous_file(user, migrated):
    archive = must(user, "tar -C uploads -c logo.png").stdout

    def has_partial_file():
        return ".azure-swarm-" in on_host(user, f"ls -A {VOLUME}")

    with start(user, "azure-swarm cp - uploads:/") as process:
        process.stdin.write(archive[:1_000_000])
        waiting.wait_for(has_partial_file, 60, "the copy begins")
        cut_connection(process)
        process.communicate(archive[1_000_000:], 60)

    assert process.returncode == 1
    waiting.wait_for(lambda: not has_partial_file(), 60, "the partial file is removed")
    assert must(user, "azure-swarm cp uploads:logo.png - | tar -xO").stdout == BYTES


def test_a_volume_is_copied_while_its_service_is_down(user, migrated):
    with scale_web(user, 0):
        must(user, "cd web; azure-swarm cp Dockerfile web:/app/uploads/recipe")
        must(user, "azure-swarm cp --chown 7:8 bare/. gallery_uploads:/")
        refused = shell(user, "azure-swarm cp bare web:/app")

    owners = on_host(user, f"cd {VOLUME}; stat -c %u:%g . recipe Dockerfile")
    assert owners.split() == ["33:33", "33:33", "7:8"]
    assert refused.returncode == 1
    assert b"no running task" in refused.stderr


def test_a_copy_outside_volumes_reaches_all_replicas_with_a_warning(user):
    each = "docker ps -qf name=gallery_web | xargs -I{} docker exec {}"

    with scale_web(user, 2):
        done = must(user, "azure-swarm cp token.txt web:/tmp")
        owners = on_host(user, f"{each} stat -c %u /tmp/token.txt")

    assert b"/tmp/token.txt is not in a persistent volume" in done.stderr
    assert owners.split() == ["33", "33"]


def test_a_link_is_resolved_inside_the_container(user):
    must(user, "azure-swarm exec web -- ln -sfn /app/uploads /tmp/media")

    done = must(user, "azure-swarm cp token.txt web:/tmp/media")

    assert b"Warning" not in done.stderr
    assert on_host(user, f"cat {VOLUME}/token.txt") == gallery_team.TOKEN


def test_a_volume_on_the_hosts_own_disk_is_copied(user):
    options = "--detach --no-resolve-image --replicas 0 --mount src=plain,dst=/data"
    on_host(
        user,
        f"docker volume create plain; docker service create --name other {options} unused",
    )

    done = shell(user, "azure-swarm cp token.txt other:/data")

    on_host(user, "docker service rm other")
    assert done.returncode == 0, done.stderr
    assert on_host(user, "ls /var/lib/docker/volumes/plain/_data") == "token.txt\n"


@contextlib.contextmanager
def edit_compose(user):
    file = user.repository / "compose.yaml"
    content = yaml.safe_load(file.read_text())
    yield content
    file.write_text(yaml.safe_dump(content))


def test_the_volume_of_the_image_survives_a_release(user, migrated):
    with (user.repository / "db/Dockerfile").open("a") as dockerfile:
        dockerfile.write("ENV RELEASE=2\n")

    user.run("azure-swarm", "up")

    assert must(user, "azure-swarm exec db -- printenv RELEASE").stdout == b"2\n"
    assert read_rows(user) == ROWS


def test_a_new_host_gets_the_image_volume_and_a_formerly_anonymous_one(user, migrated):
    pgdata = "/var/lib/postgresql/data"
    # Removing this label later leaves a running task with an anonymous volume.
    ephemeral = {"deploy": {"labels": {"azure-swarm.ephemeral": pgdata}}}
    with edit_compose(user) as content:
        content["services"]["old"] = content["services"]["db"] | ephemeral
    user.run("azure-swarm", "up")
    query(user, "CREATE TABLE kept AS SELECT 42", "old")
    with edit_compose(user) as content:
        del content["services"]["old"]["deploy"]
    user.run("azure-swarm", "up")
    old_host = user.sandbox.find("manager-0")
    must(user, "azure-swarm pulumi config set managerSize Standard_D2as_v5")

    refused = shell(user, "azure-swarm preview 2>&1")
    with edit_compose(user) as content:
        content["services"]["old"]["volumes"] = [f"rows:{pgdata}"]
        content["volumes"]["rows"] = None
    user.run("azure-swarm", "up")

    assert refused.returncode != 0
    assert b"mount a named volume at exactly that path" in refused.stdout
    assert user.sandbox.find("manager-0") != old_host
    assert query(user, "TABLE kept", "old") == "42"
    assert read_rows(user) == ROWS


def test_a_renamed_volume_is_restored_from_its_old_name(user, migrated):
    user.run("azure-swarm", "backup")
    with edit_compose(user) as content:
        content["services"]["web"]["volumes"] = ["files:/app/uploads"]
        content["volumes"]["files"] = None
    user.run("azure-swarm", "up")
    must(user, "azure-swarm exec web -- 'echo damaged > /app/uploads/logo.png'")

    refused = shell(user, "azure-swarm restore gallery_files")
    must(user, "azure-swarm restore gallery_files --from-volume gallery_uploads")

    assert refused.returncode == 1
    assert b"--from-volume OLD_NAME" in refused.stderr
    assert b"gallery_uploads" in refused.stderr
    assert must(user, "azure-swarm cp files:logo.png - | tar -xO").stdout == BYTES
