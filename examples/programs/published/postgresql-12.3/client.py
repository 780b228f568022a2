"""Keeps its connection. Each access of a transaction is a statement."""

import json
import os
import sys
from typing import Any

import psycopg2
from psycopg2.extensions import TransactionRollbackError

INSERT = "insert into t values (%(key)s, %(value)s) on conflict (k) do update set v = "
UPDATES = {"write": INSERT + "excluded.v", "append": INSERT + "t.v || ' ' || excluded.v"}


def perform(cursor: psycopg2.extensions.cursor, accesses: list[dict[str, Any]]) -> list[str]:
    values = []
    for access in accesses:
        cursor.execute(UPDATES.get(access["type"], "select v from t where k = %(key)s"), access)
        if access["type"] == "read":
            values.append("".join(value for (value,) in cursor))
    return values


connection = None
for operation in map(json.loads, sys.stdin):
    outcome: dict[str, object] = {"refused": True}
    try:
        if not connection or connection.closed:
            connection = psycopg2.connect(host=os.environ["IPS"], dbname="postgres", sslmode="disable")
        outcome = {"unknown": True}
        with connection, connection.cursor() as cursor:
            values = perform(cursor, operation.get("accesses", [operation]))
        outcome = {"answer": values if "accesses" in operation else "".join(values)}
    except TransactionRollbackError:
        outcome = {"refused": True}
    except psycopg2.Error as error:
        print(error, file=sys.stderr)
    print(json.dumps(outcome), flush=True)
