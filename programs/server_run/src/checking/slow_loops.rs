//! Detects a Linux program that its supervisor must restart again and again, but too seldom for the [`Supervisor`] to
//! see a loop.
//!
//! After a failure that nothing explains, the run continues for twice as long as the process had lived, to see whether
//! it fails again.

use super::exits::{exit_loop, is_loop_excused};
use super::{ServerJudge, ServerWorldView};
use crate::machine::process::Supervisor;
use seaworthy_engine::base::property::Violation;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::Host;
use seaworthy_engine::interface::replica::Replica;

/// This many failures after the time to recover count as a loop.
const LATE_FAILURES_MAX: usize = 2;

/// The unexplained failures of one node under its supervisor.
#[derive(Debug, Default)]
pub(super) struct Failures {
    longest_life: Span,
    last_at: Time,
    /// The failures that happened after the time to recover.
    late: Vec<Violation>,
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Notes that the process of this host has ended with an error, and that its supervisor restarts it.
    pub(super) fn note_failure(&mut self, run: &ServerWorldView<'_, R>, host: &Host<R>, exit: &Violation) {
        let process = &run.machine(host).process;
        let end_of_faults = Time::ZERO + run.scenario.duration;
        let has_met_fault = run.has_lost_connection(host.id);
        if run.declaration.has_machine() && (end_of_faults <= process.started_at || !has_met_fault) {
            let failures = self.checks.failures.get_or_default(host.id);
            failures.last_at = run.now;
            failures.longest_life = failures.longest_life.max(run.now - process.started_at);
            if end_of_faults + run.scenario.time_to_recover() < run.now {
                failures.late.push(exit.clone());
            }
        }
    }

    /// Fails if a node is in a slow loop. Otherwise returns whether a node may still fail again.
    pub(crate) fn check_slow_loops(&self, run: &ServerWorldView<'_, R>) -> Result<bool, Violation> {
        let mut may_fail_again = false;
        for failures in self.checks.failures.values().filter(|_| !is_loop_excused(run)) {
            if let Some(last) = failures.late.get(LATE_FAILURES_MAX - 1) {
                return Err(exit_loop(last));
            }
            may_fail_again |=
                run.now <= failures.last_at + Supervisor::DELAY_MAX + Span(2 * failures.longest_life.0);
        }
        Ok(may_fail_again)
    }
}
