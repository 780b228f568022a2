"""A failure detector without clients. Arguments: fields for `hello`, and a statement to run in each step."""

import json
import sys
from typing import Any

Json = dict[str, Any]

PROPERTIES = [{"name": "accurate", "holds": "always"}, {"name": "recovers", "holds": "eventually_always"}]
HELLO = {"protocol": 1, "name": "detector", "clients": False, "batches": True, "properties": PROPERTIES}
HELLO |= {"bugs": ["forgets_incarnation", "never_revives"]} | json.loads(sys.argv[1])
STATEMENT = compile(sys.argv[2], "statement", "exec")


class Node:
    """Each start has the next incarnation number and a random port."""

    def __init__(self, start: Json) -> None:
        self.bugs = start["bugs"]
        self.interval = 4 * start["settings"]["election_timeout_min"]
        self.heard_at = {node: start["now"] for node in start["nodes"] if node != start["node"]}
        self.deadline = start["now"]

    def dead(self, now: int) -> list[int]:
        return [node for node, at in self.heard_at.items() if 2 * self.interval < now - at]

    def step(self, event: Json) -> Json:
        output: Json = {}
        now = event["now"]
        if event["type"] == "start":
            number = 1 if "forgets_incarnation" in self.bugs else event["disk"].get("incarnation", 0) + 1
            output["writes"] = [{"key": "incarnation", "value": number}]
            output["facts"] = [{"key": f"port {number} of n{event['node']}", "value": event["seed"] % 65536}]
        elif event["type"] == "timeout":
            self.deadline = now + self.interval
            output["sends"] = [{"to": node, "type": "Heartbeat"} for node in self.heard_at]
        elif "never_revives" not in self.bugs or event["from"] not in self.dead(now):
            self.heard_at[event["from"]] = now
        output["unmet"] = [
            {"name": name, "text": f"n{node} is dead", "if_healthy_for": time}
            for node in self.dead(now)
            for name, time in [("accurate", 2 * self.interval), ("recovers", 0)]
        ]
        return output | {"deadline": self.deadline}


runs: dict[int, dict[int, Node]] = {}
for line in sys.stdin:
    event = json.loads(line)
    nodes = runs.setdefault(event.get("run", 0), {})
    output: Json = HELLO if event["type"] == "hello" else {"flushed": True} if event["type"] == "flush" else {}
    if event["type"] == "start":
        nodes[event["node"]] = Node(event)
    if "node" in event:
        output = nodes[event["node"]].step(event)
        exec(STATEMENT)
    print(json.dumps(output), flush="run" not in event)
