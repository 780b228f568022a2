//! Chooses the steps that explain a failure in a system other than Raft, whose writes and messages have no known
//! meaning.
//!
//! Two clues remain. We can see which writes and disks contain each client request. And a write records a decision, so
//! steps that write are more informative than steps that don't.

use super::selection::Rank::{Background, Cause, Context, Fact, Origin};
use super::selection::Selection;
use super::steps::{Effect, Input, Served, Step, TextWrite};
use super::summary::LATE;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::observation::RequestKind;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::bracketed_text::RequestId;
use seaworthy_engine::interface::replica::{MessageKind, MessageName};

/// How many requests, and how many values, are followed through the run.
const FOLLOWED_MAX: usize = 3;

/// How many other senders of the same kind of message are shown, at most.
const SENDERS_MAX: usize = 6;

/// The scan for different kinds of steps stops once it has selected more steps than this.
const KINDS_MAX: usize = 200;

impl Selection<'_> {
    /// Selects the steps in which the violation's requests were written and lost, and the last writes of each kind.
    pub(super) fn add_own_evidence(&mut self) {
        let steps = &self.run.steps;
        for request in self.followed_requests() {
            let writes_request = |step: &Step| step.writes_text(|write| write.requests.contains(&request));
            self.first(Cause, writes_request);
            for node in self.run.nodes.keys() {
                self.first(Context, |step| step.is_at(*node) && writes_request(step));
            }
            self.last_losses(3, &|write| {
                write.removed.contains(&request) || write.is_lost && write.requests.contains(&request)
            });
        }
        self.subjects.values.iter().take(FOLLOWED_MAX).for_each(|value| self.follow_value(value));
        self.last_losses(1, &|write| !write.removed.is_empty());
        self.last_losses(2, &|write| write.is_lost);
        let is_late_change = |step: &Step| {
            step.changes_state()
                && matches!(step.input, Input::Message { sent, is_duplicate, .. } if is_duplicate || LATE <= step.at - sent)
        };
        for late in self.last(Cause, 2, is_late_change) {
            self.add_causes(late, &[Context]);
        }
        let forgets = |step: &Step| {
            matches!(step.input, Input::Boot)
                && !step.state_text_before.is_empty()
                && step.state_text_before != step.state_text_after
        };
        for fact in self.ranked(Fact) {
            self.earlier_at_node(fact);
            self.other_senders(fact);
            self.last_in(0..fact, Cause, 1, |step| step.node == steps[fact].node && forgets(step));
        }
        self.add_latest_changes();
        self.last(Context, 3, |step| step.effects.iter().any(|effect| matches!(effect, Effect::Other(_))));
    }

    /// For each node, kind of input and kind of write, selects the last step that changed something, and the two
    /// before it.
    fn add_latest_changes(&mut self) {
        let steps = &self.run.steps;
        let mut seen = Vec::new();
        for (position, step) in steps.iter().enumerate().rev() {
            let written = step.effects.iter().find_map(kind_of_write);
            let changes_text = step.state_text_before != step.state_text_after && step.at != Time::ZERO;
            if written.is_none() && !changes_text {
                continue;
            }
            let kind = (step.node, step.received_kind(), written);
            match seen.iter().filter(|other| **other == kind).count() {
                0 => self.add(Context, [position]),
                1 | 2 => self.add(Background, [position]),
                _ => continue,
            }
            seen.push(kind);
            if KINDS_MAX < seen.len() {
                break;
            }
        }
    }

    /// For an update that `node` is missing, selects the first messages that should have delivered it. These are the
    /// later messages from the node that acknowledged the update, and the first one from any other node.
    pub(super) fn missed_exchanges(&mut self, node: NodeId) {
        let run = self.run;
        let operations = &self.subjects.operations;
        let Some(Served { replied: reply, .. }) =
            operations.iter().find_map(|operation| run.operations.get(operation)?.served)
        else {
            return;
        };
        // The holder is the node that acknowledged the update.
        for from_holder in [true, false] {
            let arrives = |step: &Step| {
                let is_wanted = |sent: usize| {
                    reply <= sent && (run.steps[sent].node == run.steps[reply].node) == from_holder
                };
                step.is_at(node) && step.received().is_some() && step.cause.is_some_and(is_wanted)
            };
            let count = if from_holder { 3 } else { 1 };
            let arrivals = self.first_in(&mut (reply..run.steps.len()), Cause, count, &arrives);
            if from_holder {
                self.quoted.extend(arrivals.last());
            }
            for arrival in arrivals {
                self.add_causes(arrival, &[Cause]);
                self.first(Context, |step| step.cause == Some(arrival) && step.received().is_some());
            }
        }
    }

    /// The requests that the violation names, whether directly, through their operations, or through their log indexes.
    fn followed_requests(&self) -> Vec<RequestId> {
        let subjects = self.subjects;
        let mut found = Vec::from_iter(subjects.request);
        let mut follow = |request: RequestId| {
            if found.len() < FOLLOWED_MAX && !found.contains(&request) {
                found.push(request);
            }
        };
        for step in &self.run.steps {
            if let Input::Request(Some((caller, RequestKind::Write { session, sequence }))) = step.input
                && caller.operation.is_some_and(|operation| subjects.operations.contains(&operation))
                && session.0 != 0
            {
                follow((session.0, sequence));
            }
            for effect in &step.effects {
                if let Effect::Applied { id, request: Some((session, sequence)), .. } = effect
                    && subjects.indexes.contains(&id.index)
                {
                    follow((session.0, *sequence));
                }
            }
        }
        found
    }

    /// Selects the first step that writes or logs a value. For each node, it adds the last write that contains the
    /// value, and the next write, which may have dropped it.
    fn follow_value(&mut self, value: &str) {
        let mentions_value = |text: &str| {
            text.match_indices(value).any(|(start, _)| {
                !text[..start].ends_with(char::is_alphanumeric)
                    && !text[start + value.len()..].starts_with(char::is_alphanumeric)
            })
        };
        let writes_value = |step: &Step| step.writes_text(|write| mentions_value(write.text));
        let logs_value =
            |effect: &Effect| matches!(effect, Effect::Other(line) if mentions_value(&line.text));
        self.first(Origin, |step| writes_value(step) || step.effects.iter().any(logs_value));
        for &node in self.run.nodes.keys() {
            self.first(Cause, |step| step.is_at(node) && writes_value(step));
            for last in self.last(Origin, 1, |step| step.is_at(node) && writes_value(step)) {
                let mut later = last + 1..self.run.steps.len();
                self.first_in(&mut later, Cause, 1, &|step| step.is_at(node) && step.writes_text(|_| true));
            }
        }
    }

    /// Selects the last `count` steps with a write that matches `is_loss`, and what led to them.
    fn last_losses(&mut self, count: usize, is_loss: &dyn Fn(&TextWrite) -> bool) {
        for loss in self.last(Cause, count, |step| step.writes_text(is_loss)) {
            self.add_causes(loss, &[Cause, Context]);
            self.earlier_at_node(loss);
        }
    }

    /// For a step that receives a message, selects the last message of that kind from each other node, to show the rest
    /// of a quorum.
    fn other_senders(&mut self, position: usize) {
        let Some(message) = self.run.steps[position].received() else { return };
        let kind = self.run.steps[position].received_kind();
        for sender in self.run.nodes.keys().filter(|sender| **sender != message.from).take(SENDERS_MAX) {
            self.last_in(0..position, Cause, 1, |step| {
                step.received().is_some_and(|other| {
                    (other.from, other.to, step.received_kind()) == (*sender, message.to, kind)
                })
            });
        }
    }

    /// Selects a node's last writes and last restart before one of its steps, to show what it knew then.
    fn earlier_at_node(&mut self, position: usize) {
        let Some(node) = self.run.steps[position].node else { return };
        self.last_in(0..position, Context, 2, |step| step.is_at(node) && step.writes_text(|_| true));
        self.last_in(0..position, Context, 1, |step| {
            step.is_at(node) && matches!(step.input, Input::Boot) && step.is_disturbance()
        });
    }
}

/// Classifies a write by its first word, which is the name of its enum variant.
fn kind_of_write(effect: &Effect) -> Option<MessageKind> {
    if let Effect::WroteText(write) = effect {
        Some(MessageKind::Other(MessageName::new(write.text)))
    } else {
        None
    }
}
