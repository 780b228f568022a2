//! The `interrupt_exchange` action, which injects a fault into a request from one node to another.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault};
use super::fields::Field;
use crate::base::fault::FaultKind;
use serde::{Deserialize, Serialize};

pub(super) const INTERRUPT_EXCHANGE: Description = describe! {
    InterruptExchange { callers, callees, fault, nth, duration, .. },
    facts: Facts::fault(FaultKind::InterruptExchange).needing_fault(fault.kind()).lasting(OngoingFault::Timed),
    fields: [
        "callers" => Field::Nodes(callers),
        "callees" => Field::Nodes(callees),
        "nth" => Field::Nth(*nth),
        "for" => Field::Span(duration),
    ],
};

/// A fault in the middle of a request from one service to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ExchangeFault {
    /// The request takes effect, but the connection is reset before the reply arrives.
    LoseReply,
    /// The request takes effect, but the caller is killed before the reply arrives.
    KillCaller,
    /// The request takes effect, but the reply arrives late.
    DelayReply,
    /// The connection is reset before the request arrives.
    LoseRequest,
    /// The request takes effect, and the caller receives SIGTERM together with the reply.
    StopCaller,
    /// The request takes effect, but the callee forgets the connection without a reply or a reset, as if it had lost power. The
    /// caller waits until its own timeout, or its next keep-alive probe.
    Hang,
}

#[doc(hidden)]
impl ExchangeFault {
    /// The ordinary fault that this one amounts to, apart from its timing.
    pub const fn kind(self) -> FaultKind {
        match self {
            Self::LoseReply | Self::LoseRequest => FaultKind::ResetConnection,
            Self::KillCaller => FaultKind::Kill,
            Self::DelayReply => FaultKind::Latency,
            Self::StopCaller => FaultKind::Stop,
            Self::Hang => FaultKind::Crash,
        }
    }

    /// Whether the fault ends the caller's process, rather than breaking its connection.
    pub const fn ends_caller(self) -> bool {
        matches!(self, Self::KillCaller | Self::StopCaller)
    }

    /// The ends of an exchange that must support the fault's [kind](Self::kind).
    pub fn victims<T>(self, caller: T, callee: T) -> Vec<T> {
        match self {
            Self::KillCaller | Self::StopCaller => vec![caller],
            Self::Hang => vec![callee],
            Self::LoseReply | Self::LoseRequest | Self::DelayReply => vec![caller, callee],
        }
    }
}
