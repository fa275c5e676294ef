"""A client for MongoDB whose writes wait only for the primary. With FIXED=1, they wait for a majority.

The argument `initiate` forms the replica set. It speaks OP_MSG itself, so that it needs no package.
"""

import os
import re
import socket
import struct
import sys
from typing import Any

CONCERN = {"w": "majority" if os.environ.get("FIXED") == "1" else 1}
OP_MSG = 2013
OK = b"\x01ok\0" + struct.pack("<d", 1)


def bson(document: dict[Any, Any]) -> bytes:
    body = b""
    for name, value in document.items():
        if isinstance(value, str):
            kind, data = 2, struct.pack("<i", len(value) + 1) + value.encode() + b"\0"
        elif isinstance(value, dict):
            kind, data = 3, bson(value)
        elif isinstance(value, list):
            kind, data = 4, bson(dict(enumerate(value)))
        else:
            kind, data = 16, struct.pack("<i", value)
        body += bytes([kind]) + f"{name}\0".encode() + data
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def run(command: dict[str, Any], host: str = "127.0.0.1") -> bytes:
    body = bytes(5) + bson({**command, "$db": command.get("$db", "chaos")})
    with socket.create_connection((host, 27017), timeout=4) as server, server.makefile("rb") as stream:
        server.sendall(struct.pack("<4i", len(body) + 16, 1, 0, OP_MSG) + body)
        answer = stream.read(max(0, int.from_bytes(stream.read(4), "little") - 4))
    errors = re.findall(rb"\x02errmsg\0....([^\0\n]*)", answer, re.DOTALL)
    if errors or OK not in answer:
        raise OSError(errors[0].decode() if errors else "the answer is incomplete")
    return answer


def perform(verb: str, key: str = "", value: str = "") -> list[str]:
    if verb == "add":
        run({"insert": key, "documents": [{"value": value}], "writeConcern": CONCERN})
    if verb != "list":
        return []
    answer = run({"find": key, "batchSize": 1_000_000, "$readPreference": {"mode": "nearest"}})
    return re.findall(r"\x02value\0....([0-9]+)", answer.decode("latin-1"))


if sys.argv[1:] != ["initiate"]:
    for line in sys.stdin:
        try:
            print("ok", *perform(*line.split()), flush=True)
        except OSError as error:
            print("unknown", error, flush=True)
elif b"setName" not in run({"hello": 1}, "mongo1"):
    members = [{"_id": number, "host": f"mongo{number}"} for number in (1, 2, 3)]
    run({"replSetInitiate": {"_id": "rs", "members": members}, "$db": "admin"}, "mongo1")
