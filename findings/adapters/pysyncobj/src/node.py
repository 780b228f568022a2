"""One node: the library, driven by the inputs of the simulator."""

import math
import random
from operator import attrgetter

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, replicated
from pysyncobj.node import Node as Peer

import environment
import workarounds
from disk import DUMP, Disk
from entries import OFFSET
from network import Network, unpack

SECOND = 1_000_000
# The library takes the time 0 for "long ago".
UPTIME = SECOND
# The library limits a batch by bytes. This is the size of a command with a small request.
ENTRY_BYTES = 64


class Library(SyncObj):
    @replicated
    def execute(self, data):
        """The simulator applies committed entries itself."""

    # `getStatus` has most of these, but is too slow for each step.
    next_indices = property(attrgetter("_SyncObj__raftNextIndex"))
    match_indices = property(attrgetter("_SyncObj__raftMatchIndex"))

    def role(self):
        return ("follower", "candidate", "leader")[self._SyncObj__raftState]

    def deadline(self):
        return self._SyncObj__newAppendEntriesTime if self._isLeader() else self._SyncObj__raftElectionDeadline

    def expire_election_timeout(self):
        self._SyncObj__raftElectionDeadline = 0


def configure(settings, disk):
    timeout_min = settings["election_timeout_min"]
    timeout_max = max(settings["election_timeout_max"], timeout_min + 1)
    return SyncObjConf(
        autoTick=False,
        commandsWaitLeader=False,
        raftMinTimeout=timeout_min / SECOND,
        raftMaxTimeout=timeout_max / SECOND,
        connectionTimeout=math.inf,
        # The library demands more than three heartbeats per election timeout.
        appendEntriesPeriod=min(settings["heartbeat_interval"], timeout_min // 3 - 1) / SECOND,
        leaderFallbackTimeout=timeout_max / SECOND if settings["check_quorum"] else math.inf,
        appendEntriesBatchSizeBytes=settings["max_batch_entries"] * ENTRY_BYTES,
        logCompactionBatchSize=settings["max_chunk_bytes"],
        # The simulator says when a snapshot is due.
        logCompactionMinEntries=math.inf,
        logCompactionMinTime=math.inf,
        journalFile="journal",
        fullDumpFile=DUMP,
        serializer=disk.write_dump,
        deserializer=disk.read_dump,
    )


class Node:
    def __init__(self, start):
        environment.node = self
        self.seconds = (UPTIME + start["now"]) / SECOND
        self.random = random.Random(start["seed"])
        self.bugs = start["bugs"]
        self.outputs = []
        self.transfer = None
        self.last_indices = (0, 0)
        self.disk = Disk({**start, "vote": None} if "forgets_vote" in self.bugs else start)
        self.disk.load_journal(start["log"])
        workarounds.before_start(self)
        self.network = Network(self.disk.journal, self.end_busy_wait)
        # The library keeps peers in sets. With numbers as ids, their order is the same in every process.
        self.peers = {voter: Peer(voter) for voter in start["membership"]["voters"] if voter != start["node"]}
        configuration = configure(start["settings"], self.disk)
        self.library = Library(Peer(start["node"]), self.peers.values(), configuration, transport=self.network)
        for peer in self.peers.values():
            self.network.connect(peer)

    def step(self, request):
        """Like the library's own thread, this ticks after each event."""
        environment.node = self
        self.seconds = (UPTIME + request["now"]) / SECOND
        self.outputs = []
        kind = request["type"]
        if kind == "message":
            self.receive(self.peers[request["from"]], request["message"])
        elif kind == "propose":
            self.library.execute(request["data"])
        elif kind == "campaign":
            self.library.expire_election_timeout()
        elif kind == "transfer":
            self.transfer = (Peer(request["to"]), self.seconds + self.library.conf.raftMinTimeout)
        elif kind == "snapshot":
            self.request_dump(request)
        if self.transfer:
            self.request_transfer(*self.transfer)
        self.library.doTick()
        return [*self.outputs, self.output()] if self.outputs else self.output()

    def receive(self, peer, message):
        for position, part in enumerate(workarounds.filter_parts(self, peer, message, unpack(message))):
            # The library may tick between chunks. The checkers get the state after the first.
            if position == 1:
                self.library.doTick()
                self.outputs.append(self.output())
            self.network.deliver(peer, part)

    def request_transfer(self, target, until):
        """The library refuses while the target lags, so the request is repeated for an election timeout."""

        def on_result(_result, error):
            if error != FAIL_REASON.REQUEST_DENIED or until <= self.seconds:
                self.transfer = None

        self.library.transferLeadership(target, on_result)

    def request_dump(self, request):
        # A tick that completes the previous dump begins no new one.
        self.library.doTick()
        if self.library.raftLastApplied == request["index"] + OFFSET:
            self.disk.state = request["data"]
            self.library.forceLogCompaction()

    def end_busy_wait(self):
        """While its dump is not ready, a leader sends empty chunks in a loop that only the clock ends."""
        self.seconds += self.library.conf.appendEntriesPeriod + 1 / SECOND

    def output(self):
        library = self.library
        leader = library._getLeader()
        output = {
            "role": library.role(),
            "term": library.raftCurrentTerm,
            "vote": self.disk.journal.getVotedForNodeId(),
            "leader": leader and leader.id,
            "commit": self.commit_index() - OFFSET,
            "applied": library.raftLastApplied - OFFSET,
            "deadline": round(self.deadline() * SECOND) + 1 - UPTIME,
        }
        if output["role"] == "leader":
            matched, following = library.match_indices, library.next_indices
            output["followers"] = [
                {"node": node, "match_index": max(0, matched[peer] - OFFSET), "next_index": following[peer] - OFFSET}
                for node, peer in self.peers.items()
            ]
        if self.disk.records:
            output["writes"], self.disk.records = self.disk.records, []
        if self.network.sends:
            output["sends"], self.network.sends = self.network.sends, []
            # Workaround: the library never syncs a file. Here messages wait as if it did.
            if "never_syncs" in self.bugs:
                output["sends"] = [{**message, "early": True} for message in output["sends"]]
        return output

    def commit_index(self) -> int:
        """Loading a dump does not move the library's commit index, so the dump counts too, unless that hides a fall.

        The simulator never takes back an applied entry, so a fall of the applied index is shown here too.
        """
        commit, applied = self.library.raftCommitIndex, self.library.raftLastApplied
        last_commit, last_applied = self.last_indices
        self.last_indices = (commit, applied)
        if commit < last_commit:
            return commit
        return applied if applied < last_applied else max(commit, self.disk.dump_index)

    def deadline(self):
        # The tick after a dump compacts the journal.
        if self.disk.base < self.disk.dump_index:
            return min(self.library.deadline(), self.seconds + self.library.conf.autoTickPeriod)
        return self.library.deadline()
