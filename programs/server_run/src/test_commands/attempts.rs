//! Decides how often a suite runs after the faults.
//!
//! An attempt may fail on a connection that a pool has kept since before a fault, so a failure is retried. A retry may pass only because
//! it reaches another replica or worker, so a failure must be followed by several passes in a row. Each attempt costs CPU time, so a
//! first attempt that passes is enough unless there is a reason for doubt.

use seaworthy_engine::base::time::{Span, Time};

/// How many passes in a row must follow a failure. Round robin over five workers reveals a broken one within five
/// attempts.
const PASSES_AFTER_FAILURE: u32 = 5;

/// Each failure that follows a pass demands this many more passes, because a lasting error that hits few requests
/// allows long lucky streaks.
const PASSES_PER_RELAPSE: u32 = 4;
const PASSES_MAX: u32 = 40;

/// A slow suite may fail this many times, plus once for each replica, even if the time to recover is over.
const FAILURES_MIN: u32 = 2;

/// The shortest time between a failure and the next attempt.
const GAP_MIN: Span = Span::seconds(1);

#[derive(Clone, Copy, Debug)]
pub(super) struct Attempts {
    pub(super) began_at: Time,
    /// `None` once the suite has its verdict.
    pub(super) next_at: Option<Time>,
    pub(super) count: u32,
    pub(super) failures: u32,
    /// The failures that directly followed a pass.
    pub(super) relapses: u32,
    /// The passes since the last failure.
    pub(super) streak: u32,
    /// The passes that are needed if no attempt fails.
    passes_min: u32,
}

/// How soon a failure is retried. A control run with a longer wait first retries slowly, to learn whether the
/// application ever recovers, and then fast, to learn when.
#[derive(Clone, Copy, Debug)]
pub(super) enum Pace {
    Usual,
    Slow,
    Fast,
}

impl Attempts {
    pub(super) fn begin(now: Time, passes_min: u32) -> Self {
        Self { began_at: now, next_at: Some(now), count: 0, failures: 0, relapses: 0, streak: 0, passes_min }
    }

    pub(super) fn on_pass(&mut self, now: Time) {
        self.count += 1;
        self.streak += 1;
        self.next_at = Some(now);
    }

    pub(super) fn on_failure(&mut self, now: Time, pace: Pace) {
        self.count += 1;
        self.failures += 1;
        self.relapses += u32::from(0 < self.streak);
        self.streak = 0;
        let waited = now - self.began_at;
        let gap = match pace {
            Pace::Usual => waited / 2,
            Pace::Slow => waited * 2,
            Pace::Fast => waited / 12,
        };
        self.next_at = Some(now + gap.max(GAP_MIN));
    }

    pub(super) fn have_passed_enough(&self) -> bool {
        let needed = match self.failures {
            0 => self.passes_min,
            _ => (PASSES_AFTER_FAILURE + PASSES_PER_RELAPSE * self.relapses).min(PASSES_MAX),
        };
        needed <= self.streak
    }

    /// Whether there are more failures than dead connections can explain. `replicas` is the size of the largest
    /// service.
    pub(super) fn have_failed_enough(&self, replicas: u32) -> bool {
        let least = FAILURES_MIN + replicas;
        self.failures >= if self.relapses == 0 { least } else { 2 * least }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The number of attempts after which a suite has passed, if it does within 200. `fails` gets the number of an attempt.
    fn attempts_to_pass(fails: impl Fn(u32) -> bool) -> Option<u32> {
        let mut attempts = Attempts::begin(Time::ZERO, 1);
        (1..200).find(|number| {
            match fails(*number) {
                true => attempts.on_failure(Time::ZERO, Pace::Usual),
                false => attempts.on_pass(Time::ZERO),
            }
            attempts.have_passed_enough()
        })
    }

    #[test]
    fn only_a_failure_costs_further_attempts() {
        assert_eq!(attempts_to_pass(|_| false), Some(1));
        assert_eq!(attempts_to_pass(|number| number == 1), Some(6));
        assert_eq!(attempts_to_pass(|number| [1, 3].contains(&number)), Some(12));
    }

    #[test]
    fn a_suite_that_fails_in_turn_never_passes() {
        for workers in 2..=5 {
            assert_eq!(attempts_to_pass(|number| number % workers == 1), None, "{workers}");
        }
    }
}
