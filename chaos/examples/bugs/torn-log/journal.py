"""A failed append leaves half a record in a log, which hides all later records."""

import json
import logging
import os
import struct
import sys
import threading
import time
import zlib
from collections.abc import Iterator

import web

HEADER = struct.Struct(">II")  # Length and checksum.
log = logging.getLogger("audit")


def records(data: bytes) -> Iterator[bytes]:
    position = 0
    while position + HEADER.size <= len(data):
        length, checksum = HEADER.unpack_from(data, position)
        position += HEADER.size + length
        body = data[position - length : position]
        if not body or len(body) != length or zlib.crc32(body) != checksum:
            return
        yield body


class Journal:
    def __init__(self, folder: str) -> None:
        self.lock = threading.Lock()
        self.file = os.open(f"{folder}/events.log", os.O_RDWR | os.O_CREAT | os.O_APPEND, 0o600)
        self.size = sum(HEADER.size + len(body) for body in records(os.pread(self.file, os.fstat(self.file).st_size, 0)))
        os.ftruncate(self.file, self.size)
        os.fsync(self.file)
        directory = os.open(folder, os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)

    def append(self, body: bytes) -> None:
        frame = HEADER.pack(len(body), zlib.crc32(body)) + body
        with self.lock:
            try:
                if web.FIXED:
                    os.ftruncate(self.file, self.size)  # Removes what a failed append has left.
                written = 0
                while written < len(frame):
                    written += os.write(self.file, frame[written:])
                os.fsync(self.file)
            except OSError as error:
                log.error("append failed: %s", error)
                raise
            self.size += len(frame)

    def read(self) -> list[bytes]:
        with self.lock:
            data = os.pread(self.file, self.size, 0)
        return list(records(data))


def append(value: str) -> None:
    journal.append(json.dumps({"order": value, "action": "created", "source": "web", "time": time.time()}).encode())


def orders() -> str:
    return json.dumps([json.loads(body)["order"] for body in journal.read()])


def add(value: str) -> None:
    try:
        web.call(f"http://journal/append/{value}")
    except OSError as error:
        log.warning("order %s failed: %s", value, error)
        raise


def items() -> str:
    try:
        return "\n".join(json.loads(web.call("http://journal/orders")))
    except ValueError as error:
        raise ConnectionError("the list is unreadable") from error


logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
if sys.argv[1:] == ["journal"]:
    journal = Journal("/data")
    web.server(append, orders).serve_forever()

web.server(add, items).serve_forever()
