"""A tiny stand-in for Flask, and a client for the tests."""

import json
import os
import re
import traceback
import urllib.error
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

FIXED = bool(os.environ.get("FIXED"))
ROUTES = []


def route(method, pattern):
    return lambda f: ROUTES.append((method, re.compile(pattern), f))


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        status, result = 404, {"error": "not found"}
        for method, pattern, f in ROUTES:
            if method == self.command and (m := pattern.fullmatch(self.path)):
                try:
                    status, result = f(body, *m.groups())
                except Exception:
                    traceback.print_exc()
                    status, result = 500, {"error": "internal error"}
        data = json.dumps(result).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = answer


def serve():
    route("GET", "/health")(lambda _: (200, {}))
    ThreadingHTTPServer(("", 8000), Handler).serve_forever()


def call(method, path, body=None):
    data = None if body is None else json.dumps(body).encode()
    try:
        reply = urllib.request.urlopen(
            urllib.request.Request("http://api:8000" + path, data, method=method), timeout=10
        )
    except urllib.error.HTTPError as e:
        reply = e
    with reply:
        return reply.status, json.load(reply)
