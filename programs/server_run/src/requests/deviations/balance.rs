//! Keeps the account between two series of writes, of which one causes the other, such as pushing a job and storing its result.
//!
//! Each cause creates a debt, and each effect pays one. A debt that remains is a lost job, and an effect without a debt is a repeated one.

use super::has_same_object;
use crate::requests::Write;
use crate::requests::protocols::{Nature, Outcome};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Time;
use std::ops::Range;

/// All writes of one name by one service.
pub(super) struct Series<'a> {
    /// The writes in the order in which they were sent. There is at least one.
    pub(super) writes: Vec<&'a Write>,
    /// The calls that have ended their job with a refusal, as when a card is declined.
    pub(super) declines: Vec<Entry>,
}

/// How many effects follow how many causes in a round of tests without faults.
#[derive(Clone, Copy)]
pub(super) struct Ratio {
    pub(super) causes: u64,
    pub(super) effects: u64,
}

/// The result of paying each cause with its effects.
#[derive(Default)]
pub(super) struct Balance {
    /// Since when effects have been owed, if some still are.
    pub(super) owed_since: Option<Time>,
    /// When the first effect was made that no cause accounts for.
    pub(super) first_surplus_at: Option<Time>,
    /// The surplus effects since the last cause.
    pub(super) surplus_since_last_cause: u64,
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
    pub(super) fn of_cause(write: &Write) -> Self {
        Self { number: write.number, at: write.at, is_batch: false, is_harmless: false }
    }

    /// A poll can take a job that was added after the poll was sent, so it counts from its answer on.
    pub(super) fn of_effect(write: &Write) -> Self {
        let number = match write.answered_after {
            Some(write_count) if write.change.nature == Nature::Take => write_count - 1,
            _ => write.number,
        };
        Self { number, ..Self::of_cause(write) }
    }

    pub(super) fn of_decline(call: &Write) -> Self {
        Self { is_harmless: true, ..Self::of_effect(call) }
    }
}

impl<'a> Series<'a> {
    /// Merges everything that one service writes to one table or file. `write` selects both, and its own series must be in `all`.
    pub(super) fn joined(all: &[&Self], write: &Write) -> Self {
        let alike = all
            .iter()
            .filter(|series| series.first().caller == write.caller && has_same_object(series.first(), write));
        let mut writes = Vec::from_iter(alike.flat_map(|it| it.writes.iter().copied()));
        writes.sort_shared_by_key(|write| write.number);
        Self { writes, declines: Vec::new() }
    }

    /// The same series with only the wanted writes. `is_wanted` must hold for at least one.
    pub(super) fn only(&self, is_wanted: impl Fn(&Write) -> bool) -> Self {
        Self {
            writes: self.writes.iter().copied().filter(|it| is_wanted(it)).collect(),
            declines: self.declines.clone(),
        }
    }

    pub(super) fn first(&self) -> &'a Write {
        self.writes[0]
    }

    /// Merges `entries` with the declines, keeps the ones whose number is in `numbers`, and sorts them.
    pub(super) fn with_declines(
        &self,
        entries: impl Iterator<Item = Entry>,
        numbers: &Range<usize>,
    ) -> Vec<Entry> {
        let mut all = Vec::from_iter(entries.chain(self.declines.iter().copied()));
        all.retain(|entry| numbers.contains(&entry.number));
        all.sort_shared_by_key(|entry| entry.number);
        all
    }

    fn possibly_done(&self) -> impl Iterator<Item = &'a Write> {
        self.writes.iter().copied().filter(|write| write.may_be_done())
    }

    /// The causes from number `since` on, without those that their request has repeated because it got no reply.
    pub(super) fn causes(&self, since: usize, is_wanted: impl Fn(&Write) -> bool) -> Vec<Entry> {
        let is_retried = |write: &Write| {
            let is_retry = |other: &&Write| {
                write.number < other.number && other.request() == write.request() && other.is_kept()
            };
            !write.is_confirmed && write.owner.is_some() && self.writes.iter().any(is_retry)
        };
        self.possibly_done()
            .filter(|write| since <= write.number && is_wanted(write) && !is_retried(write))
            .map(Entry::of_cause)
            .collect()
    }

    /// The effects that may have been made. One that changes nothing counts too, unless it is a poll.
    pub(super) fn tried(&self, calm: &Range<usize>) -> Vec<Entry> {
        // A poll is a write that sometimes changes nothing even without faults.
        let is_poll =
            self.writes.iter().any(|write| write.number < calm.end && write.outcome == Outcome::NoEffect);
        let calm_writes = self.possibly_done().filter(|write| calm.contains(&write.number));
        let usual_size = calm_writes.filter_map(|write| write.change.size).max();
        let is_tried = |write: &&Write| match write.outcome {
            Outcome::NoEffect => !is_poll,
            _ => write.may_be_done() && write.destroyed_at.is_none(),
        };
        let entry = |write: &Write| {
            let is_batch = is_batch(write, usual_size) && write.outcome != Outcome::NoEffect;
            Entry { is_batch, ..Entry::of_effect(write) }
        };
        let tried = self.writes.iter().copied().filter(is_tried).map(entry);
        self.with_declines(tried, &(calm.start..usize::MAX))
    }
}

