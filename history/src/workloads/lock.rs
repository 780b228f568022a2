//! Finds the anomalies of locks with leases.
//!
//! A server starts a lease at some moment during the operation that requests it. So the lease is certainly
//! valid for its full length, counted from the call of that operation. If the answer states how long the
//! lease is valid, that time applies instead. Without a clock, no lease is known to be valid, and only the
//! order of the operations is checked.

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
    requested: FxHashMap<usize, Lease>,
}

#[derive(Debug, Default)]
pub(super) struct Clock {
    pub(super) now: Option<Duration>,
    /// A lease may end this much too early or too late.
    pub(super) error: Duration,
    /// The rules that were broken by less than `error`.
    pub(super) excused: Vec<Rule>,
}

#[derive(Debug, Default)]
struct Lock {
    /// The last grant to each process, until that process releases the lock or learns that it has lost it.
    grants: BTreeMap<u64, Grant>,
    /// The acquires whose token was the highest so far, sorted by end.
    tokens: Vec<GrantedToken>,
    /// The number of open acquires and renewals.
    open: usize,
    /// The last acquire or renewal that may have succeeded.
    last_claim: Option<usize>,
    /// The time by which all leases have certainly expired.
    free_at: Duration,
    was_ever_granted: bool,
}

#[derive(Clone, Copy, Debug)]
struct GrantedToken {
    acquire: usize,
    token: u64,
}

#[derive(Debug)]
struct Grant {
    acquire: usize,
    lease: Lease,
    /// The first acquire that is known to have received the lock after this one.
    successor: Option<usize>,
    /// The first use by a later holder.
    later_use: Option<usize>,
}

#[derive(Clone, Copy, Debug)]
struct Lease {
    /// The acquire or renewal that asked for it.
    operation: usize,
    called_at: Option<Duration>,
    length: Duration,
    stated: Option<Statement>,
}

/// The validity that an answer stated for its lease.
#[derive(Clone, Copy, Debug)]
struct Statement {
    at: Duration,
    ends_at: Duration,
}

/// What any kind of answer says about a lock. A field is `None` if the answer doesn't say.
#[derive(Default)]
struct Reply {
    is_accepted: Option<bool>,
    token: Option<u64>,
    valid_for: Option<Duration>,
}

impl Reply {
    fn of(record: &Record, operation: usize) -> Self {
        match record.answer(operation) {
            Some(Answer::Accepted(is_accepted)) => {
                Self { is_accepted: Some(*is_accepted), ..Self::default() }
            }
            Some(Answer::Token(token)) => {
                Self { is_accepted: Some(true), token: Some(*token), valid_for: None }
            }
            Some(&Answer::Lease { token, valid_ms }) => {
                let valid_for = Duration::from_millis(valid_ms.max(0).unsigned_abs());
                Self { is_accepted: Some(true), token, valid_for: Some(valid_for) }
            }
            _ => Self::default(),
        }
    }
}

impl Locks {
    pub(super) fn call(&mut self, record: &Record, operation: usize) {
        let command = record.command(operation);
        let process = record.process(operation);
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
        self.requested
            .insert(operation, Lease { operation, called_at: self.clock.now, length, stated: None });
    }

    pub(super) fn end(&mut self, record: &Record, operation: usize) -> Ending {
        let command = record.command(operation);
        let clock = &mut self.clock;
        let lock = self.locks.get_mut(command.key()).expect("it was called");
        let Reply { is_accepted, token, valid_for } = Reply::of(record, operation);
        let Some(mut lease) = self.requested.remove(&operation) else {
            // The operation asked for no lease. Among those, only an accepted use can be wrong.
            if let (Command::Use { .. }, Some(true)) = (command, is_accepted) {
                lock.end_use(record, operation);
            }
            return Ending::default();
        };
        lock.open -= 1;
        if let (Some(now), Some(valid_for)) = (clock.now, valid_for) {
            lease.stated = Some(Statement { at: now, ends_at: now.saturating_add(valid_for) });
        }
        if valid_for == Some(Duration::ZERO) {
            lock.report_expired(record, clock, operation);
        }
        let may_have_succeeded = is_accepted != Some(false) && !record.is_refused(operation);
        if may_have_succeeded {
            lock.last_claim = Some(operation);
            let longest = lease.length.max(valid_for.unwrap_or_default());
            lock.free_at = lock.free_at.max(clock.now.unwrap_or_default().saturating_add(longest));
        }
        let Some(is_accepted) = is_accepted else { return Ending::default() };
        let is_acquire = matches!(command, Command::Acquire { .. });
        let ending = Ending { is_behind: is_acquire && !is_accepted, is_exercised: lock.was_ever_granted };
        match (is_acquire, is_accepted) {
            (true, true) => lock.grant(record, clock, lease, token),
            (true, false) => lock.check_denied_acquire(record, clock, lease),
            (false, true) => lock.renew(record, clock, lease),
            (false, false) => lock.check_denied_renewal(record, clock, operation),
        }
        ending
    }
}

