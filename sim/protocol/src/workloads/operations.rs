//! The table of the operations of all workloads.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A family of operations, together with the checker for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "WorkloadName")]
pub enum Kind {
    /// Clients read, write, delete and compare-and-set the values of keys.
    Register,
    /// Clients add to counters and read them.
    Counter,
    /// Clients append to and read several lists in one transaction.
    Transactions,
    /// Clients append to and subscribe to a single sequence of entries.
    Log,
    /// Clients put, take and confirm messages.
    Queue,
    /// Clients acquire, renew and release locks with leases.
    Lock,
}

/// A row of the table.
#[derive(Debug)]
pub struct Operation {
    /// The `type` of its commands.
    pub name: &'static str,
    /// The workload to which it belongs.
    pub workload: Kind,
    /// Whether a server may lack it.
    pub is_optional: bool,
    /// The fields of its commands, besides `type`.
    pub fields: &'static [&'static str],
    /// What a server answers.
    pub answer: AnswerKind,
    /// Whether none of its commands changes data.
    pub only_reads: bool,
}

/// What an operation is answered with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnswerKind {
    /// Anything: only its arrival counts.
    Done,
    /// A value, or none.
    Value,
    /// Whether a compare-and-set has found its value.
    Swapped,
    /// The value of a counter.
    Sum,
    /// A list for each read of a transaction.
    Lists,
    /// The position of a new entry in the log.
    Position,
    /// Like `Position`, but empty if no entry was added.
    OptionalPosition,
    /// The next entries of a subscription.
    Entries,
    /// A fencing token, or whether a lock was granted.
    Grant,
    /// Whether the holder of a lock still counts as that.
    Accepted,
}

macro_rules! operations {
    ($($variant:ident { $($field:ident),* } = $name:literal, $workload:ident, $need:ident, $answer:ident, $effect:ident;)*) => {
        /// The `type` of a command.
        #[allow(missing_docs)]
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
        pub enum OperationType {
            $(#[serde(rename = $name)] $variant,)*
        }

        /// All operations, in the order of their workloads.
        pub static OPERATIONS: &[Operation] = &[$(Operation {
            name: $name,
            workload: Kind::$workload,
            is_optional: operations!(@$need),
            fields: &[$(stringify!($field)),*],
            answer: AnswerKind::$answer,
            only_reads: operations!(@$effect),
        }),*];
    };
    (@optional) => { true };
    (@required) => { false };
    (@reads) => { true };
    (@updates) => { false };
}

operations! {
    Read { key }                = "read",         Register,     required, Value,            reads;
    Write { key, value }        = "write",        Register,     required, Done,             updates;
    Delete { key }              = "delete",       Register,     optional, Done,             updates;
    Cas { key, from, to }       = "cas",          Register,     optional, Swapped,          updates;
    Add { key, value }          = "add",          Counter,      required, Done,             updates;
    ReadCounter { key }         = "read_counter", Counter,      required, Sum,              reads;
    Transaction { accesses }    = "transaction",  Transactions, required, Lists,            updates;
    Append { key, value }       = "append",       Log,          required, Position,         updates;
    Tombstone { key }           = "tombstone",    Log,          optional, OptionalPosition, updates;
    Subscribe { from, wait_ms } = "subscribe",    Log,          required, Entries,          reads;
    Receive { wait_ms }         = "receive",      Log,          required, Entries,          reads;
    Put { value }               = "put",          Queue,        required, Done,             updates;
    Take { wait_ms }            = "take",         Queue,        required, Value,            updates;
    Confirm { value }           = "confirm",      Queue,        optional, Done,             updates;

    Acquire { key, owner, lease_ms }      = "acquire", Lock, required, Grant,    updates;
    Renew { key, owner, token, lease_ms } = "renew",   Lock, optional, Accepted, updates;
    Release { key, owner, token }         = "release", Lock, required, Done,     updates;
}

impl OperationType {
    /// The operation's row in the table.
    pub fn row(self) -> &'static Operation {
        &OPERATIONS[self as usize]
    }
}

impl Kind {
    /// All workloads.
    pub const ALL: [Self; 6] =
        [Self::Register, Self::Counter, Self::Transactions, Self::Log, Self::Queue, Self::Lock];

    /// The name in declarations and scenarios.
    pub fn name(self) -> String {
        serde_json::json!(self).as_str().expect("a variant without fields is its name").to_owned()
    }

    /// The workload's rows in the table.
    pub fn operations(self) -> impl Iterator<Item = &'static Operation> {
        OPERATIONS.iter().filter(move |operation| operation.workload == self)
    }
}
