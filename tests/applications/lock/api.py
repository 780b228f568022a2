import time
import uuid

import redis
from web import FIXED, route, serve

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"
r = redis.Redis("redis", socket_timeout=5, decode_responses=True)


@route("POST", "/invoices/run")
def run(_):
    me = str(uuid.uuid4())
    if not r.set("lock:invoices", me, nx=True, ex=30 if FIXED else None):  # The bug: it never expires.
        return 409, {"error": "a run is in progress"}
    try:
        time.sleep(0.1)
        return 200, {"run": r.incr("runs")}
    finally:
        r.eval(RELEASE, 1, "lock:invoices", me)


serve()
