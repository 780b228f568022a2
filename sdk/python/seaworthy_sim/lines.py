"""The types of the lines of the process protocol. `seaworthy explain process-protocol.md` describes each field."""

from collections.abc import Mapping, Sequence
from typing import Any, Literal, TypedDict

Json = dict[str, Any]
Versions = Mapping[str, int | Sequence[int]]
Role = Literal["follower", "pre_candidate", "candidate", "leader"]


class Hello(TypedDict, total=False):
    """What a system declares besides its name. Without `guarantee` and with clients, it is a Raft."""

    features: Sequence[str]
    bugs: Sequence[str]
    min_voters: int
    assumes: Sequence[Literal["ordered_links", "no_duplicates"]]
    unsupported_faults: Sequence[str]
    unchecked: Sequence[str]
    batches: bool
    marks: Sequence[str]
    fault_points: Sequence[str]
    properties: Sequence[Json]
    blocking_sync: bool
    timeouts: Mapping[str, int]
    cluster_sizes: Sequence[int]

    # For a Raft.
    activation: Literal["when_appended", "when_applied"]
    quorums: Sequence[Mapping[str, int]]
    always_on: Sequence[Literal["pre_vote", "check_quorum"]]
    campaigns_at_boot: bool
    late_proposals: bool
    no_early_reads: bool
    leader_replaces_vote: bool
    early_vote_requests: bool
    names_current_leader: bool
    removal_is_final: bool
    learners_campaign: bool
    answers_every_request: bool
    recovers_answer_rate: bool
    downgrades: bool
    initial_logs: bool

    # For other systems.
    one_leader_per_term: bool
    guarantee: Literal["linearizability", "convergence"]
    clients: bool
    commands: Sequence[Json]
    requests: Literal["at_most_once", "retried"]
    session_guarantees: Sequence[Literal["read_your_writes", "monotonic_reads"]]
    unique_versions: bool
    roles: Sequence[Json]


class Settings(TypedDict):
    """The settings of the scenario. Only a Raft needs more than the first three."""

    heartbeat_interval: int
    election_timeout_min: int
    election_timeout_max: int
    max_batch_entries: int
    max_inflight_messages: int
    max_chunk_bytes: int
    pre_vote: bool
    check_quorum: bool


class BaseStart(TypedDict):
    node: int
    now: int
    seed: int
    bugs: list[str]
    settings: Settings


class Start(BaseStart):
    """What a `Node` starts from, at first and after each crash. `disk` has the durable values by their keys."""

    nodes: list[int]
    role: str
    roles: dict[str, list[int]]
    disk: Json


class Request(TypedDict):
    """A client's command. A repeated request has a new `token`, and the same `client` and `sequence`."""

    token: int
    client: int
    sequence: int
    command: Json


class _Voters(TypedDict):
    voters: list[int]


class Membership(_Voters, total=False):
    """A configuration. Only a joint one has the last three fields."""

    learners: list[int]
    outgoing: list[int]
    learners_next: list[int]
    auto_leave: bool


class _WithMembership(TypedDict, total=False):
    membership: Membership


class Entry(_WithMembership):
    """An entry of the log. `data` is hexadecimal, and empty in a no-op entry."""

    term: int
    data: str


class EntryId(TypedDict):
    index: int
    term: int


class _SnapshotData(EntryId):
    data: str


class Snapshot(_SnapshotData, _WithMembership, total=False):
    """The state after an entry. Storing it removes the log up to `compacted`, by default up to `index`."""

    compacted: int


class RaftStart(BaseStart):
    """What a `RaftNode` starts from, at first and after each crash. `log` begins after the entry `base`."""

    membership: Membership
    term: int
    vote: int | None
    commit: int
    snapshot: Snapshot
    base: EntryId
    log: list[Entry]
    other: Any


class Change(TypedDict):
    node: int
    becomes: Literal["voter", "learner", "removed"]
