//! The anomalies of locks with leases.
//!
//! A server begins a lease at some moment of the operation that asks for it. So the lease certainly *runs* for its length from the call
//! of that operation. If the answer states how long it is valid, the lease runs for that time instead. Without a clock, no lease is
//! known to run, and only the order of the operations is judged.

use super::operation::{Answer, Command};
use super::promises::Workload;
use super::record::{Ending, Record, last_before};
use super::row::{AnswerKind, OperationType as Type, WorkloadRow};
use super::rule::Rule;
use crate::Value;
use crate::sentence::{Sentence, sentence};
use rustc_hash::FxHashMap;
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) const ROW: WorkloadRow = WorkloadRow {
    name: "lock",
    operations: &[
        Workload::Lock.update(Type::Acquire, "acquire", &["key", "owner", "lease_ms"], AnswerKind::Grant),
        Workload::Lock
            .update(Type::Renew, "renew", &["key", "owner", "token", "lease_ms"], AnswerKind::Accepted)
            .optional(),
        Workload::Lock.update(Type::Release, "release", &["key", "owner", "token"], AnswerKind::Done),
    ],
    options: &[],
    read_name: None,
    update_name: "acquire",
    has_sessions: true,
    delivers: false,
    has_keys: false,
    has_long_values: false,
    rule_of_final_reads: Rule::LockStuck,
    needs_settle: |_| false,
};

/// A server may round the start and the end of a lease to milliseconds.
const ROUNDING: Duration = Duration::from_millis(2);

#[derive(Debug, Default)]
pub(super) struct Locks {
    pub(super) clock: Clock,
    locks: FxHashMap<Value, Lock>,
    /// The lease that each open acquire or renewal asks for.
    asked: FxHashMap<usize, Lease>,
}

#[derive(Debug, Default)]
pub(super) struct Clock {
    pub(super) now: Option<Duration>,
    /// A lease may end so much too early or too late.
    pub(super) error: Duration,
    /// The rules that were broken by less than `error`.
    pub(super) excused: Vec<Rule>,
}

#[derive(Debug, Default)]
struct Lock {
    /// The last grant of each process, until that releases it or learns of its end.
    grants: BTreeMap<u64, Grant>,
    /// Each acquire whose token was the highest so far, in the order of their ends.
    tokens: Vec<(usize, u64)>,
    /// The number of open acquires and renewals.
    open: usize,
    /// The last of them that may have succeeded, and the time by which all their leases are over.
    last_claim: Option<usize>,
    free_at: Duration,
    was_granted: bool,
}

#[derive(Debug)]
struct Grant {
    acquire: usize,
    lease: Lease,
    /// The first acquire that is known to have got the lock after it.
    successor: Option<usize>,
    /// The first use by a later holder.
    later_use: Option<usize>,
}

#[derive(Clone, Copy, Debug)]
struct Lease {
    operation: usize,
    called_at: Option<Duration>,
    length: Duration,
    stated: Option<Statement>,
}

/// What an answer has said about its lease.
#[derive(Clone, Copy, Debug)]
struct Statement {
    at: Duration,
    ends_at: Duration,
}

impl Locks {
    pub(super) fn call(&mut self, record: &Record, operation: usize) {
        let (command, process) = (record.command(operation), record.process(operation));
        let lock = self.locks.entry(command.key().clone()).or_default();
        let length = match (command, lock.grants.get_mut(&process)) {
            (Command::Acquire { lease, .. }, _) => *lease,
            (Command::Renew { lease, .. }, Some(grant)) => {
                let length = lease.unwrap_or(grant.lease.length);
                // A shorter lease may replace the current one, even if no answer says so.
                grant.lease.length = length.min(grant.lease.length);
                if let (Some(stated), Some(now)) = (&mut grant.lease.stated, self.clock.now) {
                    stated.ends_at = stated.ends_at.min(now.saturating_add(length));
                }
                length
            }
            (Command::Release { .. }, _) => {
                lock.grants.remove(&process);
                return;
            }
            _ => return,
        };
        lock.open += 1;
        self.asked.insert(operation, Lease { operation, called_at: self.clock.now, length, stated: None });
    }

