"""Raft as in Figure 2 of the paper. Test it with: seaworthy --system 'python3 raft.py' sweep"""

import json
import random
import sys


class Node:
    def __init__(self, start):
        self.id, self.now, self.settings = start["node"], start["now"], start["settings"]
        self.peers = [node for node in start["membership"]["voters"] if node != self.id]
        self.random = random.Random(start["seed"])
        # These three survive a crash. A placeholder at index 0 lets the log count from 1.
        self.term, self.vote = start["term"], start["vote"]
        self.log = [{"term": 0, "data": ""}] + start["log"]
        self.role, self.leader, self.commit = "follower", None, 0
        self.votes, self.next_index, self.match_index = set(), {}, {}
        self.writes, self.sends = [], []
        self.restart_election_timer()

    def step(self, event):
        self.now, self.writes, self.sends = event["now"], [], []
        match event["type"]:
            case "timeout" if self.role == "leader":
                self.replicate_to_all()
            case "timeout" | "campaign":
                self.campaign()
            case "propose":
                self.propose(event["data"])
            case "message":
                self.receive(event["from"], event["message"])
        return self.output()

    def output(self):
        return dict(role=self.role, term=self.term, vote=self.vote, leader=self.leader, commit=self.commit,
                    deadline=self.deadline, writes=self.writes, sends=self.sends)

    def receive(self, sender, message):
        if message["term"] > self.term:
            if self.role == "leader":
                self.restart_election_timer()
            self.role, self.leader = "follower", None
            self.save_term(message["term"], vote=None)
        # A reply from an earlier term says nothing about this one.
        is_current = message["term"] == self.term
        match message["type"]:
            case "RequestVote":
                self.on_request_vote(sender, message)
            case "VoteReply" if is_current and self.role == "candidate":
                self.on_vote_reply(sender, message)
            case "AppendEntries":
                self.on_append_entries(sender, message)
            case "AppendReply" if is_current and self.role == "leader":
                self.on_append_reply(sender, message)

    # Elections (Raft §5.2)

    def restart_election_timer(self):
        shortest, longest = self.settings["election_timeout_min"], self.settings["election_timeout_max"]
        self.deadline = self.now + self.random.randrange(shortest, longest)

    def campaign(self):
        self.role, self.leader, self.votes = "candidate", None, {self.id}
        self.save_term(self.term + 1, vote=self.id)
        self.restart_election_timer()
        for peer in self.peers:
            self.send(peer, "RequestVote", last_index=self.last_index(), last_term=self.log[-1]["term"])

    def on_request_vote(self, candidate, request):
        granted = request["term"] == self.term and self.may_vote_for(candidate) and self.is_up_to_date(request)
        if granted:
            self.save_term(self.term, vote=candidate)
            self.restart_election_timer()
        self.send(candidate, "VoteReply", granted=granted)

    def may_vote_for(self, candidate):
        return self.vote in (None, candidate)

    def is_up_to_date(self, request):
        # A later last term wins; the length only decides a tie (Raft §5.4.1).
        return (request["last_term"], request["last_index"]) >= (self.log[-1]["term"], self.last_index())

    def on_vote_reply(self, voter, reply):
        if reply["granted"]:
            self.votes.add(voter)
        if len(self.votes) >= self.majority():
            self.become_leader()

    def majority(self):
        return (len(self.peers) + 1) // 2 + 1

    def become_leader(self):
        self.role, self.leader = "leader", self.id
        self.next_index = {peer: self.last_index() + 1 for peer in self.peers}
        self.match_index = {peer: 0 for peer in self.peers}
        # Entries of earlier terms are committed only together with one of this term (Raft §8).
        self.propose("")

    # Replication at the leader (Raft §5.3)

    def propose(self, data):
        self.save_entries(self.last_index() + 1, [{"term": self.term, "data": data}])
        self.replicate_to_all()

    def replicate_to_all(self):
        self.deadline = self.now + self.settings["heartbeat_interval"]
        for peer in self.peers:
            self.replicate_to(peer)

    def replicate_to(self, peer):
        first = self.next_index[peer]
        entries = self.log[first : first + self.settings["max_batch_entries"]]
        self.next_index[peer] += len(entries)
        self.send(peer, "AppendEntries", prev_index=first - 1, prev_term=self.log[first - 1]["term"],
                  entries=entries, commit=self.commit)

    def on_append_reply(self, peer, reply):
        if not reply["success"]:
            hint = min(reply["match_index"], self.last_index())
            self.next_index[peer] = max(hint, self.match_index[peer]) + 1
            self.replicate_to(peer)
        elif reply["match_index"] > self.match_index[peer]:
            self.match_index[peer] = reply["match_index"]
            self.next_index[peer] = max(self.next_index[peer], reply["match_index"] + 1)
            stored = sorted([self.last_index(), *self.match_index.values()], reverse=True)
            self.on_majority_stored(stored[self.majority() - 1])
            if self.next_index[peer] <= self.last_index():
                self.replicate_to(peer)

    def on_majority_stored(self, index):
        # An entry of an earlier term can still be replaced, even on a majority (Raft Figure 8).
        if self.log[index]["term"] == self.term:
            self.commit = max(self.commit, index)

    # Replication at a follower (Raft §5.3)

    def on_append_entries(self, leader, request):
        if request["term"] < self.term:
            return self.send(leader, "AppendReply", success=False, match_index=self.commit)
        self.role, self.leader = "follower", leader
        self.restart_election_timer()
        previous = request["prev_index"]
        if not self.has_entry(previous, request["prev_term"]):
            # The hint says where to try next. Committed entries always match.
            hint = self.last_index() if previous > self.last_index() else self.commit
            return self.send(leader, "AppendReply", success=False, match_index=hint)
        self.merge_entries(previous + 1, request["entries"])
        matched = previous + len(request["entries"])
        self.follow_commit(request["commit"], matched)
        self.send(leader, "AppendReply", success=True, match_index=matched)

    def has_entry(self, index, term):
        return index <= self.last_index() and self.log[index]["term"] == term

    def merge_entries(self, first, entries):
        # Only a conflict may remove entries: this message can be older than the end of the log.
        for offset, entry in enumerate(entries):
            if not self.has_entry(first + offset, entry["term"]):
                return self.save_entries(first + offset, entries[offset:])

    def follow_commit(self, leader_commit, matched):
        # After `matched`, this log may differ from the leader's.
        self.commit = max(self.commit, min(leader_commit, matched))

    # Disk and network. A message leaves only when all writes before it are durable.

    def last_index(self):
        return len(self.log) - 1

    def save_term(self, term, vote):
        self.term, self.vote = term, vote
        self.writes.append(dict(type="term", term=term, vote=vote))

    def save_entries(self, index, entries):
        self.log[index:] = entries
        self.writes.append(dict(type="append", index=index, entries=entries))

    def send(self, to, kind, **fields):
        self.sends.append(dict(to=to, type=kind, term=self.term, **fields))


def serve(new_node, **hello):
    nodes = {}
    for line in sys.stdin:
        event = json.loads(line)
        if event["type"] == "hello":
            output = dict(protocol=1, **hello)
        elif event["type"] == "reset":
            nodes, output = {}, {}
        else:
            if event["type"] == "start":
                nodes[event["node"]] = new_node(event)
            output = nodes[event["node"]].step(event)
        print(json.dumps(output), flush=True)


if __name__ == "__main__":
    serve(Node, name="raft.py")
