//! Faults that freeze a node, and their repair.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault};
use super::fields::Field;
use crate::base::fault::FaultKind;

pub(super) const PAUSE: Description = describe! {
    Pause(node),
    facts: Facts::fault(FaultKind::Pause).lasting(OngoingFault::Paused(*node)).why_no_change(WAS_PAUSED),
    fields: ["" => Field::Node(node)],
};

pub(super) const PAUSE_FOR: Description = describe! {
    PauseFor { node, duration },
    facts: Facts::fault(FaultKind::Pause).why_no_change(WAS_PAUSED),
    fields: ["node" => Field::Node(node), "for" => Field::Span(duration)],
};

pub(super) const RESUME: Description = describe! {
    Resume(node),
    facts: Facts::repair(OngoingFault::Paused(*node))
        .why_no_change("the node was not paused; a role may now refer to a different node than it did at the `pause`"),
    fields: ["" => Field::Node(node)],
};

const WAS_PAUSED: &str = "the node was down or already paused";
