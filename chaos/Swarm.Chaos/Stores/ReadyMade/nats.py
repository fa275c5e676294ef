#!/usr/bin/env python3
"""A client of `swarm chaos` for NATS JetStream. It answers each line of its input with `ok`, `fail` or `unknown`.

A key is a subject of the stream `chaos`: a set is all its messages, and a register the last one.
Variables: PORT, NATS_USER, NATS_PASSWORD, NATS_TOKEN, and NATS_REPLICAS, which is 3 in a cluster.
"""

import base64
import json
import os
import socket
import sys
from typing import Any

NO_MESSAGE, NO_STREAM, WRONG_SEQUENCE = 10037, 10059, 10071


class Connection:
    def __init__(self) -> None:
        self.socket = socket.create_connection(("127.0.0.1", int(os.environ.get("PORT", "4222"))), timeout=2)
        self.input = self.socket.makefile("rb")
        self.is_clustered = b'"cluster":' in self.input.readline()
        self.inbox = "_INBOX." + os.urandom(8).hex()
        self.requests = 0
        login = {"user": os.environ.get("NATS_USER"), "pass": os.environ.get("NATS_PASSWORD"), "auth_token": os.environ.get("NATS_TOKEN")}
        options = json.dumps({"verbose": False, "headers": True, "no_responders": True, **login})
        self.socket.sendall(f"CONNECT {options}\r\nSUB {self.inbox}.* 1\r\n".encode())

    def request(self, subject: str, body: str, header: str = "", tolerated: tuple[int, ...] = ()) -> Any:
        """Returns JetStream's response, or None for a tolerated error."""
        self.requests += 1
        reply = f"{self.inbox}.{self.requests}"
        head = f"NATS/1.0\r\n{header}\r\n"
        self.socket.sendall(f"HPUB {subject} {reply} {len(head)} {len(head + body)}\r\n{head}{body}\r\n".encode())
        response = json.loads(self.receive(reply))
        if "error" not in response:
            return response
        if response["error"].get("err_code") not in tolerated:
            raise OSError(response["error"].get("description"))
        return None

    def receive(self, subject: str) -> bytes:
        while words := self.input.readline().decode().split():
            if words[0] == "PING":
                self.socket.sendall(b"PONG\r\n")
            elif words[0] == "-ERR":
                raise OSError(" ".join(words[1:]))
            elif words[0] in ("MSG", "HMSG"):
                message = self.input.read(int(words[-1]) + 2)
                if message.startswith(b"NATS/1.0 503"):
                    raise OSError("JetStream is not enabled, or has no leader")
                if words[1] == subject:
                    return message[int(words[-2]) :] if words[0] == "HMSG" else message
        raise OSError("the server closed the connection")

    def get(self, **query: object) -> tuple[int, str]:
        """Returns the sequence number and the text of a message, or zero if there is none."""
        found = self.request("$JS.API.STREAM.MSG.GET.chaos", json.dumps(query), tolerated=(NO_MESSAGE, NO_STREAM))
        if not found:
            return 0, ""
        return found["message"]["seq"], base64.b64decode(found["message"].get("data", "")).decode(errors="replace")

    def answer(self, operation: str, key: str = "", *numbers: str) -> str:
        subject = "chaos." + key
        if operation == "setup":
            replicas = int(os.environ.get("NATS_REPLICAS", "3" if self.is_clustered else "1"))
            stream = {"name": "chaos", "subjects": ["chaos.*"], "storage": "file", "num_replicas": replicas}
            self.request("$JS.API.STREAM.CREATE.chaos", json.dumps(stream))
        elif operation == "list":
            messages = [self.get(seq=1, next_by_subj=subject)]
            while messages[-1][0]:
                messages.append(self.get(seq=messages[-1][0] + 1, next_by_subj=subject))
            return "ok " + " ".join(text for _, text in messages)
        elif operation == "read":
            return "ok " + self.get(last_by_subj=subject)[1]
        elif operation == "cas":
            sequence, text = self.get(last_by_subj=subject)
            condition = f"Nats-Expected-Last-Subject-Sequence: {sequence}\r\n"
            if text != numbers[0] or not self.request(subject, numbers[1], condition, tolerated=(WRONG_SEQUENCE,)):
                return "fail it has another value"
        else:
            self.request(subject, numbers[0])
        return "ok"


connection = None
for line in sys.stdin:
    try:
        connection = connection or Connection()
        print(connection.answer(*line.split()), flush=True)
    except OSError as problem:
        print("unknown" if connection else "fail", problem, flush=True)
        connection = None
