//! Describes an exchange between two services: one request on a TCP connection, and its reply. The
//! `interrupt_exchange` action injects its faults into exchanges.

use super::model::ExchangeFault;
use crate::base::time::{Span, Time};
use seaworthy_core::types::NodeId;

/// How many bytes are kept from the start of each request and reply.
pub const KEPT_BYTES: usize = 256;

/// The maximum size of a request's `text`.
pub const TEXT_BYTES: usize = 16 << 10;

/// After a pause of this length, further data is a new request, even if the last one got no reply.
pub const REQUEST_GAP: Span = Span::millis(50);

/// If a service repeats a call while it handles one request, as in a loop, we distinguish at most this many repetitions.
pub const REPETITIONS_MAX: u32 = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// The exchange's position within its run.
    pub number: u64,
    pub caller: NodeId,
    pub callee: NodeId,
    /// When the request arrived.
    pub at: Time,
    pub request: Vec<u8>,
    /// The previous request on the same connection.
    pub previous: Vec<u8>,
    /// The statements that the request executes or commits if it `is_decoded`, and otherwise its first bytes.
    pub text: Vec<u8>,
    /// Whether the exchange is with a database whose protocol Seaworthy understands.
    pub is_decoded: bool,
    pub effect: Effect,
    /// The request that the caller was handling. `None` for background work.
    pub cause: Option<Cause>,
    pub reply: Vec<u8>,
    /// When the first packet of the reply arrived, and its size in bytes.
    pub replied: Option<(Time, usize)>,
    /// When the connection closed, or moved on to another request.
    pub closed_at: Option<Time>,
    pub interruption: Option<(Time, ExchangeFault)>,
}

/// What a request does to the callee's data. The variants are ordered from the smallest effect to the largest.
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

/// The incoming request that made a service send a request of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// The number of the exchange that brought the request.
    pub exchange: u64,
    /// The kind of request, such as `POST /orders`. `None` if the request is not text.
    pub kind: Option<String>,
}

impl Exchange {
    /// Whether the exchange contains the words that an `interrupt_exchange` asks for.
    pub fn has_words(&self, request: &str, previous: &str, text: &str) -> bool {
        has_all(&self.request, request) && has_all(&self.previous, previous) && has_all(&self.text, text)
    }
}

/// Whether `data` contains every word of `wanted`, in any order.
fn has_all(data: &[u8], wanted: &str) -> bool {
    words(wanted.as_bytes()).all(|wanted_word| words(data).any(|word| word == wanted_word))
}

/// Splits `data` into words, which are runs of letters, digits and underscores.
pub fn words(data: &[u8]) -> impl Iterator<Item = &[u8]> {
    data.split(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_').filter(|word| !word.is_empty())
}
