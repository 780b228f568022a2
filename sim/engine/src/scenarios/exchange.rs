//! An exchange: what the node that has opened a connection sends, and what it gets back. No protocol is known.

use super::model::ExchangeFault;
use crate::base::time::Time;
use seaworthy_core::types::NodeId;

/// The first bytes of a request and of a reply that are kept.
pub(crate) const KEPT_BYTES: usize = 256;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// Its position among those of its run.
    pub number: u64,
    pub caller: NodeId,
    pub callee: NodeId,
    /// When its request has arrived.
    pub at: Time,
    pub request: Vec<u8>,
    /// The request before it on its connection.
    pub previous: Vec<u8>,
    pub reply: Vec<u8>,
    /// When the first packet of its reply has arrived, and the bytes of that.
    pub replied: Option<(Time, usize)>,
    /// When its connection has ended, or has gone on with another request.
    pub closed_at: Option<Time>,
    pub interruption: Option<(Time, ExchangeFault)>,
}

impl Exchange {
    /// Whether its request and the one before have all the words of these texts.
    pub fn has_words(&self, request: &str, previous: &str) -> bool {
        let has_all =
            |data: &[u8], wanted: &str| words(wanted.as_bytes()).all(|word| words(data).any(|it| it == word));
        has_all(&self.request, request) && has_all(&self.previous, previous)
    }
}

/// The runs of letters, digits and underscores.
pub fn words(data: &[u8]) -> impl Iterator<Item = &[u8]> {
    data.split(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_').filter(|word| !word.is_empty())
}
