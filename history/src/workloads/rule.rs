//! The ways in which a history of a workload can be wrong.

use super::promises::{Isolation, Promises, Workload};

macro_rules! rules {
    ($($rule:ident, $workload:ident, $name:literal, $statement:literal;)*) => {
        /// Something that must hold in the history of a workload.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum Rule {
            $(#[doc = $statement] $rule,)*
        }

        impl Rule {
            /// All rules.
            pub const ALL: &[Self] = &[$(Self::$rule),*];

            /// Returns the rule's name, such as `register.lost`.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$rule => $name,)*
                }
            }

            /// Returns the workload that the rule applies to.
            pub const fn workload(self) -> Workload {
                match self {
                    $(Self::$rule => Workload::$workload,)*
                }
            }

            /// What must hold, as one sentence.
            pub const fn statement(self) -> &'static str {
                match self {
                    $(Self::$rule => $statement,)*
                }
            }
        }
    };
}

rules! {
    RegisterLost, Register, "register.lost", "An acknowledged write persists until another update replaces it.";
    RegisterStale, Register, "register.stale", "A read reflects every update that was acknowledged before the read began.";
    RegisterResurrected, Register, "register.resurrected", "A deleted value does not come back.";
    RegisterPhantom, Register, "register.phantom", "Every value that a read returns was written to the same key, and that write was not refused.";
    RegisterOrder, Register, "register.order", "The operations on a key are linearizable, apart from any stale reads that are allowed.";
    CounterLost, Counter, "counter.lost", "An acknowledged addition is never lost from the sum.";
    CounterStale, Counter, "counter.stale", "A sum includes every addition that was acknowledged before the read began.";
    CounterAppliedTwice, Counter, "counter.applied_twice", "A sum includes each addition at most once, and never includes a refused one.";
    CounterOrder, Counter, "counter.order", "The operations on a counter are linearizable, apart from any stale reads that are allowed.";
    TransactionsLost, Transactions, "transactions.lost", "An acknowledged append stays in its list.";
    TransactionsStale, Transactions, "transactions.stale", "A transaction takes effect after every transaction that finished before it began.";
    TransactionsAppliedTwice, Transactions, "transactions.applied_twice", "An element appears in a list no more often than it was appended.";
    TransactionsPhantom, Transactions, "transactions.phantom", "A list contains only elements that were appended to it.";
    TransactionsAbortedRead, Transactions, "transactions.aborted_read", "No transaction reads an append from an aborted transaction (G1a).";
    TransactionsIntermediateRead, Transactions, "transactions.intermediate_read", "A read sees either all of another transaction's appends to a list, or none of them (G1b).";
    TransactionsInternal, Transactions, "transactions.internal", "Within a transaction, a list changes only through the transaction's own appends, which all appear in order.";
    TransactionsDiverged, Transactions, "transactions.diverged", "All reads of a list agree on its order.";
    TransactionsWriteCycle, Transactions, "transactions.write_cycle", "Transactions' appends appear in the same order in every list (G0).";
    TransactionsCircularFlow, Transactions, "transactions.circular_flow", "No transaction reads from a transaction that depends on it (G1c).";
    TransactionsLostUpdate, Transactions, "transactions.lost_update", "No other append comes between a transaction's read of a list and its append to it (G-cursor).";
    TransactionsReadSkew, Transactions, "transactions.read_skew", "A transaction sees every append from the transactions that it depends on (G-single).";
    TransactionsLongFork, Transactions, "transactions.long_fork", "All transactions see the others commit in the same order (G-nonadjacent).";
    TransactionsWriteSkew, Transactions, "transactions.write_skew", "No cycle of transactions arises from reads that miss appends, as when two transactions each miss the other's append (G2-item).";
    LogLost, Log, "log.lost", "An acknowledged entry stays at its position.";
    LogDiverged, Log, "log.diverged", "All clients see the same entry at a given position.";
    LogSkipped, Log, "log.skipped", "A subscription never skips an entry between two that it receives.";
    LogLateStart, Log, "log.late_start", "A subscription starts with the first entry that it asked for.";
    LogEarlyStart, Log, "log.early_start", "A subscription receives no entries from before the position that it asked for.";
    LogRepeated, Log, "log.repeated", "A subscription receives entries in increasing order of position.";
    LogAppliedTwice, Log, "log.applied_twice", "An append is stored at only one position.";
    LogPhantom, Log, "log.phantom", "Every entry that a subscription receives was appended by a client, and that append was not refused.";
    LogOrder, Log, "log.order", "An append is assigned a higher position than every entry that was acknowledged or delivered before the append began.";
    LogStalled, Log, "log.stalled", "A subscription eventually receives every acknowledged entry.";
    QueueLost, Queue, "queue.lost", "Every acknowledged message is eventually delivered.";
    QueuePhantom, Queue, "queue.phantom", "Every message that a take returns was put by a client, and that put was not refused.";
    QueueRepeated, Queue, "queue.repeated", "A message is not delivered again after it was removed.";
    RegisterDiverged, Register, "register.diverged", "Once the system has had time to settle, stale reads of a key agree.";
    LockTwoHolders, Lock, "lock.two_holders", "A lock is not granted during another holder's lease, and is not renewed after someone else has acquired it.";
    LockLost, Lock, "lock.lost", "A holder can renew its lock during its lease.";
    LockTokenOrder, Lock, "lock.token_order", "Every grant of a lock carries a higher fencing token than the earlier grants.";
    LockUnfenced, Lock, "lock.unfenced", "Once a holder has used the resource that a lock protects, the resource never accepts an earlier holder.";
    LockStuck, Lock, "lock.stuck", "Once all leases on a lock have expired, the lock is eventually granted again.";
    LockExpired, Lock, "lock.expired", "If a grant or renewal reports how much of its lease is left, that time is greater than zero.";
}

impl Rule {
    /// Returns whether these promises allow everything that the rule forbids, so that no history can break it.
    pub fn is_waived_by(self, promises: &Promises) -> bool {
        match self {
            Self::RegisterStale => promises.stale_register_reads,
            Self::CounterStale => promises.stale_counter_reads,
            Self::TransactionsStale => promises.isolation != Isolation::StrictSerializable,
            Self::TransactionsWriteSkew => promises.isolation == Isolation::SnapshotIsolation,
            Self::LogRepeated => promises.repeated_log_deliveries,
            Self::LogAppliedTwice => promises.repeated_appends,
            Self::QueueRepeated => promises.repeated_queue_deliveries,
            _ => false,
        }
    }
}
