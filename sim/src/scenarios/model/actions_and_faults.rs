//! Actions and faults: at fixed times, for single messages, and at random.

use super::{CrashPoint, Distribution, Fault, ReadModeName};
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenarios::scalar::{Ppm, Target};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An action at a fixed time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TimelineEvent {
    /// The time since the start of the run.
    pub at: Span,
    /// What happens at this time.
    #[serde(rename = "do")]
    pub action: Action,
}

/// A fault, a repair, an operator's request or a client's operation. Roles such as `"leader"` are resolved when it
/// happens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum Action {
    /// Cuts all links between nodes of different groups. Nodes that are in no group form a further group.
    Partition {
        /// The groups.
        groups: Vec<Vec<Target>>,
    },
    /// Cuts links in one direction.
    Cut {
        /// The nodes whose messages are lost.
        from: Vec<Target>,
        /// The nodes that no longer receive them.
        to: Vec<Target>,
    },
    /// Cuts links in both directions, and leaves all others: a partial partition.
    Sever {
        /// The nodes on one side.
        between: Vec<Target>,
        /// The nodes on the other side.
        and: Vec<Target>,
    },
    /// Cuts all links of a node.
    Isolate(Target),
    /// Holds back all messages from and to a node, including those in flight, until `unclog`.
    Clog(Target),
    /// Delivers all messages that were held back, in the order in which they were sent.
    Unclog {},
    /// Restores all links.
    Heal {},
    /// Stops nodes at once. Writes that are not durable may be lost, at random.
    Crash(Vec<Target>),
    /// Stops a node in the middle of its next step, when some of its effects have been carried out.
    CrashMidStep(Target),
    /// Stops a node at its next disk operation of the given kind, while it runs or while it starts.
    CrashAt {
        /// The node.
        node: Target,
        /// The point at which it stops.
        point: CrashPoint,
    },
    /// Like `crash_at`, but kills only the process, as `kill -9` does. The next start still sees all that was written, but a
    /// later crash can undo the changes that were not synced.
    KillAt {
        /// The node.
        node: Target,
        /// The point at which its process is killed.
        point: CrashPoint,
    },
    /// Makes the next sync of a node fail, which stops the node.
    FailSync(Target),
    /// Fills the disk of a node. The next write fails and stops the node, which cannot restart until `free_disk`.
    FillDisk(Target),
    /// Frees space on the disk of a node.
    FreeDisk(Target),
    /// Stops a node, damages a file of its durable data, and restarts it: it flips a bit, zeroes a sector, cuts the end of the
    /// file, or deletes it. If recovery needs the damaged data, it refuses the disk, and the node stays down.
    CorruptDisk(Target),
    /// Starts nodes that are down.
    Restart(Vec<Target>),
    /// Freezes a node: its messages and timers wait until `resume`.
    Pause(Target),
    /// Resumes a node that was paused.
    Resume(Target),
    /// Makes the election timeout of a node elapse at once. If a system without Raft state ignores this, the node's clock
    /// jumps forward until its timer expires, unless the system does not support `clock_jump` or the scenario has leases.
    Campaign(Target),
    /// Sets the clock of a node forward.
    JumpClock {
        /// The node.
        node: Target,
        /// How far the clock jumps.
        by: Span,
    },
    /// Changes how long the syncs of a node take. The disk hangs if that is longer than the run.
    SlowDisk {
        /// The node.
        node: Target,
        /// How long a sync takes from now on.
        sync: Distribution,
    },
    /// Changes the probability that a message between nodes is lost.
    Loss(Ppm),
    /// Changes the probability that a message between nodes arrives twice.
    Duplicate(Ppm),
    /// Changes the latency of messages between nodes.
    Latency(Distribution),
    /// An operator changes the membership, and retries until the change is complete. New voters are learners until they
    /// have caught up (thesis §4.2.1).
    ChangeMembership {
        /// Nodes that become voters.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        add: Vec<Target>,
        /// Nodes that become learners.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        learn: Vec<Target>,
        /// Nodes that are removed.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        remove: Vec<Target>,
        /// If given, the whole change is requested once, from this node, without a retry.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Target>,
    },
    /// The leader transfers its leadership to a node (thesis §3.10).
    TransferLeadership(Target),
    /// The leader steps down.
    StepDown {},
    /// A node takes a snapshot.
    TakeSnapshot(Target),
    /// Stops a node, erases its disk, and restarts it under its old number.
    Wipe(Target),
    /// Copies the durable data on the disk of a node.
    BackUp(Target),
    /// Stops a node, replaces its disk by the last copy if there is one, and restarts it under its old number: it has
    /// forgotten the votes and entries that it has acknowledged since.
    RestoreBackup(Target),
    /// A client issues one operation.
    Invoke {
        /// The number of the client, from 1. Clients of the workload cannot be used.
        #[schemars(range(min = 1, max = 200))]
        client: u32,
        /// The command, as at the prompt: `SET k v`. For another application, its command as JSON.
        #[serde(with = "crate::scenarios::json_text")]
        #[schemars(schema_with = "crate::scenarios::json_text::schema")]
        command: String,
        /// The node that is asked first; by default the presumed leader.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Target>,
        /// Whether the client keeps asking that node, even if the node names another leader.
        #[serde(default)]
        stay: bool,
        /// The read mode, if the command only reads; by default `leader`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        read: Option<ReadModeName>,
    },
    /// Pauses a node, and resumes the same node later. Also written `{ "pause": "leader", "for": "1s" }`.
    PauseFor {
        /// The node.
        node: Target,
        /// How long it stays paused, at most until the end of `duration`.
        #[serde(rename = "for")]
        duration: Span,
    },
}

