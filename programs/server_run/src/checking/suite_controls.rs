//! Corrects the verdict of a failed suite, or of a server that has not recovered, with what its [control runs](seaworthy_engine::base::control_runs::suite_control) have shown.

use seaworthy_engine::base::control_runs::suite_control::{SuiteControls, SuiteCourse};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::{Cutoff, RunReport, Verdict};

/// A random run gets this many times `election_timeout_max` to recover.
const TIMEOUTS_TO_RECOVER: u64 = 20;

/// Withdraws or annotates the `failed` report of a run in which the suite blamed the application.
pub fn judge_with_controls(mut failed: RunReport, controls: &SuiteControls) -> RunReport {
    // A scenario that expects the violation was written for it, so its verdict is left alone.
    if let Some(reason) = &controls.without_faults.failure_without_faults
        && failed.verdict == Verdict::Violation
    {
        let withdrawn = Box::new(failed.clone());
        failed.reached.withdrawn_failure = Some(withdrawn);
        failed.reached.unsupported = Some(reason.clone());
        failed.reached.not_judged.blame_limit();
        return RunReport {
            verdict: Verdict::Cutoff,
            violation: None,
            cutoff: Some(Cutoff::Unsupported),
            ..failed
        };
    }
    let sentence = match (controls.longer_wait.last_failure, controls.longer_wait.recovery) {
        (Some(failure), Some(recovery)) => {
            failed.violation.iter_mut().for_each(|found| found.evidence.recovers_late = true);
            late_recovery(failure, recovery)
        }
        (Some(failure), None) => lasting_failure(failure),
        (None, _) => return failed,
    };
    with_sentence(failed, &sentence)
}

/// Annotates the `failed` report of a run that missed its time to recover, if the system recovered with a longer wait.
pub fn judge_with_longer_wait(mut failed: RunReport, longer_wait: &SuiteCourse) -> RunReport {
    let Some(recovery) = longer_wait.recovery else { return failed };
    failed.violation.iter_mut().for_each(|found| found.evidence.recovers_late = true);
    let sentence = format!(
        "The system is only slow: in a run with a longer wait, it recovers and catches up within {}s of the last fault. {}",
        seconds(recovery) + 1,
        how_to_allow(recovery)
    );
    with_sentence(failed, &sentence)
}

fn lasting_failure(waited: Span) -> String {
    format!("In a run with a longer wait, it still fails {}s after the faults.", seconds(waited))
}

fn with_sentence(mut failed: RunReport, sentence: &str) -> RunReport {
    if let Some(found) = &mut failed.violation {
        found.detail = format!("{}\n{sentence}", found.detail);
    }
    failed
}

fn late_recovery(last_failure: Span, recovery: Span) -> String {
    format!(
        "The application recovers after about {}s, which is too late: in a run with a longer wait, the suite last fails {}s after the \
         faults, and then passes. {}",
        about(seconds(last_failure), seconds(recovery)),
        seconds(last_failure),
        how_to_allow(recovery)
    )
}

fn how_to_allow(recovery: Span) -> String {
    // The suggestion has a margin, because the cause may have begun long before the faults ended in this run, and only
    // just before in another.
    let allowed = (seconds(recovery) * 5 / 4).next_multiple_of(TIMEOUTS_TO_RECOVER);
    format!(
        "To allow that, set `election_timeout_max = \"{}s\"` in the `timeouts` of the system file, or `liveness.within` to \
         \"{allowed}s\" in a scenario.",
        allowed / TIMEOUTS_TO_RECOVER
    )
}

/// The roundest number of seconds that lies roughly between these two. Leases and timeouts tend to be round.
fn about(earliest: u64, latest: u64) -> u64 {
    let mut rounded = [600, 300, 60, 30, 10].into_iter().map(|step| earliest.next_multiple_of(step));
    rounded.find(|time| *time <= latest + latest / 10).unwrap_or(latest)
}

fn seconds(span: Span) -> u64 {
    span.0 / Span::seconds(1).0
}
