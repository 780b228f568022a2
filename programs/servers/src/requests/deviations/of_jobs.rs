//! Compares the background work of a run with the work that its tests cause without faults.
//!
//! Nothing ties a worker's write to the request that it serves, so this keeps accounts instead. Before the first fault, each round of
//! tests shows that some write, the **cause**, is always followed by so many of a background write. At the end of the run, each cause
//! must still have its share of those, and no more. Who makes a write, and when, doesn't matter, so a relay or a second delivery
//! settles the account like any other.

use super::usual::Comparison;
use super::{Deviation, Effect, Tally, WriteName, counts_of, has_same_object, name_of};
use crate::requests::Write;
use crate::requests::protocols::{Nature, Outcome};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::ExchangeCounts;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A write that a service makes so many times after the last cause has a timer of its own.
const PERIODIC_WRITES: u64 = 4;

/// The service that makes a write, and the name of the write.
type SeriesName<'a> = (&'a str, WriteName<'a>);

/// All writes of one name by one service, each with its number. It is never empty.
struct Series<'a>(Vec<(usize, &'a Write)>);

/// Without faults, so many `causes` are followed by so many `effects`.
#[derive(Clone, Copy)]
struct Ratio {
    causes: u64,
    effects: u64,
}

/// A background write, and how it has turned out.
struct Account<'a> {
    effect: &'a Write,
    cause: &'a Write,
    /// Whether it changes the same table or key as a possible cause does, as when a worker takes a job or marks it as done.
    is_on_queue: bool,
    /// When the first cause was made that still lacks it.
    missing_since: Option<Time>,
    /// When it was first made without any cause.
    surplus_at: Option<Time>,
}

/// The result of paying each cause with its effects.
#[derive(Default)]
struct Balance {
    owed_since: Option<Time>,
    first_surplus: Option<Time>,
    /// The surplus effects since the last cause.
    trailing: u64,
}

impl<'a> Comparison<'a> {
    /// Also counts the services whose background work has no known cause.
    pub(super) fn of_jobs(&self, counts: &mut ExchangeCounts) -> Vec<Deviation> {
        let mut series = BTreeMap::<SeriesName<'a>, Series<'a>>::new();
        let writes = self.all.writes.iter().enumerate().filter(|(_, write)| self.matters(write));
        for (number, write) in writes {
            series.entry(series_of(write)).or_insert(Series(Vec::new())).0.push((number, write));
        }
        let rounds = self.calm_rounds();
        let in_background = |numbers: Range<usize>| {
            let writes = self.done_in_background().filter(move |(number, _)| numbers.contains(number));
            BTreeSet::from_iter(writes.map(|(_, write)| series_of(write)))
        };
        let start = self.all.rounds.first().copied().unwrap_or(usize::MAX);
        let deferred = in_background(start..self.all.calm.map_or(usize::MAX, |calm| calm.writes));
        let causes =
            Vec::from_iter(series.iter().filter(|(name, _)| !deferred.contains(name)).map(|(_, it)| it));
        let mut accounts = Vec::new();
        for name in in_background(start..usize::MAX) {
            let effects = &series[&name];
            match deferred.contains(&name).then(|| self.account(effects, &causes, &rounds)).flatten() {
                Some(account) => accounts.push(account),
                // A fault can separate a call from its request, and services change their files whenever they start.
                None if self.is_made_for_requests(effects) || effects.first().is_to_own_disk() => {}
                None => counts.note_background_writes(name.0),
            }
        }
        // Without faults, nobody has to mark a job as failed.
        let calm = self.all.calm.map_or(usize::MAX, |calm| calm.writes);
        let gives_up_jobs = series.values().any(|it| {
            let is_lasting = |(_, write): &(usize, &Write)| {
                write.outcome == Outcome::Done && write.change.nature != Nature::Take
            };
            it.0.iter().find(|it| is_lasting(it)).is_some_and(|(number, _)| calm <= *number)
                && !self.is_made_for_requests(it)
        });
        let of_services = accounts.chunk_by(|one, other| one.effect.caller == other.effect.caller);
        of_services
            .flat_map(|accounts| [unfinished(accounts).filter(|_| !gives_up_jobs), repeated(accounts)])
            .flatten()
            .collect()
    }

    /// The numbers of the writes in each round of tests that has ended before the first fault.
    fn calm_rounds(&self) -> Vec<Range<usize>> {
        let Some(calm) = self.all.calm else { return Vec::new() };
        let ends = self.all.rounds.iter().skip(1).chain([&calm.writes]);
        self.all
            .rounds
            .iter()
            .zip(ends)
            .take(calm.rounds)
            .map(|(start, end)| *start..calm.writes.min(*end))
            .collect()
    }

