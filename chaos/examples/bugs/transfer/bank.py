"""The two halves of a transfer are separate transactions."""

import time

import web

db = web.Database("create table if not exists account (id unique, balance); insert or ignore into account values ('1', 5000), ('2', 5000)")


def transfer(source: str, target: str, amount: str) -> None:
    with db.lock, db.connection:
        if web.FIXED:
            db.run("begin")
        db.run("update account set balance = balance - ? where id = ?", int(amount), source)
        time.sleep(0.3)  # a slow check of the recipient
        db.run("update account set balance = balance + ? where id = ?", int(amount), target)


def balances() -> list[int]:
    return db.run("select balance from account")


web.server(transfer, balances).serve_forever()
