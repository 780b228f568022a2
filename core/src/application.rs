//! The [`Application`] trait, for the state machine that a cluster replicates.

use crate::encoding::{Encoding, StateEncoding};
use core::fmt::Debug;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// A deterministic state machine, such as the [key-value store](crate::kv::Store). [`Raft`](crate::raft::Raft)
/// replicates it, takes its snapshots, and executes each client request once.
///
/// ```
/// use seaworthy_core::Application;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
/// struct Counter(u64);
///
/// #[derive(Clone, Debug, Serialize, Deserialize)]
/// struct Add(u8);
///
/// impl Application for Counter {
///     type Command = Add;
///     type Answer = u64;
///
///     fn apply(&mut self, Add(number): &Add) -> u64 {
///         self.0 = self.0.saturating_add(u64::from(*number));
///         self.0
///     }
/// }
/// ```
///
/// A new cluster starts with the `Default` state, and Serde provides the [encodings](crate::encoding).
///
/// # Large states
/// The derives work well up to a few tens of kilobytes, because the whole state is hashed after every command. For a
/// larger state:
///
/// 1. Override [`state_hash`](Self::state_hash) with a hash that `apply` updates incrementally.
/// 2. Make `clone` cheap, for example by using a [`CopyOnWriteMap`](crate::copy_on_write_map::CopyOnWriteMap), because
///    a step clones the state to take a snapshot.
/// 3. Implement [`StateEncoding`] instead of deriving `Serialize`, so that the encoded state never has to be in memory
///    all at once.
pub trait Application: Clone + Default + StateEncoding + Send + Sync + 'static {
    /// An operation that a client asks for.
    type Command: Clone + Debug + Encoding + Send + Sync + 'static;
    /// The result of a command. Errors are answers too.
    type Answer: Clone + Debug + Encoding + Send + Sync + 'static;

    /// Executes a command. Every node must arrive at the same answer and state, so don't use a clock, random numbers or
    /// hash map order. This must not panic, because a committed command that panics would stop every node each time it
    /// starts.
    fn apply(&mut self, command: &Self::Command) -> Self::Answer;

    /// Answers a read-only command without a log entry, or returns `None` for any other command. Whether the result is
    /// `None` must depend only on the command.
    fn read(&self, _command: &Self::Command) -> Option<Self::Answer> {
        None
    }

    /// Returns whether [`read`](Self::read) answers the command. Override this only as an optimization.
    fn is_read(command: &Self::Command) -> bool {
        Self::default().read(command).is_some()
    }

    /// Hints that these commands will probably be applied next. A large state can use this to load their data into the
    /// CPU cache in one go. The default does nothing.
    fn prefetch(&self, _commands: impl Iterator<Item = Self::Command>) {}

    /// Returns a hash of the state, which is used to compare replicas. This is called after every command.
    fn state_hash(&self) -> u64 {
        self.encode_in_pieces().fold(0, |hash, piece| xxh3_64_with_seed(&piece, hash))
    }
}
