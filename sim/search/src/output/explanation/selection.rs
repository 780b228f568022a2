//! Ranks the steps that an explanation may show, and adds the causes that matter for every property.

use super::causal_past::CausalPast;
use super::steps::{Effect, Input, Step, Steps};
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::base::property::Subjects;
use seaworthy_engine::engine::trace::{TraceEvent, UNKNOWN_WRITE};
use std::cmp::Reverse;

/// A run with at most this many steps was probably shrunk or written by hand, so all of it matters.
const SHORT_RUN: usize = 150;

/// How much a step explains, from most to least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// One of the facts that contradict each other.
    Fact,
    /// A step in which a value that the violation names first appears, or is last seen at a node.
    Origin,
    /// A step that a fact rests on, such as a vote for a leader that should not be one.
    Cause,
    /// A step that helps to understand a fact or a cause.
    Context,
    /// Any other change in the causal past of the facts.
    Background,
    /// A recent step that has written nothing.
    Traffic,
}

/// How often a step with the same input occurs.
#[derive(Clone, Copy)]
pub(super) struct Repetitions {
    pub(super) count: usize,
    /// The position of the first occurrence.
    pub(super) first_step: usize,
}

/// The ranks of the steps of a run. Steps without one are not shown.
pub(super) struct Selection<'a> {
    pub(super) run: &'a Steps<'a>,
    pub(super) subjects: &'a Subjects,
    ranks: SortedMap<usize, Rank>,
    /// The step in which a checker has stopped the run; `None` if time ran out.
    pub(super) violating: Option<usize>,
    /// The steps that stand for several with the same input.
    pub(super) repetitions: SortedMap<usize, Repetitions>,
    /// The steps whose message is also shown as the system prints it.
    pub(super) quoted: Vec<usize>,
    /// Whether changes of leases are shown.
    pub(super) shows_leases: bool,
    /// Whether the requests in applied entries are shown.
    pub(super) shows_requests: bool,
    /// Whether the rounds of heartbeats are shown.
    pub(super) shows_rounds: bool,
}

impl<'a> Selection<'a> {
    pub(super) fn new(run: &'a Steps<'a>, subjects: &'a Subjects) -> Self {
        Self {
            run,
            subjects,
            ranks: SortedMap::new(),
            violating: None,
            repetitions: SortedMap::new(),
            quoted: Vec::new(),
            shows_leases: false,
            shows_requests: false,
            shows_rounds: false,
        }
    }

    /// Gives steps a rank, unless they have a better one.
    pub(super) fn add(&mut self, rank: Rank, steps: impl IntoIterator<Item = usize>) {
        for step in steps {
            let best = self.ranks.get_or_insert_with(step, || rank);
            *best = rank.min(*best);
        }
    }

    /// Lists the steps that have exactly this rank.
    pub(super) fn ranked(&self, rank: Rank) -> Vec<usize> {
        self.ranks.keys().copied().filter(|step| self.ranks[step] == rank).collect()
    }

    /// Adds the first step that is `wanted`, and returns it.
    pub(super) fn first(&mut self, rank: Rank, wanted: impl Fn(&Step) -> bool) -> Option<usize> {
        let found = self.run.steps.iter().position(wanted);
        self.add(rank, found);
        found
    }

    /// Adds the last `count` steps that are `wanted` and come before the violating one.
    pub(super) fn last(&mut self, rank: Rank, count: usize, wanted: impl Fn(&Step) -> bool) -> Vec<usize> {
        self.last_in(0..self.violating.unwrap_or(self.run.steps.len()), rank, count, wanted)
    }

    /// Adds the last `count` of `steps` that are `wanted`, and returns them, the latest first.
    pub(super) fn last_in(
        &mut self,
        steps: impl DoubleEndedIterator<Item = usize>,
        rank: Rank,
        count: usize,
        wanted: impl Fn(&Step) -> bool,
    ) -> Vec<usize> {
        self.first_in(&mut steps.rev(), rank, count, &wanted)
    }

    /// Adds the first `count` of `steps` that are `wanted`. This is not generic, so that it is compiled only once.
    pub(super) fn first_in(
        &mut self,
        steps: &mut dyn Iterator<Item = usize>,
        rank: Rank,
        count: usize,
        wanted: &dyn Fn(&Step) -> bool,
    ) -> Vec<usize> {
        let found: Vec<usize> = steps.filter(|step| wanted(&self.run.steps[*step])).take(count).collect();
        self.add(rank, found.iter().copied());
        found
    }

    /// Adds the cause of a step, the cause of that, and so on: one for each of `ranks`.
    pub(super) fn add_causes(&mut self, step: usize, ranks: &[Rank]) {
        let steps = &self.run.steps;
        for (cause, rank) in std::iter::successors(steps[step].cause, |step| steps[*step].cause).zip(ranks) {
            self.add(*rank, [cause]);
        }
    }

