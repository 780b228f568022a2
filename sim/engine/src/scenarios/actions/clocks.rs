//! Faults that move a node's clocks.

use super::description::{Description, describe};
use super::facts::ActionFacts as Facts;
use super::fields::Field;
use super::notation::name;
use crate::base::fault::FaultKind;

pub(super) const JUMP_CLOCK: Description = describe! {
    JumpClock { node, by },
    facts: Facts::fault(FaultKind::ClockJump),
    fields: ["node" => Field::Node(node), "by" => Field::Span(by)],
};

pub(super) const WALL_CLOCK_FORWARD: Description = describe! {
    WallClockForward { node, by },
    facts: Facts::fault(FaultKind::WallClockForward),
    fields: ["node" => Field::Node(node), "by" => Field::Span(by)],
    text: format!("wall clock of {} set forward by {by}", name(node)),
};

pub(super) const WALL_CLOCK_BACK: Description = describe! {
    WallClockBack { node, by },
    facts: Facts::fault(FaultKind::WallClockBack),
    fields: ["node" => Field::Node(node), "by" => Field::Span(by)],
    text: format!("wall clock of {} set back by {by}", name(node)),
};
