"""A restarted producer counts from 1 again, and its messages are confirmed and dropped as duplicates."""

import json
import secrets
import sys
import threading
import time

import web

ATTEMPTS = 3


def deliver(sender: str, number: str, body: str) -> str:
    with database.lock:
        latest = database.run("select coalesce(max(number), 0) from messages where sender = ?", sender)[0]
        if int(number) > latest:
            database.run("insert into messages values (?, ?, ?)", sender, int(number), body)
    return "confirmed"


def messages() -> str:
    return json.dumps(database.run("select body from messages"))


class Producer:
    """Sends one message at a time, so that they arrive in order."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.lock = threading.Lock()
        self.number = 0

    def transmit(self, body: str) -> None:
        for attempt in range(ATTEMPTS):
            time.sleep(0.1 * attempt)
            try:
                if web.call(f"http://mailbox/deliver/{self.name}/{self.number}/{body}", timeout=1) == "confirmed":
                    return
            except OSError as error:
                print(f"attempt {attempt + 1} for {body} failed: {error}")
        raise ConnectionError("the message was not confirmed")

    def send(self, body: str) -> None:
        if not self.lock.acquire(timeout=1):
            raise TimeoutError("too many messages are waiting")
        try:
            self.number += 1
            self.transmit(body)
        finally:
            self.lock.release()


def add(value: str) -> None:
    producer.send(value)
    print(f"sent {value}")


def items() -> str:
    try:
        return "\n".join(json.loads(web.call("http://mailbox/messages")))
    except ValueError as error:
        raise ConnectionError("the mailbox is unreadable") from error


if sys.argv[1:] == ["mailbox"]:
    database = web.Database("create table if not exists messages (sender, number, body, primary key (sender, number))")
    web.server(deliver, messages).serve_forever()

producer = Producer(f"web-{secrets.token_hex(8)}" if web.FIXED else "web")
web.server(add, items).serve_forever()
