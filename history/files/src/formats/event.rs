//! What the readers of all formats return: the start or the end of an operation.

use super::mistake::Mistake;
use super::parsed_value::Data;
use super::rounding::Timestamp;
use seaworthy_history::internal::integer;
use std::borrow::Cow;

/// The start or the end of an operation, as it is recorded.
#[derive(Clone, Debug, PartialEq)]
pub struct Event<'a> {
    /// The client.
    pub process: Process<'a>,
    /// Whether the operation starts, or how it ends.
    pub kind: EventKind,
    /// What the client asks for.
    pub function: Function,
    /// The object on which the operation works, if it is recorded apart from the value.
    pub key: Option<Data<'a>>,
    /// The argument at the start, and the answer at the end; `None` if it is not recorded.
    pub value: Option<Data<'a>>,
    /// Whether a read of nil stands for an answer that is not known, as in the files of Knossos.
    pub is_nil_unknown: bool,
    /// Whether `value` is what a write, a delete or a failed compare-and-set found in its register.
    pub is_previous_value: bool,
    /// When the event happened. If there are no times, the order of the events is used instead.
    pub time: Option<u64>,
    /// The time as it is written, with its precision.
    pub(super) timestamp: Option<Timestamp>,
    /// See [`Operation::position`](seaworthy_history::Operation::position).
    pub position: Option<u64>,
    /// Where each of these fields appears in the event's text.
    pub places: Places,
}

impl Event<'_> {
    /// An event for a reader to fill in. Its nil may be unknown until the record or the conventions rule that out.
    #[inline(always)]
    pub(super) fn blank() -> Self {
        Self {
            process: Process::Number(0),
            kind: EventKind::Invoke,
            function: Function::Read,
            key: None,
            value: None,
            is_nil_unknown: true,
            is_previous_value: false,
            time: None,
            timestamp: None,
            position: None,
            places: Places::default(),
        }
    }

    pub(super) fn set_time(&mut self, timestamp: Option<Timestamp>) {
        self.time = timestamp.map(|timestamp| timestamp.time);
        self.timestamp = timestamp;
    }
}

/// The positions of the parts of an event, in bytes from its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(missing_docs, reason = "they are the fields of an event")]
pub struct Places {
    pub process: u32,
    pub kind: u32,
    pub function: u32,
    pub key: u32,
    pub value: u32,
    pub time: u32,
}

/// The name of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Process<'a> {
    /// A number.
    Number(u64),
    /// A text.
    Name(Cow<'a, str>),
}

impl<'a> Process<'a> {
    #[inline(always)]
    pub(super) fn parse(name: Cow<'a, str>) -> Self {
        match integer(&name).map(u64::try_from) {
            Some(Ok(number)) => Self::Number(number),
            _ => Self::Name(name),
        }
    }

    /// Whether this is Jepsen's nemesis, the part of a test that injects faults. Its events are not
    /// operations.
    #[inline]
    pub(super) fn is_nemesis(&self) -> bool {
        const NEMESIS: &str = "nemesis";
        let Self::Name(name) = self else { return false };
        name.get(..NEMESIS.len()).is_some_and(|start| start.eq_ignore_ascii_case(NEMESIS))
    }
}

/// The type of an event, with the names that Jepsen uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// `invoke`: the operation starts.
    Invoke,
    /// `ok`: the operation took effect.
    Ok,
    /// `fail`: the operation didn't take effect, and never will.
    Fail,
    /// `info`: the operation may take effect later, or never.
    Info,
}

impl EventKind {
    /// Reads the type of an event at this position.
    #[inline(always)]
    pub(super) fn parse(name: &str, at: u32) -> Result<Self, Mistake> {
        Self::of_name(name).ok_or_else(|| unknown_kind(name, at))
    }

    /// The type with this name in any letter case.
    pub(super) fn of_name(name: &str) -> Option<Self> {
        let name = name.strip_prefix(':').unwrap_or(name);
        let names = [
            ("invoke", Self::Invoke),
            ("ok", Self::Ok),
            ("fail", Self::Fail),
            ("info", Self::Info),
            ("call", Self::Invoke),
            ("return", Self::Ok),
            ("timeout", Self::Info),
            ("unknown", Self::Info),
        ];
        names.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, kind)| kind)
    }

    /// The name that Jepsen uses.
    pub fn name(self) -> &'static str {
        match self {
            Self::Invoke => "invoke",
            Self::Ok => "ok",
            Self::Fail => "fail",
            Self::Info => "info",
        }
    }

    pub(super) fn is_end(self) -> bool {
        self != Self::Invoke
    }

    /// Whether the event ends an operation without an answer.
    pub(super) fn is_without_answer(self) -> bool {
        matches!(self, Self::Fail | Self::Info)
    }

    /// If `bytes` start with the name of a type, returns that type and the name's length.
    #[inline(always)]
    pub(super) fn leading(bytes: &[u8]) -> Option<(Self, usize)> {
        let named = |name: &str, kind| bytes.starts_with(name.as_bytes()).then_some((kind, name.len()));
        named("invoke", Self::Invoke)
            .or_else(|| named("ok", Self::Ok))
            .or_else(|| named("fail", Self::Fail))
            .or_else(|| named("info", Self::Info))
    }
}

