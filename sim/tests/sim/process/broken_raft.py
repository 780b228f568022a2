"""examples/python/raft.py, broken by the Python statement in its argument.

The statement runs after each step. It sees `node`, `event` and `output`, and `shared`, which all nodes share.
"""

import json
import os
import random
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parents[4] / "examples/python"))
import raft

STATEMENT = compile(sys.argv[1], "statement", "exec")
NAMES = dict(os=os, random=random, sys=sys, time=time, shared={})


class Broken(raft.Node):
    on_read = on_snapshot = on_transfer = on_step_down = on_change_membership = lambda *_: None

    def step(self, event):
        names = dict(NAMES, node=self, event=event, output=super().step(event), proposed=event["type"] == "propose")
        exec(STATEMENT, names)
        return names["output"]


# The SDK's loop would cure many of the mistakes.
nodes = {}
for line in sys.stdin:
    event = json.loads(line)
    if event["type"] == "hello":
        output = dict(protocol=1, name="broken", features=sys.argv[2:], **json.loads(os.environ.get("HELLO", "{}")))
    elif event["type"] == "reset":
        nodes, output = {}, {}
    else:
        if event["type"] == "start":
            nodes[event["node"]] = Broken(event)
        output = nodes[event["node"]].step(event)
    print(json.dumps(output), flush=True)