    fn is_in_background(&self, number: usize) -> bool {
        self.background.binary_search(&number).is_ok()
    }

    fn is_made_for_requests(&self, series: &Series<'a>) -> bool {
        series.0.iter().any(|(number, _)| !self.is_in_background(*number))
    }

    /// `None` if the calm rounds show no cause. If they show several possible ones, all must agree that something is wrong.
    fn account(
        &self,
        effects: &Series<'a>,
        all: &[&Series<'a>],
        rounds: &[Range<usize>],
    ) -> Option<Account<'a>> {
        let effect = effects.first();
        let mut causes = Vec::from_iter(all.iter().filter_map(|it| Some((*it, ratio(it, effects, rounds)?))));
        // The write to a queue that this service works on is a likelier cause than anything else that the tests do.
        let is_queue = |cause: &Write| {
            let mut own = self.done_in_background().filter(|(_, write)| write.caller == effect.caller);
            cause.change.nature != Nature::Call && own.any(|(_, write)| has_same_object(cause, write))
        };
        if causes.iter().any(|(it, _)| is_queue(it.first())) {
            causes.retain(|(it, _)| is_queue(it.first()));
        }
        let (cause, _) = causes.iter().rfind(|(_, ratio)| ratio.effects.is_multiple_of(ratio.causes))?;
        let is_on_queue =
            causes.iter().any(|(it, _)| is_queue(it.first()) && has_same_object(it.first(), effect));
        let since = rounds.first()?.start;
        let least = causes
            .iter()
            .map(|(it, ratio)| balance(&self.certain(it, since), &effects.tried(since, rounds), *ratio));
        let missing_since =
            least.map(|it| it.owed_since).collect::<Option<Vec<_>>>().and_then(|it| it.into_iter().max());
        let traces = self.leaving_traces(effects, since, is_on_queue, cause.first());
        let most =
            Vec::from_iter(causes.iter().map(|(it, ratio)| balance(&it.possible(since), &traces, *ratio)));
        let surplus = most.iter().map(|it| it.first_surplus.filter(|_| it.trailing < PERIODIC_WRITES));
        let surplus_at = surplus.collect::<Option<Vec<_>>>().and_then(|it| it.into_iter().max());
        Some(Account { effect, cause: cause.first(), is_on_queue, missing_since, surplus_at })
    }

    /// The causes that have certainly given a worker something new to do. A repair may repeat one in the background.
    fn certain(&self, causes: &Series<'a>, since: usize) -> Vec<Entry> {
        let is_certain = |(number, write): &(usize, &Write)| {
            let is_known = write.is_confirmed || write.change.nature != Nature::Call;
            is_kept(write) && is_known && !self.is_in_background(*number)
        };
        causes.without_retried(since).filter(is_certain).map(Entry::of).collect()
    }

    /// The effects that do harm if they are made once too often.
    fn leaving_traces(
        &self,
        effects: &Series<'a>,
        since: usize,
        is_on_queue: bool,
        cause: &Write,
    ) -> Vec<Entry> {
        let is_made_at_start = effects.0.iter().any(|(number, write)| *number < since && is_kept(write));
        let is_harmful = |write: &'a Write| match write.change.nature {
            // The state of a job changes whenever it is delivered.
            Nature::Rewrite | Nature::NewFile if is_on_queue => false,
            // No relay between two stores can do better than to deliver a message at least once.
            Nature::Push if write.callee != cause.callee => false,
            _ => !self.traces_of(write).is_empty(),
        };
        effects
            .0
            .iter()
            .copied()
            .filter(|(_, write)| !is_made_at_start && is_harmful(write))
            .map(Entry::of)
            .collect()
    }
}

/// A write in an account.
#[derive(Clone, Copy)]
struct Entry {
    number: usize,
    at: Time,
    /// Whether it may be the effect of all earlier causes together.
    is_batch: bool,
}

impl Entry {
    fn of((number, write): (usize, &Write)) -> Self {
        Self { number, at: write.at, is_batch: false }
    }
}

