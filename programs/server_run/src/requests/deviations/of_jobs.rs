//! Compares the background work of a run with the work that its tests cause without faults.
//!
//! Nothing ties a worker's write to the request that it serves, so this keeps accounts instead. Before the first fault, each round of
//! tests shows that some write, the **cause**, is always followed by so many of a background write. At the end of the run, each cause
//! must still have its share of those, and no more. Who makes a write, and when, doesn't matter, so a relay or a second delivery
//! settles the account like any other.

use super::balance::{Entry, Series, balance, ratio};
use super::usual::Comparison;
use super::{Deviation, Effect, Setback, Tally, WriteName, counts_of, has_same_object, name_of};
use crate::requests::Write;
use crate::requests::keys::key_pattern;
use crate::requests::protocols::{Nature, Outcome};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::ExchangeCounts;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A write that occurs this many times after the last cause is periodic work, and not a repeated job.
const PERIODIC_WRITES: u64 = 4;

/// A write that occurs more often than this is routine, such as a heartbeat, and doesn't mark a job as failed.
const GIVEN_UP_JOBS_MAX: usize = 10;

/// The service that makes a write, and the name of the write.
type SeriesName<'a> = (&'a str, WriteName<'a>);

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

impl<'a> Comparison<'a> {
    /// Finds the unfinished and the repeated jobs. `counts` receives the background writes that could not be checked, and the writes
    /// that excuse an unfinished job.
    pub(super) fn of_jobs(&self, counts: &mut ExchangeCounts) -> Vec<Deviation> {
        let series = self.series();
        let rounds = self.calm_rounds();
        let deferred = self.deferred();
        let causes =
            Vec::from_iter(series.iter().filter(|(name, _)| !deferred.contains(name)).map(|(_, it)| it));
        let mut accounts = Vec::new();
        for name in self.series_in_background(self.all.end_of_setup()..usize::MAX) {
            let effects = &series[&name];
            let account = |effects: &Series<'a>| self.account(effects, &causes, &rounds);
            // An upsert is sometimes an insertion and sometimes an update, and only both together follow their cause.
            let of_table = || {
                let write = Some(effects.first()).filter(|it| it.is_to_own_disk())?;
                account(&Series::joined(deferred.iter().map(|it| &series[it]), write))
            };
            let account = deferred.contains(&name).then(|| account(effects).or_else(of_table)).flatten();
            let is_shared = deferred.contains(&name) && self.is_shared(effects, &rounds);
            if is_shared {
                counts.note_shared_write(name.0, name.1.1);
            }
            match account {
                Some(account) => accounts.push(account),
                None if is_shared => {}
                // A fault can separate a call from its request, and services change their files whenever they start.
                None if self.is_made_for_requests(effects) => {}
                None if effects.first().is_to_own_disk() && !deferred.contains(&name) => {}
                None => counts.note_background_writes(name.0),
            }
        }
        let marks =
            Vec::from_iter(series.iter().filter(|(_, it)| self.may_give_up_job(it)).map(|(name, _)| name));
        let mut found = Vec::new();
        for of_service in accounts.chunk_by(|one, other| one.effect.caller == other.effect.caller) {
            counts.note_checked_jobs(&of_service[0].effect.caller);
            if let Some(job) = self.unfinished(of_service) {
                marks.iter().for_each(|(service, (_, label))| counts.note_mark_of_failed_job(service, label));
                found.extend(marks.is_empty().then_some(job));
            }
            let repeated = of_service.iter().filter(|it| it.surplus_at.is_some());
            found.extend(self.deviation(Effect::RepeatedJob, repeated, |account| account.surplus_at));
        }
        found
    }

    /// Whether workers have done all the work that follows writes like `cause`, as when they also poll for jobs whose message is lost.
    pub(super) fn has_no_open_jobs(&self, cause: &'a Write) -> bool {
        let series = self.series();
        let rounds = self.calm_rounds();
        let results = self.deferred().into_iter().map(|name| &series[&name]);
        let results = results.filter(|it| it.first().change.nature != Nature::Take);
        let causes = [&series[&series_of(cause)]];
        results
            .filter_map(|it| self.account(it, &causes, &rounds))
            .any(|account| account.missing_since.is_none())
    }

    fn series(&self) -> BTreeMap<SeriesName<'a>, Series<'a>> {
        let mut series = BTreeMap::<_, Series<'a>>::new();
        for write in self.all.writes.iter().filter(|write| self.matters(write)) {
            series.entry(series_of(write)).or_default().writes.push(write);
        }
        series.values_mut().for_each(|it| it.declines = self.declines_in(&it.writes));
        series
    }

