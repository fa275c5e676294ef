"""A store accepts the work of a holder whose lease has ended, because it checks no fencing token."""

import time

import web

LEASE = 1
db = web.Database("create table if not exists lease (id unique, owner, until, token); insert or ignore into lease values (1, '', 0, 0)")


def acquire(owner: str) -> int:
    now = time.time()
    tokens = db.run("update lease set owner = ?, until = ?, token = token + 1 where until < ? returning token", owner, now + LEASE, now)
    if not tokens:
        raise web.RefusedError("the lease is taken")
    return int(tokens[0])


def use(token: str) -> None:
    if web.FIXED and db.run("select token from lease") != [int(token)]:
        raise web.RefusedError("there is a newer holder")


def release(owner: str) -> None:
    db.run("update lease set until = 0 where owner = ?", owner)


web.server(acquire, use, release).serve_forever()
