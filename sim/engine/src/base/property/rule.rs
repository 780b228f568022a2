//! The table of rules. A rule is one condition of a property, with its own name and switch.
//!
//! Breaking a rule is either a *harm* in itself, such as a wrong answer or lost data, or only a warning that a harm can follow.
//! The row of such a warning names that harm with `risking`. A property without a row has one condition, whose violation is a harm.

use super::Property::{self, *};
use super::TABLE;
use crate::base::text::nearest_name::nearest;
use Trusted::{Answers, AppliedEntries};
use seaworthy_history::workloads::Rule;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::sync::LazyLock;

/// A row of the table.
#[derive(Debug, PartialEq, Eq)]
pub struct PropertyRule {
    pub property: Property,
    /// The rule's name, such as `monotonicity.vote`. The last rule of a property may have the name of that property.
    pub name: &'static str,
    /// What must hold.
    pub statement: &'static str,
    /// What can go wrong if the rule is broken, or `None` if a violation is a harm in itself.
    pub risk: Option<&'static str>,
    /// The part of a [`Design`](crate::base::declarations::design::Design) with which a correct system may behave differently.
    pub declaration: Option<&'static str>,
    /// What a violation leaves intact for the checkers that rely on this rule. `None` if no checker relies on it.
    pub(crate) leaves: Option<Trusted>,
    /// Whether a violation leaves a node unable to take another step. Such a rule cannot be switched off.
    pub is_essential: bool,
}

/// What checkers can still judge a node by, once a broken rule has made its terms, votes and logs unreliable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trusted {
    AppliedEntries,
    Answers,
}

impl PropertyRule {
    /// Creates a rule whose violation is a harm in itself, and on which no other checker relies.
    const fn new(property: Property, name: &'static str, statement: &'static str) -> Self {
        Self { property, name, statement, risk: None, declaration: None, leaves: None, is_essential: false }
    }

    /// Marks the rule as an early warning of `risk`, rather than a harm in itself.
    const fn risking(self, risk: &'static str) -> Self {
        Self { risk: Some(risk), ..self }
    }

    /// Names the declaration that relaxes the rule.
    const fn unless(self, declaration: &'static str) -> Self {
        Self { declaration: Some(declaration), ..self }
    }

    /// Notes that other checkers rely on the rule, and can use only `trusted` after its violation.
    const fn leaving_trusted(self, trusted: Trusted) -> Self {
        Self { leaves: Some(trusted), ..self }
    }

    const fn essential(self) -> Self {
        Self { is_essential: true, ..self }
    }

    /// Looks up a rule that a user wants to switch off. Fails if the rule is unknown or essential.
    pub fn to_switch_off(name: &str) -> Result<&'static Self, String> {
        match Self::named(name)? {
            rule if rule.is_essential => {
                Err(format!("{name} cannot be switched off: a run cannot go on after its violation"))
            }
            rule => Ok(rule),
        }
    }

    /// Looks up a rule by name. The error message suggests a similar name.
    pub fn named(name: &str) -> Result<&'static Self, String> {
        match Self::all().find(|rule| rule.name == name) {
            Some(rule) => Ok(rule),
            None => Err(match nearest(name, Self::all().map(|rule| rule.name)) {
                Some(near) => format!("there is no rule {name:?}; did you mean {near:?}?"),
                None => format!("there is no rule {name:?}; `list rules` shows the names"),
            }),
        }
    }

    /// Every rule, including the ones for servers and workloads that are defined in other tables.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        let tables = [RULES, OF_PROCESSES, OF_FINAL_NODE_CHECK, OF_LIVELOCKS, OF_APPLICATIONS, OF_SUSPECTS];
        tables
            .into_iter()
            .flatten()
            .copied()
            .chain(OF_WORKLOADS.iter())
            .chain(OF_LAGGING_NODES.iter().copied())
    }

    /// The rules of a property.
    pub fn all_of(property: Property) -> impl Iterator<Item = &'static Self> {
        Self::all().filter(move |rule| rule.property == property)
    }

    /// Whether a run can continue past a violation to find the harm that follows from it.
    pub fn can_be_followed(&self) -> bool {
        self.risk.is_some() && !self.is_essential
    }

    /// Whether the rule has the plain name of its property, such as `leader_stability`.
    pub fn is_whole_property(&self) -> bool {
        !self.name.contains('.')
    }

    /// Whether a violation of `property` is a harm in itself. `broken` is the broken rule, if it is known.
    pub fn is_harm(property: Property, broken: Option<&Self>) -> bool {
        match broken {
            Some(rule) => rule.risk.is_none(),
            None => property.judges_answers() || Self::all_of(property).all(|rule| rule.risk.is_none()),
        }
    }
}

