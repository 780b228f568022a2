import contextlib
import sqlite3

import redis
from web import route, serve

r = redis.Redis("redis", socket_timeout=1, decode_responses=True)


def sql(*query):
    with contextlib.closing(sqlite3.connect("/data/app.db", isolation_level=None)) as db:
        return db.execute(*query).fetchall()


def cache(*command):
    try:
        return r.execute_command(*command)
    except redis.RedisError as e:  # The bug: a failed DEL is ignored too, and entries last a day.
        print("cache unavailable:", e)


sql("create table if not exists products (id integer primary key, price int)")


@route("POST", "/products")
def create(p):
    return 201, {"id": sql("insert into products (price) values (:price) returning id", p)[0][0]}


@route("PUT", r"/products/(\d+)")
def update(p, id):
    sql("update products set price = ? where id = ?", [p["price"], id])
    cache("DEL", f"price:{id}")
    return 200, {}


@route("GET", r"/products/(\d+)")
def show(_, id):
    if (price := cache("GET", f"price:{id}")) is None:
        price = sql("select price from products where id = ?", [id])[0][0]
        cache("SET", f"price:{id}", price, "EX", 86400)
    return 200, {"price": int(price)}


serve()
