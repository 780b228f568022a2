import contextlib
import threading
import time

import psycopg2
import redis
from web import FIXED, route, serve

DATABASE = "postgres://app@db/postgres?connect_timeout=5&tcp_user_timeout=5000"
r = redis.Redis("redis", socket_timeout=5, decode_responses=True)


@contextlib.contextmanager
def cursor():
    with contextlib.closing(psycopg2.connect(DATABASE)) as db, db:
        yield db.cursor()


def publish(id):
    r.sadd("to_ship", id)
    if FIXED:
        with cursor() as c:
            c.execute("delete from outbox where id = %s", [id])


def relay():
    while not time.sleep(30):
        try:
            with cursor() as c:
                c.execute("select id from outbox")
                rows = c.fetchall()
            for (id,) in rows:
                publish(id)
        except (psycopg2.Error, redis.RedisError) as e:
            print("relay:", e)


@route("POST", "/orders")
def order(o):
    with cursor() as c:
        c.execute("insert into orders (item) values (%(item)s) returning id", o)
        id = c.fetchone()[0]
        if FIXED:  # The bug: without an outbox, an order can be committed and never published.
            c.execute("insert into outbox values (%s)", [id])
    publish(id)
    return 201, {"id": id}


route("GET", r"/shipments/(\d+)")(lambda _, id: (200 if r.sismember("to_ship", id) else 404, {}))

if FIXED:
    threading.Thread(target=relay, daemon=True).start()
serve()
