"""A migration renames a column that the old replicas still read."""
import signal
import sqlite3
import sys
import threading
import urllib.parse

import web


def sql(statement: str) -> list[str]:
    try:
        return db.run(urllib.parse.unquote(statement))
    except sqlite3.Error as error:
        print(error)
        raise web.RefusedError(error) from error


def query(statement: str) -> str:
    return web.call("http://db/sql/" + urllib.parse.quote(statement))


def users() -> str:
    return query("select name from user" if role == "v1" else "select full_name from user")


role = sys.argv[1]
if role == "db":
    db = web.Database("create table if not exists user (name unique); insert or ignore into user (rowid) values (1)")
    web.server(sql).serve_forever()
elif role == "migrate":
    query("alter table user add full_name as (name)" if web.FIXED else "alter table user rename name to full_name")
else:
    with web.server(users) as server:
        signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
        server.serve_forever()