    /// Adds the messages that led to the facts, and the recent faults, elections and changes in their causal past.
    pub(super) fn add_causal_past(&mut self) {
        let steps = &self.run.steps;
        let facts = self.ranked(Rank::Fact);
        for fact in &facts {
            self.add_causes(*fact, &[Rank::Context]);
        }
        let is_firing = |effect: &Effect| match effect {
            Effect::Other(line) => matches!(line.event(), Some(TraceEvent::Firing(_))),
            _ => false,
        };
        self.last(Rank::Context, 4, |step| step.effects.iter().any(is_firing));
        if let Some(violating) = self.violating {
            self.add_causes(violating, &[Rank::Cause, Rank::Cause, Rank::Context]);
        }
        let ends = if facts.is_empty() { SortedMap::new() } else { self.last_essential_lines() };
        let past = if ends.is_empty() {
            CausalPast::of(None, &[], self.run.recording)
        } else {
            CausalPast::up_to(ends.clone(), self.run.recording)
        };
        let is_past =
            |step: &Step| matches!(step.input, Input::Action(_) | Input::Text) || past.inside[step.line];
        let is_involved = |step: &Step| step.node.is_some_and(|node| ends.contains_key(&node));
        // In a long run, skip the changes before the first selected step. They rarely have anything to do with the facts.
        let is_short_run = steps.len() <= SHORT_RUN;
        let since = if is_short_run { 0 } else { self.ranks.keys().next().copied().unwrap_or(0) };
        let recent = || (since..steps.len()).filter(|step| is_past(&steps[*step]));
        self.last_in(recent(), Rank::Context, 2, |step| step.is_disturbance() && is_involved(step));
        self.last_in(recent(), Rank::Context, 2, |step| step.becomes(Role::Leader).is_some());
        if is_short_run {
            self.last_in(recent(), Rank::Context, 6, |step| step.is_disturbance());
            self.last_in(recent(), Rank::Background, SHORT_RUN, |step| {
                step.changes_state() && (ends.is_empty() || is_involved(step))
            });
        }
        if !self.run.shows_writes {
            self.add_recent_past(is_past);
        }
    }

    /// The trace line of each node's last step that ranks as a cause or better. The causal past ends at these lines.
    fn last_essential_lines(&self) -> SortedMap<NodeId, usize> {
        let steps = &self.run.steps;
        let essential = self.ranks.iter().filter(|(_, rank)| **rank <= Rank::Cause);
        essential.filter_map(|(step, _)| Some((steps[*step].node?, steps[*step].line))).collect()
    }

    /// Adds the last faults, losses, messages and changes, for a system whose state and messages have no known meaning.
    fn add_recent_past(&mut self, is_past: impl Fn(&Step) -> bool) {
        const PER_LINK_AND_KIND: usize = 2;
        const TRAFFIC_MAX: usize = 6;
        // Crashes and restarts get their own allowance, because the effect of lost writes often shows much later.
        self.last(Rank::Context, 4, |step| {
            is_past(step) && matches!(step.input, Input::Crash | Input::Boot) && step.is_disturbance()
        });
        self.last(Rank::Context, 3, |step| is_past(step) && step.is_disturbance());
        self.last(Rank::Context, 2, |step| is_past(step) && step.has_lost_message());
        // Only a few different texts count for each link and kind of message, or heartbeats would fill the explanation.
        let mut texts: SortedMap<_, SortedSet<&str>> = SortedMap::new();
        let past = self.run.steps.iter().enumerate().rev().filter(|(_, step)| is_past(step));
        let mut latest_first = Vec::new();
        for (position, step) in past {
            let is_new = step.received().is_some_and(|message| {
                let seen = texts.get_or_default((message.from, message.to, step.received_kind()));
                seen.len() < PER_LINK_AND_KIND && seen.insert(step.text)
            });
            if is_new || step.changes_state() || matches!(step.input, Input::Text) {
                latest_first.push(position);
            }
        }
        // If writes are unknown, messages and applied entries are the only sign of what a node knows, so they rank
        // higher.
        let knows_writes =
            self.run.steps.iter().any(|step| step.writes_text(|write| write.text != UNKNOWN_WRITE));
        if knows_writes {
            self.add(Rank::Traffic, latest_first.into_iter().take(TRAFFIC_MAX));
        } else {
            self.add(Rank::Background, latest_first.into_iter().take(SHORT_RUN));
        }
    }

    /// Lists the selected steps from the best rank to the worst, and the latest first within each rank.
    pub(super) fn best_first(&self) -> Vec<(Rank, usize)> {
        let mut steps: Vec<_> = self.ranks.iter().map(|(step, rank)| (*rank, *step)).collect();
        steps.sort_shared_by_key(|(rank, step)| (*rank, Reverse(*step)));
        steps
    }
}
