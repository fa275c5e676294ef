#!/usr/bin/env python3
"""A client of `swarm chaos` for etcd 3.4 and later. It answers each line of its input with `ok`, `fail` or `unknown`.

Variables: PORT, and ETCD_READS (`linearizable` or `serializable`). It uses etcd's JSON gateway, without TLS or users.
"""

import base64
import http.client
import json
import os
import sys
from typing import Any

READS = os.environ.get("ETCD_READS", "linearizable")
if READS not in ("linearizable", "serializable"):
    sys.exit("ETCD_READS must be linearizable or serializable")

server = http.client.HTTPConnection("127.0.0.1", int(os.environ.get("PORT", "2379")), timeout=1)


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def call(method: str, request: dict[str, Any], timeout: float = 1) -> Any:
    server.request("POST", "/v3/kv/" + method, json.dumps(request).encode())
    server.sock.settimeout(timeout)
    response = server.getresponse()
    body = response.read()
    if response.status != 200:
        raise OSError(" ".join(body.decode(errors="replace").split()))
    return json.loads(body)


def values(response: Any) -> str:
    return " ".join(base64.b64decode(pair.get("value", "")).decode(errors="replace") for pair in response.get("kvs", []))


def answer(operation: str, name: str = "", *numbers: str) -> str:
    key = "chaos/" + name
    if operation == "list":
        return "ok " + values(call("range", {"key": encoded(key + "/"), "range_end": encoded(key + "0")}, timeout=20))
    if operation == "read":
        return "ok " + values(call("range", {"key": encoded(key), "serializable": READS == "serializable"}))
    if operation == "add":
        call("put", {"key": encoded(f"{key}/{numbers[0]}"), "value": encoded(numbers[0])})
    elif operation == "write":
        call("put", {"key": encoded(key), "value": encoded(numbers[0])})
    elif operation == "cas":
        old, new = ({"key": encoded(key), "value": encoded(number)} for number in numbers)
        if not call("txn", {"compare": [{"target": "VALUE", **old}], "success": [{"request_put": new}]}).get("succeeded"):
            return "fail it has another value"
    return "ok"


for line in sys.stdin:
    try:
        print(answer(*line.split()), flush=True)
    except (OSError, http.client.HTTPException) as problem:
        print("fail" if isinstance(problem, ConnectionRefusedError) else "unknown", problem, flush=True)
        server.close()
