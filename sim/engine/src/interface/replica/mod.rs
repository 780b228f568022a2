//! The [`Replica`] trait, which a system under test implements.

mod effects;
mod fault_points;
mod marks;
mod debug_forms;
mod service;
mod no_clients;
mod injected_bug;
mod message_facts;
mod message_name;
mod raft_message;
mod storage_format;
mod replica_type;
mod runtime;
pub mod guarantees;
pub mod disk_content;
pub mod kv_service;

pub use debug_forms::DebugForms;
pub(crate) use effects::EffectCounts;
pub use effects::MarkOrFiring;
pub use effects::{BackgroundWork, Effects, ReplyOf};
pub use fault_points::Firing;
pub(crate) use fault_points::Trigger;
pub(crate) use injected_bug::deviations;
pub use injected_bug::{DirectedScenario, InjectedBug};
pub use message_facts::{MessageFacts, MessageKind};
pub use message_name::MessageName;
pub use no_clients::NoClients;
pub use raft_message::RaftMessage;
pub use replica_type::ReplicaType;
pub use runtime::Runtime;
pub use seaworthy_core::raft::{Input, Instruction};
pub use service::Service;
pub use storage_format::{SparseFile, StorageFormat};

use crate::base::cluster::node_role::{NodeRole, NodeRoles};
use crate::base::cluster::version::Version;
use crate::base::declarations::capabilities::Capabilities;
use crate::base::declarations::design::{DeclaredDesign, Design};
use crate::base::observation::{HardStateFact, LogFacts, SnapshotFact, View};
use guarantees::Guarantees;
use seaworthy_core::Application;
use seaworthy_core::config::Config;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::journal::{Identity, JournalConfig};
use seaworthy_core::membership::Membership;
use seaworthy_core::state_machine::Limits;
use seaworthy_core::types::{Instant, LogIndex, NodeId, Term};
use std::any::Any;
use std::fmt::Debug;
use std::ops::AddAssign;

