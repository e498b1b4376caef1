"""Real database servers on a loopback address, with the accounts of the official images.

PostgreSQL trusts its socket, and asks clients on the network for a password.
"""

import contextlib
import os
import pathlib
import shlex
import subprocess
import tempfile

from tests import judges, ports, waiting

_ADDRESS = "127.0.0.2"
# The servers refuse to run as root.
_AS_USER = ["unshare", "--user", "--map-user=1000"] if os.getuid() == 0 else []
_SETUP = pathlib.Path(__file__).parents[2] / "tools/setup/mariadb"


class Server(contextlib.ExitStack):
    """A server's files and process. `run` stands in for `docker exec` in its container."""

    def __init__(self):
        super().__init__()
        self._process = None
        # A socket's path must be short.
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.callback(self.stop)
        self.data = self.folder / "data"
        self.port = str(ports.reserve())
        self.variables = {"HOSTNAME": _ADDRESS, "HOME": str(self.folder)}

    @property
    def log(self):
        """Everything that the server has logged."""
        return (self.folder / "log").read_text()

    def run(self, words, stdin="", variables=None):
        """Run a program without a terminal, and return the finished process."""
        return subprocess.run(
            words,
            input=stdin,
            env=self.variables | (variables or {}),
            capture_output=True,
            text=True,
            start_new_session=True,
            timeout=120,
        )

    def stop(self):
        """Stop the server, if it runs."""
        if self._process:
            self._process.terminate()
            self._process.wait()

    def _must(self, words, stdin=""):
        done = self.run(words, stdin)
        assert done.returncode == 0, done.stderr

    def _start(self, words, is_ready):
        with (self.folder / "log").open("w") as log:
            self._process = subprocess.Popen(
                [*_AS_USER, *words], env=self.variables, stdout=log, stderr=log
            )
        waiting.wait_for(is_ready, 120, "a server")


class Postgres(Server):
    """PostgreSQL 17."""

    def __init__(self):
        super().__init__()
        self.variables |= {
            "PATH": f"{judges.find_program('postgres-17')}/bin:/usr/bin:/bin",
            "PGHOST": str(self.folder),
            "PGPORT": self.port,
        }
        self._must([*_AS_USER, "initdb", "--no-sync", "-U", "postgres", self.data])

    def start(self, password, method="scram-sha-256"):
        """Start the server again, with a password for `postgres`."""
        self.stop()
        rules = f"local all all trust\nhost all all all {method}\n"
        (self.data / "pg_hba.conf").write_text(rules)
        options = ["-h", _ADDRESS, "-k", self.folder, "-c", "log_statement=all"]
        words = ["postgres", "-FD", self.data, *options]
        self._start(words, lambda: self.run(["pg_isready"]).returncode == 0)
        self._must(["psql", "-U", "postgres", "-c", r"\password"], f"{password}\n" * 2)

    def accepts(self, user, password):
        """True if a client on the network can log in."""
        words = ["psql", "-w", "-h", _ADDRESS, "-U", user, "postgres", "-c", "SELECT 1"]
        return self.run(words, variables={"PGPASSWORD": password}).returncode == 0


class MySql(Server):
    """MySQL 8.4."""

    client = "mysql"
    _SERVER = "mysqld"

    def __init__(self):
        super().__init__()
        path = self.folder / "socket"
        self.variables |= {"MYSQL_UNIX_PORT": str(path), "MYSQL_TCP_PORT": self.port}
        options = ["--no-defaults", f"--datadir={self.data}"]
        options += self._create_files(options)
        options += [f"--bind-address={_ADDRESS}", "--skip-name-resolve"]
        self._command = [self._SERVER, *options, f"--init-file={self.folder}/init.sql"]

    def start(self, password):
        """Start the server again, with a password for `app` and both root accounts."""
        self.stop()
        statements = [
            "CREATE DATABASE IF NOT EXISTS notes",
            "DROP USER IF EXISTS app, root, root@'127.0.0.1', root@'::1'",
            f"CREATE USER app@'%' IDENTIFIED BY '{password}'",
            "GRANT ALL ON notes.* TO app@'%'",
            f"CREATE USER root@'%' IDENTIFIED BY '{password}'",
            "GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION",
            f"ALTER USER root@localhost IDENTIFIED BY '{password}'",
        ]
        (self.folder / "init.sql").write_text(";\n".join([*statements, ""]))
        self._start(self._command, lambda: self.accepts("app", password))

    def accepts(self, user, password, host=_ADDRESS):
        """True if a client can log in, and use the database `notes`."""
        words = [self.client, "--no-defaults", "-h", host, "-u", user, "notes"]
        return self.run(words, "DO 1", {"MYSQL_PWD": password}).returncode == 0

    def _create_files(self, options):
        self.variables["PATH"] = f"{judges.find_program('mysql-8.4')}/bin:/usr/bin:/bin"
        self._must([*_AS_USER, "mysqld", *options, "--initialize-insecure"])
        return ["--mysqlx=OFF"]


class MariaDb(MySql):
    """Debian's MariaDB. As in the images of version 11, there is no command `mysql`."""

    client = "mariadb"
    _SERVER = "mariadbd"

    def _create_files(self, options):
        command = subprocess.check_output([_SETUP], text=True).strip()
        programs = self.folder / "bin"
        programs.mkdir()
        for name in ("mariadb", "mariadbd", "mariadb-install-db"):
            (programs / name).write_text(
                f'#!/bin/sh\nexec {shlex.quote(command)} {name} "$@"\n'
            )
            (programs / name).chmod(0o755)
        self.variables["PATH"] = f"{programs}:/usr/bin:/bin"
        base = f"--basedir={pathlib.Path(command).parent}/usr"
        accounts = ["--auth-root-authentication-method=normal", "--skip-test-db"]
        self._must([*_AS_USER, "mariadb-install-db", *options, base, *accounts])
        return [base]