/// A rule for single messages. Fields that are left out match every message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Rule {
    /// Only messages from this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub from: Option<u64>,
    /// Only messages to this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub to: Option<u64>,
    /// Only messages of this kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<MessageKind>,
    /// Only messages of this term.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub term: Option<u64>,
    /// Only messages with entries (`true`), or only those without (`false`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub with_entries: Option<bool>,
    /// Only the message with this number among those that the other fields match, counted from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub nth: Option<u64>,
    /// Only messages sent at this time or later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Span>,
    /// Only messages sent before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Span>,
    /// What happens to the messages.
    pub verdict: Verdict,
}

impl Rule {
    /// Whether this rule matches every message that `later` matches, so that `later` never decides.
    pub(crate) fn covers(&self, later: &Self) -> bool {
        fn wider<T: PartialEq>(earlier: &Option<T>, later: &Option<T>) -> bool {
            earlier.is_none() || earlier == later
        }
        self.nth.is_none()
            && wider(&self.from, &later.from)
            && wider(&self.to, &later.to)
            && wider(&self.kind, &later.kind)
            && wider(&self.term, &later.term)
            && wider(&self.with_entries, &later.with_entries)
            && self.after.unwrap_or_default() <= later.after.unwrap_or_default()
            && self.before.is_none_or(|end| later.before.is_some_and(|before| before <= end))
    }
}

/// What happens to a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum Verdict {
    /// It arrives as usual: later rules and random loss do not apply, but partitions do.
    Deliver,
    /// It is lost.
    Drop,
    /// It arrives after exactly this time. For a system that assumes ordered links, the rule must match all messages of
    /// its links and times, and later messages wait for them.
    Delay(Span),
    /// It arrives as usual, and again after exactly this time.
    Duplicate(Span),
}

/// A fault that happens repeatedly at random times.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Nemesis {
    /// The kind of fault.
    pub fault: Fault,
    /// The time between the end of one fault and the start of the next.
    pub every: Distribution,
    /// How long one fault lasts.
    #[serde(rename = "for")]
    pub duration: Distribution,
}
