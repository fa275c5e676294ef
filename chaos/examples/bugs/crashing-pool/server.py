"""A server dies when a connection of its pool breaks, as Node's does without a handler for the pool's errors."""

import os
import socket
import socketserver
import sys
import threading
import time

import web

connected = threading.Event()


class Idle(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        self.rfile.read()


def keep_connected() -> None:
    while True:
        try:
            with socket.create_connection(("db", 7000), timeout=1) as connection:
                connected.set()
                connection.settimeout(None)
                connection.recv(1)
        except OSError as error:
            print(f"db: {error}")
        if connected.is_set() and not web.FIXED:
            print("unhandled error: the connection to db has ended")
            os._exit(1)
        connected.clear()
        time.sleep(0.1)


def page() -> str:
    if not connected.is_set():
        raise ConnectionError("db is away")
    return "page"


if sys.argv[1:] == ["db"]:
    socketserver.ThreadingTCPServer(("", 7000), Idle).serve_forever()

threading.Thread(target=keep_connected, daemon=True).start()
web.server(page).serve_forever()
