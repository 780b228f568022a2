//! Decides whether later work has made up for the writes that a request has left out.

use super::balance::is_batch;
use super::usual::{Comparison, kind_of};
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
        let is_guessed =
            |it: &&Write| it.outcome == Outcome::Done && it.owner.is_some_and(|owner| owner.is_guess);
        let guessed = comparison.all.writes.iter().filter(is_guessed).filter(|it| comparison.is_surplus(it));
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

    pub(super) fn make_up_for(&mut self, position: usize, missing: &Tally<'a>) -> bool {
        self.is_retried(position, missing)
            || self.is_done_without_message(position, missing)
            || self.is_repaired(position, missing)
    }

    /// Whether the client has repeated a request, which has then made the missing writes without doubling the others.
    fn is_retried(&self, position: usize, missing: &Tally<'a>) -> bool {
        let comparison = self.comparison;
        let failed = &comparison.all.requests[position];
        let later = comparison.all.requests.iter().enumerate().skip(position + 1);
        // A test that runs again makes the same request anew, whereas a service may retry at any time.
        let is_from_service = comparison.all.links[&failed.link].caller.service.is_some();
        let mut retries = later
            .take_while(|(_, it)| is_from_service || it.round == failed.round)
            .filter(|(_, it)| it.content == failed.content && it.service == failed.service);
        retries.any(|(retry, _)| {
            let made = comparison.tally(retry, &[Outcome::Done]);
            let is_doubled = |write: &Write| {
                write.change.nature.accumulates() && missing.get(&name_of(write)) < made.get(&name_of(write))
            };
            missing.keys().all(|name| made.contains_key(name))
                && !comparison.made_by(position).any(is_doubled)
        })
    }

    /// Whether only messages to a worker are missing, and the worker has found the job by itself.
    fn is_done_without_message(&self, position: usize, missing: &Tally<'a>) -> bool {
        let comparison = self.comparison;
        let first_of = |name| comparison.all.writes.iter().find(|it| name_of(it) == name);
        missing.keys().all(|name| first_of(*name).is_some_and(|it| comparison.is_message(it)))
            && comparison.made_by(position).any(|write| comparison.has_no_open_jobs(write))
    }

    /// Whether later work has made the missing writes, or has changed the request's data in a way that it never does without faults.
    fn is_repaired(&mut self, position: usize, missing: &Tally<'a>) -> bool {
        let comparison = self.comparison;
        let began_at = comparison.all.requests[position].began_at;
        let first = comparison.made_by(position).last().map_or(0, |write| write.number);
        let later = Vec::from_iter(
            self.candidates.iter().copied().filter(|it| first < it.number && began_at <= it.at),
        );
        let calm = comparison.all.calm.map_or(first, |calm| calm.writes);
        let is_usual = |write| {
            comparison.done_in_background().any(|it| it.number < calm && name_of(it) == name_of(write))
        };
        let is_cleanup = |it: &&'a Write| {
            comparison.made_by(position).any(|write| has_same_object(write, it)) && !is_usual(it)
        };
        let values = self.values_of(position);
        let named = |name| later.iter().copied().filter(move |write| name_of(write) == name);
        self.find_repair(later.iter().copied().filter(is_cleanup), &values, false)
            || missing.keys().all(|name| self.find_repair(named(*name), &values, true))
    }

    /// Looks for a repair among `writes`. One is certain if it carries one of the request's `values`, or brings everything up to date.
    /// Any other write counts unless it is periodic. With `is_used_up`, such a write repairs only one request, unless it is a batch.
    fn find_repair(
        &mut self,
        mut writes: impl Iterator<Item = &'a Write> + Clone,
        values: &[&str],
        is_used_up: bool,
    ) -> bool {
        let is_certain = |write: &Write| {
            let is_refresh = write.change.nature == Nature::Repeatable || write.change.size.is_none();
            is_refresh || values.iter().any(|value| write.data.contains(value))
        };
        if let Some(repair) = writes.clone().find(|write| is_certain(write)) {
            self.spent.insert(repair.number);
            return true;
        }
        let usual_size =
            |write| self.comparison.all.writes.iter().find(|it| name_of(it) == name_of(write))?.change.size;
        let is_found = writes.any(|write| {
            !self.periodic.contains(&name_of(write))
                && (!is_used_up || is_batch(write, usual_size(write)) || self.spent.insert(write.number))
        });
        self.is_doubtful |= is_found;
        is_found
    }

    /// The words of a request and of its writes that no successful request of its kind has, such as its id.
    fn values_of(&self, position: usize) -> Vec<&'a str> {
        let comparison = self.comparison;
        let texts_of = |position: usize| {
            let content = comparison.all.requests[position].content.as_str();
            comparison.writes_of(position).map(|write| write.data.as_str()).chain([content])
        };
        let examples =
            kind_of(&comparison.all.requests[position]).map_or(&[][..], |kind| comparison.examples_of(kind));
        let is_own =
            |word: &&str| !examples.iter().flat_map(|it| texts_of(*it)).any(|text| text.contains(word));
        let words = texts_of(position).flat_map(|text| text.split(|it: char| !it.is_alphanumeric()));
        words.filter(|word| VALUE_LENGTH_MIN <= word.len()).filter(is_own).collect()
    }
}
