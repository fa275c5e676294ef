"""Retries keep a backend overloaded after it has paused: it works only on requests that their callers have given up."""

import contextlib
import socketserver
import sys
import threading
import time

import web

ATTEMPTS = 1 if web.FIXED else 10
VISITS_PER_SECOND = 10


def price() -> str:
    time.sleep(0.025)
    return "7"


def page() -> str:
    for _ in range(ATTEMPTS - 1):
        with contextlib.suppress(OSError):
            return web.call("http://prices/price", timeout=0.7)
    return web.call("http://prices/price", timeout=0.7)


def visit() -> None:
    with contextlib.suppress(OSError):
        page()


def visitors() -> None:
    """People do not wait for each other."""
    while True:
        threading.Thread(target=visit, daemon=True).start()
        time.sleep(1 / VISITS_PER_SECOND)


if sys.argv[1:] == ["prices"]:
    server = web.server(price)
    if web.FIXED:
        server.socket.listen(8)  # a long queue has only requests that nobody waits for
    while True:
        request, address = server.get_request()
        request.settimeout(0.3)
        with contextlib.suppress(OSError):
            socketserver.BaseServer.process_request(server, request, address)  # one at a time
        request.close()

threading.Thread(target=visitors, daemon=True).start()
web.server(page).serve_forever()
