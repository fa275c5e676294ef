"""The thread that renews a token dies when the issuer responds with an error."""

import hmac
import json
import logging
import sys
import threading
import time
import urllib.error

import web

KEY, LIFETIME = b"example signing key", 4
log = logging.getLogger("portal")
bearer = ""


class GrantError(Exception):
    """The issuer did not grant a token."""


def sign(expiry: str) -> str:
    return hmac.new(KEY, expiry.encode(), "sha256").hexdigest()


def grant() -> str:
    expiry = str(int(time.time()) + LIFETIME)
    return json.dumps({"access_token": f"{expiry}.{sign(expiry)}"})


def documents(token: str) -> str:
    expiry, _, signature = token.partition(".")
    if not hmac.compare_digest(signature, sign(expiry)) or int(expiry) < time.time():
        raise web.RefusedError("invalid token")
    return json.dumps(["handbook", "roadmap"])


def request_token() -> str:
    try:
        return str(json.loads(web.call("http://issuer/grant", timeout=1))["access_token"])
    except urllib.error.HTTPError as error:
        raise GrantError(f"status {error.code}") from error
    except (ValueError, KeyError) as error:
        raise ConnectionError("unreadable response") from error


def keep_fresh() -> None:
    global bearer
    expected = (OSError, GrantError) if web.FIXED else (OSError,)
    while True:
        try:
            bearer = request_token()
        except expected as error:
            log.warning("token request failed: %s", error)
            time.sleep(0.3)
        else:
            time.sleep(LIFETIME / 4)


def page() -> str:
    if not bearer:
        raise ConnectionError("not signed in yet")
    try:
        return "\n".join(json.loads(web.call(f"http://library/documents/{bearer}")))
    except (OSError, ValueError) as error:
        log.error("cannot list documents: %s", error)
        raise ConnectionError("the library is unavailable") from error


logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
if sys.argv[1:] == ["issuer"]:
    web.server(grant).serve_forever()
if sys.argv[1:] == ["library"]:
    web.server(documents).serve_forever()

threading.Thread(target=keep_fresh, daemon=True).start()
web.server(page).serve_forever()
