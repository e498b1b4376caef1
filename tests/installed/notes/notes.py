"""Keeps notes in PostgreSQL: `PUT /notes/TEXT` adds one, and `GET /notes` lists them."""

import contextlib
import http.server
import json
import os
import pathlib
import signal
import sys
import threading

import psycopg2

VERSION = "first"
SECRET = pathlib.Path("/run/secrets/db_password")
# After the stop signal, requests that are on their way still get an answer.
DRAIN_SECONDS = 3


def query(statement, *values):
    user = os.environ.get("DB_USER", "postgres")
    password = os.environ.get("DB_PASSWORD") or SECRET.read_text().strip()
    connection = psycopg2.connect(
        host="db", dbname="postgres", user=user, password=password, connect_timeout=5
    )
    with contextlib.closing(connection), connection, connection.cursor() as cursor:
        cursor.execute(statement, values)
        return [text for (text,) in cursor] if cursor.description else []


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/notes":
            self._query("SELECT text FROM notes ORDER BY id")
        else:
            self._answer(200, VERSION)

    def do_PUT(self):
        text = self.path.removeprefix("/notes/")
        self._query("INSERT INTO notes (text) VALUES (%s)", text)

    def _query(self, statement, *values):
        try:
            self._answer(200, query(statement, *values))
        except psycopg2.Error as error:
            self._answer(503, str(error))

    def _answer(self, status, content):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(content).encode())

    def log_message(self, *_arguments):
        pass


def serve(handler=Handler):
    server = http.server.ThreadingHTTPServer(("", 8080), handler)
    # Closing the server then waits for the requests in flight.
    server.daemon_threads = False
    stop = threading.Timer(DRAIN_SECONDS, server.shutdown)
    signal.signal(signal.SIGTERM, lambda *_: stop.start())
    print(f"notes serves its {VERSION} version")
    with server:
        server.serve_forever()


if __name__ == "__main__":
    if sys.argv[1] == "migrate":
        query("CREATE TABLE IF NOT EXISTS notes (id serial PRIMARY KEY, text text)")
    else:
        serve()
