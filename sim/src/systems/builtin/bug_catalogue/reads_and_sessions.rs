//! Bugs in reads, leases and client sessions.

use super::{InjectedBug, NO_PROGRESS, bug};
use crate::base::property::Property as P;
use seaworthy_core::injected_bug::Bug;

/// The bugs of this group.
pub const BUGS: &[InjectedBug] = &[
    bug(
        "read_unconfirmed",
        &[Bug::ReadUnconfirmed],
        "a leader answers reads without confirming that it is still leader",
        "etcd 0.4 and Consul (Jepsen 2014), d-engine#381",
        &[P::Linearizability, P::LeaseExclusivity],
        3,
    )
    .with_known_depth(10),
    bug(
        "read_before_own_commit",
        &[Bug::ReadBeforeOwnCommit],
        "a new leader answers reads before it has committed an entry of its own term",
        "etcd#7331, tikv#9208",
        &[P::Linearizability],
        3,
    ),
    bug(
        "read_before_apply",
        &[Bug::ReadBeforeApply],
        "a node answers a read before it has applied the entries up to the read index",
        "etcd#13464",
        &[P::Linearizability],
        1,
    ),
    bug(
        "any_round_confirms",
        &[Bug::AnyRoundConfirms],
        "a leader takes a reply to an old message as confirmation of a new read",
        "a variant of etcd#20418",
        &[P::Linearizability, P::LeaseExclusivity],
        3,
    ),
    bug(
        "forwarded_reads_share_id",
        &[Bug::ForwardedReadsShareId],
        "a follower forwards all its reads under one id, so that the reply to one read answers the next",
        "etcd#20418",
        &[P::Linearizability],
        2,
    )
    .formerly("questions_share_name"),
    bug(
        "follower_reads_locally",
        &[Bug::FollowerReadsLocally],
        "every node answers reads from its own state",
        "Consul's stale mode, MicroRaft's eventual reads",
        &[P::Linearizability, P::LeaseExclusivity],
        2,
    ),
    bug(
        "stale_get_seeks",
        &[Bug::StaleGetSeeks],
        "a stale GET returns the first key at or after the requested one, without comparing the two",
        "Iterator::Seek of LevelDB and RocksDB, whose callers must compare",
        &[P::StaleReads],
        1,
    ),
    bug(
        "lease_outlasts_grant",
        &[Bug::LeaseOutlastsGrant],
        "a leader's lease lasts longer than the voters' grants",
        "tikv#964, thesis §6.4.1",
        &[P::LeaseExclusivity],
        3,
    )
    .formerly("lease_too_long"),
    bug(
        "lease_from_receipt",
        &[Bug::LeaseFromReceipt],
        "a leader's lease starts when the replies arrive, not when the message was sent",
        "openraft, leader_lease.md",
        &[P::LeaseExclusivity],
        3,
    ),
    bug(
        "lease_without_grant",
        &[Bug::LeaseWithoutGrant],
        "voters grant no lease, but the leader reads as if they did",
        "nebula#5351",
        &[P::LeaseExclusivity],
        3,
    )
    .formerly("lease_without_promise"),
    bug(
        "lease_grant_forgotten_at_restart",
        &[Bug::LeaseGrantForgottenAtRestart],
        "a restarted voter votes at once, although it may have granted a lease before",
        "CockroachDB's leader fortification has an assertion against it",
        &[P::LeaseExclusivity],
        3,
    )
    .formerly("promise_forgotten_at_restart"),
    bug(
        "lease_grant_forgotten_at_term",
        &[Bug::LeaseGrantForgottenAtTerm],
        "a voter forgets its lease grant when it sees a higher term",
        "a mutation of thesis §6.4.1",
        &[P::LeaseExclusivity],
        3,
    )
    .formerly("promise_forgotten_at_term"),
    bug(
        "stale_refusal_echoes_round",
        &[Bug::StaleRefusalEchoesRound],
        "the refusal of an old message carries the new term and the old round, so that it confirms a new read",
        "a prototype of this core",
        &[P::Linearizability, P::LeaseExclusivity, P::BoundedResources, P::Liveness, P::Availability, P::LostDisks, P::NODE_AVAILABILITY, P::CATCH_UP, P::ELECTION_PROGRESS],
        3,
    ),
    bug(
        "no_deduplication",
        &[Bug::NoDeduplication],
        "a node applies a retried request again",
        "thesis §6.3; redisraft#52, TiDB 2.1.7",
        &[P::ExactlyOnce],
        1,
    ),
    bug(
        "deduplicates_across_sessions",
        &[Bug::DeduplicatesAcrossSessions],
        "a node recognizes a retried request by its sequence number alone, whatever its session",
        "a mutation of thesis §6.3",
        &[P::SessionLifetime, P::Durability],
        1,
    ),
    bug(
        "deduplicates_on_leader",
        &[Bug::DeduplicatesOnLeader],
        "only the leader recognizes retried requests: followers apply them again",
        "a mutation of thesis §6.3",
        &[P::SnapshotMatchesLog, P::ReplicasAgree, P::ExactlyOnce],
        2,
    ),
    bug(
        "expired_session_recreated",
        &[Bug::ExpiredSessionRecreated],
        "a request of an expired session opens the session again and is applied",
        "thesis §6.3",
        &[P::SessionLifetime, P::ExactlyOnce],
        1,
    ),
    bug(
        "session_lifetime_from_opening",
        &[Bug::SessionLifetimeFromOpening],
        "a session expires a fixed number of entries after it was opened, although its client uses it",
        "a mutation of thesis §6.3",
        &[P::SessionLifetime],
        1,
    ),
    bug(
        "applies_uncommitted",
        &[Bug::AppliesUncommitted],
        "a node applies entries before they are committed",
        "the predecessor of this project",
        &[P::Order],
        1,
    ),
    bug(
        "answers_before_commit",
        &[Bug::AnswersBeforeCommit],
        "a leader answers a write when it is appended, not when it is committed",
        "the predecessor of this project",
        &[P::Durability, P::Liveness, P::Availability, P::Linearizability, P::NODE_AVAILABILITY, P::CATCH_UP, P::ELECTION_PROGRESS],
        1,
    ),
    bug(
        "no_noop",
        &[Bug::NoNoop],
        "a new leader appends no no-op, so that reads and entries of earlier terms wait for the next write",
        "thesis §6.4",
        NO_PROGRESS,
        1,
    ),
    bug(
        "read_index_raises_commit",
        &[Bug::ReadIndexRaisesCommit],
        "a follower that learns at which index it may read commits its log up to there, whatever the log holds",
        "scylladb#29216",
        &[P::StateMachineSafety],
        3,
    )
    .shown_by(
        "injected/read-index-raises-commit",
        "the answer must arrive before the new leader has replaced the last entries of the follower",
    ),
    bug(
        "sole_voter_ignores_read_index",
        &[Bug::SoleVoterIgnoresReadIndex],
        "the only voter never answers a learner that asks at which index it may read",
        "etcd#10589",
        &[P::NODE_AVAILABILITY],
        2,
    ),
];
