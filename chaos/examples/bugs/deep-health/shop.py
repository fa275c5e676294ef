"""A health check asks an optional dependency, so the loss of that ends all replicas."""

import signal
import threading

import web


def page() -> str:
    try:
        return "page " + web.call("http://cache/", timeout=0.2)
    except OSError:
        return "page"


def health() -> str:
    return "healthy" if web.FIXED else web.call("http://cache/", timeout=0.5)


with web.server(page, health) as server:
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
    server.serve_forever()
