"""A failing emulator of GitHub's cache service, which runs on the engine's machine.

It responds to every request with the status in its argument, and prints its port and then
the path and the credentials of each request.
"""

import http.server
import sys


class _Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        print(self.path, self.headers["Authorization"], flush=True)
        self.send_error(int(sys.argv[1]))


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Handler)
print(server.server_port, flush=True)
server.serve_forever()
