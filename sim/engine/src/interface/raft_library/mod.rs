//! Runs a Raft library as a [`Replica`](crate::interface::replica::Replica), with a key-value service on top of it.

mod event;
mod io;
mod node;
mod clients;
mod storage;
mod ticks;

pub use event::{Event, State};
pub use io::Io;
pub use ticks::Ticks;

use crate::base::declarations::capabilities::Capabilities;
use crate::base::declarations::design::Design;
use crate::interface::replica::{Boot, RaftMessage};
use io::Surroundings;
use seaworthy_core::types::{NodeId, Term};
use std::fmt::{self, Debug};

/// One node of a Raft implementation that does no I/O of its own.
///
/// You pass each [`Event`] to your library, and carry out the library's outputs through [`Io`]. Seaworthy supplies the
/// key-value store, the clients, the ticks and the disk, and checks all of Raft's properties after every step. To run
/// your library, name it as [`RaftNode<YourLibrary>`](RaftNode). See `docs/your-raft.md` for a guide.
///
/// # What Seaworthy does for you
/// - It reconstructs each node's log from its writes, and can't see the entries in memory. If your library changes an entry
///   without writing it, reports show the old entry, and say that the new one was never written.
/// - It answers a write when the entry is applied, and tells the client if the leader is deposed first.
/// - It refuses a read that is meant for the leader but arrives at another node, or that isn't confirmed within an election
///   timeout. Declare [`Design::answers_every_request`], but not [`Design::no_early_reads`], to decide on every read yourself.
/// - It delivers the ticks that a node missed during a pause or a slow write before the node's next event. Fewer ticks per
///   heartbeat make runs faster, but leave fewer values for the election timeouts.
/// - It warns you if your nodes ignore every [`Event::Campaign`], because scenarios choose their leaders with it.
/// - It starts a node that joins later with an empty log and the founders' configuration.
pub trait RaftLibrary: Sized + 'static {
    /// The system's name, such as `raft-rs 0.7`. It is stored in saved runs.
    const SYSTEM: &'static str;
    /// The features that scenarios may use. Start from [`Capabilities::raft`].
    const CAPABILITIES: Capabilities;
    /// How many times per heartbeat interval the library receives [`Event::Tick`]. Leave this at 0 if the library uses
    /// [deadlines](State::deadline) instead.
    const TICKS_PER_HEARTBEAT: u32 = 0;
    /// The names of the bugs that a scenario can inject. Test for them with [`Boot::has_bug`].
    const BUGS: &'static [&'static str] = &[];
    /// The [marks](Io::mark) that a sweep should report if no run reaches them.
    const MARKS: &'static [&'static str] = &[];
    /// The names of all the library's [fault points](Io::fault_point).
    const FAULT_POINTS: &'static [&'static str] = &[];

    /// A message between nodes. Traces show its `Debug` form.
    type Message: Clone + Debug;

    /// Starts a node from [`Io::disk`], at the start of a run and after every crash. The key-value store has already
    /// loaded the disk's snapshot.
    fn start(boot: &Boot<'_>, io: &mut Io<'_, Self>) -> Self;

    /// Passes one event to the library, and carries out its outputs.
    fn handle(&mut self, event: Event<Self::Message>, io: &mut Io<'_, Self>);

    /// Returns the library's current state. Report its own values, because a correction here would hide a bug.
    fn state(&self) -> State;

    /// Returns the term that a message carries, and the message's counterpart in the Raft paper. The checkers conclude from
    /// this what the message promises, and therefore what must be durable before it is sent. `PreVote` and its reply
    /// promise nothing, so they may carry a term that the sender hasn't entered.
    fn describe(message: &Self::Message) -> (Term, RaftMessage);

    /// Declares how the library differs from the Raft paper.
    fn design() -> Design {
        Design::new()
    }
}

/// The replica that runs the library `L`. Use it wherever Seaworthy asks for a system, as in
/// `Sweep::<RaftNode<MyRaft>>::random()`.
pub struct RaftNode<L> {
    /// Your node, which custom properties can inspect.
    pub library: L,
    surroundings: Surroundings,
    /// What the library reported after its last event.
    state: State,
}

/// A library's message on its way through the network. Traces show only the message.
#[derive(Clone)]
pub struct Envelope<M> {
    from: NodeId,
    message: M,
}

impl<M: Debug> Debug for Envelope<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.message.fmt(f)
    }
}
