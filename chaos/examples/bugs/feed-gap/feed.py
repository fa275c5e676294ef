"""A subscriber connects again, but does not fetch what it has missed meanwhile."""

import json
import socket
import socketserver
import sys
import threading
import time

import web

FEED_PORT = 7000
lock = threading.Lock()
loaded = threading.Event()
readings: set[int] = set()


def record(value: str) -> None:
    database.run("insert into readings (value) values (?)", int(value))


def snapshot() -> str:
    return json.dumps(database.run("select value from readings"))


class Feed(socketserver.StreamRequestHandler):
    """Sends a line with the new readings five times a second."""

    timeout = 5

    def handle(self) -> None:
        position = database.run("select coalesce(max(id), 0) from readings")[0]
        try:
            while True:
                with database.lock:
                    values = database.run("select value from readings where id > ?", position)
                    position = database.run("select coalesce(max(id), 0) from readings")[0]
                self.wfile.write(f"{json.dumps(values)}\n".encode())
                time.sleep(0.2)
        except OSError:
            return


class FeedServer(socketserver.ThreadingTCPServer):
    allow_reuse_address = True


def merge(text: str) -> None:
    values = json.loads(text)
    with lock:
        readings.update(values)


def subscribe() -> None:
    with socket.create_connection(("telemetry", FEED_PORT), timeout=2) as connection, connection.makefile() as feed:
        merge(feed.readline())
        if web.FIXED or not loaded.is_set():
            merge(web.call("http://telemetry/snapshot"))
            loaded.set()
        for line in feed:
            merge(line)


def follow() -> None:
    while True:
        try:
            subscribe()
        except (OSError, ValueError) as error:
            print(f"feed: {error}")
        time.sleep(3 if loaded.is_set() else 0.3)


def add(value: str) -> None:
    web.call(f"http://telemetry/record/{value}")


def items() -> list[int]:
    if not loaded.is_set():
        raise ConnectionError("still loading")
    with lock:
        return sorted(readings)


if sys.argv[1:] == ["telemetry"]:
    database = web.Database("create table if not exists readings (id integer primary key, value)")
    threading.Thread(target=FeedServer(("", FEED_PORT), Feed).serve_forever, daemon=True).start()
    web.server(record, snapshot).serve_forever()

threading.Thread(target=follow, daemon=True).start()
web.server(add, items).serve_forever()
