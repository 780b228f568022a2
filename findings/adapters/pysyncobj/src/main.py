"""PySyncObj as a program that speaks Seaworthy's process protocol (docs/process-protocol.md)."""

import json
import sys
import traceback

from node import Node
from workarounds import BUGS

HELLO = {
    "protocol": 1,
    "name": "pysyncobj",
    "features": ["snapshots", "transfers", "check_quorum"],
    "assumes": ["ordered_links", "no_duplicates"],
    "bugs": BUGS,
    "batches": True,
}


def answer(runs, request):
    if request["type"] == "hello":
        return HELLO
    if request["type"] == "flush":
        return {"flushed": True}
    if request["type"] == "reset":
        runs.pop(request.get("run"), None)
        return {}
    nodes = runs.setdefault(request.get("run"), {})
    if request["type"] == "start":
        nodes[request["node"]] = Node(request)
    return nodes[request["node"]].step(request)


def main():
    runs = {}
    decode = json.JSONDecoder().raw_decode
    encode = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode
    for line in sys.stdin:
        request = {}
        try:
            request = decode(line)[0]
            output = answer(runs, request)
        except Exception as error:
            functions = " > ".join(frame.name for frame in traceback.extract_tb(error.__traceback__))
            output = {"error": f"{error!r} in {functions}"}
        sys.stdout.write(encode(output) + "\n")
        if "run" not in request:
            sys.stdout.flush()


if __name__ == "__main__":
    main()