macro_rules! functions {
    ($($(#[doc = $doc:literal])* $function:ident = $($name:literal)|+;)+) => {
        /// What a client asks for. Each has several names in recorded histories.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Function {
            $($(#[doc = $doc])* $function,)+
        }

        impl Function {
            /// All names, the usual one of each function first.
            pub const NAMES: &[&[&str]] = &[$(&[$($name),+]),+];

            /// If the first word of `bytes` names a function, returns that function and the name's length.
            #[inline(always)]
            pub(super) fn leading(bytes: &[u8]) -> Option<(Self, usize)> {
                $($(if let Some([next, ..]) = bytes.strip_prefix($name.as_bytes()) && !next.is_ascii_lowercase() {
                    return Some((Self::$function, $name.len()));
                })+)+
                None
            }

            /// The function with this name in any letter case.
            pub fn of_name(name: &str) -> Option<Self> {
                match name {
                    $($($name)|+ => Some(Self::$function),)+
                    _ if name.bytes().any(|byte| byte.is_ascii_uppercase()) => Self::of_name(&name.to_ascii_lowercase()),
                    _ => None,
                }
            }
        }
    };
}

functions! {
    /// Return the value, or all members.
    Read = "read" | "get" | "r";
    /// Replace the value.
    Write = "write" | "put" | "set" | "w";
    /// Compare and set.
    CompareAndSet = "cas" | "compare-and-set";
    /// Add a text to the end of the value.
    Append = "append";
    /// Remove the value.
    Delete = "delete" | "del";
    /// Take a lock.
    Acquire = "acquire" | "lock";
    /// Free a lock.
    Release = "release" | "unlock";
    /// Add a member to a set, or a number to a counter.
    Add = "add";
    /// Remove a member from a set.
    Remove = "remove";
    /// Return whether a set has a member.
    Contains = "contains";
    /// Give a field of a hash a value.
    HashSet = "hset";
    /// Return the value of a field.
    HashGet = "hget";
    /// Remove a field.
    HashDelete = "hdel";
    /// Return all fields with their values.
    HashGetAll = "hgetall";
    /// Add an element to the end of a queue.
    Enqueue = "enqueue";
    /// Take the first element of a queue.
    Dequeue = "dequeue";
    /// Read and write several keys at once.
    Transaction = "txn";
    /// A command of Seaworthy's own store, as text.
    Command = "command";
}

impl Function {
    /// Whether the function's answer can be yes or no.
    pub(super) fn answers_with_flag(self) -> bool {
        use Function::{Acquire, Add, CompareAndSet, Contains, Release, Remove};
        matches!(self, CompareAndSet | Acquire | Release | Add | Remove | Contains)
    }
}

#[cold]
pub(super) fn unknown_kind(name: &str, at: u32) -> Mistake {
    let help = "a type is `invoke`, `ok`, `fail` (no effect) or `info` (outcome unknown); --outcome TYPE=WORD explains \
                another word";
    let is_prefix = ["invoke", "ok", "fail", "info"].iter().any(|known| known.starts_with(name));
    Mistake::new(at, "unknown type of an event", help).maybe_truncated_if(is_prefix)
}

#[cold]
pub(super) fn unknown_function(name: &str, at: u32) -> Mistake {
    let is_prefix = Function::NAMES.iter().copied().flatten().any(|known| known.starts_with(name));
    let help = "these workloads are: register (read, write, cas, append, delete), lock (acquire, release), set (add, \
                remove, contains, read), counter (add, read), hash (hset, hget, hdel, hgetall), queue (enqueue, \
                dequeue), transactions and list-append (txn); --operation NAME=WORD explains another name";
    Mistake::new(at, "unknown operation: its workload is not supported", help).maybe_truncated_if(is_prefix)
}

/// Parses an operation's position. `at` is where the word is in the event.
#[inline(always)]
pub(super) fn parse_position(word: &str, at: u32) -> Result<Option<u64>, Mistake> {
    if matches!(word, "" | "nil" | "null") {
        return Ok(None);
    }
    let help = "write a whole number of 0 or more, or nothing";
    word.parse().map(Some).map_err(|_| Mistake::new(at, "this is not a revision or position", help))
}

/// A callback that receives the events of a file, one after another.
pub(crate) type Visit<'v> = dyn FnMut(&mut Event<'_>) -> Result<(), Mistake> + 'v;

impl Data<'_> {
    /// Splits a transaction's access, such as `[:w x 1]`, into its function, key and value. A read may lack
    /// its value.
    pub(crate) fn to_access(&self) -> Option<(Function, &Self, &Self)> {
        let Self::List(parts) = self else { return None };
        let [Self::Text(function), key, rest @ ..] = parts.as_slice() else { return None };
        let function = Function::of_name(function.trim_start_matches(':'))?;
        let value = match rest {
            [value] => value,
            [] if function == Function::Read => &Data::Nil,
            _ => return None,
        };
        matches!(function, Function::Read | Function::Write | Function::Append)
            .then_some((function, key, value))
    }
}
