//! A workload as a server declares it: the operations that it supports, and what it promises.

use super::command::{Command, Start};
use crate::base::property::Property;
use crate::base::time::Span;
use seaworthy_history::workloads::{self as checked, Promises, Rule, Workload as Kind};
use serde::Deserialize;
use std::num::{NonZeroU8, NonZeroU32, NonZeroU64};
use std::ops::RangeInclusive;

/// The default limit on how long a queue takes to redeliver a message.
const DEFAULT_REDELIVERY: Span = Span::seconds(60);

/// The longest redelivery time that a queue can declare, in microseconds: an hour.
const REDELIVERY_MAX: u64 = 3_600_000_000;

/// The lease of a lock that declares none, in microseconds.
const DEFAULT_LEASE: u64 = 1_000_000;

/// The leases that a lock can declare, in microseconds. The final reads wait for at least twice the longest one.
const LEASES: RangeInclusive<u64> = 10_000..=30_000_000;

#[doc(hidden)]
#[easy_ext::ext(KindExt)]
pub impl Kind {
    fn property(self) -> Property {
        match self {
            Self::Register => Property::REGISTER,
            Self::Counter => Property::COUNTER,
            Self::Transactions => Property::TRANSACTIONS,
            Self::Log => Property::LOG,
            Self::Queue => Property::QUEUE,
            Self::Lock => Property::LOCK,
        }
    }

    /// The workload that a property judges.
    fn of(property: Property) -> Option<Kind> {
        Self::ALL.into_iter().find(|kind| kind.property() == property)
    }

    /// The rule that the workload's final reads check.
    fn rule_of_final_reads(self) -> Rule {
        self.row().rule_of_final_reads
    }
}

fn option_names(kind: Kind) -> &'static [&'static str] {
    match kind {
        Kind::Register => &["without", "stale_reads"],
        Kind::Counter => &["stale_reads"],
        Kind::Transactions => &["isolation"],
        Kind::Log => &["tombstones", "trims", "starts_ahead", "repeated_deliveries", "repeated_appends"],
        Kind::Queue => &[
            "without",
            "redelivers",
            "redelivers_within",
            "repeated_deliveries",
            "held_messages",
            "confirms_anywhere",
        ],
        Kind::Lock => &["without", "lease"],
    }
}

/// A workload to pass to [`ServerDesign::workload`](crate::base::declarations::server_design::ServerDesign::workload). Start with a
/// constructor such as [`register`](Self::register), and then adjust it with the methods that apply to that kind.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Workload {
    pub kind: Kind,
    pub options: Options,
}

/// Each field stands for the method of [`Workload`] with the same name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default, expecting = "options, as in {\"stale_reads\":true}")]
pub struct Options {
    without: Vec<String>,
    pub(crate) stale_reads: bool,
    isolation: Isolation,
    pub(crate) tombstones: bool,
    pub(crate) trims: bool,
    pub(crate) starts_ahead: bool,
    repeated_deliveries: bool,
    repeated_appends: bool,
    pub redelivers: bool,
    /// In microseconds. Only `hello` has this field and the following ones.
    redelivers_within: Option<NonZeroU64>,
    /// In microseconds.
    lease: Option<u64>,
    held_messages: Option<NonZeroU8>,
    pub confirms_anywhere: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
enum Isolation {
    #[default]
    #[serde(rename = "strict_serializable")]
    Strict,
    #[serde(rename = "serializable")]
    Serializable,
    #[serde(rename = "snapshot_isolation")]
    Snapshot,
}

impl Workload {
    /// Linearizable reads, writes, deletes and compare-and-sets on individual keys.
    pub fn register() -> Self {
        Self::of(Kind::Register)
    }

    /// Linearizable additions to a counter, and reads of its total.
    pub fn counter() -> Self {
        Self::of(Kind::Counter)
    }

    /// Strictly serializable transactions that append to lists and read them.
    pub fn transactions() -> Self {
        Self::of(Kind::Transactions)
    }

    /// Appends and subscriptions. Every subscriber must receive each entry once, in log order.
    pub fn log() -> Self {
        Self::of(Kind::Log)
    }

