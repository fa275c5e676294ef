"""A consumer acknowledges messages before it has processed them."""

import sys
import time

import web


def add(value: str) -> None:
    db.run("insert into queue values (?)", value)


def peek() -> str:
    return ",".join(db.run("select value from queue limit 500"))


def ack(batch: str) -> None:
    db.run("delete from queue where instr(?, value)", batch)


def finish(batch: str) -> None:
    db.run("insert or ignore into done select value from json_each(?)", f"[{batch}]")


def items() -> list[int]:
    return db.run("select value from done")


def consume() -> None:
    batch = web.call("http://web/peek")
    if batch and not web.FIXED:
        web.call(f"http://web/ack/{batch}")
    time.sleep(0.5)  # the work
    if batch:
        web.call(f"http://web/finish/{batch}")
        web.call(f"http://web/ack/{batch}")


while sys.argv[1:] == ["consumer"]:
    try:
        consume()
    except OSError as error:
        print(error)
        time.sleep(0.2)

db = web.Database("create table if not exists queue (value); create table if not exists done (value unique)")
web.server(add, peek, ack, finish, items).serve_forever()
