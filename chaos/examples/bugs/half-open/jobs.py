"""A worker waits for jobs without a time limit, on a connection whose other end has lost its power."""
import sys
import time

import web


def add(value: str) -> None:
    db.run("insert into job values (?, 0)", int(value))


def take() -> str:
    time.sleep(0.5)  # waits for a batch
    return ",".join(map(str, db.run("select value from job where not done limit 500")))


def finish(batch: str) -> None:
    db.run("update job set done = 1 where value in (select value from json_each(?))", f"[{batch}]")


def items() -> list[int]:
    return db.run("select value from job where done")


while sys.argv[1:] == ["worker"]:
    try:
        if jobs := web.call("http://web/take", timeout=2 if web.FIXED else None):
            web.call(f"http://web/finish/{jobs}")
    except OSError as error:
        print(error)
        time.sleep(0.2)

db = web.Database("create table if not exists job (value primary key, done)")
web.server(add, take, finish, items).serve_forever()