    /// Puts, takes and confirms. Every acknowledged message must be delivered, and never again once it is confirmed.
    pub fn queue() -> Self {
        Self::of(Kind::Queue)
    }

    /// Leaves out an operation that the server doesn't support: `"delete"` or `"cas"` for a register, or `"confirm"`
    /// for a queue.
    pub fn without(self, operation: &str) -> Self {
        self.with(|options| options.without.push(operation.to_owned()))
    }

    /// Allows reads of a register or a counter to return an earlier state.
    pub fn stale_reads(self) -> Self {
        self.with(|options| options.stale_reads = true)
    }

    /// Allows the order of transactions to disagree with real time.
    pub fn serializable(self) -> Self {
        self.with(|options| options.isolation = Isolation::Serializable)
    }

    /// Requires only snapshot isolation of transactions.
    pub fn snapshot_isolation(self) -> Self {
        self.with(|options| options.isolation = Isolation::Snapshot)
    }

    /// Adds [`Command::Tombstone`] to a log's operations.
    pub fn tombstones(self) -> Self {
        self.with(|options| options.tombstones = true)
    }

    /// Allows a log to drop its oldest entries.
    pub fn trims(self) -> Self {
        self.with(|options| options.trims = true)
    }

    /// Lets a subscription start beyond the end of the log.
    pub fn starts_ahead(self) -> Self {
        self.with(|options| options.starts_ahead = true)
    }

    /// Allows a log or a queue to deliver the same item more than once.
    pub fn repeated_deliveries(self) -> Self {
        self.with(|options| options.repeated_deliveries = true)
    }

    /// Allows a log to store the same append twice.
    pub fn repeated_appends(self) -> Self {
        self.with(|options| options.repeated_appends = true)
    }

    /// Declares that a queue automatically redelivers messages that aren't confirmed.
    pub fn redelivers(self) -> Self {
        self.with(|options| options.redelivers = true)
    }

    fn of(kind: Kind) -> Self {
        Self { kind, options: Options::default() }
    }

    fn with(mut self, change: impl FnOnce(&mut Options)) -> Self {
        change(&mut self.options);
        self
    }

    pub fn lacks(&self, operation: &str) -> bool {
        self.options.without.iter().any(|name| name == operation)
    }

    /// The most messages that a consumer holds at a time.
    pub fn held_messages(&self) -> usize {
        self.options.held_messages.map_or(1, |count| count.get().into())
    }

    /// The command with which a client asks for this lock.
    pub fn acquire(&self, key: String) -> Command {
        let millis = u32::try_from(self.options.lease.unwrap_or(DEFAULT_LEASE) / 1_000).ok();
        let lease_ms = millis.and_then(NonZeroU32::new).expect("the lease has been validated");
        Command::Acquire { key, owner: None, lease_ms }
    }

    /// Whether a read may miss what was acknowledged before it began, or a lock may still be held.
    pub fn may_lag(&self) -> bool {
        self.has_stale_reads() || self.kind.row().read_name.is_none()
    }

    /// Whether a read of a key may show an earlier state.
    pub(crate) fn has_stale_reads(&self) -> bool {
        self.options.stale_reads || self.options.isolation != Isolation::Strict
    }

