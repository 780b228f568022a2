//! The protocol's basic types, such as ids, log positions and instants. They are all plain integers.

pub use crate::byte_string::Bytes;
use core::fmt;
use core::num::NonZeroU64;
use core::ops::{Add, Sub};
use core::time::Duration;

/// A node's id, starting at 1. A server that has lost its disk must rejoin under a new id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct NodeId(NonZeroU64);

impl NodeId {
    /// The id `number`, or `None` if `number` is 0.
    pub const fn try_new(number: u64) -> Option<Self> {
        match NonZeroU64::new(number) {
            Some(number) => Some(Self(number)),
            None => None,
        }
    }

    /// The id `number`.
    ///
    /// # Panics
    /// If `number` is 0.
    #[inline]
    pub const fn new(number: u64) -> Self {
        Self::try_new(number).expect("node numbers start at 1")
    }

    /// The number of the id, at least 1.
    #[inline]
    pub const fn get(self) -> u64 {
        self.0.get()
    }
}

impl From<NodeId> for u64 {
    fn from(node: NodeId) -> Self {
        node.get()
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

macro_rules! counter {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
        #[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
        pub struct $name(pub u64);

        impl $name {
            /// The value before the first.
            pub const ZERO: Self = Self(0);

            /// The next value.
            #[must_use]
            pub const fn next(self) -> Self {
                Self(self.0 + 1)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

counter! {
    /// A term: Raft's logical clock (Raft §5.1). 0 before the first election.
    Term
}
counter! {
    /// A position in the log, from 1 (Raft §5.3). 0 stands for the empty log.
    LogIndex
}
counter! {
    /// A position in a node's single ordered write queue, from 1. A message that waits for write 0 waits for none.
    WriteSeq
}
counter! {
    /// The caller's own handle for a proposal or a read. The core returns it and never interprets it.
    Token
}
counter! {
    /// A leader's contact round: it numbers the messages whose answers confirm reads. Comparable only within one
    /// (leader, term).
    Round
}
counter! {
    /// The id of a client session: the log index of the entry that registered it (thesis §6.3). 0 stands for no
    /// session.
    SessionId
}

impl LogIndex {
    /// The previous index; 0 stays 0.
    #[must_use]
    #[inline]
    pub const fn previous(self) -> Self {
        Self(self.0.saturating_sub(1))
    }
}

/// The identity of an entry. The derived order, term first, *is* the up-to-date comparison of elections (Raft §5.4.1):
/// `candidate_last >= my_last`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct EntryId {
    /// The term of the leader that created the entry.
    pub term: Term,
    /// The position of the entry in the log.
    pub index: LogIndex,
}

impl EntryId {
    /// The position before the first entry. Every log contains it.
    pub const ZERO: Self = Self { term: Term::ZERO, index: LogIndex::ZERO };

    /// The entry `index` of `term`.
    pub const fn new(term: u64, index: u64) -> Self {
        Self { term: Term(term), index: LogIndex(index) }
    }
}

impl fmt::Display for EntryId {
    /// `7@2`: index 7 of term 2.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.index, self.term)
    }
}

impl fmt::Debug for EntryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A point on a node's own monotonic clock, in nanoseconds since an arbitrary start.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Instant(pub u64);

impl Instant {
    /// Later than any point that a run reaches.
    pub const NEVER: Self = Self(u64::MAX);

    /// The time from `earlier` to this point; zero if this point is not later.
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    #[inline]
    fn add(self, span: Duration) -> Self {
        Self(self.0.saturating_add(u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)))
    }
}

impl Sub<Duration> for Instant {
    type Output = Self;

    fn sub(self, span: Duration) -> Self {
        Self(self.0.saturating_sub(u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)))
    }
}

impl fmt::Debug for Instant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", Duration::from_nanos(self.0))
    }
}
