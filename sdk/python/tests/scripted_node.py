"""The scripted node that sdk/conformance/README.md describes. The argument is `raft` or `other`."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from seaworthy_sim import Node, RaftNode, payload_of, serve  # noqa: E402

SHARED = dict(
    name="scripted",
    bugs=["fails at start"],
    marks=["a mark"],
    fault_points=["a point"],
    properties=[{"name": "a property", "holds": "always"}],
    min_voters=1,
    assumes=["ordered_links"],
    unsupported_faults=["clock_jump"],
    unchecked=["liveness"],
    blocking_sync=True,
    timeouts={"heartbeat_interval": 1000, "election_timeout_min": 5000, "election_timeout_max": 9000},
    cluster_sizes=[1, 3],
    features=["persisted"],
)


class Scripted:
    def __init__(self, start):
        super().__init__(start)
        self.timers, self.is_unmet = {}, False
        if "fails at start" in start["bugs"]:
            raise ValueError("no start")
        if "shows start" in start["bugs"]:
            self.fact("node", [self.id, self.now, self.settings["heartbeat_interval"], self.fault_point("a point")])
            self.show_start(start)

    def on_message(self, sender, message):
        if message["type"] == "Opaque":
            self.send_payload(sender, "Opaque", payload_of(message)[::-1], "reversed")
        for action in message.get("script", []):
            self.act(sender, action["do"], action.get("text"), action.get("number"), action.get("value"))

    def on_timeout(self):
        self.note("deadline")

    def on_persisted(self, count):
        self.fact("persisted", count)

    def observe(self):
        if self.is_unmet:
            self.unmet("a property", "it is false", if_healthy_for=900)

    def close(self):
        print(f"closed {self.id}")

    def act(self, sender, verb, text, number, value):
        match verb:
            case "send":
                self.send(sender, text, value=value)
            case "send_early":
                self.send(sender, text, value=value, early=True)
            case "send_and_change":
                numbers = [1]
                self.send(sender, text, value=numbers)
                self.fact(text, numbers)
                numbers[0] = 2
            case "after":
                self.timers[text] = self.after(number, lambda: self.note(text))
            case "every":
                self.timers[text] = self.every(number, lambda: self.note(text))
            case "cancel":
                self.timers[text].cancel()
            case "cancel_after":
                self.after(number, lambda: self.timers[text].cancel())
            case "deadline":
                self.deadline = number
            case "random":
                self.fact("random", self.random.randrange(10**9))
            case "mark":
                self.mark(text)
            case "fault_point":
                self.fact(text, self.fault_point(text))
            case "fact":
                self.fact(text, value)
            case "unmet":
                self.is_unmet = number == 1
            case "show_state":
                self.show_state(text)
            case "atomic":
                self.atomic()
            case "print":
                print(text)
            case "fail":
                raise ValueError(text)
            case _:
                self.act_as_kind(verb, text, number, value)


class Other(Scripted, Node):
    def show_start(self, start):
        self.fact("start", [self.peers, start["role"], start["roles"], start["disk"]])

    def on_request(self, request):
        self.reply(request["token"], [request["client"], request["sequence"], request["command"]])

    def act_as_kind(self, verb, text, number, value):
        match verb:
            case "write":
                self.write(text, value)
            case "write_with_text":
                self.write(text, value, text="a text")
            case "reply":
                self.reply(number, value)
            case "reply_early_with_versions":
                self.reply(number, value, versions={"a": 1, "b": [2, 3]}, early=True)
            case "refuse":
                self.refuse(number)
                self.refuse(number + 1, leader=3)
            case "leads":
                self.leads = number == 1
            case "show_term":
                self.show_term(number)
            case "show_value":
                self.show_value(value)
                self.show_versions({text: number} if text else {})


class Raft(Scripted, RaftNode):
    def show_start(self, start):
        self.write_snapshot(start["snapshot"] | {"compacted": start["base"]["index"]})
        self.write_entries(start["base"]["index"] + 1, start["log"])
        self.write_other(start["other"])
        self.show_membership(start["membership"])

    def on_campaign(self):
        self.role, self.term, self.vote = "candidate", self.term + 1, self.id
        self.write_term(self.term, self.vote)
        self.send_payload(2, "RequestVote", b"\x01", "vote for me", last_index=0, last_term=0)

    def on_propose(self, data):
        self.role, self.leader, self.commit = "leader", self.id, 1
        self.write_entries(1, [{"term": self.term, "data": ""}, {"term": self.term, "data": data}])
        self.send_payload(2, "AppendEntries", b"\x02", "two", prev_index=0, prev_term=0, entries=2, early=True)
        self.show_follower(2, 0, 3)
        self.show_applied(0)
        self.request_snapshot()

    def on_read(self, read_id):
        self.confirm_read(read_id, self.commit)

    def on_snapshot(self, snapshot):
        self.write_snapshot(snapshot)

    def on_transfer(self, to):
        self.send(to, "VoteReply", granted=False, term=9)
        self.send(to, "AppendReply", success=False, match_index=0)

    def on_step_down(self):
        self.write_entries(2, [])
        self.end_state()
        self.role, self.term, self.vote, self.leader = "follower", self.term + 1, None, None
        self.write_term(self.term, None, commit=self.commit)

    def on_change_membership(self, changes):
        for change in changes:
            self.fact(change["becomes"], change["node"])


if sys.argv[1] == "raft":
    serve(
        Raft,
        **SHARED,
        activation="when_applied",
        quorums=[{"voters": 4, "election": 3, "commit": 2}],
        always_on=["pre_vote"],
        campaigns_at_boot=True,
        late_proposals=True,
        no_early_reads=True,
        leader_replaces_vote=True,
        removal_is_final=True,
        initial_logs=False,
    )
else:
    serve(
        Other,
        **SHARED,
        guarantee="convergence",
        commands=[{"type": "add", "value": "$random"}, {"type": "read"}],
        requests="retried",
        session_guarantees=["read_your_writes"],
        unique_versions=True,
        roles=[{"name": "proxy", "count": 1, "disk": False, "state": False}, {"name": "server", "clients": False}],
    )
