"""Registers without replication, so that a run fails. The variable FIELD names the field that has the text of TEXT."""

import json
import os
import sys

FIELD, TEXT = os.environ["FIELD"], os.environ["TEXT"]


def text(field):
    return TEXT if field == FIELD else field


def answer(event, values):
    if event["type"] == "hello":
        return {
            "protocol": 1,
            "name": text("name"),
            "guarantee": "linearizability",
            "marks": [text("mark")],
            "fault_points": [text("point")],
            "commands": [
                {"type": "read", "key": text("key")},
                {"type": "write", "key": text("key"), "value": "$random"},
            ],
        }
    if event["type"] == "reset":
        values.clear()
        return {}
    output = {"deadline": None, "marks": [text("mark")], "notes": [text("note")], "state_text": text("state")}
    if event["type"] != "request":
        return output
    print(text("stderr"), file=sys.stderr, flush=True)
    if FIELD == "exit":
        sys.exit(TEXT)
    if FIELD == "error":
        return {"error": TEXT}
    node, command = event["node"], event["command"]
    values[node] = command.get("value", text("answer"))
    return output | {
        "asked": [text("point")],
        "facts": [{"key": TEXT, "value": [TEXT, event["now"]]}] if FIELD == "fact" else [],
        "writes": [{"key": text("write"), "value": text("write"), "text": text("write")}],
        "sends": [{"to": node % 2 + 1, "type": text("kind"), text("message"): text("message")}],
        "replies": [{"token": event["token"], "answer": values[node]}],
    }


values = {}
for line in sys.stdin:
    print(json.dumps(answer(json.loads(line), values)), flush=True)
