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
    def step(self, event):
        names = dict(NAMES, node=self, event=event, output=super().step(event), proposed=event["type"] == "propose")
        exec(STATEMENT, names)
        return names["output"]


raft.serve(Broken, name="broken", features=sys.argv[2:], **json.loads(os.environ.get("HELLO", "{}")))
