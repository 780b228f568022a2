//! Bugs in replication, commit and flow control.

use super::{InjectedBug, NO_PROGRESS, bug};
use crate::base::property::Property as P;
use seaworthy_core::injected_bug::Bug;

/// The bugs of this group.
pub const BUGS: &[InjectedBug] = &[
    bug(
        "commits_earlier_term",
        &[Bug::CommitsEarlierTerm],
        "a leader commits an entry of an earlier term by counting its replicas",
        "Raft Figure 8; LogCabin#44, async-raft#106, PySyncObj#169, nats-server#6944",
        &[P::CommitJustified],
        3,
    )
    .with_known_depth(14),
    bug(
        "commit_stops_at_earlier_term",
        &[Bug::CommitStopsAtEarlierTerm],
        "a leader commits nothing while the first uncommitted entry is of an earlier term",
        "RaftOS#30",
        NO_PROGRESS,
        1,
    ),
    bug(
        "unsorted_quorum",
        &[Bug::UnsortedQuorum],
        "a leader commits up to the middle match index without sorting the match indexes first",
        "openraft#1802",
        &[P::CommitJustified],
        3,
    ),
    bug(
        "ack_not_gated",
        &[Bug::AckNotGated],
        "a follower acknowledges entries before they are durable",
        "tikv#994, yugabyte#32875, Jepsen NATS 2.12.1, cubefs#4070",
        &[P::PersistBeforeSend],
        2,
    ),
    bug(
        "leader_counts_unpersisted",
        &[Bug::LeaderCountsUnpersisted],
        "a leader counts its own copy of an entry before it is durable",
        "openraft a9f696a9, etcd#14370, dragonboat#224",
        &[P::CommitJustified],
        1,
    ),
    bug(
        "truncates_always",
        &[Bug::TruncatesAlways],
        "a follower truncates its log at every append, even where the entries are the same",
        "openraft 9540c904, RaftOS#26, CCF#5991",
        &[P::Order, P::MatchSoundness, P::Durability, P::CommitJustified, P::LogMatching, P::BoundedResources, P::Liveness, P::LostDisks, P::CATCH_UP, P::ELECTION_PROGRESS],
        3,
    )
    .with_known_depth(9),
    bug(
        "no_prev_term_check",
        &[Bug::NoPrevTermCheck],
        "a follower accepts entries if its log is long enough, without checking the term of the entry before them",
        "Raft §5.3; thesis §3.5",
        &[P::LogMatching, P::StateMachineSafety, P::PersistBeforeSend],
        3,
    ),
    bug(
        "acks_whole_log",
        &[Bug::AcksWholeLog, Bug::ConservativeHint],
        "a follower acknowledges its whole log, not only the part that the message has verified",
        "CCF \"inaccurate AE-ACK\" (#6001)",
        &[P::PersistBeforeSend],
        3,
    ),
    bug(
        "lost_acknowledgement_ignored",
        &[Bug::LostAcknowledgementIgnored],
        "a leader keeps sending entries to a follower that has lost what it had acknowledged",
        "an old backup restored: Protocol-Aware Recovery, FAST'18, section 3",
        &[P::Monotonicity],
        3,
    )
    .formerly("broken_promise_forgiven")
    .shown_by(
        "injected/follower-with-lost-log-still-counted",
        "the swarm restores no backups, because no Raft is safe when a voter loses its vote",
    ),
    bug(
        "stale_append_obeyed",
        &[Bug::StaleAppendObeyed],
        "a node accepts AppendEntries of an older term, even as leader",
        "the predecessor of this project",
        &[P::Monotonicity, P::LeaderAppendOnly],
        3,
    ),
    bug(
        "commits_unverified",
        &[Bug::CommitsUnverified, Bug::ConservativeHint],
        "a follower commits up to the leader's commit index, beyond the part of its log that is verified",
        "copycat#265, scylladb#9965",
        &[P::StateMachineSafety],
        3,
    ),
    bug(
        "commits_at_refusal",
        &[Bug::CommitsAtRefusal],
        "a follower commits up to the leader's commit index although it refuses the message",
        "etcd 31ef059",
        &[P::StateMachineSafety],
        3,
    ),
    bug(
        "stale_ack_counted",
        &[Bug::StaleAckCounted],
        "a leader counts acknowledgements of any term",
        "CCF, DropStaleResponse; raft.tla",
        &[P::MatchSoundness, P::Liveness, P::Availability, P::LeaseExclusivity, P::NODE_AVAILABILITY, P::CATCH_UP, P::ELECTION_PROGRESS],
        3,
    )
    .shown_by(
        "injected/stale-ack-counted",
        "the swarm needs up to 2,000 seeds: a reply must arrive in a later term and be wrong by then",
    ),
    bug(
        "late_refusal_means_loss",
        &[Bug::LateRefusalMeansLoss],
        "a leader takes the late refusal of entries, which the follower holds by now, for the loss of its disk",
        "a mutation of the rule for lost disks",
        &[P::LostDisks],
        2,
    ),
    bug(
        "match_regresses",
        &[Bug::MatchRegresses],
        "a leader sets the match index from every reply, even from a delayed one that lowers it",
        "PySyncObj#167, RaftOS#25",
        // With a lower match index the leader also miscounts its messages in flight.
        &[P::Monotonicity, P::Liveness, P::Availability, P::BoundedResources, P::LostDisks, P::NODE_AVAILABILITY, P::CATCH_UP, P::ELECTION_PROGRESS],
        2,
    )
    .with_known_depth(10),
    bug(
        "next_not_raised",
        &[Bug::NextNotRaised],
        "a leader does not raise the next index together with the match index",
        "PySyncObj#167, WRaft#7, etcd raft#149",
        &[P::Order],
        2,
    ),
    bug(
        "commit_regresses",
        &[Bug::CommitRegresses],
        "a follower sets its commit index from every message, even from a delayed one that lowers it",
        "PySyncObj#166, raft.tla#19",
        &[P::Monotonicity],
        2,
    )
    .with_known_depth(13),
    bug(
        "no_backtracking",
        &[Bug::NoBacktracking],
        "a leader does not lower the next index when a follower refuses entries",
        "openraft 6d53aa12, CCF#3723",
        NO_PROGRESS,
        2,
    )
    .shown_by(
        "injected/no-backtracking",
        "the swarm finds it too, but in runs that take forty times as long, full of repeated messages",
    ),
    bug(
        "packs_with_gap",
        &[Bug::PacksWithGap],
        "a leader skips an entry that does not fit into a message, and adds a later one that does",
        "LogCabin#160",
        &[P::Liveness, P::Availability, P::BoundedResources, P::NODE_AVAILABILITY, P::CATCH_UP, P::ELECTION_PROGRESS],
        2,
    ),
    bug(
        "accepts_without_limit",
        &[Bug::AcceptsWithoutLimit],
        "a leader accepts every proposal, however many entries are uncommitted",
        "etcd#10167",
        &[P::BoundedResources],
        2,
    ),
    bug(
        "uncommitted_bytes_leak",
        &[Bug::UncommittedBytesLeak],
        "a leader never subtracts no-ops from its uncommitted bytes, and refuses all proposals in the end",
        "etcd a370b6f",
        NO_PROGRESS,
        1,
    ),
    bug(
        "address_leak",
        &[Bug::AddressLeak],
        "a leader sends to its followers in an order that depends on a memory address",
        "camunda#13093 (unordered listeners)",
        &[],
        3,
    ),
    bug(
        "durable_index_not_lowered",
        &[Bug::DurableIndexNotLowered],
        "a follower that replaces entries takes the new ones for durable, because the old ones were",
        "rabbitmq/ra#637",
        &[P::PersistBeforeSend],
        3,
    ),
    bug(
        "late_write_confirms_replacement",
        &[Bug::LateWriteConfirmsReplacement],
        "a write that ends after its entries were replaced confirms the entries that replaced them",
        "rabbitmq/ra#516",
        &[P::PersistBeforeSend],
        3,
    )
    .shown_by(
        "injected/late-write-confirms-replacement",
        "the term must be durable, and the replaced entries and the new ones must be in two syncs that follow each other",
    ),
    bug(
        "catch_up_outlives_vote",
        &[Bug::CatchUpOutlivesVote],
        "a follower that has voted in a new term still acknowledges entries of the old leader",
        "nats-server#6072",
        // The old leader also keeps the follower from campaigning, never learns of its term, and extends its lease.
        &[P::LeaderCompleteness, P::CommitJustified, P::StateMachineSafety, P::Liveness, P::LeaseExclusivity, P::CATCH_UP, P::ELECTION_PROGRESS],
        3,
    ),
    bug(
        "heartbeat_skips_log_check",
        &[Bug::HeartbeatSkipsLogCheck],
        "a follower acknowledges its log in the answer to a heartbeat, without comparing the terms",
        "apache/ratis#1519",
        &[P::PersistBeforeSend, P::MatchSoundness],
        3,
    ),
    bug(
        "commit_waits_for_leaders_disk",
        &[Bug::CommitWaitsForLeadersDisk],
        "a leader whose disk hangs commits nothing, while its heartbeats prevent an election",
        "hashicorp/raft#666",
        &[P::Availability, P::Liveness, P::NODE_AVAILABILITY, P::CATCH_UP, P::ELECTION_PROGRESS],
        3,
    ),
    bug(
        "replicates_in_old_term",
        &[Bug::ReplicatesInOldTerm],
        "a former leader goes on replicating, and sends the entries of a later leader in the term that it has left",
        "hashicorp/raft, found by the crash test",
        &[P::APPENDS_IN_TERM],
        2,
    ),
];
