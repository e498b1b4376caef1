"""Keeps files in a volume: `PUT /files/NAME` adds one, and `GET /files` returns all of them."""

import hashlib
import pathlib

import notes

FOLDER = pathlib.Path("/uploads")
KEY = pathlib.Path("/run/secrets/signing_key").read_bytes()


class Handler(notes.Handler):
    def do_GET(self):
        if self.path == "/files":
            files = {file.name: file.read_text() for file in FOLDER.iterdir()}
            self._answer(200, files)
        elif self.path == "/key":
            self._answer(200, hashlib.sha256(KEY).hexdigest())
        else:
            super().do_GET()

    def do_PUT(self):
        content = self.rfile.read(int(self.headers["Content-Length"]))
        (FOLDER / self.path.removeprefix("/files/")).write_bytes(content)
        self._answer(200, "stored")


if __name__ == "__main__":
    notes.serve(Handler)