/// A write may stand for many pieces of work if it is a quarter larger than usual, or if its size says nothing.
pub(super) fn is_batch(write: &Write, usual_size: Option<usize>) -> bool {
    write.change.size.is_none_or(|size| 5 * usual_size.unwrap_or(0) < 4 * size)
}

/// The ratio of causes to effects. `None` unless it is the same in all `rounds`, and no effect comes before its cause.
pub(super) fn ratio(causes: &Series<'_>, effects: &Series<'_>, rounds: &[Range<usize>]) -> Option<Ratio> {
    let rounds = Vec::from_iter(rounds.iter().map(|numbers| RoundEntries {
        causes: causes.with_declines(causes.possibly_done().map(Entry::of_cause), numbers),
        effects: effects.with_declines(effects.possibly_done().map(Entry::of_effect), numbers),
    }));
    let last_with_effects = rounds.iter().rfind(|round| !round.effects.is_empty())?;
    let ratio = Ratio {
        causes: last_with_effects.causes.len() as u64,
        effects: last_with_effects.effects.len() as u64,
    };
    (0 < ratio.causes && rounds.iter().all(|round| round.follows(ratio))).then_some(ratio)
}

/// The causes and the effects in one round of tests.
struct RoundEntries {
    causes: Vec<Entry>,
    effects: Vec<Entry>,
}

impl RoundEntries {
    fn follows(&self, ratio: Ratio) -> bool {
        let has_ratio = self.causes.len() as u64 * ratio.effects == self.effects.len() as u64 * ratio.causes;
        has_ratio && balance(&self.causes, &self.effects, ratio).first_surplus_at.is_none()
    }
}

/// Settles causes against effects in order. A surplus effect isn't saved up, so a job that is done twice cannot hide a later lost one.
pub(super) fn balance(causes: &[Entry], effects: &[Entry], ratio: Ratio) -> Balance {
    let mut balance = Balance::default();
    // A cause adds `ratio.effects` to the debt and an effect pays `ratio.causes`, which avoids fractions.
    let mut owed = 0;
    let mut causes = causes.iter().peekable();
    // The final `None` books the causes that come after the last effect.
    for effect in effects.iter().map(Some).chain([None]) {
        let precedes_effect = |cause: &&Entry| effect.is_none_or(|effect| cause.number <= effect.number);
        while let Some(cause) = causes.next_if(precedes_effect) {
            owed += ratio.effects;
            balance.owed_since.get_or_insert(cause.at);
            balance.surplus_since_last_cause = 0;
        }
        if let Some(effect) = effect {
            if owed == 0 && !effect.is_harmless {
                balance.first_surplus_at.get_or_insert(effect.at);
                balance.surplus_since_last_cause += 1;
            }
            owed = if effect.is_batch { 0 } else { owed.saturating_sub(ratio.causes) };
        }
        if owed < ratio.causes {
            balance.owed_since = None;
        }
    }
    balance
}
