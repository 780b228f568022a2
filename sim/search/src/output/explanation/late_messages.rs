//! Finds delayed messages that may have caused a wrong answer.
//!
//! A stale read often comes from a message that confirms a leader long after it was sent. That message need not be the input of
//! the step that answers, and it may even arrive before the read. It is found by its age alone, so its kind does not matter.

use super::causal_past::CausalPast;
use super::selection::Rank::{Cause, Origin};
use super::selection::Selection;
use super::steps::{Input, Served, Step};
use super::summary::{LATE, clock};
use seaworthy_core::role::Role;
use seaworthy_engine::base::history::OperationId;
use seaworthy_engine::base::observation::RequestKind;

/// How many late messages are shown, at most.
const SHOWN_MAX: usize = 2;

impl Selection<'_> {
    /// Adds the late messages that led to the answer of a read. Returns a sentence about the most suspicious one.
    pub(super) fn add_late_messages(&mut self, read: OperationId) -> Option<String> {
        let run = self.run;
        let Served { arrived, replied } = run.operations.get(&read)?.served?;
        let steps = &run.steps;
        let node = steps[replied].node?;
        if !matches!(steps[arrived].input, Input::Request(Some((_, RequestKind::Read(_))))) {
            return None;
        }
        let past = CausalPast::up_to([(node, steps[replied].line)].into_iter().collect(), run.recording);
        let is_late = |position: &usize| {
            past.inside[steps[*position].line]
                && self.late_link(*position).is_some_and(|(sent, _)| sent < arrived)
        };
        // Look back only as far as the node's last start, because it forgets its messages when it restarts.
        let booted =
            steps[..arrived].iter().rposition(|step| step.is_at(node) && matches!(step.input, Input::Boot));
        // Late messages that arrived while the read was waiting come first, starting with those at the answering node.
        let (own, others): (Vec<_>, Vec<_>) =
            (arrived..=replied).rev().filter(is_late).partition(|position| steps[*position].is_at(node));
        let earlier = (booted.unwrap_or(0)..arrived).rev().filter(|position| steps[*position].is_at(node));
        let mut found = Vec::from_iter(own.into_iter().chain(others).take(SHOWN_MAX));
        if found.is_empty() {
            found.extend(earlier.filter(is_late).take(SHOWN_MAX));
        }
        for &position in &found {
            self.add_late_message(position);
        }
        let (sent, received) = self.late_link(*found.first()?)?;
        let message = steps[received].received()?;
        let when = if received < arrived { "before the read arrived" } else { "while the read was waiting" };
        Some(format!(
            "A message arrived late before this answer: {} sent {} at {}, and {} received it at {}, {when}.",
            message.from,
            steps[received].received_name()?,
            clock(steps[sent].at),
            message.to,
            clock(steps[received].at)
        ))
    }

    /// Finds the steps that sent and received a late message. That message is either the input of the step at
    /// `position`, or the request to which this input replies.
    fn late_link(&self, position: usize) -> Option<(usize, usize)> {
        let steps = &self.run.steps;
        // The delay is measured from the step that produced the message, because it may have waited for the disk.
        let link = |received: usize| {
            let sent = steps[received].cause?;
            steps[received].received()?;
            (LATE <= steps[received].at - steps[sent].at).then_some((sent, received))
        };
        let message = steps[position].received()?;
        let is_request =
            |cause: &usize| steps[*cause].received().is_some_and(|request| request.from == message.to);
        link(position).or_else(|| link(steps[position].cause.filter(is_request)?))
    }

    /// Selects the steps that sent and received a late message, and any restart or election of its receiver in between.
    fn add_late_message(&mut self, position: usize) {
        let Some((sent, received)) = self.late_link(position) else { return };
        self.shows_rounds = true;
        self.add(Origin, [sent, received, position]);
        self.add_causes(sent, &[Cause]);
        let node = self.run.steps[position].node;
        let restarts_or_is_elected = |step: &Step| {
            step.node == node && (matches!(step.input, Input::Boot) || step.becomes(Role::Leader).is_some())
        };
        self.last_in(sent..position, Cause, 2, restarts_or_is_elected);
    }
}
