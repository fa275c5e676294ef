"""A file is written and renamed without fsync."""

import os
import threading
from pathlib import Path

import web

ITEMS, NEW = Path("/data/items"), Path("/data/new")
lock = threading.Lock()


def sync(path: Path) -> None:
    if web.FIXED:
        descriptor = os.open(path, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)


def items() -> str:
    return ITEMS.read_text() if ITEMS.exists() else ""


def add(value: str) -> None:
    with lock:
        NEW.write_text(items() + value + "\n")
        sync(NEW)
        NEW.rename(ITEMS)
        sync(ITEMS.parent)


web.server(add, items).serve_forever()
