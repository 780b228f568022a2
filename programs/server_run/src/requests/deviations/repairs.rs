//! Decides whether later work has made up for the writes that a request has left out.

use super::balance::is_batch;
use super::usual::Comparison;
use super::{Tally, WriteName, has_same_object, name_of};
use crate::requests::Write;
use crate::requests::protocols::{Nature, Outcome};
use seaworthy_engine::base::time::Time;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The wait for repairs is split into this many equal parts. A write that occurs in all of them is periodic work, and no repair.
const PARTS_OF_WAIT: u64 = 3;

/// A shorter word occurs in unrelated data by chance.
const VALUE_LENGTH_MIN: usize = 4;

/// How many requests one write can repair, if nothing ties it to a certain request.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    AllRequests,
    OneUnlessBatch,
}

pub(super) struct Repairs<'c, 'a> {
    comparison: &'c Comparison<'a>,
    /// The background work, and the writes that were only guessed to belong to a request that doesn't usually make so many.
    candidates: Vec<&'a Write>,
    periodic: BTreeSet<WriteName<'a>>,
    /// The numbers of the writes that have already made up for one.
    spent: BTreeSet<usize>,
    /// Whether a write has counted as a repair without carrying a value of its request.
    pub(super) is_doubtful: bool,
}

impl<'c, 'a> Repairs<'c, 'a> {
    pub(super) fn new(comparison: &'c Comparison<'a>, wait: Range<Time>) -> Self {
        let is_guessed = |write: &&Write| {
            write.outcome == Outcome::Done && write.owner.is_some_and(|owner| owner.is_guess)
        };
        let guessed =
            comparison.observed.writes.iter().filter(is_guessed).filter(|it| comparison.is_surplus(it));
        let candidates = Vec::from_iter(comparison.done_in_background().chain(guessed));
        let mut parts = BTreeMap::<_, BTreeSet<u64>>::new();
        for write in candidates.iter().filter(|write| wait.contains(&write.at)) {
            let part = PARTS_OF_WAIT * (write.at - wait.start).0 / (wait.end - wait.start).0;
            parts.entry(name_of(write)).or_default().insert(part);
        }
        parts.retain(|_, parts| parts.len() as u64 == PARTS_OF_WAIT);
        Self {
            comparison,
            candidates,
            periodic: parts.into_keys().collect(),
            spent: BTreeSet::new(),
            is_doubtful: false,
        }
    }

    /// Whether later work has made up for the `missing` writes of a request. The writes that do so may be spent by this.
    pub(super) fn make_up_for(&mut self, position: usize, missing: &Tally<'a>) -> bool {
        self.is_retried(position, missing)
            || self.is_done_without_message(position, missing)
            || self.is_repaired(position, missing)
    }

    /// Whether the client has repeated a request, which has then made the missing writes without doubling the others.
    fn is_retried(&self, position: usize, missing: &Tally<'a>) -> bool {
        let comparison = self.comparison;
        let failed = &comparison.observed.requests[position];
        let later = comparison.observed.requests.iter().enumerate().skip(position + 1);
        // A test that runs again makes the same request anew, whereas a service may retry at any time.
        let is_from_service = comparison.observed.links[&failed.link].caller.service.is_some();
        let mut retries = later
            .take_while(|(_, request)| is_from_service || request.round == failed.round)
            .filter(|(_, request)| request.content == failed.content && request.service == failed.service);
        retries.any(|(retry, _)| {
            let made = comparison.tally(retry, &[Outcome::Done]);
            let is_doubled = |write: &Write| {
                write.change.nature.accumulates() && missing.get(&name_of(write)) < made.get(&name_of(write))
            };
            missing.keys().all(|name| made.contains_key(name))
                && !comparison.done_writes_of(position).any(is_doubled)
        })
    }

