"""An ordinary server, which knows nothing about the simulator. It keeps all values in one file, and has one bug.

A request is the line `get KEY` or `set KEY VALUE`. The answer is a line with the value of the key.
"""

import json
import os
import socketserver
import sys
import threading

FOLDER = sys.argv[1]
FILE = f"{FOLDER}/values.json"
lock = threading.Lock()
values: dict[str, str] = {}


def sync(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def save() -> None:
    try:
        with open(f"{FILE}.new", "w") as file:
            json.dump(values, file)
        sync(f"{FILE}.new")
        # The bug: a power loss can still undo the rename. To fix it, add sync(FOLDER) after it.
        os.rename(f"{FILE}.new", FILE)
    except OSError as error:
        print(f"cannot save the values: {error}", file=sys.stderr)
        os._exit(1)


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        for line in self.rfile:
            command, key, *value = line.decode().split()
            with lock:
                if command == "set":
                    values[key] = value[0]
                    save()
                    print(f"stored {key}={values[key]}", flush=True)
                answer = values.get(key, "")
            self.wfile.write(f"{answer}\n".encode())


if os.path.exists(FILE):
    with open(FILE) as stored:
        values = json.load(stored)
    # After a kill, a file can be readable but not yet durable.
    save()
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("0.0.0.0", 7000), Handler).serve_forever()