    /// Rejects options that belong to another workload, conflict with each other, or are out of range.
    pub(crate) fn validate(&self) -> Result<(), String> {
        let options = &self.options;
        let name = self.kind.name();
        let allowed = option_names(self.kind);
        let optional_operations = self.kind.operations().filter(|operation| operation.is_optional);
        let optional = Vec::from_iter(optional_operations.map(|operation| operation.name));
        let given = [
            ("without", !options.without.is_empty()),
            ("stale_reads", options.stale_reads),
            ("isolation", options.isolation != Isolation::Strict),
            ("tombstones", options.tombstones),
            ("trims", options.trims),
            ("starts_ahead", options.starts_ahead),
            ("repeated_deliveries", options.repeated_deliveries),
            ("repeated_appends", options.repeated_appends),
            ("redelivers", options.redelivers),
            ("redelivers_within", options.redelivers_within.is_some()),
            ("lease", options.lease.is_some()),
            ("held_messages", options.held_messages.is_some()),
            ("confirms_anywhere", options.confirms_anywhere),
        ];
        if let Some((option, _)) = given.iter().find(|(option, is_set)| *is_set && !allowed.contains(option))
        {
            Err(format!(
                "the workload `{name}` has no option `{option}`; its options are: {}",
                allowed.join(", ")
            ))
        } else if let Some(operation) = options.without.iter().find(|name| !optional.contains(&name.as_str()))
        {
            Err(format!(
                "the workload `{name}` cannot do without {operation:?}; its optional operations are: {}",
                optional.join(", ")
            ))
        } else if options.redelivers && self.lacks("confirm") {
            Err("a queue that `redelivers` needs `confirm`".into())
        } else if (options.held_messages.is_some() || options.confirms_anywhere) && self.lacks("confirm") {
            Err("`held_messages` and `confirms_anywhere` need `confirm`".into())
        } else if options.redelivers_within.is_some_and(|time| REDELIVERY_MAX < time.get()) {
            Err("`redelivers_within` must be at most an hour".into())
        } else if options.lease.is_some_and(|lease| !LEASES.contains(&lease)) {
            Err("`lease` must be from 10ms to 30s".into())
        } else {
            Ok(())
        }
    }
}

#[doc(hidden)]
impl Workload {
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// The longest that a queue takes to redeliver an unconfirmed message.
    pub fn redelivery_time(&self) -> Span {
        self.options.redelivers_within.map_or(DEFAULT_REDELIVERY, |micros| Span(micros.get() * 1_000))
    }

    /// Whether a take without an answer excuses the loss of a message, because the queue does not redeliver it.
    pub fn may_swallow_messages(&self) -> bool {
        self.kind == Kind::Queue && !self.options.redelivers
    }

    /// Whether the command must go to the node at which its client has taken a message.
    pub fn binds_to_node(&self, command: &Command) -> bool {
        self.kind == Kind::Queue
            && !self.options.confirms_anywhere
            && matches!(command, Command::Confirm { .. })
    }

    /// The `type` of each of its operations.
    pub fn operations(&self) -> Vec<&'static str> {
        let is_enabled = |name: &str| name != "tombstone" || self.options.tombstones;
        let names = self.kind.operations().map(|operation| operation.name);
        names.filter(|name| is_enabled(name) && !self.lacks(name)).collect()
    }

    /// Whether a client may give this command.
    pub fn has(&self, command: &Command) -> bool {
        match command {
            // The simulator answers `use`, so it is not among the operations of a lock.
            Command::Use { .. } if self.kind == Kind::Lock => true,
            Command::Subscribe { from: Start::End(1..), .. } if !self.options.starts_ahead => false,
            _ => self.operations().contains(&command.name()),
        }
    }
}

/// What the checkers may expect of a server with these workloads.
pub fn promises(workloads: &[Workload]) -> Promises {
    let mut promises = Promises::default();
    for workload @ Workload { kind, options } in workloads {
        match kind {
            Kind::Register => promises.stale_register_reads = options.stale_reads,
            Kind::Counter => promises.stale_counter_reads = options.stale_reads,
            Kind::Transactions => {
                promises.isolation = match options.isolation {
                    Isolation::Strict => checked::Isolation::StrictSerializable,
                    Isolation::Serializable => checked::Isolation::Serializable,
                    Isolation::Snapshot => checked::Isolation::SnapshotIsolation,
                };
            }
            Kind::Log => {
                promises.log_trims = options.trims;
                promises.repeated_log_deliveries = options.repeated_deliveries;
                promises.repeated_appends = options.repeated_appends;
            }
            Kind::Queue => {
                promises.takes_remove = workload.lacks("confirm");
                promises.redelivers = options.redelivers;
                promises.repeated_queue_deliveries = options.repeated_deliveries;
            }
            Kind::Lock => {}
        }
    }
    promises
}
