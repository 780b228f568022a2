//! The commands and answers of the workloads, and how they read in a sentence.

use super::promises::Workload;
use crate::Value;
use crate::models::ListAccess;
use crate::safe_text::shortened;
use std::fmt;
use std::time::Duration;

/// The maximum number of characters of a key or a value in a sentence.
const VALUE_MAX: usize = 32;

/// The maximum number of list items in a sentence, including the ellipsis.
const ITEMS_MAX: usize = 8;

/// A shortened list shows this many items before the ellipsis, and `LAST_ITEMS` after it.
const FIRST_ITEMS: usize = 2;
const LAST_ITEMS: usize = ITEMS_MAX - FIRST_ITEMS - 1;

/// What a client asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Command {
    /// Return the value of a register, as [`Answer::Value`].
    Read {
        /// The register.
        key: Value,
    },
    /// Replace the value of a register.
    Write {
        /// The register.
        key: Value,
        /// The new value.
        value: Value,
    },
    /// Remove the value of a register.
    Delete {
        /// The register.
        key: Value,
    },
    /// Compare and set. The answer is [`Answer::Swapped`].
    Cas {
        /// The register.
        key: Value,
        /// The value that the register must have, or nil if it must have none.
        from: Value,
        /// The new value.
        to: Value,
    },
    /// Add to a counter, which starts at 0.
    Add {
        /// The counter.
        key: Value,
        /// The amount to add, which may be negative.
        amount: i64,
    },
    /// Return the [`Answer::Sum`] of a counter.
    ReadCounter {
        /// The counter.
        key: Value,
    },
    /// Append to lists and read them, all at once. The answer is [`Answer::Lists`].
    Transaction(Vec<ListAccess>),
    /// Add an entry to the log. The answer is [`Answer::Position`].
    Append {
        /// The value of the entry.
        value: Value,
    },
    /// Add an entry without a value to the log, or none. The answer is [`Answer::Position`].
    Tombstone,
    /// Replace the subscription of the process. The answer is [`Answer::Entries`].
    Subscribe,
    /// Return the next [`Answer::Entries`] of the subscription of the process.
    Receive,
    /// Add a message to the queue.
    Put {
        /// The message.
        value: Value,
    },
    /// Return a message of the queue, as [`Answer::Value`].
    Take,
    /// Remove a message that was taken.
    Confirm {
        /// The message, or `None` for the one that the process took last.
        value: Option<Value>,
    },
    /// Not a request, but a declaration that the system has had time to settle. Every later read must reflect
    /// everything acknowledged before this point, regardless of the promises.
    Settle,
    /// Take a lock if it is free. The answer is [`Answer::Token`], [`Answer::Accepted`] or [`Answer::Lease`].
    Acquire {
        /// The lock.
        key: Value,
        /// The time after which the lock is free again, unless the lease is renewed.
        lease: Duration,
    },
    /// Restart the lease, if the process has held the lock since its last grant. The answer is [`Answer::Accepted`] or
    /// [`Answer::Lease`].
    Renew {
        /// The lock.
        key: Value,
        /// The new lease duration, or `None` to keep the previous one.
        lease: Option<Duration>,
    },
    /// Free a lock, if the process has held it since its last grant.
    Release {
        /// The lock.
        key: Value,
    },
    /// Access the resource that a lock protects, with the last grant of the process. The answer is [`Answer::Accepted`].
    Use {
        /// The lock.
        key: Value,
    },
}

/// What a client gets back.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Answer {
    /// The command was carried out.
    Done,
    /// The value of a register, or a message; nil if there is none.
    Value(Value),
    /// Whether a compare-and-set found the expected value, and replaced it.
    Swapped(bool),
    /// The sum of a counter.
    Sum(i64),
    /// One list for each read of a transaction.
    Lists(Vec<Vec<Value>>),
    /// The position of the new entry, or `None` if a tombstone didn't add one.
    Position(Option<u64>),
    /// What a subscription has received since its last answer.
    Entries {
        /// In the answer to [`Command::Subscribe`]: the first position that it asks for.
        from: Option<u64>,
        /// Positions and values. A tombstone has the value nil.
        entries: Vec<(u64, Value)>,
        /// The lowest position that is left, if the subscription has ended because the log was trimmed.
        trimmed: Option<u64>,
        /// Whether the subscription ended for any other reason.
        has_ended: bool,
    },
    /// A lock was granted with this fencing token.
    Token(u64),
    /// Whether a lock was granted without a token, a lease was renewed, or a resource was used.
    Accepted(bool),
    /// A lock was granted or renewed, and the client reports how long it will rely on the lease.
    Lease {
        /// The fencing token of a grant.
        token: Option<u64>,
        /// The remaining lease time, counted from this answer. Zero or negative if the lease has already expired.
        valid_ms: i64,
    },
}

impl Command {
    /// Returns the command's workload, or `None` for [`Command::Settle`], which applies to all of them.
    pub fn workload(&self) -> Option<Workload> {
        Some(match self {
            Self::Read { .. } | Self::Write { .. } | Self::Delete { .. } | Self::Cas { .. } => {
                Workload::Register
            }
            Self::Add { .. } | Self::ReadCounter { .. } => Workload::Counter,
            Self::Transaction(_) => Workload::Transactions,
            Self::Append { .. } | Self::Tombstone | Self::Subscribe | Self::Receive => Workload::Log,
            Self::Put { .. } | Self::Take | Self::Confirm { .. } => Workload::Queue,
            Self::Acquire { .. } | Self::Renew { .. } | Self::Release { .. } | Self::Use { .. } => {
                Workload::Lock
            }
            Self::Settle => return None,
        })
    }

