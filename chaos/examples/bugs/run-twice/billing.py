"""A scheduler relies on being the only one, but an update starts the new one first."""
import sys
import time

import web


def add(value: str) -> None:
    db.run("insert into purchase values (?)", int(value))


def due() -> str:
    return ",".join(map(str, db.run("select value from purchase except select value from bill limit 500")))


def charge(batch: str) -> None:
    db.run("insert or ignore into bill select value from json_each(?)", f"[{batch}]")


def items() -> list[int]:
    return db.run("select value from bill")


while sys.argv[1:] == ["scheduler"]:
    try:
        purchases = web.call("http://web/due")
        time.sleep(0.2)  # writes the invoices
        if purchases:
            web.call(f"http://web/charge/{purchases}")
    except OSError as error:
        print(error)
        time.sleep(0.2)

db = web.Database(f"create table if not exists purchase (value); create table if not exists bill (value {'unique' if web.FIXED else ''})")
web.server(add, due, charge, items).serve_forever()