    /// The refused background calls that were not made again. They count only if the tests cause some without faults.
    fn declines_in(&self, writes: &[&'a Write]) -> Vec<Entry> {
        let is_final = |call: &Write| {
            let is_retry =
                |it: &&Write| call.number < it.number && self.content_of(it) == self.content_of(call);
            call.handled_by.is_some() && !writes.iter().any(is_retry)
        };
        let declines = writes
            .iter()
            .filter(|it| it.outcome == Outcome::Refused && self.is_in_background(it) && is_final(it));
        let is_usual = declines.clone().any(|call| call.number < self.all.end_of_calm());
        declines.filter(|_| is_usual).map(|call| Entry::of_decline(call)).collect()
    }

    fn series_in_background(&self, numbers: Range<usize>) -> BTreeSet<SeriesName<'a>> {
        self.done_in_background().filter(|write| numbers.contains(&write.number)).map(series_of).collect()
    }

    /// The background writes while the tests run without faults.
    fn deferred(&self) -> BTreeSet<SeriesName<'a>> {
        self.series_in_background(self.all.end_of_setup()..self.all.end_of_calm())
    }

    /// A rare background write that only faults bring about may be how the application marks a job as failed.
    fn may_give_up_job(&self, series: &Series<'a>) -> bool {
        let done = Vec::from_iter(series.writes.iter().filter(|write| write.outcome == Outcome::Done));
        let is_new = done.first().is_some_and(|write| self.all.end_of_calm() <= write.number);
        is_new
            && done.len() <= GIVEN_UP_JOBS_MAX
            && series.first().change.nature != Nature::Take
            && !series.first().change.is_counter()
            && !self.is_made_for_requests(series)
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

    fn is_made_for_requests(&self, series: &Series<'a>) -> bool {
        series.writes.iter().any(|write| !self.is_in_background(write))
    }

    /// Whether requests make this background write too, even without faults.
    fn is_shared(&self, series: &Series<'a>, rounds: &[Range<usize>]) -> bool {
        let mut calm =
            series.writes.iter().filter(|write| rounds.iter().any(|it| it.contains(&write.number)));
        calm.any(|write| !self.is_in_background(write))
    }

    /// Settles `effects` against their cause, which is one of `all`. `None` if the rounds without faults show no cause. If they show
    /// several, all must agree that something is wrong.
    fn account(
        &self,
        effects: &Series<'a>,
        all: &[&Series<'a>],
        rounds: &[Range<usize>],
    ) -> Option<Account<'a>> {
        // We sometimes have to guess who made a write. So if requests make it too, it shows a lost job, but no repeated one.
        let is_shared = self.is_shared(effects, rounds);
        let effects = &effects.only(|it| !is_shared || self.is_in_background(it) || self.is_surplus(it));
        let effect = effects.first();
        let mut causes = Vec::from_iter(all.iter().filter_map(|it| Some((*it, ratio(it, effects, rounds)?))));
        // The write to a queue that this service works on is a likelier cause than anything else that the tests do.
        let is_queue = |cause: &Write| {
            let mut own = self.done_in_background().filter(|write| write.caller == effect.caller);
            cause.change.nature != Nature::Call && own.any(|write| has_same_object(cause, write))
        };
        if causes.iter().any(|(it, _)| is_queue(it.first())) {
            causes.retain(|(it, _)| is_queue(it.first()));
        }
        let (cause, _) = causes.iter().rfind(|(_, ratio)| ratio.effects.is_multiple_of(ratio.causes))?;
        let is_on_queue =
            causes.iter().any(|(it, _)| is_queue(it.first()) && has_same_object(it.first(), effect));
        let since = rounds.first()?.start;
        let tried = effects.tried(&(since..rounds.last()?.end));
        let least = causes
            .iter()
            .map(|(it, ratio)| balance(&it.causes(since, |it| self.is_certain(it)), &tried, *ratio));
        let missing_since =
            least.map(|it| it.owed_since).collect::<Option<Vec<_>>>().and_then(|it| it.into_iter().max());
        let traces = self.leaving_traces(effects, since, is_on_queue, cause.first());
        let most = Vec::from_iter(
            causes.iter().map(|(it, ratio)| balance(&it.causes(since, |_| true), &traces, *ratio)),
        );
        let surplus =
            most.iter().map(|it| it.first_surplus.filter(|_| it.trailing < PERIODIC_WRITES && !is_shared));
        let surplus_at = surplus.collect::<Option<Vec<_>>>().and_then(|it| it.into_iter().max());
        let effect =
            effects.writes.iter().copied().find(|write| Some(write.at) == surplus_at).unwrap_or(effect);
        Some(Account { effect, cause: cause.first(), is_on_queue, missing_since, surplus_at })
    }

    /// Whether a cause has certainly given a worker something new to do. A repair may repeat one in the background.
    fn is_certain(&self, cause: &Write) -> bool {
        let is_known = cause.is_confirmed || cause.change.nature != Nature::Call;
        cause.is_kept() && is_known && !self.is_in_background(cause)
    }

    /// The effects that do harm if they are made once too often.
    fn leaving_traces(
        &self,
        effects: &Series<'a>,
        since: usize,
        is_on_queue: bool,
        cause: &Write,
    ) -> Vec<Entry> {
        let is_made_at_start = effects.writes.iter().any(|write| write.number < since && write.is_kept());
        let is_harmful = |write: &'a Write| match write.change.nature {
            // The state of a job changes whenever it is delivered.
            Nature::Rewrite | Nature::NewFile | Nature::Cumulative if is_on_queue => false,
            // No relay between two stores can do better than to deliver a message at least once.
            Nature::Push if write.callee != cause.callee => false,
            _ => !self.traces_of(write).is_empty(),
        };
        let harmful = effects.writes.iter().copied().filter(|write| !is_made_at_start && is_harmful(write));
        effects.with_declines(harmful.map(Entry::of_effect), &(since..usize::MAX))
    }

    /// Finds an unfinished job among the accounts of one service. A repeatable write outside the queue may be a cursor or a summary,
    /// which one write brings up to date for many jobs, so it counts only if all results of the job are missing.
    fn unfinished(&self, accounts: &[Account<'a>]) -> Option<Deviation> {
        let lacks_all_results = accounts.iter().all(|it| it.is_on_queue || it.missing_since.is_some());
        let is_missing = |account: &&Account<'_>| {
            let may_sum_up = matches!(
                account.effect.change.nature,
                Nature::Repeatable | Nature::Rewrite | Nature::Unknown
            );
            account.missing_since.is_some() && (lacks_all_results || account.is_on_queue || !may_sum_up)
        };
        self.deviation(Effect::UnfinishedJob, accounts.iter().filter(is_missing), |account| {
            account.missing_since
        })
    }

    fn deviation<'s>(
        &self,
        effect: Effect,
        accounts: impl Iterator<Item = &'s Account<'a>> + Clone,
        time_of: fn(&Account<'a>) -> Option<Time>,
    ) -> Option<Deviation>
    where
        'a: 's,
    {
        let first = accounts.clone().min_by_key(|account| time_of(account))?;
        let began_at = time_of(first)?;
        let of_job = accounts.filter(|account| series_of(account.cause) == series_of(first.cause));
        let writes = Tally::from_iter(of_job.map(|account| (name_of(account.effect), 1)));
        let cause = &first.cause.change;
        Some(Deviation {
            host: first.effect.host,
            service: first.effect.caller.to_string(),
            work: cause.key.as_ref().map_or(cause.label.clone(), |key| key.label(&key_pattern(&key.name))),
            began_at,
            setback: self.end_near(first, began_at, &effect, &writes),
            effect,
            writes: counts_of(writes),
        })
    }

    /// The end of a service just after a job has begun, or just before it was repeated.
    fn end_near(
        &self,
        account: &Account<'a>,
        time: Time,
        effect: &Effect,
        writes: &Tally<'a>,
    ) -> Option<Setback> {
        let service = &*account.effect.caller;
        let mut ends = self.all.ends.iter().filter(|(_, ended)| **ended == *service).map(|(at, _)| *at);
        let at = if *effect == Effect::RepeatedJob {
            ends.rfind(|at| *at <= time)?
        } else {
            ends.find(|at| time <= *at)
                .filter(|at| !self.has_done_later_job(account.cause, writes, time..*at))?
        };
        let last = self.done_in_background().filter(|it| *it.caller == *service && it.at <= at).last();
        let is_of_job = |write: &&Write| at < time || time <= write.at;
        Some(Setback::WentDown { at, after: last.filter(is_of_job).map(|write| write.change.label.clone()) })
    }

    /// Whether another job began in this period and made all these `writes`. An end after that doesn't explain the earlier job.
    fn has_done_later_job(&self, cause: &Write, writes: &Tally<'a>, period: Range<Time>) -> bool {
        let is_later_cause = |it: &&Write| series_of(it) == series_of(cause) && period.start < it.at;
        let Some(later) = self.all.writes.iter().find(is_later_cause) else { return false };
        let made = self.done_in_background().filter(|it| later.number < it.number && it.at < period.end);
        writes.keys().all(|name| made.clone().any(|write| name_of(write) == *name))
    }
}

fn series_of(write: &Write) -> SeriesName<'_> {
    (&write.caller, name_of(write))
}
