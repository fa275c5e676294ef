"""A balancer looks its backend up only once, and keeps the address of a container that is gone."""

import json
import logging
import random
import socket
import sys
import time
from typing import Any

import web

ATTEMPTS = 2
FORECAST = {"Monday": 14, "Tuesday": 17, "Wednesday": 11}
log = logging.getLogger("balancer")


class Upstream:
    """Spreads requests over the instances of a service."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.addresses: list[str] = []

    def pick(self) -> str:
        if not (addresses := self.addresses):
            try:
                addresses = self.addresses = socket.gethostbyname_ex(self.name)[2]
            except OSError as error:
                raise ConnectionError(f"{self.name} has no instance") from error
        return random.choice(addresses)

    def get(self, path: str) -> Any:
        for attempt in range(ATTEMPTS):
            time.sleep(0.05 * attempt)
            address = self.pick()
            try:
                return json.loads(web.call(f"http://{address}/{path}", timeout=0.5))
            except (OSError, ValueError) as error:
                log.warning("upstream %s: %s", self.name, error)
                if web.FIXED:
                    self.addresses = []
        raise ConnectionError(f"{self.name} is unavailable")


def forecast() -> str:
    return json.dumps(FORECAST)


def warnings() -> str:
    return json.dumps(["Strong wind on the coast"])


def page() -> str:
    lines = [f"{day}: {degrees} C" for day, degrees in weather.get("forecast").items()]
    try:
        lines += json.loads(web.call("http://alerts/warnings", timeout=0.3))
    except (OSError, ValueError):
        lines.append("Warnings are not available")
    return "\n".join(lines)


logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
if sys.argv[1:] == ["weather"]:
    web.server(forecast).serve_forever()
if sys.argv[1:] == ["alerts"]:
    web.server(warnings).serve_forever()

weather = Upstream("weather")
web.server(page).serve_forever()