    pub(super) fn end(&mut self, record: &Record, operation: usize) -> Ending {
        let (command, clock) = (record.command(operation), &mut self.clock);
        let lock = self.locks.get_mut(command.key()).expect("it was called");
        let (is_accepted, token, valid_ms) = match record.answer(operation) {
            Some(Answer::Accepted(is_accepted)) => (Some(*is_accepted), None, None),
            Some(Answer::Token(token)) => (Some(true), Some(*token), None),
            Some(Answer::Lease { token, valid_ms }) => (Some(true), *token, Some(*valid_ms)),
            _ => (None, None, None),
        };
        let Some(mut lease) = self.asked.remove(&operation) else {
            if let (Command::Use { .. }, Some(true)) = (command, is_accepted) {
                lock.end_use(record, operation);
            }
            return Ending::default();
        };
        lock.open -= 1;
        let valid = valid_ms.map(|valid_ms| Duration::from_millis(valid_ms.max(0).unsigned_abs()));
        lease.stated =
            clock.now.zip(valid).map(|(at, valid)| Statement { at, ends_at: at.saturating_add(valid) });
        if valid == Some(Duration::ZERO) {
            lock.report_expired(record, clock, operation);
        }
        if is_accepted != Some(false) && !record.is_refused(operation) {
            lock.last_claim = Some(operation);
            let longest = lease.length.max(valid.unwrap_or_default());
            lock.free_at = lock.free_at.max(clock.now.unwrap_or_default().saturating_add(longest));
        }
        let Some(is_accepted) = is_accepted else { return Ending::default() };
        let is_acquire = matches!(command, Command::Acquire { .. });
        let ending = Ending { is_behind: is_acquire && !is_accepted, is_test: lock.was_granted };
        match (is_acquire, is_accepted) {
            (true, true) => lock.grant(record, clock, lease, token),
            (true, false) => lock.judge_denial(record, clock, lease),
            (false, true) => lock.renew(record, clock, lease),
            (false, false) => lock.judge_loss(record, clock, operation),
        }
        ending
    }
}

impl Lock {
    fn grant(&mut self, record: &Record, clock: &mut Clock, lease: Lease, token: Option<u64>) {
        let (acquire, process) = (lease.operation, record.process(lease.operation));
        // An answer may arrive after its lease, and after later grants. While its lease runs, it is the newest one.
        let runs = clock.error < clock.rest_of(lease) && !record.is_off(Rule::LockTwoHolders);
        // A client that states too long a time has not got the lock any later for that.
        let is_newest = runs && clock.error < clock.rest_of(Lease { stated: None, ..lease });
        let granted_after = if is_newest { record.end(acquire) } else { record.call(acquire) };
        let own = self.grants.remove(&process).map(|grant| grant.acquire);
        for other in self.grants.values_mut() {
            let is_earlier = record.end(other.acquire) < granted_after;
            if is_earlier {
                other.successor.get_or_insert(acquire);
            }
            if (is_earlier || runs) && clock.proves(Rule::LockTwoHolders, clock.rest_of(other.lease)) {
                record.report(Rule::LockTwoHolders, || {
                    let held = clock.lease_text(record, other.lease);
                    let name = if lease.stated.is_some() { Record::name_with_answer } else { Record::name };
                    sentence!("{} got the lock, although {}", name(record, acquire), held)
                });
            }
        }
        if let Some(token) = token {
            // A process that asks again for a lock that it holds may get the same token.
            if let Some(&(other, highest)) = last_before(&self.tokens, granted_after, |it| record.end(it.0))
                && (token < highest || token == highest && own != Some(other))
            {
                report_token(record, (acquire, token), (other, highest));
            }
            if self.tokens.last().is_none_or(|(_, highest)| *highest <= token) {
                self.tokens.push((acquire, token));
            }
        }
        self.grants.insert(process, Grant { acquire, lease, successor: None, later_use: None });
        self.was_granted = true;
    }

    fn renew(&mut self, record: &Record, clock: &mut Clock, lease: Lease) {
        let renewal = lease.operation;
        let Some(grant) = self.grants.get_mut(&record.process(renewal)) else { return };
        if let Some(successor) = grant.successor
            && (record.end(successor) < record.call(renewal)
                || clock.proves(Rule::LockTwoHolders, clock.rest_of(lease)))
        {
            record.report(Rule::LockTwoHolders, || {
                sentence!(
                    "{} extended the lease of {}, although {} had since acquired the lock",
                    record.name(renewal),
                    record.name(grant.acquire),
                    record.name(successor)
                )
            });
        }
        grant.lease = lease;
    }