impl Lock {
    /// Records a successful acquire, which is wrong if another holder's lease is still valid.
    fn grant(&mut self, record: &Record, clock: &mut Clock, lease: Lease, token: Option<u64>) {
        let acquire = lease.operation;
        let process = record.process(acquire);
        // An answer may arrive after its lease has expired, and after later grants. But while its lease is
        // valid, it is the newest.
        let is_valid = clock.error < clock.time_left(lease) && !record.is_off(Rule::LockTwoHolders);
        // Stating too long a validity does not mean that the client received the lock any later.
        let is_newest = is_valid && clock.error < clock.time_left(Lease { stated: None, ..lease });
        let granted_after = if is_newest { record.end(acquire) } else { record.call(acquire) };
        let previous_acquire = self.grants.remove(&process).map(|grant| grant.acquire);
        for other in self.grants.values_mut() {
            let is_earlier = record.end(other.acquire) < granted_after;
            if is_earlier {
                other.successor.get_or_insert(acquire);
            }
            let must_have_expired = is_earlier || is_valid;
            if must_have_expired
                && clock.check_beyond_error(Rule::LockTwoHolders, clock.time_left(other.lease))
            {
                record.report(Rule::LockTwoHolders, || {
                    let held = clock.lease_text(record, other.lease);
                    let name = if lease.stated.is_some() { Record::name_with_answer } else { Record::name };
                    sentence!("{} got the lock, although {}", name(record, acquire), held)
                });
            }
        }
        if let Some(token) = token {
            let highest_earlier =
                last_before(&self.tokens, granted_after, |granted| record.end(granted.acquire));
            if let Some(&highest) = highest_earlier {
                // A process that asks again for a lock that it holds may get the same token.
                let keeps_own_token = token == highest.token && previous_acquire == Some(highest.acquire);
                if token <= highest.token && !keeps_own_token {
                    report_token(record, GrantedToken { acquire, token }, highest);
                }
            }
            if self.tokens.last().is_none_or(|highest| highest.token <= token) {
                self.tokens.push(GrantedToken { acquire, token });
            }
        }
        self.grants.insert(process, Grant { acquire, lease, successor: None, later_use: None });
        self.was_ever_granted = true;
    }

    /// Records a successful renewal. If another process has acquired the lock in the meantime, the renewal is
    /// wrong if it began after that acquire, or if its lease is still valid.
    fn renew(&mut self, record: &Record, clock: &mut Clock, lease: Lease) {
        let renewal = lease.operation;
        let Some(grant) = self.grants.get_mut(&record.process(renewal)) else { return };
        if let Some(successor) = grant.successor
            && (record.end(successor) < record.call(renewal)
                || clock.check_beyond_error(Rule::LockTwoHolders, clock.time_left(lease)))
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

    /// Reports an acquire or a renewal that succeeded with no time left.
    fn report_expired(&self, record: &Record, clock: &Clock, operation: usize) {
        record.report(Rule::LockExpired, || {
            let expired = sentence!(
                "{} succeeded with a lease that had already expired",
                record.name_with_answer(operation)
            );
            let mut others = self.grants.iter().filter(|(process, _)| **process != record.process(operation));
            match others.find(|(_, grant)| clock.error < clock.time_left(grant.lease)) {
                Some((_, holder)) => {
                    sentence!("{}. Meanwhile {}", expired, clock.lease_text(record, holder.lease))
                }
                None => expired,
            }
        });
    }

    /// Checks a denied renewal, which is wrong if the lease was still valid.
    fn check_denied_renewal(&mut self, record: &Record, clock: &mut Clock, renewal: usize) {
        if let Some(Grant { lease, .. }) = self.grants.remove(&record.process(renewal))
            && clock.check_beyond_error(Rule::LockLost, clock.time_left(lease))
        {
            record.report(Rule::LockLost, || {
                sentence!("{} was denied, although {}", record.name(renewal), clock.lease_text(record, lease))
            });
        }
    }

    /// Checks a denied acquire, which is wrong if the system has settled and all leases have expired.
    fn check_denied_acquire(&self, record: &Record, clock: &mut Clock, lease: Lease) {
        let Lease { operation, called_at, .. } = lease;
        let last_claim_end = self.last_claim.map_or(0, |claim| record.end(claim));
        let has_settled_since_claim = last_claim_end < record.settled_before(operation);
        if 0 < self.open || !has_settled_since_claim {
            return;
        }
        let have_leases_expired = match called_at {
            Some(time) => clock.check_beyond_error(Rule::LockStuck, time.saturating_sub(self.free_at)),
            // Without a clock, the settle has to be enough.
            None => true,
        };
        if have_leases_expired {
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

    /// Checks a use that the resource accepted, which is wrong if a later holder had already used the
    /// resource.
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
            let is_earlier_holder =
                record.end(other.acquire) < record.call(acquire) || other.successor == Some(acquire);
            if is_earlier_holder {
                other.later_use.get_or_insert(operation);
            }
        }
    }
}

impl Clock {
    /// How long a lease remains valid, if all clocks are right.
    fn time_left(&self, lease: Lease) -> Duration {
        let rest = match lease.stated {
            Some(stated) => self.now.map(|now| stated.ends_at.saturating_sub(now)),
            None => self.age_of(lease).map(|age| lease.length.saturating_sub(age)),
        };
        rest.unwrap_or_default().saturating_sub(ROUNDING)
    }

    fn age_of(&self, lease: Lease) -> Option<Duration> {
        self.now?.checked_sub(lease.called_at?)
    }

    /// Whether a lease that ended `difference` too early or too late breaks the rule. If only the clock error
    /// excuses it, the rule is added to `excused`.
    fn check_beyond_error(&mut self, rule: Rule, difference: Duration) -> bool {
        let is_excused = !difference.is_zero() && difference <= self.error;
        if is_excused && !self.excused.contains(&rule) {
            self.excused.push(rule);
        }
        self.error < difference
    }

    /// Describes a lease that is still valid, as a clause.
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

fn report_token(record: &Record, granted: GrantedToken, highest: GrantedToken) {
    record.report(Rule::LockTokenOrder, || {
        sentence!(
            "{} got the token {}, although {} had already received {}{}",
            record.name(granted.acquire),
            granted.token,
            record.name(highest.acquire),
            highest.token,
            if highest.token == 1 { ". If 1 only means success, let the client answer `true`" } else { "" }
        )
    });
}
