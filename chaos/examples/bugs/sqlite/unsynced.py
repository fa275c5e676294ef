"""In WAL mode with synchronous=NORMAL, SQLite acknowledges a commit before it is on disk."""

import web

db = web.Database("create table if not exists item (value)", synchronous="full" if web.FIXED else "normal")


def add(value: str) -> None:
    db.run("insert into item values (?)", value)


def items() -> list[str]:
    return db.run("select value from item")


web.server(add, items).serve_forever()
