"""Speaks to etcd's JSON gateway, whose keys and values are Base64."""

import base64
import http.client
import json
import sys

servers: dict[str, http.client.HTTPConnection] = {}


def perform(server: http.client.HTTPConnection, operation: dict[str, str]) -> dict[str, object]:
    fields = {key: base64.b64encode(operation[key].encode()).decode() for key in ("key", "value") if key in operation}
    server.request("POST", "/v3/kv/put" if "value" in fields else "/v3/kv/range", json.dumps(fields).encode())
    response = server.getresponse()
    found = json.load(response).get("kvs")
    if response.status != 200:
        return {"unknown": True}
    return {"answer": found and base64.b64decode(found[0]["value"]).decode()}


for operation in map(json.loads, sys.stdin):
    server = servers.setdefault(operation["ip"], http.client.HTTPConnection(operation["ip"], 2379, timeout=2))
    outcome: dict[str, object] = {"refused": True}
    try:
        if server.sock is None:
            server.connect()
        outcome = {"unknown": True}
        outcome = perform(server, operation)
    except (OSError, ValueError, http.client.HTTPException):
        server.close()
    print(json.dumps(outcome), flush=True)
