//! Sets one series of writes against another that it causes.

use super::has_same_object;
use crate::requests::Write;
use crate::requests::protocols::Outcome;
use seaworthy_engine::base::shared_sort::SharedSort;
use seaworthy_engine::base::time::Time;
use std::ops::Range;

/// All writes of one name by one service.
#[derive(Default)]
pub(super) struct Series<'a> {
    /// Each with its number. It is never empty.
    pub(super) writes: Vec<(usize, &'a Write)>,
    /// The calls that have ended their job with a refusal, as when a card is declined.
    pub(super) declines: Vec<Entry>,
}

/// Without faults, so many `causes` are followed by so many `effects`.
#[derive(Clone, Copy)]
pub(super) struct Ratio {
    pub(super) causes: u64,
    pub(super) effects: u64,
}

/// The result of paying each cause with its effects.
#[derive(Default)]
pub(super) struct Balance {
    pub(super) owed_since: Option<Time>,
    pub(super) first_surplus: Option<Time>,
    /// The surplus effects since the last cause.
    pub(super) trailing: u64,
}

/// A write in an account.
#[derive(Clone, Copy)]
pub(super) struct Entry {
    number: usize,
    at: Time,
    /// Whether it may be the effect of all earlier causes together.
    is_batch: bool,
    /// Whether it does no harm without a cause.
    is_harmless: bool,
}

impl Entry {
    pub(super) fn of((number, write): (usize, &Write)) -> Self {
        Self { number, at: write.at, is_batch: false, is_harmless: false }
    }

    pub(super) fn of_decline(call: (usize, &Write)) -> Self {
        Self { is_harmless: true, ..Self::of(call) }
    }
}

impl<'a> Series<'a> {
    /// Merges everything that one service writes to one table or file. `write` selects both, and its own series must be in `all`.
    pub(super) fn joined<'s>(all: impl Iterator<Item = &'s Self>, write: &Write) -> Self
    where
        'a: 's,
    {
        let alike = all.filter(|it| it.first().caller == write.caller && has_same_object(it.first(), write));
        let mut writes = Vec::from_iter(alike.flat_map(|it| it.writes.iter().copied()));
        writes.sort_shared_by_key(|(number, _)| *number);
        Self { writes, declines: Vec::new() }
    }

    /// The writes with these numbers, of which there must be at least one.
    pub(super) fn only(&self, has_number: impl Fn(usize) -> bool) -> Self {
        let writes = self.writes.iter().copied().filter(|(number, _)| has_number(*number));
        Self { writes: writes.collect(), declines: self.declines.clone() }
    }

    pub(super) fn first(&self) -> &'a Write {
        self.writes[0].1
    }

    /// Adds the declines among these `numbers` to the entries.
    pub(super) fn with_declines(
        &self,
        entries: impl Iterator<Item = Entry>,
        numbers: Range<usize>,
    ) -> Vec<Entry> {
        let declines = self.declines.iter().copied().filter(|it| numbers.contains(&it.number));
        let mut all = Vec::from_iter(entries.chain(declines));
        all.sort_shared_by_key(|entry| entry.number);
        all
    }

    fn done_in(&self, numbers: &Range<usize>) -> impl Iterator<Item = (usize, &'a Write)> {
        let is_done = |write: &Write| matches!(write.outcome, Outcome::Done | Outcome::Possible);
        self.writes.iter().copied().filter(move |(number, write)| numbers.contains(number) && is_done(write))
    }

    /// The writes from number `since` on, without those that their request has repeated because it got no reply.
    pub(super) fn without_retried(&self, since: usize) -> impl Iterator<Item = (usize, &'a Write)> {
        let is_retried = move |position: usize, write: &Write| {
            let request = |it: &Write| it.owner.map(|owner| owner.request);
            let is_retry = |(_, later): &(usize, &Write)| request(later) == request(write) && later.is_kept();
            !write.is_confirmed && write.owner.is_some() && self.writes[position + 1..].iter().any(is_retry)
        };
        let writes = self.writes.iter().copied().enumerate();
        writes
            .filter(move |(position, (number, write))| since <= *number && !is_retried(*position, write))
            .map(|(_, it)| it)
    }

    /// The causes that may have given a worker something new to do.
    pub(super) fn possible(&self, since: usize) -> Vec<Entry> {
        let writes = self.without_retried(since);
        writes
            .filter(|(_, write)| matches!(write.outcome, Outcome::Done | Outcome::Possible))
            .map(Entry::of)
            .collect()
    }

    /// The effects that may have been made. One that changes nothing counts too, unless it is a poll.
    pub(super) fn tried(&self, since: usize, rounds: &[Range<usize>]) -> Vec<Entry> {
        let calm = since..rounds.last().map_or(since, |round| round.end);
        let is_poll = self
            .writes
            .iter()
            .any(|(number, write)| *number < calm.end && write.outcome == Outcome::NoEffect);
        let usual_size = self.done_in(&calm).filter_map(|(_, write)| write.change.size).max().unwrap_or(0);
        let is_tried = |write: &Write| match write.outcome {
            Outcome::Done | Outcome::Possible => write.destroyed_at.is_none(),
            Outcome::NoEffect => !is_poll,
            Outcome::Sent | Outcome::Refused | Outcome::Superseded => false,
        };
        let entry = |(number, write): (usize, &Write)| {
            let is_large = write.change.size.is_none_or(|size| 5 * usual_size < 4 * size);
            Entry { is_batch: is_large && write.outcome != Outcome::NoEffect, ..Entry::of((number, write)) }
        };
        let tried = self.writes.iter().copied().filter(|(number, write)| since <= *number && is_tried(write));
        self.with_declines(tried.map(entry), since..usize::MAX)
    }
}

/// `None` unless each calm round has both writes in the same ratio, and no effect comes before its cause.
pub(super) fn ratio(causes: &Series<'_>, effects: &Series<'_>, rounds: &[Range<usize>]) -> Option<Ratio> {
    let entries = |round: &Range<usize>| {
        [causes, effects].map(|it| it.with_declines(it.done_in(round).map(Entry::of), round.clone()))
    };
    let all = Vec::from_iter(rounds.iter().map(entries));
    let [causes, effects] =
        all.iter().rfind(|[_, effects]| !effects.is_empty())?.each_ref().map(|it| it.len() as u64);
    let ratio = Ratio { causes, effects };
    let holds = |[causes, effects]: &[Vec<Entry>; 2]| {
        causes.len() as u64 * ratio.effects == effects.len() as u64 * ratio.causes
            && balance(causes, effects, ratio).first_surplus.is_none()
    };
    (0 < causes && all.iter().all(holds)).then_some(ratio)
}

/// An effect that nothing is owed for pays no later cause, so a job that is done twice cannot hide a later one that is lost.
pub(super) fn balance(causes: &[Entry], effects: &[Entry], ratio: Ratio) -> Balance {
    let mut balance = Balance::default();
    let mut owed = 0;
    let mut causes = causes.iter().peekable();
    for effect in effects.iter().map(Some).chain([None]) {
        while let Some(cause) = causes.next_if(|cause| effect.is_none_or(|it| cause.number < it.number)) {
            owed += ratio.effects;
            balance.owed_since.get_or_insert(cause.at);
            balance.trailing = 0;
        }
        if let Some(effect) = effect {
            if owed == 0 && !effect.is_harmless {
                balance.first_surplus.get_or_insert(effect.at);
                balance.trailing += 1;
            }
            owed = if effect.is_batch { 0 } else { owed.saturating_sub(ratio.causes) };
        }
        balance.owed_since.take_if(|_| owed < ratio.causes);
    }
    balance
}
