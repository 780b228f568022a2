"""raft.py with ten classic mistakes, which docs/tutorial.md explains. Each class replaces one rule.

Find them with: seaworthy --system 'python3 mistakes.py' bugs
"""

from raft import Node, serve


class VotesTwice(Node):
    def may_vote_for(self, candidate):
        return True


class VoteNotSaved(Node):
    def save_term(self, term, vote):
        super().save_term(term, vote=None)
        self.vote = vote


class CountsOldVotes(Node):
    def receive(self, sender, message):
        super().receive(sender, message)
        if message["type"] == "VoteReply" and self.role == "candidate":
            self.on_vote_reply(sender, message)


class HalfIsAMajority(Node):
    def majority(self):
        return len(self.peers) // 2 + 1


class LongestLogWins(Node):
    def is_up_to_date(self, request):
        return request["last_index"] >= self.last_index()


class IgnoresEntryTerms(Node):
    def has_entry(self, index, term):
        return index <= self.last_index()


class AlwaysTruncates(Node):
    def merge_entries(self, first, entries):
        if entries:
            self.save_entries(first, entries)


class AcknowledgesEarly(Node):
    def send(self, to, kind, **fields):
        super().send(to, kind, early=kind == "AppendReply", **fields)


class CommitsUnmatchedEntries(Node):
    def follow_commit(self, leader_commit, matched):
        self.commit = max(self.commit, min(leader_commit, self.last_index()))


class CommitsEarlierTerm(Node):
    def on_majority_stored(self, index):
        self.commit = max(self.commit, index)


MISTAKES = {
    "votes_twice": VotesTwice,
    "vote_not_saved": VoteNotSaved,
    "counts_old_votes": CountsOldVotes,
    "half_is_a_majority": HalfIsAMajority,
    "longest_log_wins": LongestLogWins,
    "ignores_entry_terms": IgnoresEntryTerms,
    "always_truncates": AlwaysTruncates,
    "acknowledges_early": AcknowledgesEarly,
    "commits_unmatched_entries": CommitsUnmatchedEntries,
    "commits_earlier_term": CommitsEarlierTerm,
}


def new_node(start):
    if len(start["bugs"]) > 1:
        raise ValueError("inject one mistake at a time")
    return MISTAKES[start["bugs"][0]](start) if start["bugs"] else Node(start)


serve(new_node, name="raft.py with mistakes", bugs=list(MISTAKES))
