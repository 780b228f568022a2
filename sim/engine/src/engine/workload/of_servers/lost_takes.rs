//! Decides when a take without an answer is over, so that it excuses the loss of no later message.
//!
//! Such a take may still wait: in a stalled connection, a paused node, a slow sync, or a node without a quorum. It is over once its
//! client has had the answer to a later take at the same node, and nothing has been held up for a while since.

use crate::base::history::{ClientId, Completion};
use crate::base::time::{Span, Time};
use crate::base::workloads::Answer;
use seaworthy_core::types::NodeId;

#[derive(Default)]
pub(super) struct LostTakes(Vec<Take>);

struct Take {
    operation: usize,
    asked: (ClientId, NodeId),
    /// How long it waits for a message.
    wait: Span,
    is_overtaken: bool,
    /// `None` until it is overtaken, and after each hold-up.
    is_free_since: Option<Time>,
}

impl LostTakes {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// A take has ended.
    pub(super) fn ended(
        &mut self,
        operation: usize,
        asked: (ClientId, NodeId),
        wait: Span,
        completion: &Completion<Answer>,
    ) {
        match completion {
            Completion::Ok(_) => self.0.iter_mut().for_each(|take| take.is_overtaken |= take.asked == asked),
            Completion::Failed => {}
            Completion::Unknown => {
                self.0.push(Take { operation, asked, wait, is_overtaken: false, is_free_since: None })
            }
        }
    }

    /// Returns the takes that are over. A thread may stall for up to `stall`.
    pub(super) fn expire(&mut self, now: Time, is_held_up: bool, stall: Span) -> Vec<usize> {
        let is_over = |take: &mut Take| {
            take.is_free_since =
                (take.is_overtaken && !is_held_up).then(|| take.is_free_since.unwrap_or(now));
            take.is_free_since.is_some_and(|since| since + take.wait + stall <= now)
        };
        self.0.extract_if(.., is_over).map(|take| take.operation).collect()
    }
}
