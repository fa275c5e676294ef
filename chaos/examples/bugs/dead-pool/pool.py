"""A pool hands out a connection again after it has failed."""
import queue
import socket
import socketserver
import sys

import web

pool: queue.Queue[socket.socket | None] = queue.Queue()


class Echo(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        for line in self.rfile:
            self.wfile.write(line)


def page() -> str:
    connection = pool.get()
    try:
        connection = connection or socket.create_connection(("cache", 7000), timeout=1)
        connection.sendall(b"page\n")
        if not connection.recv(100):
            raise ConnectionError("connection already closed")
        return "page"
    except OSError as error:
        print(f"cache: {error}")
        if web.FIXED:
            connection = None
        raise
    finally:
        pool.put(connection)


if sys.argv[1:] == ["echo"]:
    socketserver.ThreadingTCPServer(("", 7000), Echo).serve_forever()

for _ in range(5):
    pool.put(None)
web.server(page).serve_forever()
