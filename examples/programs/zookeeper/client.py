"""Speaks ZooKeeper's own protocol. A read is a sync and a get."""

import io
import json
import socket
import struct
import sys

CREATE, GET, SET, SYNC, NO_NODE = 1, 4, 5, 9, -101
sessions: dict[str, io.BufferedRWPair] = {}


def sized(data: bytes) -> bytes:
    return len(data).to_bytes(4, "big") + data


def exchange(ip: str, message: bytes) -> bytes:
    sessions[ip].write(sized(message))
    sessions[ip].flush()
    return sessions[ip].read(*struct.unpack(">i", sessions[ip].read(4)))


def ask(operation: dict[str, str], kind: int, rest: bytes = b"") -> tuple[int, bytes]:
    answer = exchange(operation["ip"], struct.pack(">ii", 1, kind) + sized(f"/{operation['key']}".encode()) + rest)
    return struct.unpack(">i", answer[12:16])[0], answer[20:-68]


for operation in map(json.loads, sys.stdin):
    outcome: dict[str, object] = {"refused": True}
    try:
        if (ip := operation["ip"]) not in sessions:
            sessions[ip] = socket.create_connection((ip, 2181), timeout=2).makefile("rwb")
            exchange(ip, struct.pack(">iqiq", 0, 0, 4000, 0) + sized(bytes(16)))
        if operation["type"] == "write":
            outcome, data = {"unknown": True}, sized(operation["value"].encode())
            open_to_all = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
            code = ask(operation, SET, data + b"\xff" * 4)[0]
            if code == 0 or code == NO_NODE and ask(operation, CREATE, data + open_to_all + bytes(4))[0] == 0:
                outcome = {"answer": "ok"}
        elif ask(operation, SYNC)[0] == 0 and (found := ask(operation, GET, b"\0"))[0] in (0, NO_NODE):
            outcome = {"answer": found[1].decode() or None}
    except (OSError, struct.error):
        sessions.pop(operation["ip"], None)
    print(json.dumps(outcome), flush=True)
