//! An ordinary test suite, which expects each request to succeed. `docs/suites.md` is the guide.
//!
//! Its first start in a run is a trial without faults. Each later start is load, whose exit code is only counted. Last, when the
//! application has recovered, the suite must pass.

use super::queue::{Running, Start};
use super::{Stop, World};
use crate::base::property::rule;
use crate::base::time::{Span, Time};
use crate::engine::judging::Judge;
use crate::interface::replica::Replica;
use seaworthy_protocol::test_commands::{SUITE, TestKind};

/// A suite that trips over its own data fails only at its second run, which must not look like the effect of a fault.
pub(super) const TRIALS: u32 = 2;

/// A slow suite gets so many attempts after the faults, even if the time to recover is over.
const ATTEMPTS_MIN: u32 = 3;

/// The least time between two attempts.
const GAP_MIN: Span = Span::seconds(1);

#[derive(Debug, Default)]
pub(super) struct SuiteRuns {
    /// The time of its last start.
    pub(super) began_at: Time,
    /// How long its last trial has taken; `None` before that.
    pub(super) usual_length: Option<Span>,
    verdict: Option<Verdict>,
}

/// The attempts after the faults. One may fail on a connection that a pool has kept since before a fault.
#[derive(Clone, Copy, Debug)]
struct Verdict {
    began_at: Time,
    attempts: u32,
    /// `None` once the suite has passed.
    next_attempt: Option<Time>,
}

impl<R: Replica> World<'_, R> {
    /// Returns whether the run must wait for the suite to pass.
    pub(crate) fn awaits_suite(&mut self) -> bool {
        let (now, time_limit) = (self.now, self.time_without_faults());
        let is_off = self.declaration.unchecked.has_custom(SUITE);
        let tests = self.tests();
        let start = tests.found.iter().find(|it| it.kind == TestKind::Suite).cloned();
        let Some((start, usual)) = start.zip(tests.suite.usual_length).filter(|_| !is_off) else {
            return false;
        };
        if tests.suite.verdict.is_none() {
            tests.suite.verdict = Some(Verdict { began_at: now, attempts: 0, next_attempt: Some(now) });
            self.end_drivers(|_| true);
        }
        let tests = self.tests();
        let Some(Verdict { next_attempt: Some(next), .. }) = tests.suite.verdict else { return false };
        let is_overdue = tests.last_start + time_limit + usual <= now;
        match tests.queue.running.first() {
            None if next <= now => {
                let id = tests.queue.begin(start.clone());
                self.order_start(id, start);
            }
            Some(running) if is_overdue && running.is_killed => return false,
            Some(_) if is_overdue => self.kill_overdue_test(0),
            _ => {}
        }
        true
    }

    /// `code` is `None` if the suite was killed.
    pub(super) fn on_suite_end(
        &mut self,
        ended: &Running,
        code: Option<i32>,
        output: &str,
    ) -> Result<(), Stop> {
        let tests = self.tests();
        tests.counts.commands.entry(SUITE.to_owned()).or_default().succeeded += u64::from(code == Some(0));
        let (is_trial, verdict) = (0 < tests.queue.suite_trials, tests.suite.verdict);
        match (verdict, ended.missed_limit, code) {
            _ if is_trial => self.on_trial_end(ended, code, output),
            (Some(_), Some(limit), _) => {
                let command = (SUITE, TestKind::Suite);
                let violation =
                    Judge::overdue_test(&self.judge().1, ended.start.node, command, limit, output);
                Err(match self.declaration.unchecked.excuses(rule::DRIVERS_END) {
                    true => self.undecided(violation.detail),
                    false => violation.into(),
                })
            }
            (Some(verdict), None, Some(code)) => self.on_attempt_end(verdict, &ended.start, code, output),
            _ => {
                self.tests().counts.suite_as_load.count(code == Some(0));
                Ok(())
            }
        }
    }

    fn on_trial_end(&mut self, ended: &Running, code: Option<i32>, output: &str) -> Result<(), Stop> {
        let now = self.now;
        let tests = self.tests();
        if code != Some(0) {
            let is_first = tests.queue.suite_trials == TRIALS;
            let end = code.ok_or(ended.missed_limit.unwrap_or_default());
            return Err(self.undecided(Judge::<R>::failed_trial(is_first, end, output)));
        }
        tests.queue.suite_trials -= 1;
        match tests.queue.suite_trials {
            0 => tests.suite.usual_length = Some(now - tests.suite.began_at),
            _ => tests.queue.waiting.insert(0, ended.start.clone()),
        }
        Ok(())
    }

    fn on_attempt_end(
        &mut self,
        verdict: Verdict,
        start: &Start,
        code: i32,
        output: &str,
    ) -> Result<(), Stop> {
        let (now, within) = (self.now, self.scenario.liveness.within);
        let (attempts, time) = (verdict.attempts + 1, now - verdict.began_at);
        let tests = self.tests();
        let next_attempt = (code != 0).then(|| now + (time / 2).max(GAP_MIN));
        tests.suite.verdict = Some(Verdict { attempts, next_attempt, ..verdict });
        if code != 0 && (attempts < ATTEMPTS_MIN || tests.suite.began_at < verdict.began_at + within) {
            return Ok(());
        }
        tests.counts.ended += 1;
        tests.counts.suite_after_faults.count(code == 0);
        let (judge, run) = self.judge();
        Ok(judge.on_suite_verdict(&run, start.node, attempts, (code, output))?)
    }
}
