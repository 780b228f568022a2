"""Reads operations from the simulator, one line of JSON each, performs them and prints each outcome."""

import json
import socket
import sys

for line in sys.stdin:
    operation = json.loads(line)
    request = "get {key}\n" if operation["type"] == "read" else "set {key} {value}\n"
    # Until the request is sent, the operation cannot have had any effect.
    outcome: dict[str, object] = {"refused": True}
    try:
        with socket.create_connection((operation["ip"], 7000)) as server:
            outcome = {"unknown": True}
            server.sendall(request.format(**operation).encode())
            if answer := server.makefile().readline():
                outcome = {"answer": answer.strip()}
    except OSError as error:
        print(error, file=sys.stderr)
    print(json.dumps(outcome), flush=True)
