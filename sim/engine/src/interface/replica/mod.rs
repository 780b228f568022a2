//! The trait that a system under test implements. [`crate::systems::builtin::raft_replica`] implements it for `seaworthy-core`.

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
pub mod guarantees;
pub mod disk_content;
pub mod kv_service;

pub use debug_forms::DebugForms;
pub use effects::{BackgroundWork, Effects, ReplyOf};
pub(crate) use effects::{MarkOrFiring, StepFeatures};
pub use fault_points::Firing;
pub(crate) use fault_points::Trigger;
pub(crate) use injected_bug::deviations;
pub use injected_bug::{DirectedScenario, InjectedBug, InjectedBugExt};
pub use message_facts::{MessageFacts, MessageKind, MessageKindExt};
pub use message_name::MessageName;
pub use no_clients::NoClients;
pub use raft_message::RaftMessage;
pub use replica_type::ReplicaType;
pub use seaworthy_core::raft::{Input, Instruction};
pub use service::Service;
#[doc(hidden)]
pub use storage_format::SparseFile;
pub use storage_format::StorageFormat;

use crate::base::capabilities::Capabilities;
use crate::base::design::{DeclaredDesign, Design};
use crate::base::node_role::{NodeRole, NodeRoles};
use crate::base::observation::{HardStateFact, LogFacts, SnapshotFact, View};
use crate::base::version::Version;
use crate::interface::host::{HostEvent, HostStart};
use guarantees::Guarantees;
use seaworthy_core::Application;
use seaworthy_core::config::Config;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::journal::{Identity, JournalConfig};
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::state_machine::{Limits, Request};
use seaworthy_core::types::{Instant, LogIndex, NodeId, Term, Token};
use std::any::Any;
use std::fmt::Debug;
use std::ops::AddAssign;

