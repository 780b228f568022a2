//! The workloads, and what a system promises for each.

/// A family of operations, together with the rules that they must follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Workload {
    /// Reads, writes, deletes and compare-and-sets of keys.
    Register,
    /// Additions to counters, and reads of their sums.
    Counter,
    /// Appends and reads of several lists at once.
    Transactions,
    /// Appends to one log, and subscriptions to it.
    Log,
    /// Messages that are put, taken and confirmed.
    Queue,
    /// Locks with leases, and perhaps with fencing tokens.
    Lock,
}

impl Workload {
    /// All workloads.
    pub const ALL: &[Self] =
        &[Self::Register, Self::Counter, Self::Transactions, Self::Log, Self::Queue, Self::Lock];

    /// Returns the workload's name in files and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Register => "register",
            Self::Counter => "counter",
            Self::Transactions => "transactions",
            Self::Log => "log",
            Self::Queue => "queue",
            Self::Lock => "lock",
        }
    }
}

/// The isolation level of transactions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Isolation {
    /// Transactions take effect one after another, each between its call and its end.
    #[default]
    StrictSerializable,
    /// Transactions take effect one after another, in any order.
    Serializable,
    /// Each transaction reads from one snapshot, which may be old. If two transactions append to the same list, one
    /// must have the other in its snapshot.
    SnapshotIsolation,
}

impl Isolation {
    /// All levels, the strongest first.
    pub const ALL: &[Self] = &[Self::StrictSerializable, Self::Serializable, Self::SnapshotIsolation];

    /// Returns the level's name in files and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::StrictSerializable => "strict_serializable",
            Self::Serializable => "serializable",
            Self::SnapshotIsolation => "snapshot_isolation",
        }
    }
}

/// What a system promises. The default is the strongest promise for every workload.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Promises {
    /// A read, or a compare-and-set that does not swap, may see any earlier value.
    pub stale_register_reads: bool,
    /// A read may return any earlier sum.
    pub stale_counter_reads: bool,
    /// The isolation of transactions.
    pub isolation: Isolation,
    /// The log may drop old entries, if it tells the subscribers that lack them.
    pub log_trims: bool,
    /// A subscription may receive an entry more than once.
    pub repeated_log_deliveries: bool,
    /// One append may be stored at several positions.
    pub repeated_appends: bool,
    /// A take removes its message, so there are no confirms.
    pub takes_remove: bool,
    /// A message that is taken but not confirmed is redelivered automatically.
    pub redelivers: bool,
    /// A message may be delivered again even after it was removed.
    pub repeated_queue_deliveries: bool,
}
