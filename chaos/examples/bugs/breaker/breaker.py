"""A circuit breaker stays half open for good after its trial request has failed."""

import json
import logging
import sys
import threading
import time

import web

WINDOW, THRESHOLD, COOL_DOWN = 2.0, 5, 3.0
PRICES = {"tea": 350, "coffee": 420, "cocoa": 390}
log = logging.getLogger("shop")


class Breaker:
    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.state = "closed"
        self.opened = 0.0
        self.failures: list[float] = []

    def admit(self) -> None:
        with self.lock:
            if self.state == "open" and time.monotonic() - self.opened >= COOL_DOWN:
                self.state = "half-open"
            elif self.state != "closed":
                raise ConnectionError("pricing is unavailable")

    def succeeded(self) -> None:
        with self.lock:
            if self.state == "half-open":
                self.state = "closed"
                self.failures.clear()

    def failed(self) -> None:
        with self.lock:
            now = time.monotonic()
            self.failures = [moment for moment in self.failures if now - moment < WINDOW] + [now]
            if len(self.failures) >= THRESHOLD or (web.FIXED and self.state == "half-open"):
                self.state, self.opened = "open", now


def prices() -> str:
    return json.dumps(PRICES)


def offer() -> str:
    return "Two for one on Mondays"


def fetch_prices() -> dict[str, int]:
    breaker.admit()
    try:
        table: dict[str, int] = json.loads(web.call("http://pricing/prices", timeout=1))
    except (OSError, ValueError) as error:
        log.warning("price request failed: %s", error)
        breaker.failed()
        raise ConnectionError("pricing is unavailable") from error
    breaker.succeeded()
    return table


def page() -> str:
    lines = [f"{name}: {cents / 100:.2f}" for name, cents in fetch_prices().items()]
    try:
        lines.append(web.call("http://offers/offer", timeout=0.3))
    except OSError as error:
        log.info("no offer: %s", error)
    return "\n".join(lines)


logging.basicConfig(level=logging.INFO, format="%(levelname)s %(name)s: %(message)s")
if sys.argv[1:] == ["pricing"]:
    web.server(prices).serve_forever()
if sys.argv[1:] == ["offers"]:
    web.server(offer).serve_forever()

breaker = Breaker()
web.server(page).serve_forever()