/// One node of the system under test: a synchronous state machine without clock, randomness or I/O.
///
/// # Required
/// The name [`SYSTEM`](Self::SYSTEM), the four types, and four methods:
///
/// | method | does |
/// |---|---|
/// | [`boot`](Self::boot) | starts a node from its disk |
/// | [`step`](Self::step) | handles one input |
/// | [`deadline`](Self::deadline) | says when the next timeout is due |
/// | [`persist`](Self::persist) | applies one write to the disk |
///
/// The contract of [`Effects`]: writes form one ordered queue. A message leaves only when the write that it names is
/// durable. All other effects may happen in any order, late, or, after a crash, not at all.
///
/// # Optional, for any system
/// | to | implement |
/// |---|---|
/// | say what the system assumes and promises | [`CAPABILITIES`](Self::CAPABILITIES), [`guarantees`](Self::guarantees) |
/// | declare other quorums, fixed timeouts, a blocking sync and the like | [`design`](Self::design) |
/// | give nodes different parts, such as that of a proxy | [`ROLES`](Self::ROLES) |
/// | show the replicated state to checkers and properties | [`service`](Self::service), or else [`application`](Self::application) |
/// | have reports in its own words | [`DEBUG_FORMS`](Self::DEBUG_FORMS) and [`state_text`](Self::state_text); [`write_text`](Self::write_text) and [`durable_text`](Self::durable_text) for types without `Debug` |
/// | have rare paths counted and provoked | [`MARKS`](Self::MARKS), [`FAULT_POINTS`](Self::FAULT_POINTS) |
/// | inject bugs | [`BUGS`](Self::BUGS), or [`declared_bugs`](Self::declared_bugs) |
/// | tell faults which node leads | [`view`](Self::view) |
/// | start from a disk that is not blank | [`founding_disk`](Self::founding_disk) |
/// | let work take time | [`message_work`](Self::message_work), [`write_work`](Self::write_work), [`state_size`](Self::state_size) |
/// | test a file format | [`format`](Self::format) |
/// | use [sockets and files](crate::interface::host) | [`design`](Self::design), [`on_host_events`](Self::on_host_events), [`perform`](Self::perform) |
///
/// # Only for a Raft
/// It gets Raft's properties if it declares [`Shows::RaftState`](crate::base::capabilities::Shows::RaftState) and implements
/// [`view`](Self::view), [`describe_message`](Self::describe_message), [`describe_write`](Self::describe_write) and
/// [`describe_durable`](Self::describe_durable). With leases it also needs [`lease_until`](Self::lease_until).
/// `docs/your-raft.md` is the guide. With only `role` and `term` in its view, a system can declare
/// [`Design::one_leader_per_term`].
pub trait Replica: Sized + 'static {
    /// The name of the system, such as `raft-rs 0.7`. Saved runs carry it: only a program that contains the system can
    /// repeat them.
    const SYSTEM: &'static str;
    /// What the system shows, assumes and supports.
    const CAPABILITIES: Capabilities = Capabilities::BASIC;
    /// The names of the bugs that a scenario can inject: see [`Boot::has_bug`].
    const BUGS: &'static [&'static str] = &[];
    /// The parts that its nodes play, such as proxy and storage; none if all are alike. See [`Boot::role`].
    const ROLES: &'static [NodeRole] = &[];
    /// The names of [`Effects::mark`] that a sweep lists if no run reaches them.
    const MARKS: &'static [&'static str] = &[];
    /// The names of all [`Effects::fault_point`]s.
    const FAULT_POINTS: &'static [&'static str] = &[];
    /// [`DebugForms::ALL`] makes traces and reports show the writes and the durable state, which need `Debug` for it.
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::NONE;
    /// Whether each run needs a new thread, because its nodes keep state in thread-local variables.
    const NEEDS_NEW_THREAD: bool = false;

    /// The state that it replicates. [`Store`](seaworthy_core::kv::Store) has a ready workload and model.
    /// [`NoClients`] declares a system without requests.
    type Application: Application;
    /// A message between replicas. Traces show its `Debug` form.
    type Message: Clone + Debug;
    /// One atomic record for the disk.
    type Write: Clone;
    /// The durable state of a node: the result of applying all its writes in order. The default is a blank disk.
    type DurableState: Clone + Default;

    /// Starts a node from its durable state, at the start of a run and after each crash.
    fn boot(boot: &Boot<'_>, now: Instant, durable: &Self::DurableState, effects: &mut Effects<Self>)
    -> Self;

    /// Handles one input and appends what follows from it to `effects`.
    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>);

    /// The time of the next [`Input::Timeout`] by the node's own clock, or [`Instant::NEVER`]. Every step may change it,
    /// and that input must move it on.
    fn deadline(&self) -> Instant;

    /// Applies one write to the durable state.
    fn persist(durable: &mut Self::DurableState, write: Self::Write);

    /// For a [server](crate::interface::host): handles what has happened on its host since its last step.
    fn on_host_events(&mut self, _now: Instant, _events: Vec<HostEvent>, _effects: &mut Effects<Self>) {
        panic!("a server must implement `Replica::on_host_events`");
    }

    /// For a [server](crate::interface::host), on the host of a client: begins to perform a request at `node`. A later step
    /// [replies](Effects::reply) to `token`.
    fn perform(
        &mut self,
        now: Instant,
        _node: NodeId,
        token: Token,
        request: Request<<Self::Application as Application>::Command>,
        effects: &mut Effects<Self>,
    ) {
        self.step(now, Input::Request { token, request, mode: ReadMode::Leader }, effects);
    }

    /// The state of the node in a line, such as `view 3, primary, 7 entries`. Traces and reports show its changes, and
    /// the viewer shows it at the cursor. It is called after each step of a recorded run, and in no other run.
    /// Further lines after an empty one, such as stacks, are shown only at the end of the run.
    fn state_text(&self) -> Option<String> {
        None
    }

    /// A write as traces show it, instead of its `Debug` form.
    fn write_text(_write: &Self::Write) -> Option<String> {
        None
    }

    /// A durable state as traces show it, instead of its `Debug` form. Not for a Raft, whose log is shown.
    fn durable_text(_durable: &Self::DurableState) -> Option<String> {
        None
    }

    /// The bugs that a scenario can inject. By default those of [`BUGS`](Self::BUGS), by name only. The commands `bugs`
    /// and `list` also use a description, the properties that must find a bug, and a scenario that shows it.
    fn declared_bugs() -> Vec<InjectedBug> {
        Self::BUGS.iter().copied().map(InjectedBug::named).collect()
    }

    /// What the system promises its clients, and how they send their requests. By default linearizability.
    fn guarantees() -> Guarantees<Self> {
        Guarantees::linearizability()
    }

    /// How the system differs from the published Raft, and from what a scenario sets.
    fn design() -> Design {
        Design::new()
    }

    /// The node's [`Service`], if it has one.
    fn service(&self) -> Option<&Service<Self::Application>> {
        None
    }

    /// The node's copy of the application, for custom properties.
    fn application(&self) -> Option<&Self::Application> {
        Some(self.service()?.machine().application())
    }

    /// Updates the state that checkers see; `view` is that of the step before. Every system may set `role` and `term`, by
    /// which faults find the leader, and `usage`. Without roles, the last node that answered a write counts as leader.
    /// With a [`service`](Self::service), `applied` and `state_hash` are set already.
    fn view(&self, _view: &mut View) {}

    /// The durable state with which a founding member starts. Other nodes start with a blank disk.
    fn founding_disk(_initial: &InitialState) -> Self::DurableState {
        Self::DurableState::default()
    }

    /// The file format of a new disk that begins with `durable`. By default there is none: the disk then stores whole
    /// records, and faults of files have no effect.
    fn format(
        _identity: Identity,
        _journal_config: JournalConfig,
        _bugs: InjectedBugs,
        _durable: &Self::DurableState,
    ) -> Option<Box<dyn StorageFormat<Self>>> {
        None
    }

    /// Until when the node may answer reads on a lease, by its own clock. The default means that it has no lease.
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

    /// Describes a message, for network rules, traces and checkers. By default its kind is the first word of its `Debug`
    /// form: the name of its variant.
    fn describe_message(from: NodeId, to: NodeId, message: &Self::Message) -> MessageFacts {
        MessageFacts::named(from, to, format_args!("{message:?}"))
    }

    /// For a system in another process: the text that is shown instead of the `Debug` form of a message.
    #[doc(hidden)]
    fn opaque_message_text(_message: &Self::Message) -> Option<String> {
        None
    }

    /// Describes a write, for checkers. An append puts its entries into `log`.
    fn describe_write<'a>(_write: &'a Self::Write, _log: &mut LogFacts) -> WriteFacts<'a> {
        WriteFacts::Other
    }

    /// Describes a durable state, for checkers. Its log goes into `log`. A disk without a snapshot counts as blank,
    /// unless it is that of a founding member which has had none from the start, and was not lost.
    fn describe_durable<'a>(
        _durable: &'a Self::DurableState,
        _log: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        (HardStateFact::default(), None)
    }
}

