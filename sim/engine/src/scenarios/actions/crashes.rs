//! Faults that take a node down, and the restart that brings it back.

use super::Action;
use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault, WAS_DOWN};
use super::fields::Field;
use super::notation::{name, names};
use crate::base::fault::FaultKind;
use crate::scenarios::scalar::Target;

pub(super) const CRASH: Description = describe! {
    Crash(nodes),
    facts: Facts::fault(FaultKind::Crash).ending_process().lasting(OngoingFault::Down(nodes)).why_no_change(WAS_DOWN),
    fields: ["" => Field::Nodes(nodes)],
};

pub(super) const CRASH_MID_STEP: Description = describe! {
    CrashMidStep(node),
    facts: Facts::fault(FaultKind::CrashMidStep).taking_down(node),
    fields: ["" => Field::Node(node)],
    text: format!("{} will crash in its next step", name(node)),
};

pub(super) const KILL: Description = describe! {
    Kill(nodes),
    facts: Facts::fault(FaultKind::Kill).ending_process().lasting(OngoingFault::Down(nodes)).why_no_change(WAS_DOWN),
    fields: ["" => Field::Nodes(nodes)],
    text: format!("kill -9 {}", names(nodes)),
};

pub(super) const STOP: Description = describe! {
    Stop(node),
    facts: Facts::fault(FaultKind::Stop).taking_down(node),
    fields: ["" => Field::Node(node)],
    text: format!("SIGTERM to {}", name(node)),
};

pub(super) const RESTART: Description = describe! {
    Restart(nodes),
    facts: Facts::repair(OngoingFault::Down(nodes))
        .counted_as(FaultKind::Restart)
        .why_no_change("the node was running, or was shut down permanently; `crash` stops a node"),
    fields: ["" => Field::Nodes(nodes)],
};

impl Action {
    /// The actions that stop, kill or crash these nodes.
    #[doc(hidden)]
    pub fn ending(how: FaultKind, nodes: Vec<Target>) -> Vec<Self> {
        match how {
            FaultKind::Stop => nodes.into_iter().map(Self::Stop).collect(),
            FaultKind::Kill => vec![Self::Kill(nodes)],
            _ => vec![Self::Crash(nodes)],
        }
    }
}
