"""A worker releases only the jobs of its own host name, so those of its predecessor stay claimed."""

import json
import logging
import socket
import sys
import time

import web

BATCH = 500
LEASE = 4
log = logging.getLogger("jobs")


def add(value: str) -> None:
    database.run("insert into jobs (value) values (?)", int(value))


def claim(worker: str) -> str:
    with database.lock:
        if web.FIXED:
            database.run("update jobs set state = 'pending' where state = 'running' and started < ?", time.time() - LEASE)
        batch = database.run(
            "update jobs set state = 'running', worker = ?, started = ? "
            "where id in (select id from jobs where state = 'pending' order by id limit ?) returning id",
            worker,
            time.time(),
            BATCH,
        )
    return json.dumps(batch)


def release(worker: str) -> None:
    database.run("update jobs set state = 'pending' where state = 'running' and worker = ?", worker)


def finish(batch: str) -> None:
    database.run("update jobs set state = 'done' where id in (select value from json_each(?))", f"[{batch}]")


def items() -> list[int]:
    return database.run("select value from jobs where state = 'done'")


def recover(name: str) -> None:
    while True:
        try:
            web.call(f"http://web/release/{name}")
            return
        except OSError as error:
            log.warning("waiting for the queue: %s", error)
            time.sleep(0.5)


def work(name: str) -> None:
    recover(name)
    while True:
        try:
            if batch := json.loads(web.call(f"http://web/claim/{name}")):
                time.sleep(0.8)  # Renders the invoices.
                web.call(f"http://web/finish/{','.join(map(str, batch))}")
                log.info("finished %d jobs", len(batch))
            else:
                time.sleep(0.1)
        except (OSError, ValueError) as error:
            log.error("batch failed: %s", error)
            time.sleep(0.3)
            recover(name)


logging.basicConfig(level=logging.INFO, format="%(levelname)s %(name)s: %(message)s")
if sys.argv[1:] == ["worker"]:
    work(socket.gethostname())

database = web.Database("create table if not exists jobs (id integer primary key, value, state default 'pending', worker, started)")
web.server(add, claim, release, finish, items).serve_forever()
