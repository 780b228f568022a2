import contextlib
import sqlite3

from web import route, serve


def connect():
    return contextlib.closing(sqlite3.connect("/data/payments.db", isolation_level=None))


with connect() as db:
    db.execute("pragma journal_mode = wal")
    db.execute("create table if not exists charges (ref text, cents int, idempotency_key text unique)")


@route("POST", "/charges")
def charge(c):
    with connect() as db:
        db.execute("insert or ignore into charges values (?, ?, ?)", [c["order"], c["cents"], c.get("key")])
        return 201, {}


@route("GET", "/charges/(.+)")
def charges(_, order):
    with connect() as db:
        return 200, [r[0] for r in db.execute("select cents from charges where ref = ?", [order])]


serve()
