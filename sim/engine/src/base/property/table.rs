//! The table of built-in properties. A row holds everything about a property except its checker.

use super::PropertyName;
use seaworthy_history::workloads::Workload as Name;

/// A row of the table.
#[derive(Clone, Copy)]
pub struct Definition {
    /// The variant or the constant that stands for the row.
    pub property: Property,
    /// The name in files and reports.
    pub name: &'static str,
    /// The comment of the row.
    text: &'static str,
    /// What a system must provide for the property to apply.
    pub(crate) needs: &'static [Need],
    /// Whether a violation makes it impossible to continue the run. Such a property cannot be switched off.
    pub is_essential: bool,
    /// Whether a violation is shrunk like one of a `System::eventually` property.
    pub is_eventual: bool,
    /// Whether the property only looks at the answers that clients receive.
    pub(crate) judges_answers: bool,
    /// Whether the property has nothing to check without client requests.
    pub(crate) needs_requests: bool,
    /// The statement for systems other than Raft, if removing the citation is not enough.
    without_raft: Option<&'static str>,
}

/// Something that a system shows, supports or promises.
#[derive(Clone, Copy)]
pub(crate) enum Need {
    AppliedEntries,
    /// The system shows roles and terms, and promises one leader per term.
    Terms,
    RaftState,
    FollowerReads,
    CheckQuorum,
    Linearizability,
    Clients,
    Convergence,
    ReadYourWrites,
    MonotonicReads,
    SteadyRate,
    Workload(Name),
}

impl Definition {
    const fn new(property: Property, name: &'static str, text: &'static str, needs: &'static [Need]) -> Self {
        Self {
            property,
            name,
            text,
            needs,
            is_essential: false,
            is_eventual: false,
            judges_answers: false,
            needs_requests: false,
            without_raft: None,
        }
    }

    /// What must hold, with its source.
    pub fn statement(&self) -> &'static str {
        self.text.trim_start()
    }

    /// The property's statement, without Raft's terminology and citations.
    pub fn statement_without_raft(&self) -> String {
        let statement = self.without_raft.unwrap_or(self.statement());
        let source = [" (Raft ", " (thesis "].into_iter().find_map(|source| statement.find(source));
        match source {
            Some(start) => format!("{}.", &statement[..start]),
            None => statement.to_owned(),
        }
    }
}

