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
use seaworthy_shared_types::server_counts::ExchangeCounts;
use std::collections::BTreeMap;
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
        let accounts = self.accounts(&series, counts);
        let marks_of_failure = Vec::from_iter(series.iter().filter(|it| self.may_mark_failed_job(it)));
        let mut found = Vec::new();
        for of_service in accounts.chunk_by(|one, other| one.effect.caller == other.effect.caller) {
            counts.note_checked_jobs(&of_service[0].effect.caller);
            if let Some(job) = self.unfinished(of_service) {
                for mark in &marks_of_failure {
                    counts.note_mark_of_failed_job(&mark.first().caller, &mark.first().change.label);
                }
                // An application that has marked a job as failed may have left it unfinished on purpose.
                if marks_of_failure.is_empty() {
                    found.push(job);
                }
            }
            let repeated = of_service.iter().filter_map(|account| Some((account.surplus_at?, account)));
            found.extend(self.deviation(Effect::RepeatedJob, repeated.collect()));
        }
        found
    }

    /// The account of each background write that has a cause, ordered by service. `counts` receives the writes that have none.
    fn accounts(&self, series: &[Series<'a>], counts: &mut ExchangeCounts) -> Vec<Account<'a>> {
        let (usual, causes): (Vec<_>, Vec<_>) = series.iter().partition(|it| self.is_usual_job_write(it));
        let mut accounts = Vec::new();
        for effects in series.iter().filter(|it| self.has_job_write_before(it, usize::MAX)) {
            let (service, (_, label)) = series_of(effects.first());
            let is_usual = self.is_usual_job_write(effects);
            let mut account = None;
            if is_usual {
                account = self.account(effects, &causes);
                // An upsert is sometimes an insertion and sometimes an update, and only both together follow their cause.
                if account.is_none() && effects.first().is_to_own_disk() {
                    account = self.account(&Series::joined(&usual, effects.first()), &causes);
                }
            }
            let is_shared = is_usual && self.is_shared(effects);
            if is_shared {
                counts.note_shared_write(service, label);
            }
            match account {
                Some(account) => accounts.push(account),
                None if is_shared => {}
                // A fault can separate a call from its request, and services change their files whenever they start.
                None if self.is_made_for_requests(effects) => {}
                None if effects.first().is_to_own_disk() && !is_usual => {}
                None => counts.note_background_writes(service),
            }
        }
        accounts
    }

    /// Whether workers have done all the work that follows writes like `cause`, as when they also poll for jobs whose message is lost.
    pub(super) fn has_no_open_jobs(&self, cause: &'a Write) -> bool {
        let series = self.series();
        let causes = Vec::from_iter(series.iter().filter(|it| series_of(it.first()) == series_of(cause)));
        let is_result =
            |it: &&Series<'a>| self.is_usual_job_write(it) && it.first().change.nature != Nature::Take;
        let mut accounts = series.iter().filter(is_result).filter_map(|it| self.account(it, &causes));
        accounts.any(|account| account.missing_since.is_none())
    }

    /// All series, ordered by their names.
    fn series(&self) -> Vec<Series<'a>> {
        let mut by_name = BTreeMap::<_, Vec<_>>::new();
        for write in self.observed.writes.iter().filter(|write| self.matters(write)) {
            by_name.entry(series_of(write)).or_default().push(write);
        }
        by_name.into_values().map(|writes| Series { declines: self.declines_in(&writes), writes }).collect()
    }

    /// The refused background calls that were not made again. They count only if the tests cause some without faults.
    fn declines_in(&self, writes: &[&'a Write]) -> Vec<Entry> {
        let is_final = |call: &Write| {
            let is_retry = |other: &&Write| {
                call.number < other.number && self.content_of(other) == self.content_of(call)
            };
            call.handled_by.is_some() && !writes.iter().any(is_retry)
        };
        let declines = writes
            .iter()
            .filter(|call| call.outcome == Outcome::Refused && self.is_in_background(call) && is_final(call));
        let is_usual = declines.clone().any(|call| call.number < self.observed.end_of_calm());
        if !is_usual {
            return Vec::new();
        }
        declines.map(|call| Entry::of_decline(call)).collect()
    }

    /// Whether one of these writes has taken effect in the background, between the first test and the write number `end`.
    fn has_job_write_before(&self, series: &Series<'a>, end: usize) -> bool {
        let numbers = self.observed.end_of_setup()..end;
        let mut done = series.writes.iter().filter(|write| write.outcome == Outcome::Done);
        done.any(|write| numbers.contains(&write.number) && self.is_in_background(write))
    }

    /// Whether background work makes this write while the tests run without faults.
    fn is_usual_job_write(&self, series: &Series<'a>) -> bool {
        self.has_job_write_before(series, self.observed.end_of_calm())
    }

    /// A rare background write that only faults bring about may be how the application marks a job as failed.
    fn may_mark_failed_job(&self, series: &Series<'a>) -> bool {
        let done = Vec::from_iter(series.writes.iter().filter(|write| write.outcome == Outcome::Done));
        let is_new = done.first().is_some_and(|write| self.observed.end_of_calm() <= write.number);
        is_new
            && done.len() <= GIVEN_UP_JOBS_MAX
            && series.first().change.nature != Nature::Take
            && !series.first().change.is_counter()
            && !self.is_made_for_requests(series)
    }

    fn is_made_for_requests(&self, series: &Series<'a>) -> bool {
        series.writes.iter().any(|write| !self.is_in_background(write))
    }

    /// Whether requests make this background write too, even without faults.
    fn is_shared(&self, series: &Series<'a>) -> bool {
        let is_calm = |write: &Write| self.observed.calm_rounds.iter().any(|it| it.contains(&write.number));
        series.writes.iter().any(|write| is_calm(write) && !self.is_in_background(write))
    }

    /// Settles `effects` against their cause, which is one of `candidates`. `None` if the rounds without faults show no cause. If they show
    /// several, all must agree that something is wrong.
    fn account(&self, effects: &Series<'a>, candidates: &[&Series<'a>]) -> Option<Account<'a>> {
        let rounds = &self.observed.calm_rounds;
        // We sometimes have to guess who made a write. So if requests make it too, it shows a lost job, but no repeated one.
        let is_shared = self.is_shared(effects);
        let effects =
            &effects.only(|write| !is_shared || self.is_in_background(write) || self.is_surplus(write));
        let effect = effects.first();
        let mut causes = Vec::from_iter(
            candidates.iter().filter_map(|series| Some((*series, ratio(series, effects, rounds)?))),
        );
        // The write to a queue that this service works on is a likelier cause than anything else that the tests do.
        let is_queue = |cause: &Write| {
            let mut own = self.done_in_background().filter(|write| write.caller == effect.caller);
            cause.change.nature != Nature::Call && own.any(|write| has_same_object(cause, write))
        };
        if causes.iter().any(|(series, _)| is_queue(series.first())) {
            causes.retain(|(series, _)| is_queue(series.first()));
        }
        let (cause, _) = causes.iter().rfind(|(_, ratio)| ratio.effects.is_multiple_of(ratio.causes))?;
        let is_on_queue = causes
            .iter()
            .any(|(series, _)| is_queue(series.first()) && has_same_object(series.first(), effect));
        let since = rounds.first()?.start;

        // An effect is missing only if even the certain causes outweigh all effects that may have been made.
        let tried = effects.tried(&(since..rounds.last()?.end));
        let missing_since = latest_if_all_agree(causes.iter().map(|(series, ratio)| {
            let certain_causes = series.causes(since, |write| self.is_certain(write));
            balance(&certain_causes, &tried, *ratio).owed_since
        }));

        // An effect is repeated only if the harmful ones outweigh all causes that may have been made.
        let harmful = self.harmful_if_repeated(effects, since, is_on_queue, cause.first());
        let surplus_at = latest_if_all_agree(causes.iter().map(|(series, ratio)| {
            let possible_causes = series.causes(since, |_| true);
            let settled = balance(&possible_causes, &harmful, *ratio);
            let is_periodic = PERIODIC_WRITES <= settled.surplus_since_last_cause;
            if is_periodic || is_shared { None } else { settled.first_surplus_at }
        }));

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
    fn harmful_if_repeated(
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
        let lacks_all_results =
            accounts.iter().all(|account| account.is_on_queue || account.missing_since.is_some());
        let shows_loss = |account: &&Account<'_>| {
            let nature = account.effect.change.nature;
            let may_sum_up = matches!(nature, Nature::Repeatable | Nature::Rewrite | Nature::Unknown);
            lacks_all_results || account.is_on_queue || !may_sum_up
        };
        let missing = accounts.iter().filter(shows_loss).filter_map(|it| Some((it.missing_since?, it)));
        self.deviation(Effect::UnfinishedJob, missing.collect())
    }

    /// Reports the account that has gone wrong first, together with the others that have the same cause.
    fn deviation(&self, effect: Effect, wrong_since: Vec<(Time, &Account<'a>)>) -> Option<Deviation> {
        let (began_at, first) = *wrong_since.iter().min_by_key(|(time, _)| *time)?;
        let accounts = wrong_since.iter().map(|(_, account)| *account);
        let of_job = accounts.filter(|account| series_of(account.cause) == series_of(first.cause));
        let writes = Tally::from_iter(of_job.map(|account| (name_of(account.effect), 1)));
        let cause = &first.cause.change;
        Some(Deviation {
            host: first.effect.host,
            service: first.effect.caller.to_string(),
            work: cause.key.as_ref().map_or(cause.label.clone(), |key| key.label(&key_pattern(&key.name))),
            began_at,
            setback: self.service_end_near(first, began_at, &effect, &writes),
            effect,
            writes: counts_of(writes),
        })
    }

    /// The end of a service just after a job has begun, or just before it was repeated.
    fn service_end_near(
        &self,
        account: &Account<'a>,
        time: Time,
        effect: &Effect,
        writes: &Tally<'a>,
    ) -> Option<Setback> {
        let service = &*account.effect.caller;
        let mut ends = self.observed.ends.iter().filter(|(_, ended)| **ended == *service).map(|(at, _)| *at);
        let at = if *effect == Effect::RepeatedJob {
            ends.rfind(|at| *at <= time)?
        } else {
            ends.find(|at| time <= *at)
                .filter(|at| !self.has_done_later_job(account.cause, writes, time..*at))?
        };
        let last =
            self.done_in_background().filter(|write| *write.caller == *service && write.at <= at).last();
        // If the service ended after the job began, a write from before the job isn't worth naming.
        let is_of_job = |write: &&Write| at < time || time <= write.at;
        Some(Setback::WentDown { at, after: last.filter(is_of_job).map(|write| write.change.label.clone()) })
    }

    /// Whether another job began in this period and made all these `writes`. An end after that doesn't explain the earlier job.
    fn has_done_later_job(&self, cause: &Write, writes: &Tally<'a>, period: Range<Time>) -> bool {
        let is_later_cause = |write: &&Write| series_of(write) == series_of(cause) && period.start < write.at;
        let Some(later) = self.observed.writes.iter().find(is_later_cause) else { return false };
        let made =
            self.done_in_background().filter(|write| later.number < write.number && write.at < period.end);
        writes.keys().all(|name| made.clone().any(|write| name_of(write) == *name))
    }
}

/// The latest of the times, or `None` if any of them is missing.
fn latest_if_all_agree(times: impl Iterator<Item = Option<Time>>) -> Option<Time> {
    times.collect::<Option<Vec<_>>>()?.into_iter().max()
}

fn series_of(write: &Write) -> SeriesName<'_> {
    (&write.caller, name_of(write))
}