impl Serialize for PropertyRule {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name)
    }
}

impl<'de> Deserialize<'de> for &'static PropertyRule {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        PropertyRule::named(&String::deserialize(deserializer)?).map_err(serde::de::Error::custom)
    }
}

/// The rules of the workloads, which the history checkers define.
static OF_WORKLOADS: LazyLock<Vec<PropertyRule>> = LazyLock::new(|| {
    let convert = |rule: &Rule| {
        let definition = TABLE.iter().find(|row| row.name == rule.workload().name());
        let property = definition.expect("each workload is a property").property;
        PropertyRule::new(property, rule.name(), rule.statement())
    };
    Rule::ALL.iter().map(convert).collect()
});

// The risks that several rules share.
const TWO_LEADERS: &str = "a term can have two leaders";
const LOST_ENTRY: &str = "a committed entry can be lost";
const OTHER_ENTRIES: &str = "nodes can apply different entries";
const OTHER_STATES: &str = "replicas can end in different states";
const TWO_QUORUMS: &str = "two quorums that do not overlap can both make decisions";
const STALE_READ: &str = "a read can miss a write";
const FULL_MEMORY: &str = "a node can run out of memory";

/// Declares a constant for each row, and a list of them. A row is `CONSTANT = property, name, statement`, followed by any calls
/// of `risking`, `unless`, `leaving_trusted` and `essential`.
macro_rules! rules {
    ($(#[$doc:meta])* $list:ident: $($row:ident = $property:expr, $name:literal, $statement:literal $(, $method:ident $arguments:tt)*;)+) => {
        $(pub const $row: &PropertyRule = &PropertyRule::new($property, $name, $statement)$(.$method $arguments)*;)+

        $(#[$doc])*
        pub static $list: &[&PropertyRule] = &[$($row),+];
    };
}

rules! {
    /// The rules of the table, in the order of their properties.
    RULES:
    ONE_LEADER = ElectionSafety, "election_safety.one_leader",
        "A term has at most one leader.", risking(OTHER_ENTRIES);
    ELECTED_ONCE = ElectionSafety, "election_safety.elected_once",
        "A node is elected at most once in a term.", risking(OTHER_ENTRIES), unless("blocking_sync");
    ONE_GRANT = VoteOnce, "vote_once.granted",
        "A node votes for at most one candidate per term.", risking(TWO_LEADERS), unless("leader_replaces_vote");
    STORED_VOTE = VoteOnce, "vote_once.stored",
        "A vote that is stored on disk does not change within its term.", risking(TWO_LEADERS), unless("leader_replaces_vote");
    VOTES_OF_QUORUM = LeaderQuorum, "leader_quorum.votes",
        "A new leader received votes from an election quorum.", risking(TWO_LEADERS), unless("quorums");
    SENT_AS_LEADER = LeaderQuorum, "leader_quorum.messages",
        "Only the node that was elected in a term sends messages as that term's leader.", risking(OTHER_ENTRIES);
    LEADER_APPENDS_ONLY = LeaderAppendOnly, "leader_append_only",
        "A leader only appends to its log.", risking(LOST_ENTRY);
    SAME_PREFIX = LogMatching, "log_matching.same_prefix",
        "Logs that share an entry are identical up to that entry.", risking(OTHER_ENTRIES);
    CREATED_BY_LEADER = LogMatching, "log_matching.created_by_leader",
        "Only a term's leader creates entries in that term.", risking(OTHER_ENTRIES);
    TERMS_ASCEND = LogMatching, "log_matching.terms_ascend",
        "The terms in a log never decrease.", risking(LOST_ENTRY);
    NO_LATER_TERM = LogMatching, "log_matching.no_later_term",
        "A node's log contains no entries from a later term than its own.", risking(LOST_ENTRY);
    LOG_WITHOUT_GAP = LogMatching, "log_matching.no_gap",
        "An append continues from the end of the log.", risking(OTHER_ENTRIES), leaving_trusted(AppliedEntries);
    COMPLETE_LEADER = LeaderCompleteness, "leader_completeness.leader",
        "A leader's log contains every entry that was committed in an earlier term.", risking(LOST_ENTRY);
    COMPLETE_LOG = LeaderCompleteness, "leader_completeness.log",
        "A log contains every entry that was committed before the term of its last entry.", risking(LOST_ENTRY);
    TRANSFER_COMPARES_LOGS = LeaderCompleteness, "leader_completeness.transfer",
        "A node does not vote for the target of a leadership transfer if the target's log is older than its own.", risking(LOST_ENTRY);
    SAME_APPLIED = StateMachineSafety, "state_machine_safety.applied",
        "All nodes apply the same entry at a given index.", leaving_trusted(Answers);
    SAME_COMMITTED = StateMachineSafety, "state_machine_safety.committed",
        "All nodes commit the same entry at a given index.", leaving_trusted(AppliedEntries);
    APPLIED_FROM_LOG = StateMachineSafety, "state_machine_safety.from_log",
        "A node applies only entries that are in its log.", risking(OTHER_ENTRIES), leaving_trusted(AppliedEntries);
    LEADER_COMMITS_FIRST = StateMachineSafety, "state_machine_safety.leader_first",
        "No node commits an entry before a leader does.", risking(LOST_ENTRY), leaving_trusted(AppliedEntries);
    COMMIT_OWN_TERM = CommitJustified, "commit_justified.own_term",
        "A leader commits an entry by counting its replicas only if the entry is from the leader's own term.", risking(LOST_ENTRY);
    COMMIT_LATEST_TERM = CommitJustified, "commit_justified.latest_term",
        "A leader commits nothing new after a later leader has committed.", risking(OTHER_ENTRIES);
    COMMIT_ON_QUORUM = CommitJustified, "commit_justified.quorum",
        "An entry is committed only once a commit quorum has stored it on disk.", risking(LOST_ENTRY), unless("quorums");
    TERM_GROWS = Monotonicity, "monotonicity.term",
        "A running node's term never decreases.", risking(TWO_LEADERS);
    STORED_TERM_GROWS = Monotonicity, "monotonicity.stored_term",
        "The term that is stored on disk never decreases.", risking(TWO_LEADERS);
    VOTE_STAYS = Monotonicity, "monotonicity.vote",
        "A node's vote does not change within its term.", risking(TWO_LEADERS), unless("leader_replaces_vote");
    LEADER_STAYS = Monotonicity, "monotonicity.leader",
        "A node follows one leader per term.", risking(OTHER_ENTRIES);
    COMMIT_GROWS = Monotonicity, "monotonicity.commit",
        "A running node's commit index never decreases.", risking(STALE_READ);
    APPLIED_GROWS = Monotonicity, "monotonicity.applied",
        "A running node's applied index never decreases.", risking(STALE_READ);
    MATCH_GROWS = Monotonicity, "monotonicity.match_index",
        "A follower's match index never decreases within a term.", risking("replication can loop forever");
    SNAPSHOT_GROWS = Monotonicity, "monotonicity.snapshot",
        "An older snapshot never replaces a newer one.", risking(LOST_ENTRY);
    SNAPSHOT_IN_USE_GROWS = Monotonicity, "monotonicity.snapshot_in_use",
        "A running node never switches from its current snapshot to an older one.",
        risking("a follower can receive a snapshot that does not connect to the log");
    APPLIED_IN_ORDER = Order, "order.applied_in_order",
        "A node applies entries one by one, and reports each of them.", risking(OTHER_STATES), leaving_trusted(Answers);
    LOG_IS_WRITTEN = Order, "order.log_written",
        "A node's log matches what it has written.", risking(LOST_ENTRY), leaving_trusted(AppliedEntries);
    TRUNCATION_IS_WRITTEN = Order, "order.truncation_written",
        "A node that truncates its log also writes the truncation to disk.", risking("a restart brings the removed entries back");
    INDICES_ASCEND = Order, "order.indices",
        "On every node, snapshot ≤ applied ≤ commit ≤ last index.", risking(OTHER_STATES), leaving_trusted(AppliedEntries);
    MATCH_BELOW_NEXT = Order, "order.match_below_next",
        "A follower's match index is below its next index.", risking("replication can loop forever");
    MATCH_WITHIN_LOG = Order, "order.match_within_log",
        "A match index never points beyond the end of the leader's log.", risking(LOST_ENTRY);
    DURABLE_VOTE = PersistBeforeSend, "persist_before_send.vote",
        "A vote is durable before it is sent.", risking(TWO_LEADERS), unless("early_vote_requests");
    DURABLE_CAMPAIGN_LOG = PersistBeforeSend, "persist_before_send.campaign_log",
        "A candidate advertises only the durable part of its log.", risking("the candidate can win an election with entries that it then loses");
    DURABLE_TERM = PersistBeforeSend, "persist_before_send.term",
        "A term is durable before any entries are acknowledged in that term.", risking(LOST_ENTRY);
    DURABLE_ENTRIES = PersistBeforeSend, "persist_before_send.entries",
        "Entries are durable before they are acknowledged.", risking(LOST_ENTRY);
    ACKNOWLEDGED_IS_CHECKED = PersistBeforeSend, "persist_before_send.checked",
        "A follower acknowledges only entries that are committed, or that it has checked against this term's leader.", risking(LOST_ENTRY);
    MATCH_IS_OF_TERM = MatchSoundness, "match_soundness.term",
        "A leader does not raise a match index on an acknowledgement from an earlier term.", risking(LOST_ENTRY);
    MATCH_IS_DURABLE = MatchSoundness, "match_soundness",
        "A match index covers only entries that are on the follower's disk.", risking(LOST_ENTRY);
    WRITES_IN_ORDER = CrashConsistency, "crash_consistency.in_order",
        "Writes become durable in order.", risking(LOST_ENTRY);
    DISK_WITHOUT_GAP = CrashConsistency, "crash_consistency.no_gap",
        "The log on disk contains no gaps.", leaving_trusted(AppliedEntries);
    DISK_IS_READABLE = CrashConsistency, "crash_consistency.readable",
        "A node can start from its disk if crashes are the only faults that the disk has suffered.", essential();
    RESTART_KEEPS_WRITES = CrashConsistency, "crash_consistency.restart",
        "A node restarts with all writes that were reported durable.";
    COMMITTED_IS_KEPT = Durability, "durability.committed",
        "Every committed entry stays on the disks of a commit quorum.", unless("quorums");
    ACKNOWLEDGED_IS_KEPT = Durability, "durability.acknowledged",
        "A follower keeps the entries that it has acknowledged for the rest of the term.", risking(LOST_ENTRY);
    ANSWERED_IS_KEPT = Durability, "durability.answered",
        "An entry is never replaced once its client has received an answer.", leaving_trusted(Answers);
    ANSWER_AFTER_COMMIT = Durability, "durability.commit_first",
        "A client is answered only after its request is committed.", risking("an acknowledged write can be lost");
    LOST_DISK_ABSTAINS = Durability, "durability.lost_disk",
        "A node that has lost its disk does not act as a voter.", risking(LOST_ENTRY);
    SESSION_ENDS = SessionLifetime, "session_lifetime.ended",
        "No request runs in a session that has ended.", risking("a request can run twice");
    SESSION_LASTS = SessionLifetime, "session_lifetime",
        "While a client's session is open, every new request in it is executed, and no repeated or outdated request is.";
    ONLY_LOST_IS_GIVEN_UP = LostDisks, "lost_disks",
        "A leader stops replicating to a follower only if the follower has lost its disk.", risking("a healthy node stops receiving entries");
    CONFIGURATION_IN_USE = MembershipSafety, "membership_safety.in_use",
        "A node uses the latest configuration that has taken effect in its log.", risking(TWO_QUORUMS), unless("activation");
    ONE_CHANGE = MembershipSafety, "membership_safety.one_change",
        "A configuration is committed before the next one is appended.", risking(TWO_QUORUMS);
    OWN_COMMIT_FIRST = MembershipSafety, "membership_safety.own_commit_first",
        "A leader commits an entry from its own term before it changes the membership without joint consensus.", risking(TWO_QUORUMS);
    MAJORITIES_OVERLAP = MembershipSafety, "membership_safety.overlap",
        "The majorities of consecutive configurations overlap.", risking(TWO_QUORUMS);
    VALID_CONFIGURATION = MembershipSafety, "membership_safety.valid",
        "A configuration includes at least one voter, and no node is both a voter and a learner.", risking("no leader can be elected");
    REMOVED_STEPS_DOWN = MembershipSafety, "membership_safety.steps_down",
        "A leader steps down once it has committed and applied its own removal.", risking("the cluster depends on a node that is not a voter");
    REMOVED_IS_SILENT = MembershipSafety, "membership_safety.no_campaign",
        "A node does not campaign once it knows that its removal is committed.", risking("the removed node can depose one leader after another");
    ONLY_VOTERS_CAMPAIGN = MembershipSafety, "membership_safety.only_voters",
        "A node campaigns only if it might be a voter.", risking("a node without a vote can become the leader"), unless("learners_campaign");
    SNAPSHOT_IS_COMMITTED = SnapshotMatchesLog, "snapshot_matches_log.committed",
        "The last entry of a snapshot is committed.", risking(OTHER_STATES), leaving_trusted(AppliedEntries);
    SNAPSHOT_IS_APPLIED = SnapshotMatchesLog, "snapshot_matches_log.applied",
        "A node's snapshots cover only entries that it has applied.", risking(OTHER_STATES);
    SNAPSHOT_MEMBERS = SnapshotMatchesLog, "snapshot_matches_log.members",
        "A snapshot contains the configuration that was in effect at its last entry.", risking(TWO_QUORUMS);
    SNAPSHOTS_ARE_EQUAL = SnapshotMatchesLog, "snapshot_matches_log.equal",
        "All snapshots that end at the same index are byte-for-byte identical.", risking(OTHER_STATES);
    SNAPSHOT_IS_INTACT = SnapshotMatchesLog, "snapshot_matches_log.intact",
        "A node stores and restores a snapshot exactly as it received it.", essential();
    SNAPSHOT_STATE = SnapshotMatchesLog, "snapshot_matches_log.state",
        "Restoring a snapshot produces the same state as applying its entries.";
    LEASE_BARS_ELECTION = LeaseExclusivity, "lease_exclusivity.election",
        "No node is elected while another holds a lease.", risking(STALE_READ);
    LEASE_ENDS = LeaseExclusivity, "lease_exclusivity.extension",
        "A leader does not extend its lease after another leader is elected.", risking(STALE_READ);
    READ_NEEDS_LEASE = LeaseExclusivity, "lease_exclusivity.read",
        "A node answers a read without waiting for confirmation only while it holds a lease.", risking(STALE_READ);
    LEASE_IS_PROMISED = LeaseExclusivity, "lease_exclusivity.length",
        "A lease ends within an election timeout of when the leader sent a message that a quorum has answered.", risking(STALE_READ);
    TRANSFER_ENDS_LEASE = LeaseExclusivity, "lease_exclusivity.transfer",
        "A leader that sends `TimeoutNow` holds no lease until the target has answered.", risking(STALE_READ);
    PROMISE_IS_KEPT = LeaseExclusivity, "lease_exclusivity.vote",
        "A node does not vote for another candidate while a leader's lease relies on it.", risking(STALE_READ);
    RESTART_KEEPS_PROMISE = LeaseExclusivity, "lease_exclusivity.restart",
        "A node that has supported a lease and then restarts does not vote for another candidate until a whole lease has passed.", risking(STALE_READ);
    READ_IS_CONFIRMED = Linearizability, "linearizability.read_quorum",
        "Without a lease, a node answers a read only after a quorum has answered a message that was sent since the read began.", risking(STALE_READ);
    READ_IS_RECENT = Linearizability, "linearizability.read_index",
        "A node answers a read only after it has applied every request that a client could have seen before the read began.", risking(STALE_READ);
    MESSAGE_SIZE = BoundedResources, "bounded_resources.message_size",
        "The entries in a message stay within `max_batch_bytes`.", risking("a message can be too large to arrive");
    INFLIGHT_MESSAGES = BoundedResources, "bounded_resources.inflight",
        "The messages in flight stay within `max_inflight_messages`.", risking(FULL_MEMORY);
    PENDING_READS = BoundedResources, "bounded_resources.pending_reads",
        "The pending reads stay within `max_pending_reads`.", risking(FULL_MEMORY);
    UNCOMMITTED_BYTES = BoundedResources, "bounded_resources.uncommitted",
        "The uncommitted entries stay within `max_uncommitted_bytes`.", risking(FULL_MEMORY);
    SNAPSHOT_IS_DUE = BoundedResources, "bounded_resources.snapshot_due",
        "A node takes a snapshot when one is due.", risking(FULL_MEMORY);
    LOG_SIZE = BoundedResources, "bounded_resources.log_size",
        "A log keeps no more entries than its settings allow.", risking(FULL_MEMORY);
    TRUE_USAGE = BoundedResources, "bounded_resources.reported",
        "A node reports at least as much resource use as the simulator observes.", risking("an exceeded limit goes unnoticed");
    FILES_ARE_DELETED = BoundedResources, "bounded_resources.files",
        "Recovery deletes the files that it has replaced.", risking("the disk can fill up");
    HAS_LEADER = Liveness, "liveness.leader",
        "A leader is elected soon after the last fault.", unless("timeouts");
    OPERATIONS_END = Liveness, "liveness.answers",
        "Every operation finishes soon after the last fault.";
    MEMBERS_CATCH_UP = Liveness, "liveness.caught_up",
        "All members apply the whole log soon after the last fault.";
    OPERATORS_ARE_OBEYED = Liveness, "liveness.operators",
        "Operator requests succeed after the last fault.";
    NO_ENDLESS_LOOP = Liveness, "liveness.no_loop",
        "Timeouts and messages do not loop forever.", essential();
    NO_STORM = Liveness, "liveness.no_storm",
        "Messages do not multiply: the nodes never send 100,000 of them in a second without timeouts, requests or entries to explain them.";
    LEADER_IS_STABLE = LeaderStability, "leader_stability",
        "An undisturbed leader stays the leader.",
        risking("clients are interrupted needlessly"), unless("blocking_sync");
    VALID_OUTPUT = ProcessProtocol, "process_protocol",
        "A process follows the process protocol.", risking("the run cannot be judged"), essential();
    NO_STANDSTILL = Property::CATCH_UP, "catch_up.standstill",
        "A healthy member receives the committed entries that it is missing.";
    SEARCH_ENDS = Property::CATCH_UP, "catch_up.search",
        "A leader does not slowly backtrack through entries that a healthy member never had.";
    NO_SNAPSHOT_LOOP = Property::CATCH_UP, "catch_up.snapshots",
        "A healthy member does not need one slow snapshot after another.";
    CATCHES_UP_UNDER_LOSS = Property::CATCH_UP, "catch_up.lossy_link",
        "A member catches up even if its link drops up to a fifth of the messages.";
    NO_LATER_ENTRIES = Property::APPENDS_IN_TERM, "appends_in_term.entries",
        "A former leader does not use its old term to send entries that were added to its log after that term.", risking(OTHER_ENTRIES);
    NO_LATE_MESSAGES = Property::APPENDS_IN_TERM, "appends_in_term.late",
        "A former leader soon stops sending messages under its old term.", risking(OTHER_ENTRIES);
    REPLY_IS_SENT = Property::REQUESTS_ANSWERED, "requests_answered.reply",
        "A healthy node answers or refuses each request.", risking("a client must wait for its timeout");
    REFUSALS_END = Property::REQUESTS_ANSWERED, "requests_answered.refusals",
        "A stable leader does not keep refusing the same request forever.";
}

rules! {
    /// The `no_panic` rules that a server's run can continue past. Violations of `no_panic.exit`, `no_panic.supervised`
    /// and `no_panic.exit_loop` don't name their rule, because scripts recognize them by the property's name.
    OF_PROCESSES:
    NODE_KEEPS_RUNNING = NoPanic, "no_panic.exit",
        "A node exits only after SIGTERM, after a disk fault, or under a supervisor.";
    SUPERVISED_NODE_EXITS = NoPanic, "no_panic.supervised",
        "A supervised node may exit, but does not panic.";
    NO_EXIT_LOOP = NoPanic, "no_panic.exit_loop",
        "A supervised node stops exiting soon after the last fault.";
    NO_CRASH_AFTER_FAULT = NoPanic, "no_panic.crash_after_fault",
        "After SIGTERM or a disk fault, a node may exit or panic, but does not hit a memory fault, a nil pointer or a \
         similar error.";
    EXIT_FOLLOWS_FAULT = NoPanic, "no_panic.unrelated_exit",
        "A node exits after a disk fault only if it actually ran into the fault, and does so soon afterwards.";
    NO_FAILED_CHILD = NoPanic, "no_panic.child",
        "No process on a running node crashes. A process may panic only after SIGTERM or a disk fault.";
    NO_SURVIVED_CRASH = NoPanic, "no_panic.survived_crash",
        "No program logs a crash such as a nil dereference, or a finding of a sanitizer, even if it recovers and keeps running.";
    NO_DEADLOCK = NoPanic, "no_panic.deadlock",
        "A program that tests itself never deadlocks: something can always wake it.";
}

rules! {
    /// The parts of `liveness` that follow the final reads of a server.
    OF_FINAL_NODE_CHECK:
    MEMBERS_SERVE = Liveness, "liveness.members",
        "Soon after the last fault, every running node of a server answers again. This applies only to the kinds of requests that all nodes answer in a run without faults.";
    OLD_KEYS_CHANGE = Liveness, "liveness.old_keys",
        "Soon after the last fault, a server accepts updates to the keys that it stored earlier.";
    LATE_READS_ARE_RIGHT = Liveness, "liveness.late_reads",
        "A server's answer to a read is correct even if it arrives after the client has retried or abandoned the read.";
}

rules! {
    /// The part of `liveness` that judges a server's run when it hits a limit.
    OF_LIVELOCKS:
    NO_LIVELOCK = Liveness, "liveness.livelock",
        "After the last fault, no node keeps sending or writing the same data until the run hits a limit.";
}

rules! {
    /// The rules that are reported instead of a lost update, if only some nodes lack it. With such a rule switched off, the
    /// update is reported as lost.
    OF_LAGGING_NODES:
    REGISTER_BEHIND = Property::REGISTER, "register.behind",
        "Soon after the last fault, every node returns the writes and deletes that the other nodes return.";
    COUNTER_BEHIND = Property::COUNTER, "counter.behind",
        "Soon after the last fault, every node's sum includes the additions that the other nodes' sums include.";
    TRANSACTIONS_BEHIND = Property::TRANSACTIONS, "transactions.behind",
        "Soon after the last fault, every node returns the appends that the other nodes return.";
}

rules! {
    /// The parts of `liveness` for the roles and the test commands of a system file.
    OF_APPLICATIONS:
    SERVICES_RUN = Liveness, "liveness.services",
        "After the last fault, every service is running, unless it also exits in a run without faults.";
    HEALTH_CHECKS_PASS = Liveness, "liveness.health",
        "Every service's `ready` command succeeds again soon after the last fault.";
    DRIVERS_END = Liveness, "liveness.drivers",
        "If a test command that is a driver or an `anytime_` command finished earlier in the run, it can finish again after the last fault.";
    CHECKS_END = Liveness, "liveness.checks",
        "A `first_`, `eventually_` or `finally_` test command finishes within its time limit.";
    SUITE_KEEPS_PASSING = Liveness, "liveness.suite_streak",
        "If a suite fails after the last fault, it then passes several times in a row. Every replica that was involved in a failure serves a passing attempt.";
    SUITE_RUNS_TESTS = Liveness, "liveness.suite_tests",
        "After the last fault, a suite's pass counts only if the suite ran at least one test and reached a service. Otherwise, the run counts as unchecked.";
}

rules! {
    /// The kinds of suspects, in the order in which a sweep ranks them.
    OF_SUSPECTS:
    HALF_DONE_REQUEST = Property::SUSPECT, "suspect.half_done_request",
        "Under faults, a request or a job makes the writes that it always makes without them: none is missing, takes effect twice, or is destroyed after a successful reply. A request that fails makes all of them or none.", risking("stored data can stay inconsistent");
    LOGGED_EXCEPTION = Property::SUSPECT, "suspect.logged_exception",
        "No program reports an exception that points to a mistake in its code, such as `KeyError`, or a panic, an error exit or a failed assertion that no failed call explains.", risking("work can be dropped unnoticed");
    FAILED_STOP = Property::SUSPECT, "suspect.failed_stop",
        "After SIGTERM, a server soon exits without an error.", risking("a routine restart can lose work");
    TWO_LEADERS_OF_TERM = Property::SUSPECT, "suspect.two_leaders",
        "A term has at most one leader. This rule applies to systems that do not declare one leader per term.", risking(OTHER_ENTRIES);
    REPEATED_WORK = Property::SUSPECT, "suspect.repeated_work",
        "When a run ends, no node is still sending or writing the same data again and again.", risking("a node may never catch up");
    CRASH_IN_TEST = Property::SUSPECT, "suspect.crash_in_test",
        "No process of a test command crashes, even if the command exits with 0.", risking("a check can pass without checking anything");
}

/// The number of hexadecimal digits at the end of a suspect's id.
const ID_HASH_LENGTH: usize = 8;

/// Whether a text is the name of a rule for suspects, or a suspect's id: such a name, a dash and a hash.
pub fn is_name_of_suspects(name: &str) -> bool {
    let is_hash = |text: &str| {
        text.len() == ID_HASH_LENGTH && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
    };
    let mut endings = OF_SUSPECTS.iter().filter_map(|rule| name.strip_prefix(rule.name));
    endings.any(|ending| ending.is_empty() || ending.strip_prefix('-').is_some_and(is_hash))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::property::Unchecked;

    #[test]
    fn a_switch_drops_the_violations_of_its_rule_and_no_others() {
        for off in RULES {
            assert_eq!(off.name.split('.').next(), Some(off.property.name()));
            assert_eq!(PropertyRule::to_switch_off(off.name).is_err(), off.is_essential);
            assert!(
                !off.is_essential || off.risk.is_none() || *off == VALID_OUTPUT,
                "{} needs a switch",
                off.name
            );
            let unchecked = Unchecked { rules: vec![off], ..Unchecked::default() };
            for rule in RULES {
                let violation = rule.violation(None, format!("a text with [{}]", off.name));
                let is_dropped = rule == off && rule.leaves.is_none() && !rule.is_essential;
                assert_eq!(unchecked.filter(Err(violation)).is_ok(), is_dropped, "{}", rule.name);
            }
        }
    }
}