    /// The register, counter or lock that the command uses. This is nil for other commands.
    #[doc(hidden)]
    pub fn key(&self) -> &Value {
        match self {
            Self::Read { key }
            | Self::Write { key, .. }
            | Self::Delete { key }
            | Self::Cas { key, .. }
            | Self::Add { key, .. }
            | Self::ReadCounter { key }
            | Self::Acquire { key, .. }
            | Self::Renew { key, .. }
            | Self::Release { key }
            | Self::Use { key } => key,
            _ => &Value::Nil,
        }
    }
}

impl fmt::Display for Command {
    /// Writes text such as `write b 7`. Long values are shortened.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let with_key = |name: &str, key: &Value| match key {
            Value::Nil => name.to_owned(),
            key => format!("{name} {}", shown(key)),
        };
        match self {
            Self::Read { key } => f.write_str(&with_key("read", key)),
            Self::Write { key, value } => write!(f, "{} {}", with_key("write", key), shown(value)),
            Self::Delete { key } => f.write_str(&with_key("delete", key)),
            Self::Cas { key, from, to } => {
                write!(f, "{} {} {}", with_key("cas", key), shown(from), shown(to))
            }
            Self::Add { key, amount } => write!(f, "{} {amount}", with_key("add", key)),
            Self::ReadCounter { key } => f.write_str(&with_key("read_counter", key)),
            Self::Transaction(accesses) if accesses.is_empty() => f.write_str("transaction"),
            Self::Transaction(accesses) => f.write_str(&joined(accesses, ", ", |access| match access {
                ListAccess::Read(list) => with_key("read", list),
                ListAccess::Append(list, element) => {
                    format!("{} {}", with_key("append", list), shown(element))
                }
            })),
            Self::Append { value } => write!(f, "append {}", shown(value)),
            Self::Tombstone => f.write_str("tombstone"),
            Self::Subscribe => f.write_str("subscribe"),
            Self::Receive => f.write_str("receive"),
            Self::Put { value } => write!(f, "put {}", shown(value)),
            Self::Take => f.write_str("take"),
            Self::Confirm { value: None } => f.write_str("confirm"),
            Self::Confirm { value: Some(value) } => write!(f, "confirm {}", shown(value)),
            Self::Settle => f.write_str("settle"),
            Self::Acquire { key, .. } => f.write_str(&with_key("acquire", key)),
            Self::Renew { key, .. } => f.write_str(&with_key("renew", key)),
            Self::Release { key } => f.write_str(&with_key("release", key)),
            Self::Use { key } => f.write_str(&with_key("use", key)),
        }
    }
}

impl fmt::Display for Answer {
    /// Long values and lists are shortened.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Done => f.write_str("ok"),
            Self::Value(value) => f.write_str(&shown(value)),
            Self::Swapped(is_true) | Self::Accepted(is_true) => is_true.fmt(f),
            Self::Token(token) => write!(f, "token {token}"),
            Self::Lease { token: Some(token), valid_ms } => {
                write!(f, "token {token}, valid for {valid_ms} ms")
            }
            Self::Lease { token: None, valid_ms } => write!(f, "valid for {valid_ms} ms"),
            Self::Sum(sum) => sum.fmt(f),
            Self::Lists(lists) if lists.is_empty() => f.write_str("ok"),
            Self::Lists(lists) => f.write_str(&joined(lists, ", ", |list| shown_list(list))),
            Self::Position(Some(position)) => write!(f, "position {position}"),
            Self::Position(None) => f.write_str("no entry"),
            Self::Entries { from, entries, trimmed, has_ended } => {
                if let Some(from) = from {
                    write!(f, "from {from}: ")?;
                }
                let entry = |(position, value): &(u64, Value)| format!("{} at {position}", shown(value));
                write!(f, "[{}]", joined(entries, ", ", entry))?;
                if let Some(lowest) = trimmed {
                    write!(f, ", trimmed below {lowest}")?;
                }
                f.write_str(if *has_ended { ", ended" } else { "" })
            }
        }
    }
}

/// Formats a key or a value for a sentence. A text is quoted, unless it is one word that can't be mistaken
/// for a number or nil.
pub(super) fn shown(value: &Value) -> String {
    let Value::Text(text) = value else { return value.to_string() };
    let is_word = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        && !text.bytes().all(|byte| byte.is_ascii_digit())
        && &**text != "nil";
    let whole = if is_word { (**text).to_owned() } else { value.to_string() };
    match shortened(&whole, VALUE_MAX) {
        short if short == whole => whole,
        short => format!("{short} ({} bytes)", text.len()),
    }
}

/// Formats the elements of a list for a sentence.
pub(super) fn shown_list(elements: &[Value]) -> String {
    format!("[{}]", joined(elements, " ", shown))
}

/// Joins the items, and omits the middle ones if there are too many.
fn joined<T>(items: &[T], separator: &str, show: impl Fn(&T) -> String) -> String {
    let texts = |items: &[T]| items.iter().map(&show).collect::<Vec<_>>().join(separator);
    if items.len() <= ITEMS_MAX {
        return texts(items);
    }
    [texts(&items[..FIRST_ITEMS]), "…".to_owned(), texts(&items[items.len() - LAST_ITEMS..])].join(separator)
}
