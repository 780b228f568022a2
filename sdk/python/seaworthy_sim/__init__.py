"""Runs the nodes of a replicated system in the simulator Seaworthy.

Derive a class from `Node`, or from `RaftNode` for a Raft, and pass it to `serve`. A test calls
`seaworthy_sim.testing.sweep`. All times are whole microseconds.
"""

from .base_node import payload_of
from .lines import Change, Entry, Hello, Json, Membership, RaftStart, Request, Settings, Snapshot, Start, Versions
from .node import Node
from .raft_node import RaftNode
from .server import serve
from .timers import Timer

__all__ = [
    "Change",
    "Entry",
    "Hello",
    "Json",
    "Membership",
    "Node",
    "RaftNode",
    "RaftStart",
    "Request",
    "Settings",
    "Snapshot",
    "Start",
    "Timer",
    "Versions",
    "payload_of",
    "serve",
]
