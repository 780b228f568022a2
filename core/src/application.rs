//! The trait of the state that a cluster replicates.

use crate::encoding::{Encoding, StateEncoding};
use core::fmt::Debug;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// A deterministic state machine. [`Raft`](crate::raft::Raft) replicates it, takes its snapshots, and runs each request
/// of a client once. The [key-value store](crate::kv::Store) is one.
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
/// A new cluster starts with the `Default` state. Serde provides the [encodings](crate::encoding).
///
/// # Large states
/// The derives suit a state of up to some ten kilobytes, because all of it is hashed after each command. For more:
///
/// 1. Override [`state_hash`](Self::state_hash) with a hash that `apply` updates.
/// 2. Make `clone` cheap, as that of a [`CopyOnWriteMap`](crate::copy_on_write_map::CopyOnWriteMap) is. A step freezes
///    the state for a snapshot by cloning it.
/// 3. Implement [`StateEncoding`] instead of deriving `Serialize`, so that the bytes are never in memory as a whole.
pub trait Application: Clone + Default + StateEncoding + Send + Sync + 'static {
    /// An operation that a client asks for.
    type Command: Clone + Debug + Encoding + Send + Sync + 'static;
    /// The result of a command. An error is an answer, too.
    type Answer: Clone + Debug + Encoding + Send + Sync + 'static;

    /// Runs a command. Every node does so, and must get the same answer and state: use no clock, no random numbers and
    /// no order of a hash map. It must not panic, since a committed command would stop all nodes at every start.
    fn apply(&mut self, command: &Self::Command) -> Self::Answer;

    /// Answers a command that changes nothing, so that it needs no log entry; `None` for other commands. Whether it is
    /// `None` must depend on the command alone.
    fn read(&self, _command: &Self::Command) -> Option<Self::Answer> {
        None
    }

    /// Whether [`read`](Self::read) answers the command. Override this only to make it faster.
    fn is_read(command: &Self::Command) -> bool {
        Self::default().read(command).is_some()
    }

    /// A hint that these commands are probably applied next, only for speed. A large state can load their data into the
    /// processor's cache together, which is faster than one after the other. The default does nothing.
    fn prefetch(&self, _commands: impl Iterator<Item = Self::Command>) {}

    /// A hash of the state, by which replicas are compared. It is called after each command.
    fn state_hash(&self) -> u64 {
        self.encode_in_pieces().fold(0, |hash, piece| xxh3_64_with_seed(&piece, hash))
    }
}