impl<'a> Series<'a> {
    fn first(&self) -> &'a Write {
        self.0[0].1
    }

    fn done_in(&self, numbers: &Range<usize>) -> impl Iterator<Item = (usize, &'a Write)> {
        let is_done = |write: &Write| matches!(write.outcome, Outcome::Done | Outcome::Possible);
        self.0.iter().copied().filter(move |(number, write)| numbers.contains(number) && is_done(write))
    }

    /// The writes from number `since` on, without those that their request has repeated because it got no reply.
    fn without_retried(&self, since: usize) -> impl Iterator<Item = (usize, &'a Write)> {
        let is_retried = move |position: usize, write: &Write| {
            let request = |it: &Write| it.owner.map(|owner| owner.request);
            let is_retry = |(_, later): &(usize, &Write)| request(later) == request(write) && is_kept(later);
            !write.is_confirmed && write.owner.is_some() && self.0[position + 1..].iter().any(is_retry)
        };
        let writes = self.0.iter().copied().enumerate();
        writes
            .filter(move |(position, (number, write))| since <= *number && !is_retried(*position, write))
            .map(|(_, it)| it)
    }

    /// The causes that may have given a worker something new to do.
    fn possible(&self, since: usize) -> Vec<Entry> {
        let writes = self.without_retried(since);
        writes
            .filter(|(_, write)| matches!(write.outcome, Outcome::Done | Outcome::Possible))
            .map(Entry::of)
            .collect()
    }

    /// The effects that may have been made. One that changes nothing counts too, unless it is a poll.
    fn tried(&self, since: usize, rounds: &[Range<usize>]) -> Vec<Entry> {
        let calm = since..rounds.last().map_or(since, |round| round.end);
        let is_poll =
            self.0.iter().any(|(number, write)| *number < calm.end && write.outcome == Outcome::NoEffect);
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
        self.0
            .iter()
            .copied()
            .filter(|(number, write)| since <= *number && is_tried(write))
            .map(entry)
            .collect()
    }
}

/// `None` unless each calm round has both writes in the same ratio, and no effect comes before its cause.
fn ratio(causes: &Series<'_>, effects: &Series<'_>, rounds: &[Range<usize>]) -> Option<Ratio> {
    let entries = |round| [causes, effects].map(|it| Vec::from_iter(it.done_in(round).map(Entry::of)));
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
fn balance(causes: &[Entry], effects: &[Entry], ratio: Ratio) -> Balance {
    let (mut balance, mut owed) = (Balance::default(), 0);
    let mut causes = causes.iter().peekable();
    for effect in effects.iter().map(Some).chain([None]) {
        while let Some(cause) = causes.next_if(|cause| effect.is_none_or(|it| cause.number < it.number)) {
            owed += ratio.effects;
            balance.owed_since.get_or_insert(cause.at);
            balance.trailing = 0;
        }
        if let Some(effect) = effect {
            if owed == 0 {
                balance.first_surplus.get_or_insert(effect.at);
                balance.trailing += 1;
            }
            owed = if effect.is_batch { 0 } else { owed.saturating_sub(ratio.causes) };
        }
        balance.owed_since.take_if(|_| owed < ratio.causes);
    }
    balance
}

/// A repeatable write outside the queue may be a cursor or a summary, which one write brings up to date for many jobs. So it counts
/// only if all results of the job are missing.
fn unfinished(accounts: &[Account<'_>]) -> Option<Deviation> {
    let lacks_all_results = accounts.iter().all(|it| it.is_on_queue || it.missing_since.is_some());
    let is_missing = |account: &&Account<'_>| {
        let may_sum_up =
            matches!(account.effect.change.nature, Nature::Repeatable | Nature::Rewrite | Nature::Unknown);
        account.missing_since.is_some() && (lacks_all_results || account.is_on_queue || !may_sum_up)
    };
    deviation(Effect::UnfinishedJob, accounts.iter().filter(is_missing), |account| account.missing_since)
}

fn repeated(accounts: &[Account<'_>]) -> Option<Deviation> {
    deviation(Effect::RepeatedJob, accounts.iter().filter(|it| it.surplus_at.is_some()), |account| {
        account.surplus_at
    })
}

fn deviation<'s, 'a: 's>(
    effect: Effect,
    accounts: impl Iterator<Item = &'s Account<'a>> + Clone,
    time_of: fn(&Account<'a>) -> Option<Time>,
) -> Option<Deviation> {
    let first = accounts.clone().min_by_key(|account| time_of(account))?;
    let of_job = accounts.filter(|account| series_of(account.cause) == series_of(first.cause));
    Some(Deviation {
        host: first.effect.host,
        service: first.effect.caller.to_string(),
        work: first.cause.change.label.clone(),
        began_at: time_of(first)?,
        effect,
        writes: counts_of(Tally::from_iter(of_job.map(|account| (name_of(account.effect), 1)))),
    })
}

fn series_of(write: &Write) -> SeriesName<'_> {
    (&write.caller, name_of(write))
}

fn is_kept(write: &Write) -> bool {
    write.outcome == Outcome::Done && write.destroyed_at.is_none()
}
