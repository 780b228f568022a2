"""Records a history of Redis in history.csv. Usage: record.py PORT_FOR_WRITES PORT_FOR_READS"""

import random
import sys
import threading
import time
from pathlib import Path

import redis

rows = ["process,type,operation,key,value,time"]
lock = threading.Lock()


def record(process: int, kind: str, operation: str, key: str, value: str) -> None:
    with lock:
        rows.append(f"{process},{kind},{operation},{key},{value},{time.monotonic_ns()}")


def client(process: int) -> None:
    primary, replica = (redis.Redis("127.0.0.1", int(port), decode_responses=True) for port in sys.argv[1:])
    for number in range(1000):
        operation, key = random.choice(["read", "write"]), random.choice("abcde")
        value = f"{process}.{number}" if operation == "write" else ""
        record(process, "invoke", operation, key, value)
        try:
            if operation == "write":
                primary.set(key, value)
            else:
                value = str(replica.get(key) or "")
            record(process, "ok", operation, key, value)
        except redis.RedisError:
            record(process, "info", operation, key, value)


clients = [threading.Thread(target=client, args=[number]) for number in range(8)]
for thread in clients:
    thread.start()
for thread in clients:
    thread.join()
Path("history.csv").write_text("\n".join(rows) + "\n")
