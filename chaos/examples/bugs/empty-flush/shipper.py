"""A failed flush empties its buffer, so the retry succeeds and the position is committed."""

import json
import logging
import sys
import time

import web

ATTEMPTS = 3
log = logging.getLogger("pipeline")


def add(value: str) -> None:
    database.run("insert into events (value) values (?)", int(value))


def poll() -> str:
    rows = database.run("select id || ':' || value from events where id > (select position from progress) order by id limit 500")
    return json.dumps(rows)


def commit(position: str) -> None:
    database.run("update progress set position = max(position, ?)", int(position))


def items() -> str:
    try:
        return "\n".join(map(str, json.loads(web.call("http://warehouse/facts"))))
    except ValueError as error:
        raise ConnectionError("the report is unreadable") from error


def load(batch: str) -> None:
    rows = json.dumps([[int(field) for field in row.split(":")] for row in batch.split(",")])
    database.run("insert or ignore into facts select value ->> 0, value ->> 1 from json_each(?)", rows)


def facts() -> str:
    return json.dumps(database.run("select value from facts"))


class Sink:
    def __init__(self) -> None:
        self.buffer: list[str] = []

    def write(self, rows: list[str]) -> None:
        self.buffer += rows

    def flush(self) -> None:
        rows = self.buffer
        if not web.FIXED:
            self.buffer = []
        if rows:
            web.call(f"http://warehouse/load/{','.join(rows)}")
        self.buffer = []


def deliver(rows: list[str]) -> None:
    sink = Sink()
    sink.write(rows)
    for attempt in range(1, ATTEMPTS + 1):
        try:
            sink.flush()
            return
        except OSError:
            if attempt == ATTEMPTS:
                raise
            time.sleep(0.1 * attempt)


def ship() -> None:
    while True:
        try:
            if rows := json.loads(web.call("http://web/poll")):
                deliver(rows)
                position = rows[-1].partition(":")[0]
                web.call(f"http://web/commit/{position}")
                log.info("shipped %d events, position %s", len(rows), position)
        except (OSError, ValueError) as error:
            log.warning("batch postponed: %s", error)
        time.sleep(0.3)


logging.basicConfig(level=logging.INFO, format="%(levelname)s %(name)s: %(message)s")
if sys.argv[1:] == ["shipper"]:
    ship()
if sys.argv[1:] == ["warehouse"]:
    database = web.Database("create table if not exists facts (id integer primary key, value)")
    web.server(load, facts).serve_forever()

database = web.Database(
    "create table if not exists events (id integer primary key, value); create table if not exists progress as select 0 as position"
)
web.server(add, poll, commit, items).serve_forever()