/// One node of the system under test, written as a synchronous state machine with no clock, randomness or I/O of its
/// own.
///
/// # Required items
/// Provide a name ([`SYSTEM`](Self::SYSTEM)), the four associated types, and four methods:
///
/// | method | purpose |
/// |---|---|
/// | [`boot`](Self::boot) | starts a node from its disk |
/// | [`step`](Self::step) | handles one input |
/// | [`deadline`](Self::deadline) | returns the time of the next timeout |
/// | [`persist`](Self::persist) | applies one write to the disk |
///
/// A node acts on the world through [`Effects`]. Writes become durable in order, and a message is sent only once the
/// write that it depends on is durable. All other effects can be delayed, reordered, or lost in a crash.
///
/// # Optional items
/// | to | implement |
/// |---|---|
/// | declare what the system assumes and promises | [`CAPABILITIES`](Self::CAPABILITIES), [`guarantees`](Self::guarantees) |
/// | declare flexible quorums, fixed timeouts, blocking syncs and so on | [`design`](Self::design) |
/// | give nodes different jobs, such as proxy and storage | [`ROLES`](Self::ROLES) |
/// | expose the replicated state to checkers and properties | [`service`](Self::service) or [`application`](Self::application) |
/// | show your own state in reports | [`DEBUG_FORMS`](Self::DEBUG_FORMS) and [`state_text`](Self::state_text), or [`write_text`](Self::write_text) and [`durable_text`](Self::durable_text) for types without `Debug` |
/// | count and trigger rare paths | [`MARKS`](Self::MARKS), [`FAULT_POINTS`](Self::FAULT_POINTS) |
/// | inject bugs | [`BUGS`](Self::BUGS) or [`declared_bugs`](Self::declared_bugs) |
/// | let faults target the leader | [`view`](Self::view) |
/// | start with data on the disk | [`founding_disk`](Self::founding_disk) |
/// | simulate CPU time | [`message_work`](Self::message_work), [`write_work`](Self::write_work), [`state_size`](Self::state_size) |
/// | test a file format | [`format`](Self::format) |
/// | use sockets and files, as a server | [`RUNTIME`](Self::RUNTIME), [`design`](Self::design) and the trait `host::Server` |
///
/// # Raft implementations
/// Most Rafts can implement the smaller `RaftLibrary` trait instead. To check Raft's own properties without it, declare [`Shows::RaftState`](crate::base::declarations::capabilities::Shows::RaftState) and
/// implement [`view`](Self::view), [`describe_message`](Self::describe_message),
/// [`describe_write`](Self::describe_write) and [`describe_durable`](Self::describe_durable). If you use leases, also
/// implement [`lease_until`](Self::lease_until). A system that reports only `role` and `term` can still declare
/// [`Design::one_leader_per_term`].
///
/// Such a Raft imports `seaworthy_sim::raft_state::*`, and reports each applied entry in [`Effects::applied`]. Its `view`
/// shows the role, term, vote, commit index, last entry, followers, snapshot and membership, and [`RaftMessage::facts`]
/// describes its messages. Equal entries must have equal hashes, and a no-op must hash to 0. Its
/// [`founding_disk`](Self::founding_disk) holds a snapshot of the empty log that lists the founding members.
///
/// # Wrapping a library
/// - Compute a deadline with `now + duration`, and a `Duration` with `now.since(earlier)`.
/// - If the library's log holds bytes, store `token.0` together with `request.encode().to_vec()`. Read them back with
///   `Token(number)` and `Request::decode`.
/// - If the library stores nothing, use `()` for `Write` and `DurableState`. Its nodes then restart blank, unless you rule
///   out crashes in [`Capabilities::unsupported_faults`].
/// - To recognize a node's first start, write a flag to its disk in `boot`. Another node can't remember this for you,
///   because all nodes can crash at once.
/// - If your wrapper decides when the library sends, wait for a random time before each send. Sending after every input
///   hides the bugs that need several inputs in a row.
///
/// # Instructions from the operator
/// [`Input::Instruct`] is a request from the simulated operator, and arrives only for the features that you declare. For
/// example, `Feature::Snapshots` brings [`Instruction::TakeSnapshot`], and sets `config.snapshot_interval`. Reply with
/// `Outcome::Done` or a refusal.
///
/// Without PreVote or CheckQuorum, a removed node could disrupt the others, so the operator shuts down some of the nodes
/// that it removes. It never adds such a node again, and Seaworthy warns about a scenario that tries to.
///
/// # Elections on demand
/// A scenario chooses the next leader by sending [`Input::Campaign`]. If your node ignores it, Seaworthy moves the node's
/// clock to its deadline and delivers a timeout. It repeats this until the node starts an election, or until the clock has
/// moved by `election_timeout_max`. Seaworthy leaves the clock alone in these cases, so you must handle the input yourself:
///
/// - `unsupported_faults` includes `ClockJump`, as it should if your system's safety depends on clocks.
/// - The scenario enables leases with `cluster.lease_drift`.
/// - Your system declares `Shows::RaftState`.
/// - The node reports `Role::Leader`, or its deadline is more than 20 election timeouts away.
pub trait Replica: Sized + 'static {
    /// The system's name, such as `raft-rs 0.7`. It is stored in saved runs, which can only be replayed by a program
    /// that includes the same system.
    const SYSTEM: &'static str;
    /// What the system exposes to the checkers, assumes about the network, and supports.
    const CAPABILITIES: Capabilities = Capabilities::BASIC;
    /// The names of the bugs that a scenario can inject. Test for them with [`Boot::has_bug`].
    const BUGS: &'static [&'static str] = &[];
    /// The jobs that nodes can have, such as proxy and storage. Empty if all nodes are alike. See [`Boot::role`].
    const ROLES: &'static [NodeRole] = &[];
    /// The [marks](Effects::mark) that a sweep should report if no run reaches them.
    const MARKS: &'static [&'static str] = &[];
    /// The names of all the system's [fault points](Effects::fault_point).
    const FAULT_POINTS: &'static [&'static str] = &[];
    /// Set this to [`DebugForms::ALL`] to show writes and durable state in traces and reports. Both must implement
    /// `Debug`.
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::NONE;
    /// Set this to run each simulation on a new thread, if your nodes keep state in thread-local variables.
    const NEEDS_NEW_THREAD: bool = false;
    /// What runs the nodes. A server sets this to `host::runtime::<Self>()`.
    const RUNTIME: Runtime = Runtime::STATE_MACHINE;

    /// The state machine that the system replicates. [`Store`](seaworthy_core::kv::Store) comes with a workload and a
    /// model. Use [`NoClients`] if the system takes no requests.
    type Application: Application;
    /// A message between replicas. Traces show its `Debug` form.
    type Message: Clone + Debug;
    /// One atomic record for the disk.
    type Write: Clone;
    /// The durable state of a node: the result of applying all its writes in order. The default is a blank disk.
    type DurableState: Clone + Default;

    /// Starts a node from its durable state. This is called at the start of a run, and on every restart.
    ///
    /// ```
    /// # use {seaworthy_core::types::*, seaworthy_engine::interface::replica::*};
    /// # struct Node { id: NodeId, highest: u64 }
    /// # impl Replica for Node {
    /// # const SYSTEM: &str = "example";
    /// # type Application = NoClients; type Message = u64; type Write = u64; type DurableState = u64;
    /// fn boot(boot: &Boot<'_>, _now: Instant, durable: &u64, _effects: &mut Effects<Self>) -> Self {
    ///     Node { id: boot.config.id, highest: *durable }
    /// }
    /// # fn step(&mut self, _: Instant, _: InputOf<Self>, _: &mut Effects<Self>) {}
    /// # fn deadline(&self) -> Instant { Instant::NEVER }
    /// # fn persist(_: &mut u64, _: u64) {}
    /// # }
    /// ```
    fn boot(boot: &Boot<'_>, now: Instant, durable: &Self::DurableState, effects: &mut Effects<Self>)
    -> Self;

    /// Handles one input, and adds the resulting writes, messages and replies to `effects`.
    ///
    /// ```
    /// # use {seaworthy_core::types::*, seaworthy_engine::interface::replica::*};
    /// # struct Node { next: NodeId, highest: u64 }
    /// # impl Replica for Node {
    /// # const SYSTEM: &str = "example";
    /// # type Application = NoClients; type Message = u64; type Write = u64; type DurableState = u64;
    /// fn step(&mut self, _now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
    ///     if let Input::Message(number) = input && self.highest < number {
    ///         self.highest = number;
    ///         effects.write(number);
    ///         effects.send(self.next, number); // Sent once the write is durable.
    ///     }
    /// }
    /// # fn boot(_: &Boot<'_>, _: Instant, _: &u64, _: &mut Effects<Self>) -> Self { Node { next: NodeId::new(2), highest: 0 } }
    /// # fn deadline(&self) -> Instant { Instant::NEVER }
    /// # fn persist(_: &mut u64, _: u64) {}
    /// # }
    /// ```
    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>);

    /// Returns when the node wants its next [`Input::Timeout`], by its own clock, or [`Instant::NEVER`]. Any step may
    /// change the deadline, and a step that handles a timeout must move it forward.
    ///
    /// ```
    /// # use seaworthy_core::types::Instant;
    /// # struct Node { next_heartbeat: Instant, next_election: Instant }
    /// # impl Node {
    /// fn deadline(&self) -> Instant {
    ///     self.next_heartbeat.min(self.next_election)
    /// }
    /// # }
    /// ```
    fn deadline(&self) -> Instant;

    /// Applies one write to the durable state.
    ///
    /// ```
    /// # type Entry = u64;
    /// fn persist(log: &mut Vec<Entry>, entry: Entry) {
    ///     log.push(entry);
    /// }
    /// ```
    fn persist(durable: &mut Self::DurableState, write: Self::Write);

    /// Summarizes the node's state in one line, which traces, reports and the viewer display. This is only called in
    /// recorded runs, after each step. Anything after a blank line, such as a stack, is shown only at the end of the
    /// run. Separate the parts with commas, so that a report can show only the parts that a step changed.
    ///
    /// ```
    /// # struct Node { view: u64, log: Vec<u64> }
    /// # impl Node {
    /// fn state_text(&self) -> Option<String> {
    ///     Some(format!("view {}, {} entries", self.view, self.log.len()))
    /// }
    /// # }
    /// ```
    fn state_text(&self) -> Option<String> {
        None
    }

    /// Formats a write for traces, instead of using its `Debug` form.
    fn write_text(_write: &Self::Write) -> Option<String> {
        None
    }

    /// Formats the durable state for traces, instead of using its `Debug` form. For a Raft, traces show the log
    /// instead.
    fn durable_text(_durable: &Self::DurableState) -> Option<String> {
        None
    }

    /// Returns the bugs that a scenario can inject, which default to the names in [`BUGS`](Self::BUGS). Override this
    /// to give the `bugs` and `list` commands each bug's description, expected properties and scenario.
    fn declared_bugs() -> Vec<InjectedBug> {
        Self::BUGS.iter().copied().map(InjectedBug::named).collect()
    }

    /// Declares what the system promises its clients, and how they send requests. The default is linearizability.
    fn guarantees() -> Guarantees<Self> {
        Guarantees::linearizability()
    }

    /// Declares how the system differs from the Raft paper, and which scenario settings it overrides.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::design::Design;
    /// fn design() -> Design {
    ///     Design::new().blocking_sync().cluster_sizes([3, 5])
    /// }
    /// ```
    fn design() -> Design {
        Design::new()
    }

    /// Returns the node's [`Service`], if it uses one.
    fn service(&self) -> Option<&Service<Self::Application>> {
        None
    }

    /// Returns the node's copy of the application, for custom properties to inspect.
    fn application(&self) -> Option<&Self::Application> {
        Some(self.service()?.machine().application())
    }

    /// Updates the state that the checkers see. On entry, `view` holds the values from the previous step. If the node
    /// has a [`service`](Self::service), `applied` and `state_hash` are already filled in.
    ///
    /// Any system may set `usage`, and also `role` and `term`, which let faults target the leader. If you don't report
    /// roles, the last node to answer a write is treated as the leader.
    ///
    /// ```
    /// # use {seaworthy_core::role::Role, seaworthy_engine::base::observation::View};
    /// # struct Node { is_primary: bool }
    /// # impl Node {
    /// fn view(&self, view: &mut View) {
    ///     view.role = if self.is_primary { Role::Leader } else { Role::Follower };
    /// }
    /// # }
    /// ```
    fn view(&self, _view: &mut View) {}

    /// Returns the initial durable state of a founding member. Other nodes start with a blank disk.
    fn founding_disk(_initial: &InitialState) -> Self::DurableState {
        Self::DurableState::default()
    }

    /// Returns the file format for a new disk that initially holds `durable`. By default there is no format, so the
    /// disk stores whole records and file faults have no effect.
    fn format(
        _identity: Identity,
        _journal_config: JournalConfig,
        _bugs: InjectedBugs,
        _durable: &Self::DurableState,
    ) -> Option<Box<dyn StorageFormat<Self>>> {
        None
    }

    /// Returns when the node's read lease expires, by its own clock. The default means that it has no lease.
    fn lease_until(&self) -> Instant {
        Instant::default()
    }

    /// The work of encoding or decoding a message, for scenarios in which work takes time.
    fn message_work(_message: &Self::Message) -> Work {
        Work::default()
    }

    /// The work of preparing a write, for scenarios in which work takes time.
    fn write_work(_write: &Self::Write) -> Work {
        Work::default()
    }

    /// The bytes that a node decodes when it starts from a durable state, for scenarios in which work takes time.
    fn state_size(_durable: &Self::DurableState) -> u64 {
        0
    }

    /// Describes a message to the network rules, the trace and the checkers. By default, the message's kind is the
    /// first word of its `Debug` form, which is usually the name of its variant.
    fn describe_message(from: NodeId, to: NodeId, message: &Self::Message) -> MessageFacts {
        MessageFacts::named(from, to, format_args!("{message:?}"))
    }

    /// For a system in another process: the text that is shown instead of the `Debug` form of a message.
    #[doc(hidden)]
    fn opaque_message_text(_message: &Self::Message) -> Option<String> {
        None
    }

    /// Describes a write to the checkers. For an append, add the entries to `log`.
    fn describe_write<'a>(_write: &'a Self::Write, _log: &mut LogFacts) -> WriteFacts<'a> {
        WriteFacts::Other
    }

    /// Describes the durable state to the checkers, adding its entries to `log`. A disk without a snapshot counts as
    /// blank, unless it belongs to a founding member that started without one and has never lost its disk.
    fn describe_durable<'a>(
        _durable: &'a Self::DurableState,
        _log: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        (HardStateFact::default(), None)
    }
}