    /// An acquire or a renewal has succeeded, and says that no time is left.
    fn report_expired(&self, record: &Record, clock: &Clock, operation: usize) {
        record.report(Rule::LockExpired, || {
            let expired = sentence!(
                "{} succeeded with a lease that had already expired",
                record.name_with_answer(operation)
            );
            let mut others = self.grants.iter().filter(|(process, _)| **process != record.process(operation));
            match others.find(|(_, grant)| clock.error < clock.rest_of(grant.lease)) {
                Some((_, holder)) => {
                    sentence!("{}. Meanwhile {}", expired, clock.lease_text(record, holder.lease))
                }
                None => expired,
            }
        });
    }

    /// A renewal was denied.
    fn judge_loss(&mut self, record: &Record, clock: &mut Clock, renewal: usize) {
        if let Some(Grant { lease, .. }) = self.grants.remove(&record.process(renewal))
            && clock.proves(Rule::LockLost, clock.rest_of(lease))
        {
            record.report(Rule::LockLost, || {
                sentence!("{} was denied, although {}", record.name(renewal), clock.lease_text(record, lease))
            });
        }
    }

    /// An acquire was denied.
    fn judge_denial(&self, record: &Record, clock: &mut Clock, Lease { operation, called_at, .. }: Lease) {
        let last_claim = self.last_claim.map_or(0, |claim| record.end(claim));
        if 0 < self.open || record.settled_before(operation) <= last_claim {
            return;
        }
        if called_at.is_none_or(|time| clock.proves(Rule::LockStuck, time.saturating_sub(self.free_at))) {
            record.report(Rule::LockStuck, || {
                let why = match self.last_claim {
                    Some(claim) => sentence!("no lease had begun since the one from {}", record.name(claim)),
                    None => sentence!("no operation had ever acquired the lock"),
                };
                sentence!(
                    "{} was denied after the system had time to settle, although {}",
                    record.name(operation),
                    why
                )
            });
        }
    }

    /// The resource has accepted a use.
    fn end_use(&mut self, record: &Record, operation: usize) {
        let Some(&Grant { acquire, later_use, .. }) = self.grants.get(&record.process(operation)) else {
            return;
        };
        if let Some(later) = later_use.filter(|later| record.end(*later) < record.call(operation)) {
            record.report(Rule::LockUnfenced, || {
                let hint = ". The lock provides no fencing token that would let the resource reject a holder that was paused past its lease";
                sentence!(
                    "{} was accepted with the lock from {}, although a later holder had already done {}{}",
                    record.name(operation),
                    record.name(acquire),
                    record.name(later),
                    if self.tokens.is_empty() { hint } else { "" }
                )
            });
        }
        for other in self.grants.values_mut() {
            if record.end(other.acquire) < record.call(acquire) || other.successor == Some(acquire) {
                other.later_use.get_or_insert(operation);
            }
        }
    }
}

impl Clock {
    /// For how long a lease still runs, if all clocks are right.
    fn rest_of(&self, lease: Lease) -> Duration {
        let rest = match lease.stated {
            Some(stated) => self.now.map(|now| stated.ends_at.saturating_sub(now)),
            None => self.age_of(lease).map(|age| lease.length.saturating_sub(age)),
        };
        rest.unwrap_or_default().saturating_sub(ROUNDING)
    }

    fn age_of(&self, lease: Lease) -> Option<Duration> {
        self.now?.checked_sub(lease.called_at?)
    }

    /// Whether a rule is broken by a lease that has ended so much too early or too late. Notes if only the error excuses that.
    fn proves(&mut self, rule: Rule, difference: Duration) -> bool {
        if !difference.is_zero() && difference <= self.error && !self.excused.contains(&rule) {
            self.excused.push(rule);
        }
        self.error < difference
    }

    /// A clause about a lease that runs.
    fn lease_text(&self, record: &Record, lease: Lease) -> Sentence {
        if let Some((stated, now)) = lease.stated.zip(self.now) {
            return sentence!(
                "{} had received that answer at most {} ms earlier, and its holder had not released the lock",
                record.name_with_answer(lease.operation),
                now.saturating_sub(stated.at).as_millis() + 1
            );
        }
        sentence!(
            "{} had been granted a lease of {} ms at most {} ms earlier, and its holder had not released it",
            record.name(lease.operation),
            lease.length.as_millis(),
            self.age_of(lease).unwrap_or_default().as_millis() + 1
        )
    }
}

fn report_token(record: &Record, (acquire, token): (usize, u64), (earlier, highest): (usize, u64)) {
    record.report(Rule::LockTokenOrder, || {
        sentence!(
            "{} got the token {}, although {} had already received {}{}",
            record.name(acquire),
            token,
            record.name(earlier),
            highest,
            if highest == 1 { ". If 1 only means success, let the client answer `true`" } else { "" }
        )
    });
}
