//! What the action `interrupt_exchange` does.

use crate::base::fault::FaultKind;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A fault in the middle of a request from one service to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
}

#[doc(hidden)]
impl ExchangeFault {
    /// The kind of the same fault at any other moment.
    pub const fn kind(self) -> FaultKind {
        match self {
            Self::LoseReply | Self::LoseRequest => FaultKind::ResetConnection,
            Self::KillCaller => FaultKind::Kill,
            Self::DelayReply => FaultKind::Latency,
        }
    }
}
