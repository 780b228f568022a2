import contextlib
import sqlite3

from web import route, serve


def sql(*query):
    with contextlib.closing(sqlite3.connect("/data/app.db", isolation_level=None)) as db:
        return db.execute(*query).fetchall()


route("POST", "/notes")(lambda n: (201, sql("insert into notes (text) values (:text) returning id", n)[0][0]))
route("GET", r"/notes/(\d+)")(lambda _, id: (200, sql("select text, pinned from notes where id = ?", [id])))
serve()
