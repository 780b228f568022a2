import contextlib

import psycopg2
from web import FIXED, route, serve

DATABASE = "postgres://app@db/postgres?connect_timeout=5&tcp_user_timeout=5000"


@contextlib.contextmanager
def cursor():
    with contextlib.closing(psycopg2.connect(DATABASE)) as db:
        db.autocommit = not FIXED  # The bug: each statement commits by itself.
        yield db.cursor()
        db.commit()


@route("POST", "/accounts")
def create(_):
    with cursor() as c:
        c.execute("insert into accounts (balance) values (100) returning id")
        return 201, {"id": c.fetchone()[0]}


@route("GET", r"/accounts/(\d+)")
def show(_, id):
    with cursor() as c:
        c.execute("select balance from accounts where id = %s", [id])
        return 200, {"balance": c.fetchone()[0]}


@route("POST", "/transfers")
def transfer(t):
    with cursor() as c:
        c.execute("update accounts set balance = balance - %(amount)s where id = %(from)s and balance >= %(amount)s", t)
        if not c.rowcount:
            return 409, {"error": "insufficient funds"}
        c.execute("update accounts set balance = balance + %(amount)s where id = %(to)s", t)
        return 201, {}


serve()