/// The information that a replica receives when it boots.
#[derive(Clone, Debug)]
pub struct Boot<'a> {
    /// The node's id, its random seed and its settings.
    pub config: &'a Config,
    /// The cluster's founding members.
    pub founders: &'a Membership,
    /// The limits of client sessions.
    pub limits: Limits,
    /// The names of the bugs to inject.
    pub injected: &'a [String],
    /// The injected bugs that belong to `seaworthy-core`.
    pub bugs: InjectedBugs,
    /// The connection to the process, for a system in another one.
    pub context: &'a dyn Any,
    pub roles: NodeRoles,
    pub(crate) design: &'a DeclaredDesign,
    /// What a node that has another [`Runtime`] starts with.
    pub attachment: Option<&'a dyn Any>,
    pub version: Version,
}

impl Boot<'_> {
    /// Returns whether the node should run the old version, in a system that declares [`Design::upgrades`]. A node
    /// keeps its disk when it changes version.
    pub fn is_old_version(&self) -> bool {
        self.version == Version::Old
    }

    /// Returns whether the scenario injects the named bug from [`Replica::BUGS`].
    pub fn has_bug(&self, name: &str) -> bool {
        self.injected.iter().any(|injected| injected == name)
    }

    /// Returns the name of the node's role in [`Replica::ROLES`], or an empty string if the system has no roles.
    pub fn role(&self) -> &'static str {
        self.roles.of(self.config.id).name
    }

    /// Returns the founding nodes that have this role, in order of id.
    ///
    /// # Panics
    /// Panics if the role isn't listed in [`Replica::ROLES`].
    pub fn nodes_with_role(&self, name: &str) -> Vec<NodeId> {
        assert!(self.roles.0.iter().any(|role| role.name == name), "{name:?} is none of `Replica::ROLES`");
        self.founders.nodes().filter(|node| self.roles.of(*node).name == name).collect()
    }
}

