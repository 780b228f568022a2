"""A server behind a proxy, for both guarantees. Arguments: fields for `hello`, and a statement to run in each step."""

import json
import sys
from typing import Any

Json = dict[str, Any]

ROLES = [{"name": "proxy", "count": 1, "disk": False, "state": False}, {"name": "server", "clients": False}]
HELLO = {"protocol": 1, "name": "one server", "guarantee": "linearizability", "roles": ROLES}
HELLO |= {"assumes": ["no_duplicates"]} | json.loads(sys.argv[1])
STATEMENT = compile(sys.argv[2], "statement", "exec")


def run(disk: Json, command: Json, output: Json) -> Json:
    """Each key holds its value and the number of its writes."""
    key = command["key"]
    answer, version = disk.get(key, [None, 0])
    if command["type"] == "cas":
        answer = answer == command["from"]
    if command["type"] == "write" or command["type"] == "cas" and answer:
        version += 1
        disk[key] = [command.get("value", command.get("to")), version]
        output["writes"] = [{"key": key, "value": disk[key]}]
    return {"answer": answer, "versions": {key: version}}


def step(start: Json, event: Json) -> Json:
    output: Json = {"deadline": None}
    message = event.get("message", {})
    if event["type"] == "request":
        to = start["roles"]["server"][0]
        output["sends"] = [{"to": to, "type": "Forward", "token": event["token"], "command": event["command"]}]
    elif message.get("type") == "Forward":
        reply = {"token": message["token"]} | run(start["disk"], message["command"], output)
        output["sends"] = [{"to": event["from"], "type": "Done", "reply": reply}]
    elif message:
        output["replies"] = [message["reply"]]
    return output | {"versions": {key: stored[1] for key, stored in start["disk"].items()}}


starts: dict[int, Json] = {}
for line in sys.stdin:
    event = json.loads(line)
    output: Json = HELLO if event["type"] == "hello" else {}
    if event["type"] == "start":
        starts[event["node"]] = event
    if "node" in event:
        output = step(starts[event["node"]], event)
        exec(STATEMENT)
    print(json.dumps(output), flush=True)
