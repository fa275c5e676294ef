#!/usr/bin/env python3
"""A client of `swarm chaos` for Redis and Valkey. It answers each line of its input with `ok`, `fail` or `unknown`.

Its member may be a primary, a replica or a sentinel. Like other clients, it looks for the primary when it connects, and stays
with it until an error. Variables: PORT, SENTINEL_PORT and REDIS_PASSWORD, which defaults to that of the member.
"""

import os
import re
import socket
import sys
from typing import Any

PORT = int(os.environ.get("PORT", "6379"))
SENTINEL_PORT = int(os.environ.get("SENTINEL_PORT", "26379"))
PASSWORD = os.environ.get("REDIS_PASSWORD") or os.environ.get("MEMBER_REDIS_PASSWORD")
SWAP = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('SET', KEYS[1], ARGV[2])"
COMMANDS = {"setup": ["ECHO"], "add": ["SADD"], "list": ["SMEMBERS"], "read": ["GET"], "write": ["SET"], "cas": ["EVAL", SWAP, "1"]}
sentinels: set[str] = set()


class RefusedError(OSError):
    """The server answered with an error, and did not run the command."""


class Connection:
    def __init__(self, host: str, port: int, timeout: float = 1) -> None:
        self.socket = socket.create_connection((host, port), timeout)
        self.input = self.socket.makefile("rb")
        try:
            self.call("PING")
        except RefusedError as error:
            if not str(error).startswith("NOAUTH"):
                raise
            if not PASSWORD:
                raise RefusedError("the server needs a password: set REDIS_PASSWORD in 'env' of the workload") from error
            self.call("AUTH", PASSWORD)

    def call(self, *words: str) -> Any:
        self.socket.sendall((f"*{len(words)}\r\n" + "".join(f"${len(word.encode())}\r\n{word}\r\n" for word in words)).encode())
        return self.reply()

    def reply(self) -> Any:
        """Reads a value of RESP2."""
        header = self.input.readline().decode()
        kind, text = header[:1], header[1:-2]
        if not header.endswith("\r\n"):
            raise OSError("the server closed the connection")
        if kind == "-":
            raise RefusedError(text)
        if kind == "*":
            return [self.reply() for _ in range(int(text))]
        if kind == "$":
            return "" if text == "-1" else self.input.read(int(text) + 2)[:-2].decode(errors="replace")
        return text

    def answer(self, operation: str, key: str = "", *numbers: str) -> str:
        reply = self.call(*COMMANDS[operation], "chaos:" + key, *numbers)
        if operation == "cas" and not reply:
            return "fail it has another value"
        return "ok " + " ".join(reply if operation == "list" else [reply])


def ask_sentinels() -> tuple[str, int]:
    """Returns the primary of the newest configuration that a sentinel knows."""
    known, errors = [], []
    for host in sentinels:
        try:
            for fields in Connection(host, SENTINEL_PORT, timeout=0.3).call("SENTINEL", "MASTERS")[:1]:
                primary = dict(zip(fields[::2], fields[1::2]))
                known.append((int(primary["config-epoch"]), primary["ip"], int(primary["port"])))
        except OSError as error:
            errors.append(f"{host}: {error}")
    if not known:
        raise OSError(f"no sentinel names a primary at port {SENTINEL_PORT} ({', '.join(errors)})")
    return max(known)[1:]


def connect() -> Connection:
    try:
        member = Connection("127.0.0.1", PORT)
    except ConnectionRefusedError:
        member = Connection("127.0.0.1", SENTINEL_PORT)
    role = member.call("ROLE")
    if role[0] == "sentinel":
        sentinels.add("127.0.0.1")
    sentinels.update(re.findall(r" addr=([\d.]+):.* name=sentinel-", member.call("CLIENT", "LIST")))
    if sentinels:
        return Connection(*ask_sentinels())
    return Connection(role[1], int(role[2])) if role[0] == "slave" else member


connection = None
for line in sys.stdin:
    if line.startswith("list"):
        connection = None  # A primary that was replaced still has the writes that it is about to discard.
    try:
        connection = connection or connect()
        print(connection.answer(*line.split()), flush=True)
    except OSError as problem:
        print("unknown" if connection and not isinstance(problem, RefusedError) else "fail", problem, flush=True)
        connection = None