/// The state that a founding member starts with. A scenario can give it a non-empty log, as in Raft Figure 7.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct InitialState {
    /// The members of the cluster.
    pub membership: Membership,
    /// The limits of client sessions.
    pub limits: Limits,
    /// Term and vote.
    pub hard_state: HardStateFact,
    /// The term of each log entry, starting at index 1. All the entries are no-ops.
    pub log: Vec<Term>,
}

/// An input of the replica `R`. [`Input::WorkFinished`] carries the id of a [`BackgroundWork`].
pub type InputOf<R> = Input<<R as Replica>::Application, <R as Replica>::Message, u64>;

/// The amount of work in a step, which determines how much simulated time it takes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Work {
    /// The number of entries applied.
    pub applied: u64,
    /// The bytes of messages and log entries that were encoded, decoded and hashed.
    pub bytes: u64,
}

impl AddAssign for Work {
    fn add_assign(&mut self, other: Self) {
        self.applied += other.applied;
        self.bytes += other.bytes;
    }
}

/// Describes a write to the checkers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteFacts<'a> {
    /// Term and vote.
    HardState(HardStateFact),
    /// Appends entries, replacing any existing ones from the first entry's index onwards.
    Append,
    /// The log is truncated, without new entries.
    Truncate {
        /// The last entry to keep.
        after: LogIndex,
    },
    /// Anything else, such as a commit index. Checkers ignore it.
    Other,
    /// A snapshot replaces the log up to an index, or all of it.
    Snapshot {
        /// The snapshot.
        snapshot: SnapshotFact<'a>,
        /// The last entry that is removed from the log.
        compacted: LogIndex,
    },
}
