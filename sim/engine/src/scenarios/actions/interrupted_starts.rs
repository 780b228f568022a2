//! The `interrupt_start` action, which injects a fault at a system call while a node is starting.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault};
use super::fields::Field;
use super::notation::name;
use crate::base::fault::FaultKind;
use crate::base::text::serialized_name::serialized_name;
use serde::{Deserialize, Serialize};

pub(super) const INTERRUPT_START: Description = describe! {
    InterruptStart { node, fault, nth, duration, .. },
    facts: Facts::fault(FaultKind::InterruptStart)
        .awaiting_call()
        .acting_as(fault.kind())
        .lasting(OngoingFault::Timed)
        .ending_process_if(*fault != StartFault::Pause),
    fields: ["node" => Field::Node(node), "nth" => Field::NthCall(nth), "for" => Field::Span(duration)],
    text: format!("{} will hit the fault {} during its next start", name(node), serialized_name(fault)),
};

/// A fault that interrupts a Linux program while it starts up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum StartFault {
    /// The node receives `SIGTERM`.
    Stop,
    /// The node's processes are killed.
    Kill,
    /// The node's host loses power.
    Crash,
    /// The node is frozen.
    Pause,
}

#[doc(hidden)]
impl StartFault {
    /// The ordinary fault that this one amounts to, apart from its timing.
    pub const fn kind(self) -> FaultKind {
        match self {
            Self::Stop => FaultKind::Stop,
            Self::Kill => FaultKind::Kill,
            Self::Crash => FaultKind::Crash,
            Self::Pause => FaultKind::Pause,
        }
    }
}