/// The parameters of a replica's start.
#[derive(Clone, Debug)]
pub struct Boot<'a> {
    /// The node's id, its random seed and its settings.
    pub config: &'a Config,
    /// The members with which the cluster was founded.
    pub founders: &'a Membership,
    /// The limits of client sessions.
    pub limits: Limits,
    /// The names of the bugs to inject.
    pub injected: &'a [String],
    /// Those among them that are bugs of `seaworthy-core`.
    pub bugs: InjectedBugs,
    /// The connection to the process, for a system in another one.
    #[cfg_attr(not(feature = "process"), expect(dead_code))]
    pub(crate) context: &'a dyn Any,
    pub(crate) roles: NodeRoles,
    pub(crate) design: &'a DeclaredDesign,
    pub(crate) host: Option<&'a HostStart>,
    pub(crate) version: Version,
}

impl Boot<'_> {
    /// The host and the files with which the program of a [server](crate::interface::host) starts; `None` for any other system.
    pub fn host(&self) -> Option<&HostStart> {
        self.host
    }

    /// Whether the node starts as the old version of a system that declares [`Design::upgrades`]. It keeps its disk when it changes
    /// its version.
    pub fn is_old_version(&self) -> bool {
        self.version == Version::Old
    }

    /// Whether the scenario injects this one of [`Replica::BUGS`].
    pub fn has_bug(&self, name: &str) -> bool {
        self.injected.iter().any(|injected| injected == name)
    }

    /// The name of the node's role among [`Replica::ROLES`]; empty in a system without roles.
    pub fn role(&self) -> &'static str {
        self.roles.of(self.config.id).name
    }

    /// The nodes that have this role, ascending.
    ///
    /// # Panics
    /// If it is none of [`Replica::ROLES`].
    pub fn nodes_with_role(&self, name: &str) -> Vec<NodeId> {
        assert!(self.roles.0.iter().any(|role| role.name == name), "{name:?} is none of `Replica::ROLES`");
        self.founders.nodes().filter(|node| self.roles.of(*node).name == name).collect()
    }
}

/// The state from which a founding member starts. It need not be empty: runs can start from logs as in Raft Figure 7.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct InitialState {
    /// The members of the cluster.
    pub membership: Membership,
    /// The limits of client sessions.
    pub limits: Limits,
    /// Term and vote.
    pub hard_state: HardStateFact,
    /// The terms of the entries from index 1 on; all are no-op entries.
    pub log: Vec<Term>,
}

/// An input of the replica `R`. [`Input::WorkFinished`] carries the id of a [`BackgroundWork`].
pub type InputOf<R> = Input<<R as Replica>::Application, <R as Replica>::Message, u64>;

/// What a step did, as far as its duration depends on it.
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

/// A write as checkers see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteFacts<'a> {
    /// Term and vote.
    HardState(HardStateFact),
    /// The log is truncated before the first of the entries and extended by them.
    Append,
    /// The log is truncated, without new entries.
    Truncate {
        /// The last entry that stays.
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
