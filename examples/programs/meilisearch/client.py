"""A key is a document. A write is acknowledged when its task has succeeded."""

import http.client
import json
import sys
import time
from typing import Any


def ask(server: http.client.HTTPConnection, path: str, documents: object = None) -> Any:
    body = None if documents is None else json.dumps(documents)
    server.request("POST" if body else "GET", path, body, {"Content-Type": "application/json"})
    return json.load(server.getresponse())


def perform(server: http.client.HTTPConnection, operation: dict[str, str]) -> dict[str, object]:
    if operation["type"] == "read":
        found = ask(server, f"/indexes/values/documents/{operation['key']}")
        is_answer = found.get("code") in (None, "document_not_found", "index_not_found")
        return {"answer": found.get("value")} if is_answer else {"refused": True}
    document = {"id": operation["key"], "value": operation["value"]}
    task = ask(server, "/indexes/values/documents", [document])
    while task.get("status") in ("enqueued", "processing"):
        time.sleep(0.02)
        task = ask(server, f"/tasks/{task.get('taskUid', task.get('uid'))}")
    return {"answer": "ok"} if task.get("status") == "succeeded" else {"unknown": True}


for line in sys.stdin:
    operation = json.loads(line)
    server = http.client.HTTPConnection(operation["ip"], 7700)
    outcome: dict[str, object] = {"refused": True}
    try:
        server.connect()
        outcome = {"unknown": True}
        outcome = perform(server, operation)
    except (OSError, ValueError, http.client.HTTPException) as error:
        print(repr(error), file=sys.stderr)
    server.close()
    print(json.dumps(outcome), flush=True)