    /// Whether only messages to a worker are missing, and the worker has found the job by itself.
    fn is_done_without_message(&self, position: usize, missing: &Tally<'a>) -> bool {
        let comparison = self.comparison;
        missing.keys().all(|name| self.first_write(*name).is_some_and(|it| comparison.is_message(it)))
            && comparison.done_writes_of(position).any(|write| comparison.has_no_open_jobs(write))
    }

    /// Whether later work has made the missing writes, or has changed the request's data in a way that it never does without faults.
    fn is_repaired(&mut self, position: usize, missing: &Tally<'a>) -> bool {
        let comparison = self.comparison;
        let began_at = comparison.observed.requests[position].began_at;
        let last_own_number = comparison.done_writes_of(position).last().map_or(0, |write| write.number);
        let later = Vec::from_iter(
            self.candidates
                .iter()
                .copied()
                .filter(|write| last_own_number < write.number && began_at <= write.at),
        );
        let end_of_calm = comparison.observed.calm_writes.unwrap_or(last_own_number);
        let is_usual = |write| {
            comparison
                .done_in_background()
                .any(|other| other.number < end_of_calm && name_of(other) == name_of(write))
        };
        let is_cleanup = |candidate: &&'a Write| {
            comparison.done_writes_of(position).any(|own| has_same_object(own, candidate))
                && !is_usual(candidate)
        };
        let values = self.values_of(position);
        let named = |name| later.iter().copied().filter(move |write| name_of(write) == name);
        self.find_repair(later.iter().copied().filter(is_cleanup), &values, Reach::AllRequests)
            || missing.keys().all(|name| self.find_repair(named(*name), &values, Reach::OneUnlessBatch))
    }

    /// Looks for a repair among `writes`. One is certain if it carries one of the request's `values`, or brings everything up to date.
    /// Any other write counts unless it is periodic. `reach` says for how many requests.
    fn find_repair(
        &mut self,
        mut writes: impl Iterator<Item = &'a Write> + Clone,
        values: &[&str],
        reach: Reach,
    ) -> bool {
        let is_certain = |write: &Write| {
            let is_refresh = write.change.nature == Nature::Repeatable || write.change.size.is_none();
            is_refresh || values.iter().any(|value| write.data.contains(value))
        };
        if let Some(repair) = writes.clone().find(|write| is_certain(write)) {
            self.spent.insert(repair.number);
            return true;
        }
        let repairs_only_one = |write: &Write| {
            let usual_size = self.first_write(name_of(write)).and_then(|first| first.change.size);
            reach == Reach::OneUnlessBatch && !is_batch(write, usual_size)
        };
        let is_spent = |write: &Write| self.spent.contains(&write.number) && repairs_only_one(write);
        let is_available = |write: &&'a Write| !self.periodic.contains(&name_of(write)) && !is_spent(write);
        let Some(repair) = writes.find(is_available) else { return false };
        if repairs_only_one(repair) {
            self.spent.insert(repair.number);
        }
        self.is_doubtful = true;
        true
    }

    /// The run's first write of this name.
    fn first_write(&self, name: WriteName<'_>) -> Option<&'a Write> {
        self.comparison.observed.writes.iter().find(|write| name_of(write) == name)
    }

    /// The words of a request and of its writes that no successful request of its kind has, such as its id.
    fn values_of(&self, position: usize) -> Vec<&'a str> {
        let comparison = self.comparison;
        let texts_of = |position: usize| {
            let content = comparison.observed.requests[position].content.as_str();
            comparison.writes_of(position).map(|write| write.data.as_str()).chain([content])
        };
        let examples = comparison
            .kind_of(&comparison.observed.requests[position])
            .map_or(&[][..], |kind| comparison.examples_of(kind));
        let is_own = |word: &&str| {
            !examples.iter().flat_map(|example| texts_of(*example)).any(|text| text.contains(word))
        };
        let words = texts_of(position).flat_map(|text| text.split(|it: char| !it.is_alphanumeric()));
        words.filter(|word| VALUE_LENGTH_MIN <= word.len()).filter(is_own).collect()
    }
}
