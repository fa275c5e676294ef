"""A client keeps a permit of its connection limit whenever it fails to connect."""

import http.client
import json
import sys
import threading

import web

MAX_CONNECTIONS = 40
STOCK = {"bolt": 120, "nut": 75, "washer": 0}


class Client:
    """An HTTP client with a limit on its open connections."""

    def __init__(self, host: str) -> None:
        self.host = host
        self.slots = threading.BoundedSemaphore(MAX_CONNECTIONS)

    def open(self) -> http.client.HTTPConnection:
        if not self.slots.acquire(timeout=0.2):
            raise TimeoutError(f"{self.host} is busy")
        connection = http.client.HTTPConnection(self.host, timeout=1)
        try:
            connection.connect()
        except OSError as error:
            connection.close()
            if web.FIXED:
                self.slots.release()
            raise ConnectionError(f"cannot reach {self.host}") from error
        return connection

    def close(self, connection: http.client.HTTPConnection) -> None:
        connection.close()
        self.slots.release()

    def get(self, path: str) -> bytes:
        connection = self.open()
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            body = response.read()
        except http.client.HTTPException as error:
            raise ConnectionError(f"bad response from {self.host}") from error
        finally:
            self.close(connection)
        if response.status != 200:
            raise ConnectionError(f"{self.host} responded with {response.status}")
        return body


def stock() -> str:
    return json.dumps(STOCK)


def page() -> str:
    try:
        counts = json.loads(inventory.get("/stock"))
    except ValueError as error:
        raise ConnectionError("the stock list is unreadable") from error
    return "\n".join(f"{name}: {count or 'sold out'}" for name, count in counts.items())


if sys.argv[1:] == ["inventory"]:
    web.server(stock).serve_forever()

inventory = Client("inventory")
web.server(page).serve_forever()
