//! The moment of a run around which mutants change it.

use super::super::danger::Danger;
use crate::base::time::{Span, Time};
use crate::engine::network::LossCause;
use crate::engine::trace::Record;
use crate::interface::replica::{MessageFacts, MessageKind};
use crate::scenarios::Scenario;

/// How many records before and after the moment count as near it.
const NEAR: usize = 150;

/// The most earlier messages that are kept.
const EARLIER_MESSAGES_MAX: usize = 2_000;

pub(crate) struct Start {
    /// Without expectations.
    pub(crate) scenario: Scenario,
    pub(super) danger: Danger,
    /// The time and the node of each step that is near.
    pub(super) steps: Vec<(Span, u64)>,
    /// The messages of those steps.
    pub(super) messages: Vec<Sent>,
    /// The messages that were sent earlier in the run.
    pub(super) earlier_messages: Vec<Sent>,
}

/// A message that a rule can drop, delay or duplicate.
#[derive(Clone, Copy)]
pub(super) struct Sent {
    pub(super) at: Span,
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) kind: MessageKind,
    pub(super) is_lost: bool,
}

impl Start {
    /// The moment of `danger` in the run of `scenario` that has these `records`.
    pub(crate) fn new(scenario: Scenario, danger: Danger, records: &[(Time, Record)]) -> Self {
        // No action can be added after the faults have ended.
        let end = records.partition_point(|(at, _)| at.since_start() <= scenario.duration);
        let middle = danger.records.min(end);
        let near = &records[middle.saturating_sub(NEAR)..end.min(middle + NEAR)];
        let is_step = |record: &Record| record.is_input() || matches!(record, Record::Booted { .. });
        let steps = near.iter().filter(|(_, record)| is_step(record));
        let earlier = Vec::from_iter(records[..middle].iter().filter_map(sent));
        let stride = earlier.len().div_ceil(EARLIER_MESSAGES_MAX).max(1);
        Self {
            steps: steps.filter_map(|(at, record)| Some((at.since_start(), record.node()?.get()))).collect(),
            messages: near.iter().filter_map(sent).collect(),
            earlier_messages: earlier.into_iter().step_by(stride).collect(),
            scenario: Scenario { expect: Vec::new(), ..scenario },
            danger,
        }
    }
}

fn sent(&(at, record): &(Time, Record)) -> Option<Sent> {
    let (MessageFacts { from, to, kind, .. }, is_lost) = match record {
        Record::Sent { message, .. } => (message, false),
        Record::Lost { message, cause: LossCause::Rule | LossCause::Random } => (message, true),
        _ => return None,
    };
    Some(Sent { at: at.since_start(), from: from.get(), to: to.get(), kind, is_lost })
}
