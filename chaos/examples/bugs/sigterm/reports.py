"""On SIGTERM, a server ends at once and drops its open requests."""

import os
import signal
import threading
import time

import web


def report() -> str:
    time.sleep(3)
    return "done"


def stop(*_: object) -> None:
    if not web.FIXED:
        os._exit(0)
    threading.Thread(target=server.shutdown).start()


with web.server(report) as server:
    signal.signal(signal.SIGTERM, stop)
    server.serve_forever()
