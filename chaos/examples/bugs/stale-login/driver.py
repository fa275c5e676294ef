"""A driver repeats a rejected request with the token that its server has forgotten."""

import json
import secrets
import sys
import threading
import urllib.error
from typing import Any

import web

FOLLOWERS = {"ada": ["grace", "edsger"], "grace": ["ada"]}
sessions: set[str] = set()


def login(user: str) -> str:
    token = f"{user}-{secrets.token_hex(8)}"
    sessions.add(token)
    return json.dumps({"token": token})


def followers(token: str, name: str) -> str:
    if token not in sessions:
        raise web.RefusedError("unauthorized")
    if name not in FOLLOWERS:
        raise web.NotFoundError
    return json.dumps(FOLLOWERS[name])


class Driver:
    def __init__(self, user: str) -> None:
        self.user = user
        self.lock = threading.Lock()
        self.token = ""

    def fetch(self, path: str) -> Any:
        try:
            return json.loads(web.call(f"http://graph/{path}", timeout=1))
        except ValueError as error:
            raise ConnectionError("unreadable response") from error

    def authenticate(self) -> str:
        if not self.lock.acquire(timeout=1):
            raise TimeoutError("a login is under way")
        try:
            if not self.token:
                self.token = self.fetch(f"login/{self.user}")["token"]
            return self.token
        finally:
            self.lock.release()

    def query(self, name: str) -> list[str]:
        token = self.authenticate()
        try:
            return list(self.fetch(f"followers/{token}/{name}"))
        except urllib.error.HTTPError as error:
            if error.code != 409:
                raise
        if web.FIXED and self.token == token:
            self.token = ""
        return list(self.fetch(f"followers/{self.authenticate()}/{name}"))


def page() -> str:
    try:
        return ", ".join(driver.query("ada"))
    except OSError as error:
        print(f"GET /page: {error}")
        raise


if sys.argv[1:] == ["graph"]:
    web.server(login, followers).serve_forever()

driver = Driver("web")
web.server(page).serve_forever()