/// Declares [`Property`], its constants and [`TABLE`]. A row may end with further fields of [`Definition`].
macro_rules! properties {
    (
        variants { $($(#[doc = $variant_text:literal])+
            $variant:ident = $variant_name:literal, needs $variant_needs:tt $(, $variant_field:ident: $variant_value:expr)*;
        )+ }
        constants { $($(#[doc = $text:literal])+
            $constant:ident = $name:literal, needs $needs:tt $(, $field:ident: $value:expr)*;
        )+ }
    ) => {
        /// The properties that checkers verify, by their names in files and reports.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        #[cfg_attr(test, schemars(rename_all = "snake_case", transform = describe_constants))]
        pub enum Property {
            $($(#[doc = $variant_text])+ $variant,)+
            /// A property that the program under test defines, by its name.
            Custom(#[cfg_attr(test, schemars(with = "String"))] PropertyName),
        }

        impl Property {
            $($(#[doc = $text])+ pub const $constant: Self = Self::Custom(PropertyName(concat!("seaworthy::", $name)));)+
        }

        /// The number of rows that are variants.
        pub(super) const VARIANTS: usize = [$($variant_name),+].len();

        /// All built-in properties, in the order in which they are listed.
        pub static TABLE: &[Definition] = {
            use Need::*;
            &[
                $(Definition {
                    $($variant_field: $variant_value,)*
                    ..Definition::new(Property::$variant, $variant_name, concat!($($variant_text),+), &$variant_needs)
                },)+
                $(Definition {
                    $($field: $value,)*
                    ..Definition::new(Property::$constant, $name, concat!($($text),+), &$needs)
                },)+
            ]
        };
    };
}

properties! {
    // Programs match on all variants, so this part gets no more rows.
    variants {
        /// At most one leader is ever elected in a term (Raft §5.2).
        ElectionSafety = "election_safety", needs [Terms];
        /// A node grants at most one vote in a term (Raft §5.2).
        VoteOnce = "vote_once", needs [RaftState];
        /// A node becomes leader only with votes that a quorum has sent it (Raft §5.2).
        LeaderQuorum = "leader_quorum", needs [RaftState];
        /// A leader never overwrites or deletes entries of its log (Raft §5.3).
        LeaderAppendOnly = "leader_append_only", needs [RaftState];
        /// If two logs hold an entry with the same index and term, they are identical up to that entry (Raft §5.3).
        LogMatching = "log_matching", needs [RaftState];
        /// A leader's log holds every entry committed in an earlier term (Raft §5.4).
        LeaderCompleteness = "leader_completeness", needs [RaftState];
        /// No two nodes commit or apply different entries at one index (Raft §5.4.3).
        StateMachineSafety = "state_machine_safety", needs [AppliedEntries];
        /// A leader advances its commit index only to an entry of its own term that is durable on a quorum (Raft §5.4.2).
        CommitJustified = "commit_justified", needs [RaftState];
        /// Term, commit index, applied index and match index never decrease, and a vote does not change within its term.
        Monotonicity = "monotonicity", needs [RaftState];
        /// On each node snapshot ≤ applied ≤ commit ≤ last index, and match < next for each follower (Raft Figure 2).
        Order = "order", needs [AppliedEntries],
            without_raft: Some("A node applies entries one by one, without gaps.");
        /// Votes and acknowledgements are sent only after the state behind them is durable (thesis §3.8).
        PersistBeforeSend = "persist_before_send", needs [RaftState];
        /// A leader's match index covers only entries that are on the follower's disk (Raft Figure 2).
        MatchSoundness = "match_soundness", needs [RaftState];
        /// A node restarts from a prefix of its writes that includes all writes that were reported durable.
        CrashConsistency = "crash_consistency", needs [RaftState];
        /// Committed entries are never lost, and only committed requests are acknowledged to clients (Raft §5.4).
        Durability = "durability", needs [AppliedEntries];
        /// Each client request is executed at most once (thesis §6.3).
        ExactlyOnce = "exactly_once", needs [AppliedEntries], needs_requests: true;
        /// A session stays open until it reaches a limit. New requests in an open session run, and those in a closed one don't
        /// (thesis §6.3).
        SessionLifetime = "session_lifetime", needs [RaftState], needs_requests: true;
        /// Replicas that have applied the same entries are in the same state (Raft §2).
        ReplicasAgree = "replicas_agree", needs [AppliedEntries];
        /// A leader stops replicating to a follower only if the follower has lost its disk (Protocol-Aware Recovery, FAST'18).
        LostDisks = "lost_disks", needs [RaftState];
        /// Configurations change one at a time, and the quorums of one and the next always overlap (thesis §4; Ongaro,
        /// raft-dev, 2015).
        MembershipSafety = "membership_safety", needs [RaftState];
        /// A snapshot equals the result of the committed log up to its last entry (Raft §7, thesis §5).
        SnapshotMatchesLog = "snapshot_matches_log", needs [RaftState];
        /// No node is elected while another holds a lease, and lease reads are answered only under one (thesis §6.4.1).
        LeaseExclusivity = "lease_exclusivity", needs [RaftState];
        /// The log, messages in flight and pending reads of a node stay within the configured limits. Recovery deletes the
        /// files that it has replaced.
        BoundedResources = "bounded_resources", needs [],
            without_raft: Some("The resource use that a node reports stays within the configured limits.");
        /// All answers are consistent with one order of the operations that respects real time (Herlihy & Wing 1990).
        Linearizability = "linearizability", needs [Linearizability], judges_answers: true;
        /// A stale read may return an old value, but never one that the key did not hold.
        StaleReads = "stale_reads", needs [Linearizability], judges_answers: true;
        /// Soon after the last fault, the cluster has a leader, every operation ends, and all members catch up.
        Liveness = "liveness", needs [],
            without_raft: Some("Soon after the last fault, every operation finishes, and all nodes catch up.");
        /// During faults, requests are still answered as long as a majority of the voters is working and can reach each other
        /// (Raft §2). Raft needs CheckQuorum for this, so the check runs only if CheckQuorum is on.
        Availability = "availability", needs [RaftState, CheckQuorum], needs_requests: true;
        /// A leader stays the leader if no fault, operator or membership change has disturbed any node for a while, no matter how
        /// busy the nodes or how slow their disks are.
        LeaderStability = "leader_stability", needs [RaftState];
        /// No code panics during a run, and no process under test ends.
        NoPanic = "no_panic", needs [], is_essential: true;
        /// A process under test answers each input in time, with one valid line.
        ProcessProtocol = "process_protocol", needs [RaftState], is_essential: true;
        /// A command always produces the same answer and the same next state from a given state, on every node and at any time.
        DeterministicApplication = "deterministic_application", needs [Linearizability], needs_requests: true;
        /// An application's state can be restored from its snapshot, and its commands and answers can be restored from their
        /// bytes.
        CompleteEncoding = "complete_encoding", needs [Linearizability], needs_requests: true;
    }
    constants {
        /// In a healthy cluster, each follower and learner that keeps up with the log answers reads (thesis §6.4). Only
        /// for a system with the feature `follower_reads`.
        NODE_AVAILABILITY = "node_availability", needs [AppliedEntries, FollowerReads], needs_requests: true,
            without_raft: Some("Each healthy node answers reads, if the system serves reads from every node.");
        /// While clients write, a healthy member that reaches its leader gets the entries that it lacks, and does not
        /// need one slow snapshot after another (thesis §4.2.1, §5.1). It also catches up over a lossy link.
        CATCH_UP = "catch_up", needs [RaftState], needs_requests: true;
        /// During faults, a healthy majority of the committed configuration elects a leader, regardless of which configurations
        /// the other members still use or how their election timeouts differ (Raft §5.2, thesis §4.1).
        ELECTION_PROGRESS = "election_progress", needs [RaftState];
        /// A node that has moved to a later term no longer sends entries, heartbeats or snapshots as the leader of an
        /// earlier one (Raft §5.1).
        APPENDS_IN_TERM = "appends_in_term", needs [RaftState];
        /// After the last fault, all nodes of a convergent system soon have the same updates and the same value
        /// (Shapiro et al. 2011).
        CONVERGENCE = "convergence", needs [Convergence], is_eventual: true;
        /// A convergent system keeps each update that it has acknowledged, unless a later update overrides it.
        NO_LOST_UPDATES = "no_lost_updates", needs [Convergence, Clients], is_eventual: true, judges_answers: true;
        /// A read reflects the earlier updates of its client (Terry et al. 1994). Only for a system that promises it.
        READ_YOUR_WRITES = "read_your_writes", needs [ReadYourWrites], judges_answers: true;
        /// A read reflects the updates that earlier reads of its client have reflected (Terry et al. 1994). Only for a
        /// system that promises it.
        MONOTONIC_READS = "monotonic_reads", needs [MonotonicReads], judges_answers: true;
        /// All nodes state the same value for each key of a fact, for the whole run. Only for a system that states facts.
        FACTS_AGREE = "facts_agree", needs [];
        /// A healthy node answers or refuses each request, and a stable leader does not keep refusing the same request forever.
        REQUESTS_ANSWERED = "requests_answered", needs [Clients], needs_requests: true;
        /// A client is told that its session has ended, or that its request is superseded, only if that is true (thesis §6.3).
        SESSION_REFUSALS = "session_refusals", needs [RaftState, Clients], needs_requests: true;
        /// Once the faults have ended, writes are answered at least half as often as before them. Only for a system that
        /// declares `recovers_answer_rate`.
        ANSWER_RATE = "answer_rate", needs [Clients, SteadyRate], needs_requests: true;
        /// Reads, writes, deletes and compare-and-sets of a key are linearizable, unless the server allows stale reads.
        REGISTER = "register", needs [Workload(Name::Register)], judges_answers: true;
        /// Additions and reads of a counter are linearizable, unless the server allows stale reads.
        COUNTER = "counter", needs [Workload(Name::Counter)], judges_answers: true;
        /// Transactions provide the isolation level that the server declares, and no acknowledged transaction is lost.
        TRANSACTIONS = "transactions", needs [Workload(Name::Transactions)], judges_answers: true;
        /// The log contains every acknowledged entry, and a subscriber receives all entries from its starting position, in order.
        LOG = "log", needs [Workload(Name::Log)], judges_answers: true;
        /// Every acknowledged message is delivered, and nothing else is.
        QUEUE = "queue", needs [Workload(Name::Queue)], judges_answers: true;
        /// A lock has only one holder during a lease, and its fencing tokens keep earlier holders away from the resource.
        LOCK = "lock", needs [Workload(Name::Lock)], judges_answers: true;
        /// The system does nothing that is probably a bug. A correct system may break these rules, so breaking one leaves the
        /// verdict undecided.
        SUSPECT = "suspect", needs [];
    }
}

/// Adds the constants to the schema of the variants, before that of custom properties.
#[cfg(test)]
fn describe_constants(schema: &mut schemars::Schema) {
    let choices = schema.get_mut("oneOf").and_then(serde_json::Value::as_array_mut);
    let choices = choices.expect("an enum with documentation is a choice");
    for row in &TABLE[VARIANTS..] {
        let choice = serde_json::json!({"const": row.name, "description": row.statement(), "type": "string"});
        choices.insert(choices.len() - 1, choice);
    }
}
