"""A payment without an answer is repeated, and the ledger has no idempotency key."""

import sys

import web


def book(payment: str) -> None:
    db.run("insert or ignore into booking values (?)", payment)


def bookings() -> list[str]:
    return db.run("select payment from booking")


def add(payment: str) -> str:
    try:
        return web.call(f"http://ledger/book/{payment}")
    except OSError as error:
        print(f"repeating {payment}: {error}")
        return web.call(f"http://ledger/book/{payment}")


def items() -> str:
    return web.call("http://ledger/bookings")


if sys.argv[1:] == ["ledger"]:
    db = web.Database(f"create table if not exists booking (payment {'unique' if web.FIXED else ''})")
    web.server(book, bookings).serve_forever()
else:
    web.server(add, items).serve_forever()
