"""PySyncObj with its real files and default sizes. The test decides when time passes and when messages arrive.

Links behave like TCP: messages arrive once and in order, and are lost only when their connection ends.
"""

import collections
import itertools
import pickle
import tempfile
import types

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, replicated, syncobj
from pysyncobj.node import Node
from pysyncobj.transport import Transport

# Two such values fill a batch of 64 KiB.
LARGE = "." * 40_000

# Every election timeout is the longest, 1.4 seconds.
syncobj.random = types.SimpleNamespace(random=lambda: 1.0)


class ReplicatedList(SyncObj):
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.values = []

    @replicated
    def append(self, value, padding):
        self.values.append(value)


class QueueTransport(Transport):
    def __init__(self, name, links):
        super().__init__(None, None, [])
        self.name, self.links = name, links

    def send(self, node, message):
        link = self.links.get(self.name + node.id)
        if link is not None:
            link.append(pickle.dumps(message))
        return link is not None


class Cluster:
    """Nodes are named by letters, and groups of nodes by strings."""

    def __init__(self, names):
        self.names = names
        self.directory = tempfile.TemporaryDirectory()
        self.clocks = dict.fromkeys(names, 0.0)
        self.nodes, self.transports, self.links = {}, {}, {}
        # The values for which a client has got SUCCESS.
        self.confirmed = []
        for name in names:
            self.restart(name)
        self.connect(names)

    def restart(self, name):
        """As after `kill -9`: the files keep all that was written."""
        self.isolate(name)
        syncobj.monotonicTime = lambda: self.clocks[name]
        path = f"{self.directory.name}/{name}"
        conf = SyncObjConf(autoTick=False, useFork=False, journalFile=path + ".journal", fullDumpFile=path + ".dump")
        self.transports[name] = QueueTransport(name, self.links)
        self.nodes[name] = ReplicatedList(name, self.names, conf, nodeClass=Node, transport=self.transports[name])
        self.tick(name)

    def connect(self, group):
        for sender, receiver in itertools.permutations(group, 2):
            self.links.setdefault(sender + receiver, collections.deque())
            self.transports[sender]._onNodeConnected(Node(receiver))

    def isolate(self, name):
        for sender, receiver in [link for link in self.links if name in link]:
            del self.links[sender + receiver]
            self.transports[sender]._onNodeDisconnected(Node(receiver))

    def tick(self, name, seconds=0.0):
        self.clocks[name] += seconds
        syncobj.monotonicTime = lambda: self.clocks[name]
        self.nodes[name].doTick()

    def heartbeat(self, leader):
        self.tick(leader, 0.11)

    def deliver(self, sender, receiver, count=None):
        link = self.links[sender + receiver]
        syncobj.monotonicTime = lambda: self.clocks[receiver]
        for _ in range(len(link) if count is None else count):
            self.transports[receiver]._onMessageReceived(Node(sender), pickle.loads(link.popleft()))
            self.tick(receiver)

    def exchange(self, name, others):
        for other in others:
            self.deliver(name, other)
        for other in others:
            self.deliver(other, name)

    def elect(self, candidate, voters):
        self.tick(candidate, 1.5)
        self.exchange(candidate, voters)
        assert self.nodes[candidate]._isLeader()

    def replicate(self, leader, followers, heartbeats=5):
        for _ in range(heartbeats):
            self.heartbeat(leader)
            self.exchange(leader, followers)

    def append(self, leader, value, padding=""):
        def on_result(_result, error):
            if error == FAIL_REASON.SUCCESS:
                self.confirmed.append(value)

        self.nodes[leader].append(value, padding, callback=on_result)
        self.tick(leader)

    def dump(self, name):
        """The next tick compacts the journal."""
        self.nodes[name].forceLogCompaction()
        self.tick(name)

    def values(self, name):
        return self.nodes[name].values


def led_by_a(names="abc"):
    cluster = Cluster(names)
    cluster.elect("a", names[1:])
    cluster.replicate("a", names[1:])
    return cluster
