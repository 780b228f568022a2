//! Decides when a take without an answer is over. From then on, it can't excuse the loss of a message.
//!
//! Such a take may still wait: in a stalled connection, in a paused node, or in a queue inside the server. It is over once its client
//! has had the answer to a later take at the same node, and either no process is left that could have it, or nothing has been held up
//! for as long as a server may take to settle.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::history::{ClientId, Completion};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::base::workloads::Answer;
use seaworthy_engine::engine::workload::command_source::Delays;

pub(crate) struct LostTakes {
    takes: Vec<Take>,
    time_limit: Span,
}

struct Take {
    operation: usize,
    asked: (ClientId, NodeId),
    /// This is set by the next call of [`LostTakes::expire`], which comes at the same instant as the end.
    ended_at: Option<Time>,
    /// Whether the client has had the answer to a later take at the same node.
    is_overtaken: bool,
    /// Since when nothing has been held up. This is `None` until the take is overtaken, and is reset by each delay.
    is_free_since: Option<Time>,
}

impl LostTakes {
    pub(crate) fn new(time_limit: Span) -> Self {
        Self { takes: Vec::new(), time_limit }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.takes.is_empty()
    }

    /// Notes how a take has ended.
    pub(crate) fn ended(
        &mut self,
        operation: usize,
        asked: (ClientId, NodeId),
        completion: &Completion<Answer>,
    ) {
        match completion {
            Completion::Ok(_) => {
                self.takes.iter_mut().for_each(|take| take.is_overtaken |= take.asked == asked)
            }
            Completion::Failed => {}
            Completion::Unknown => {
                self.takes.push(Take {
                    operation,
                    asked,
                    ended_at: None,
                    is_overtaken: false,
                    is_free_since: None,
                });
            }
        }
    }

    /// Returns the takes that are over.
    pub(crate) fn expire(&mut self, now: Time, delays: Delays) -> Vec<usize> {
        let Delays { is_any: has_delays, oldest_process } = delays;
        let is_over = |take: &mut Take| {
            let is_forgotten = *take.ended_at.get_or_insert(now) < oldest_process;
            take.is_free_since =
                (take.is_overtaken && !has_delays).then(|| take.is_free_since.unwrap_or(now));
            take.is_overtaken && is_forgotten
                || take.is_free_since.is_some_and(|since| since + self.time_limit <= now)
        };
        self.takes.extract_if(.., is_over).map(|take| take.operation).collect()
    }
}
