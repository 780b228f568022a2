//! Where and when a request is repeated.

use crate::base::time::Span;
use seaworthy_core::types::NodeId;

const FIRST_PAUSE: Span = Span::millis(50);

/// Exponential backoff: each pause is twice as long as the one before, up to a limit.
#[derive(Clone, Copy)]
pub struct Backoff {
    next: Span,
    longest: Span,
}

impl Backoff {
    pub const fn up_to(longest: Span) -> Self {
        Self { next: FIRST_PAUSE, longest }
    }

    pub fn next_pause(&mut self) -> Span {
        let pause = self.next;
        self.next = Span(2 * pause.0).min(self.longest);
        pause
    }
}

/// Returns the node after `node`, wrapping around to the first. `nodes` must be in ascending order.
#[inline]
pub fn next_node(nodes: &[NodeId], node: NodeId) -> NodeId {
    nodes.iter().copied().find(|next| node < *next).unwrap_or(nodes[0])
}
