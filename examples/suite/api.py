"""A bank with two accounts and one bug: a transfer commits its two updates separately."""

import json
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

database = sqlite3.connect("/data/bank.db")
database.executescript("""
    create table if not exists accounts (name text primary key, balance integer);
    insert or ignore into accounts values ('a', 1000), ('b', 0);
""")


class Bank(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        """Replies with the balance of each account."""
        body = json.dumps(dict(database.execute("select name, balance from accounts"))).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        """Moves 10 from a to b."""
        database.execute("update accounts set balance = balance - 10 where name = 'a'")
        database.commit()  # The bug: delete this line.
        database.execute("update accounts set balance = balance + 10 where name = 'b'")
        database.commit()
        self.do_GET()


HTTPServer(("", 8000), Bank).serve_forever()
