"""A proxy in front of a store.

With `reuses`, it keeps its connection after a timeout, and so takes a late reply for the next one.
"""

import socket
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from socketserver import StreamRequestHandler, ThreadingTCPServer

values: dict[bytes, bytes] = {}
links: list[socket.socket] = []


class Store(StreamRequestHandler):
    def handle(self) -> None:
        for line in self.rfile:
            key, _, value = line.strip().partition(b"=")
            if value:
                values[key] = value
            self.wfile.write(values.get(key, b"") + b"\n")


class Proxy(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        try:
            if not links:
                links.append(socket.create_connection(("db", 7000), 0.5))
            links[0].sendall(self.path.encode() + b"\n")
            reply = links[0].recv(100).split()[:1]
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + b"".join(reply))
        except OSError:
            if "reuses" not in sys.argv:
                links.clear()


server = ThreadingTCPServer(("", 7000), Store) if sys.argv[1] == "store" else HTTPServer(("", 80), Proxy)
server.serve_forever()
