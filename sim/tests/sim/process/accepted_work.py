"""A shop with one kind of request, which does its work in the way that `WORK` names. With `FIXED`, it is correct."""

import contextlib
import itertools
import os
import queue
import socket
import sqlite3
import sys
import threading
import time

FIXED = bool(os.environ.get("FIXED"))
WORK = os.environ["WORK"]
JOBS = queue.Queue()
COPIES = itertools.cycle("ab")
TABLES = ["orders", "items", "outbox", "charges"]


def sql(script):
    with contextlib.closing(sqlite3.connect("/data/shop.db", isolation_level=None)) as db:
        db.executescript(script)


def rows(query):
    with contextlib.closing(sqlite3.connect("/data/shop.db")) as db:
        return [row[0] for row in db.execute(query)]


def call(host, request):
    with socket.create_connection((host, 80), timeout=2) as connection:
        connection.sendall(f"{request} HTTP/1.0\r\n\r\n".encode())
        if b" 200 " not in connection.recv(100):
            raise ConnectionError(request)


def two_commits(order):
    writes = f"INSERT INTO orders VALUES ({order}); INSERT INTO items VALUES ({order});"
    sql(f"BEGIN; {writes} COMMIT;" if FIXED else writes)
    with open("/data/shop.log", "a") as log:
        log.write(f"stored {order}\n")


def add_unrelated_items():
    while not time.sleep(60):
        sql("INSERT INTO items VALUES (0)")


def long_row(order):
    text = f"{order:>9000}"
    sql(f"INSERT INTO orders VALUES ({order}); INSERT OR IGNORE INTO charges (rowid, id) VALUES (1, '{' ' * 9000}.')")
    sql(f"UPDATE charges SET id = '{text}.'")


def attached(order):
    writes = f"INSERT INTO orders VALUES ({order}); INSERT INTO stock.parts VALUES ({order});"
    sql(f"ATTACH '/data/stock.db' AS stock; CREATE TABLE IF NOT EXISTS stock.parts (id); BEGIN; {writes} COMMIT;")


def unsynced(order):
    with open("/data/orders", "a") as file:
        file.write(f"{order}\n")
        file.flush()
        if FIXED:
            os.fsync(file.fileno())


def call_until_answered(request):
    for _ in range(20):
        with contextlib.suppress(OSError):
            return call("bank", request)
        time.sleep(0.2)
    raise ConnectionError


def two_copies(order):
    with open(f"/data/state.{next(COPIES) if FIXED else 'a'}", "w") as file:
        file.write(f"{order}\n")
        file.flush()
        os.sync()


def retry(order):
    call_until_answered(f"POST /charges/{order}")


def swallowed(order):
    sql(f"BEGIN; INSERT INTO orders VALUES ({order}); INSERT INTO outbox VALUES ({order}); COMMIT;")
    with contextlib.suppress(OSError):
        publish(order)


def publish(order):
    call("bank", f"POST /charges/{order}")
    sql(f"DELETE FROM outbox WHERE id = {order}")


def relay():
    while not time.sleep(120):
        for order in rows("SELECT id FROM outbox"):
            publish(order)


def job(order):
    if FIXED:
        sql(f"INSERT INTO outbox VALUES ({order})")
    JOBS.put(order)


def worker():
    for order in rows("SELECT id FROM outbox"):
        JOBS.put(order)
    while order := JOBS.get():
        time.sleep(0.2)
        sql(f"BEGIN; INSERT INTO items VALUES ({order}); DELETE FROM outbox WHERE id = {order}; COMMIT;")


def tally(order):
    sql(f"INSERT INTO outbox VALUES ({order // 10})")


def count_orders():
    while not time.sleep(0.1):
        for row in rows("SELECT rowid FROM outbox"):
            order = f"(SELECT id FROM outbox WHERE rowid = {row})"
            add = f"INSERT INTO totals VALUES ({order}, 1) ON CONFLICT DO UPDATE SET count = count + 1"
            writes = f"{add}; DELETE FROM outbox WHERE rowid = {row};"
            sql(f"BEGIN; {writes} COMMIT;" if FIXED else writes)


def notify(order):
    sql(f"INSERT INTO orders VALUES ({order})")
    with socket.create_connection(("bank", 6379), timeout=2) as connection:
        connection.sendall(f"RPUSH orders {order}\r\n".encode())
        connection.recv(100)


def ticking_database():
    listener = socket.create_server(("", 6379))
    listener.settimeout(0.1)
    while True:
        with contextlib.suppress(OSError), listener.accept()[0] as connection:
            connection.recv(100)
            connection.sendall(b":1\r\n")


def saga(order):
    if FIXED:
        sql(f"INSERT INTO outbox VALUES ({order})")
    try:
        call("bank", f"PUT /holds/{order}")
    except OSError:
        cancel_unfinished()
        raise
    sql(f"BEGIN; INSERT INTO orders VALUES ({order}); DELETE FROM outbox WHERE id = {order}; COMMIT;")


def cancel_unfinished():
    for order in rows("SELECT id FROM outbox"):
        call_until_answered(f"DELETE /holds/{order}")
        sql(f"DELETE FROM outbox WHERE id = {order}")


def record_hold(order):
    with open("/data/new", "w") as file:
        file.write(f'{{"changed": {time.time()}}}')
    os.rename("/data/new", f"/data/{order}.json")
    os.sync()


def migration(order):
    sql(f"INSERT INTO orders VALUES ({order})")


def charge(order):
    is_idempotent = (FIXED or WORK != "retry") and not os.environ.get("CHARGES_AGAIN")
    condition = f"WHERE {order} NOT IN charges" if is_idempotent else ""
    sql(f"INSERT INTO charges SELECT {order} {condition}")


def create_tables():
    if rows("PRAGMA user_version") == [0]:
        tables = "".join(f"CREATE TABLE {name} (id INTEGER);" for name in TABLES)
        script = f"{tables} CREATE TABLE totals (id INTEGER PRIMARY KEY, count); PRAGMA user_version = 1;"
        sql(script if WORK == "migration" and not FIXED else f"BEGIN; {script} COMMIT;")
    sql(f"PRAGMA journal_mode = {os.environ['JOURNAL']}")


def serve(handle):
    listener = socket.create_server(("", 80))
    while True:
        connection, _ = listener.accept()
        with connection, contextlib.suppress(OSError):
            connection.settimeout(1)
            if words := connection.recv(1000).split():
                handle(int(words[1].split(b"/")[-1]))
                connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n")


create_tables()
if sys.argv[1] == "api" and (WORK == "job" or (WORK == "swallowed" and FIXED)):
    threading.Thread(target=worker if WORK == "job" else relay).start()
if sys.argv[1] == "bank" and WORK == "notify":
    threading.Thread(target=ticking_database).start()
if os.environ.get("TIMER"):
    threading.Thread(target=add_unrelated_items).start()
if WORK == "tally":
    threading.Thread(target=count_orders).start()
if sys.argv[1] == "api" and WORK == "saga":
    cancel_unfinished()
if sys.argv[1] == "api":
    serve(globals()[WORK])
else:
    serve(record_hold if WORK == "saga" else charge)
