//! The columns of the table of fault kinds.

use super::FaultKind;

/// The revision of the server protocol that simulates a whole machine for each host. Only Linux programs use it.
pub(crate) const MACHINE_REVISION: u32 = 4;

/// The revision that adds rare results of system calls: interrupted waits and failed reads.
pub(super) const RARE_RESULTS_REVISION: u32 = 5;

/// One row of the table: what a fault requires of a system, what it affects, and how reports count it.
#[derive(Clone, Copy, Debug)]
pub struct KindFacts {
    pub(crate) of_protocol: ProtocolNeeds,
    pub(crate) of_server: ServerNeeds,
    /// The first revision of the server protocol that can simulate the fault. Only the faults that a host must implement have one.
    pub first_revision: Option<u32>,
    pub(crate) scope: Scope,
    pub counted_as: CountedAs,
    /// For a main fault, which users expect in every sweep, the smallest cluster in which it has an effect. Variants such as
    /// `crash_at` have `None`, because they would only make the list of untested faults longer.
    pub main_from_nodes: Option<u64>,
    /// Whether the fault may end a process at a chosen moment.
    pub is_aimed_ending: bool,
    /// Whether the fault is an unlikely cause of a failure, because it mostly just shifts a run's later events.
    pub mostly_shifts_events: bool,
    /// Whether the generators use the fault, in the words of `docs/faults.md`.
    pub in_default_sweep: &'static str,
}

/// What a system that isn't a server must support before it can have a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProtocolNeeds {
    Nothing,
    Members,
    Transfers,
    StepDown,
    Snapshots,
    LostDisks,
    Files,
    Duplicates,
    Upgrades,
    Downgrades,
    /// The fault needs a process with its own sockets.
    Never,
}

/// What a server must support before it can have a fault, besides the fault's first revision.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ServerNeeds {
    /// The same as any other system.
    AsProtocol,
    /// All of these other faults, of which this one is a special form.
    Faults(&'static [FaultKind]),
    Clients,
    Commands,
    Machine,
    Members,
    LostDisks,
}

/// What a fault affects, which decides whether a role can be exempt from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// A repair, a consequence of another fault, or a setting for the whole run.
    Run,
    Links,
    /// One node. A node that is exempt from any of the listed faults is exempt from this one too.
    Node(&'static [FaultKind]),
}

/// The category of an entry in a run's fault counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CountedAs {
    /// A fault that the simulator injected.
    Fault,
    /// A consequence of an injected fault.
    Effect,
    /// The end of a fault, rather than a new one.
    Repair,
    /// A host behaviour that lasts for the whole run, and may affect thousands of calls.
    Setting,
}

impl KindFacts {
    pub(super) const DEFAULT: Self = Self {
        of_protocol: ProtocolNeeds::Nothing,
        of_server: ServerNeeds::AsProtocol,
        first_revision: None,
        scope: Scope::Run,
        counted_as: CountedAs::Fault,
        main_from_nodes: None,
        is_aimed_ending: false,
        mostly_shifts_events: false,
        in_default_sweep: "yes",
    };

    /// Whether the fault applies only to servers.
    pub const fn needs_server(self) -> bool {
        matches!(self.of_protocol, ProtocolNeeds::Never) || self.first_revision.is_some()
    }

    /// Whether the fault applies only to the programs of a system file.
    pub const fn needs_machine(self) -> bool {
        matches!(self.of_server, ServerNeeds::Machine)
            || matches!(self.first_revision, Some(MACHINE_REVISION..))
    }

    /// Whether individual nodes can be exempted from the fault.
    pub fn can_spare_a_role(self) -> bool {
        self.scope != Scope::Run
    }
}
