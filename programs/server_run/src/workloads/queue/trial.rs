//! Tests a drained queue with new messages, if unanswered takes could excuse a loss.
//!
//! A fault explains such a take, but not takes that go on swallowing messages. The first loss of the trial may still follow from a
//! fault, such as a dead connection. So the server then gets its time to settle, and only a second loss is a violation.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{Completion, OperationId};
use seaworthy_engine::base::property::{Evidence, PropertyRule, Violation};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::{Answer, Command};
use seaworthy_history::workloads::Rule;

/// How many messages are put before the next take. They are few, because each lost one costs the timeout of a client.
const BATCH_SIZE: u32 = 4;

/// The trial ends after this many batches in a row without a loss.
const BATCHES: u32 = 8;

/// The base for the values of the trial's messages. It is above all values that are drawn, and those of nudges.
const FIRST_VALUE: u64 = 25_000_000;

#[derive(Default)]
pub(crate) struct QueueTrial {
    batches_left: u32,
    /// The current batch, or `None` before and after the trial.
    batch: Option<Batch>,
    has_had_loss: bool,
    puts: u64,
}

#[derive(Default)]
struct Batch {
    puts_left: u32,
    /// The acknowledged messages that no take has got, each with its put.
    missing: SortedMap<String, OperationId>,
    /// The first take without an answer at each node.
    unanswered: SortedMap<NodeId, OperationId>,
    /// The first unanswered take whose node has answered a later one, and so is not a standby.
    suspect: Option<(NodeId, OperationId)>,
}

impl QueueTrial {
    pub(crate) fn new(is_enabled: bool) -> Self {
        Self { batches_left: if is_enabled { BATCHES } else { 0 }, ..Self::default() }
    }

    /// Returns whether another batch follows, now that the queue is drained. `is_excused` says whether unanswered takes
    /// could excuse a loss.
    pub(crate) fn goes_on(&mut self, is_excused: bool) -> bool {
        if self.batch.take().is_some_and(|batch| batch.may_be_swallowed()) && !self.has_had_loss {
            self.has_had_loss = true;
            self.batches_left = BATCHES;
        }
        if is_excused && 0 < self.batches_left {
            self.batches_left -= 1;
            self.batch = Some(Batch { puts_left: BATCH_SIZE, ..Batch::default() });
        }
        self.batch.is_some()
    }

    /// Whether the trial's next operation must wait until the server has had time to settle.
    pub(crate) fn needs_settled_server(&self) -> bool {
        self.has_had_loss && self.batch.is_some()
    }

    /// The next put of the batch, or `None` if a take is next.
    pub(crate) fn next_put(&mut self) -> Option<Command> {
        let batch = self.batch.as_mut()?;
        batch.puts_left = batch.puts_left.checked_sub(1)?;
        self.puts += 1;
        Some(Command::Put { value: (FIRST_VALUE + self.puts).to_string() })
    }

    pub(crate) fn put_ended(&mut self, put: OperationId, value: &str, completion: &Completion<Answer>) {
        let Some(batch) = &mut self.batch else { return };
        match completion {
            Completion::Ok(_) => drop(batch.missing.insert(value.to_owned(), put)),
            Completion::Failed | Completion::Unknown => batch.puts_left = 0,
        }
    }

    /// Returns whether more takes are needed. The checker says whether the queue `is_behind` by more than it excuses.
    pub(crate) fn take_ended(
        &mut self,
        (node, take): (NodeId, OperationId),
        completion: &Completion<Answer>,
        is_behind: bool,
    ) -> bool {
        let Some(batch) = &mut self.batch else { return is_behind };
        match completion {
            Completion::Ok(answer) => {
                batch.suspect = batch.suspect.or(batch.unanswered.get(&node).map(|take| (node, *take)));
                if let Answer::Value(Some(message)) = answer {
                    batch.missing.remove(message);
                }
            }
            Completion::Failed => {}
            Completion::Unknown => _ = batch.unanswered.get_or_insert_with(node, || take),
        }
        is_behind && !batch.missing.is_empty() || self.has_had_loss && batch.may_be_swallowed()
    }

    /// The violation, now that no take has got a message for `time_limit`.
    pub(crate) fn violation(&self, time_limit: Span) -> Option<Violation> {
        let batch = self.batch.as_ref().filter(|_| self.has_had_loss)?;
        let ((node, take), (message, put)) = batch.suspect.zip(batch.missing.iter().next())?;
        let detail = format!(
            "takes swallow messages without a fault: {time_limit} after the last one, `put {message}` was acknowledged, a take at {node} \
             went unanswered, and no take returned the message for another {time_limit}"
        );
        let evidence = Evidence { operations: vec![take, *put], ..Evidence::default() };
        Some(
            PropertyRule::named(Rule::QueueLost.name()).ok()?.violation(None, detail).with_evidence(evidence),
        )
    }
}

impl Batch {
    fn may_be_swallowed(&self) -> bool {
        !self.missing.is_empty() && !self.unanswered.is_empty()
    }
}
