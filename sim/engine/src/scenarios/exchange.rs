//! An exchange: what the node that has opened a connection sends, and what it gets back.

use super::model::ExchangeFault;
use crate::base::time::{Span, Time};
use seaworthy_core::types::NodeId;

/// The first bytes of a request and of a reply that are kept.
pub const KEPT_BYTES: usize = 256;

/// The most bytes in the text of a request.
pub const TEXT_BYTES: usize = 16 << 10;

/// After a pause of this length, further data is a new request, even if the last one got no reply.
pub const REQUEST_GAP: Span = Span::millis(50);

/// If a service repeats a call for one request, as in a loop, this many repetitions are told apart.
pub const REPETITIONS_MAX: u32 = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// The exchange's position within its run.
    pub number: u64,
    pub caller: NodeId,
    pub callee: NodeId,
    /// When its request has arrived.
    pub at: Time,
    pub request: Vec<u8>,
    /// The request before it on its connection.
    pub previous: Vec<u8>,
    /// The statements that the request executes or commits if it `is_decoded`, and otherwise its first bytes.
    pub text: Vec<u8>,
    /// Whether the exchange is with a database whose protocol Seaworthy understands.
    pub is_decoded: bool,
    pub effect: Effect,
    /// The request that the caller was handling. `None` for background work.
    pub cause: Option<Cause>,
    pub reply: Vec<u8>,
    /// When the first packet of its reply has arrived, and the bytes of that.
    pub replied: Option<(Time, usize)>,
    /// When its connection has ended, or has gone on with another request.
    pub closed_at: Option<Time>,
    pub interruption: Option<(Time, ExchangeFault)>,
}

/// What a request does to the callee's data, from the least to the most.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// The request executes nothing, as when it prepares a statement.
    #[default]
    Preparation,
    Read,
    /// The request writes inside a transaction.
    Uncommitted,
    Unknown,
    /// The request commits a transaction that has written, or writes outside a transaction.
    Write,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// The number of the exchange that brought the request.
    pub exchange: u64,
    /// Such as `POST /orders`. `None` if the request is not text.
    pub kind: Option<String>,
}

impl Exchange {
    /// Whether the exchange contains the words that an `interrupt_exchange` asks for.
    pub fn has_words(&self, request: &str, previous: &str, text: &str) -> bool {
        let has_all =
            |data: &[u8], wanted: &str| words(wanted.as_bytes()).all(|word| words(data).any(|it| it == word));
        has_all(&self.request, request) && has_all(&self.previous, previous) && has_all(&self.text, text)
    }
}

/// The runs of letters, digits and underscores.
pub fn words(data: &[u8]) -> impl Iterator<Item = &[u8]> {
    data.split(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_').filter(|word| !word.is_empty())
}
