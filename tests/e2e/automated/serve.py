"""Answers each request after 5 ms of work, and goes on for a while after the stop signal."""

import contextlib
import signal
import socket
import time

signal.signal(signal.SIGTERM, lambda *_: signal.alarm(3))
signal.signal(signal.SIGALRM, signal.default_int_handler)
server = socket.create_server(("", 8080), backlog=16)
with contextlib.suppress(KeyboardInterrupt):
    while True:
        connection, _ = server.accept()
        with connection, contextlib.suppress(OSError):
            connection.settimeout(1)
            connection.recv(4096)
            end = time.process_time() + 0.005
            while time.process_time() < end:
                pass
            connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
