//! The static facts about an action: its purpose, what it requires of a system, and which lasting change it begins or ends.

use super::Action;
use crate::base::declarations::declaration::Declaration;
use crate::base::fault::FaultKind;
use crate::scenarios::scalar::{Ppm, Target};

/// The facts about one action. Start with a constructor such as [`fault`](Self::fault), and add whatever else applies.
#[derive(Clone, Copy)]
pub struct ActionFacts<'a> {
    pub purpose: Purpose,
    /// The kind that reports count the action as, and that a system must support.
    pub(crate) kind: Option<FaultKind>,
    /// What stays in force after the action.
    pub begins: Option<OngoingFault<'a>>,
    /// What the action ends, if it is a repair.
    pub(crate) ends: Option<OngoingFault<'a>>,
    /// Whether the action can end a node's process, at once or later.
    pub can_end_process: bool,
    /// Whether the action waits for one of a node's calls, so that it must be armed before the node's first step.
    pub awaits_call: bool,
    /// Another fault that the action later injects at its target. A node that is exempt from it is exempt from the action.
    pub acts_as: Option<FaultKind>,
    /// Another fault that the system must support.
    pub(crate) needed_fault: Option<FaultKind>,
    pub(crate) requirement: Option<Requirement>,
    /// Whether the scenario's disks must have files.
    pub needs_files: bool,
    /// The likely reason if the action changed nothing, for the warning about it.
    pub why_no_change: &'static str,
}

/// Something that an action needs of a system, and that no fault kind stands for.
#[derive(Clone, Copy)]
pub(crate) struct Requirement {
    /// Completes the sentence "The system does not support …".
    pub(crate) what: &'static str,
    pub(crate) is_met: fn(&Declaration) -> bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// A client's operation or a test command.
    Load,
    /// Something that an operator may ask of a healthy cluster.
    Request,
    Fault,
    Repair,
    /// Sets the speed or the reliability of links or disks. This is a repair if it restores the scenario's own setting.
    Setting,
    Wait,
}

/// A change that stays in force after its action.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum OngoingFault<'a> {
    Down(&'a [Target]),
    Paused(Target),
    FullDisk(Target),
    SlowDisk(Target),
    Cut,
    Clogged,
    HeldMessages,
    HeldSyncs(Target),
    Latency,
    Loss,
    Duplication,
    /// The change ends on its own, without another action.
    Timed,
    /// Nothing undoes it.
    Permanent,
}

pub(super) const WAS_DOWN: &str = "the node was down";

impl<'a> ActionFacts<'a> {
    pub(super) const fn of(purpose: Purpose) -> Self {
        Self {
            purpose,
            kind: None,
            begins: None,
            ends: None,
            can_end_process: false,
            awaits_call: false,
            acts_as: None,
            needed_fault: None,
            requirement: None,
            needs_files: false,
            why_no_change: "the node was down or already had this fault",
        }
    }

    pub(super) const fn fault(kind: FaultKind) -> Self {
        Self::of(Purpose::Fault).counted_as(kind)
    }

    pub(super) const fn request(kind: FaultKind) -> Self {
        Self::of(Purpose::Request).counted_as(kind)
    }

    pub(super) const fn repair(ended: OngoingFault<'a>) -> Self {
        Self { ends: Some(ended), ..Self::of(Purpose::Repair) }
    }

    /// A setting begins or ends its change, depending on its value.
    pub(super) const fn setting(kind: FaultKind, change: OngoingFault<'a>) -> Self {
        Self { ends: Some(change), ..Self::of(Purpose::Setting).counted_as(kind).lasting(change) }
    }

    pub(super) const fn counted_as(self, kind: FaultKind) -> Self {
        Self { kind: Some(kind), ..self }
    }

    pub(super) const fn lasting(self, change: OngoingFault<'a>) -> Self {
        Self { begins: Some(change), ..self }
    }

    pub(super) const fn ending_process(self) -> Self {
        self.ending_process_if(true)
    }

    pub(super) const fn ending_process_if(self, can_end_process: bool) -> Self {
        Self { can_end_process, ..self }
    }

    /// The action may end the process of this node, which then stays down until a restart.
    pub(super) const fn taking_down(self, node: &'a Target) -> Self {
        self.ending_process().lasting(OngoingFault::Down(std::slice::from_ref(node)))
    }

    pub(super) const fn awaiting_call(self) -> Self {
        Self { awaits_call: true, ..self }
    }

    pub(super) const fn acting_as(self, kind: FaultKind) -> Self {
        Self { acts_as: Some(kind), ..self.needing_fault(kind) }
    }

    pub(super) const fn needing_fault(self, kind: FaultKind) -> Self {
        Self { needed_fault: Some(kind), ..self }
    }

    pub(super) const fn needing(self, what: &'static str, is_met: fn(&Declaration) -> bool) -> Self {
        Self { requirement: Some(Requirement { what, is_met }), ..self }
    }

    pub(super) const fn needing_files(self) -> Self {
        Self { needs_files: true, ..self }
    }

    /// Sets the reason to show when the action had no effect.
    pub(super) const fn why_no_change(self, why_no_change: &'static str) -> Self {
        Self { why_no_change, ..self }
    }
}

impl OngoingFault<'_> {
    /// The action that ends this change, and others of its kind. Disk speed and latency have none, because only the
    /// scenario knows their normal values.
    pub fn repair(self) -> Option<Action> {
        Some(match self {
            Self::Down(_) => Action::Restart(vec![Target::All]),
            Self::Paused(node) => Action::Resume(node),
            Self::FullDisk(node) => Action::FreeDisk(node),
            Self::Cut => Action::Heal {},
            Self::Clogged => Action::Unclog {},
            Self::HeldMessages => Action::Release(Box::default()),
            Self::HeldSyncs(node) => Action::ReleaseSyncs(node),
            Self::Loss => Action::Loss(Ppm::ZERO),
            Self::Duplication => Action::Duplicate(Ppm::ZERO),
            Self::SlowDisk(_) | Self::Latency | Self::Timed | Self::Permanent => return None,
        })
    }
}
