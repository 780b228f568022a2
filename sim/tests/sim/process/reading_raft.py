"""examples/python/raft.py with ReadIndex (thesis §6.4). The arguments name its mistakes and declarations."""

import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parents[4] / "examples/python"))
import raft  # noqa: E402
from seaworthy_sim import serve  # noqa: E402


class Reader(raft.Node):
    def __init__(self, start):
        self.round = 0
        self.leaders_round = 0
        self.answered_rounds = {}
        self.reads = []
        self.first_own_index = 0
        super().__init__(start)

    def become_leader(self):
        self.answered_rounds = {}
        self.reads = []
        self.first_own_index = self.last_index() + 1
        super().become_leader()

    def on_read(self, read_id):
        index = self.commit if "reads_early" in sys.argv else max(self.commit, self.first_own_index)
        self.round += 1
        self.reads.append((self.round, read_id, index))
        self.replicate_to_all()

    def send(self, to, kind, **fields):
        super().send(to, kind, round=self.round if kind == "AppendEntries" else self.leaders_round, **fields)

    def on_message(self, sender, message):
        super().on_message(sender, message)
        while self.reads and self.role != "leader" and "confirms_when_deposed" in sys.argv:
            self.confirm_oldest_read()

    def on_append_entries(self, leader, request):
        self.leaders_round = request["round"] if request["term"] == self.term else 0
        super().on_append_entries(leader, request)

    def on_append_reply(self, peer, reply):
        self.answered_rounds[peer] = max(self.answered_rounds.get(peer, 0), reply["round"])
        while self.reads and self.is_answered(self.reads[0][0]):
            self.confirm_oldest_read()
        super().on_append_reply(peer, reply)

    def is_answered(self, wanted):
        return 1 + sum(wanted <= answered for answered in self.answered_rounds.values()) >= self.majority()

    def confirm_oldest_read(self):
        _, read_id, index = self.reads.pop(0)
        self.confirm_read(read_id, index)


serve(Reader, name="reader", features=["reads"], no_early_reads="no_early_reads" in sys.argv)
