//! The columns of the table of workloads. Each workload fills in its row in the file of its checker.

use super::promises::{Promises, Workload};
use super::rule::Rule;

/// What other code needs to know about a workload.
#[derive(Debug)]
pub struct WorkloadRow {
    /// The name in files and on the command line.
    pub name: &'static str,
    /// The operations that clients send to a server.
    pub operations: &'static [Operation],
    /// The promises that a user can weaken, each under the name of its option.
    pub options: &'static [(&'static str, Promise)],
    /// What reports call the read that every node must answer. `None` if no read proves that a node works, as with a
    /// subscription, which may get nothing.
    pub read_name: Option<&'static str>,
    /// What reports call the update that every node must answer.
    pub update_name: &'static str,
    /// Whether a client holds on to something, so that an operation can continue an earlier one, as `confirm` does.
    pub has_sessions: bool,
    /// Whether the server delivers entries to waiting clients, who may get nothing or may already have them.
    pub delivers: bool,
    /// Whether the workload stores data under keys.
    pub has_keys: bool,
    /// Whether its values can be made long, so that a server's state grows.
    pub has_long_values: bool,
    /// The rule that the final reads of a run test.
    pub rule_of_final_reads: Rule,
    /// Whether only the operations after a [`Settle`](super::Command::Settle) can show that an update is lost.
    pub needs_settle: fn(&Promises) -> bool,
}

/// Selects one field of the promises.
pub type Promise = fn(&mut Promises) -> &mut bool;

/// An operation that clients send to a server.
#[derive(Clone, Copy, Debug)]
pub struct Operation {
    pub(super) operation_type: OperationType,
    /// The `type` of its commands.
    pub name: &'static str,
    /// The workload to which it belongs.
    pub workload: Workload,
    /// Whether a server may lack it.
    pub is_optional: bool,
    /// The fields of its commands, besides `type`.
    pub fields: &'static [&'static str],
    /// What a server answers.
    pub answer: AnswerKind,
    /// Whether none of its commands changes data.
    pub only_reads: bool,
}

/// The `type` of a command. The variants are in the order of the table.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "json", derive(serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum OperationType {
    Read,
    Write,
    Delete,
    Cas,
    Add,
    ReadCounter,
    Transaction,
    Append,
    Tombstone,
    Subscribe,
    Receive,
    Put,
    Take,
    Confirm,
    Acquire,
    Renew,
    Release,
}

/// The kind of answer that an operation returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnswerKind {
    /// The content is ignored, and only the arrival of the answer counts.
    Done,
    /// A value, or none.
    Value,
    /// Whether a compare-and-set found the expected value.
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
    /// Whether the server still accepts the client as the lock's holder.
    Accepted,
}

impl Workload {
    /// An operation of this workload that may change data, and that every server must support.
    pub(super) const fn update(
        self,
        operation_type: OperationType,
        name: &'static str,
        fields: &'static [&'static str],
        answer: AnswerKind,
    ) -> Operation {
        Operation {
            operation_type,
            name,
            workload: self,
            is_optional: false,
            fields,
            answer,
            only_reads: false,
        }
    }

    /// Like `update`, for an operation that never changes data.
    pub(super) const fn read(
        self,
        operation_type: OperationType,
        name: &'static str,
        fields: &'static [&'static str],
        answer: AnswerKind,
    ) -> Operation {
        Operation { only_reads: true, ..self.update(operation_type, name, fields, answer) }
    }
}

impl Operation {
    pub(super) const fn optional(self) -> Self {
        Self { is_optional: true, ..self }
    }
}
