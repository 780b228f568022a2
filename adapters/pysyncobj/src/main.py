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
}


def answer(nodes, request):
    if request["type"] == "hello":
        return HELLO
    if request["type"] == "reset":
        nodes.clear()
        return {}
    if request["type"] == "start":
        nodes[request["node"]] = Node(request)
    return nodes[request["node"]].step(request)


def main():
    nodes = {}
    decode = json.JSONDecoder().raw_decode
    encode = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode
    for line in sys.stdin:
        try:
            output = answer(nodes, decode(line)[0])
        except Exception as error:
            functions = " > ".join(frame.name for frame in traceback.extract_tb(error.__traceback__))
            output = {"error": f"{error!r} in {functions}"}
        sys.stdout.write(encode(output) + "\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main()
