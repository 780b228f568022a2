//! Suspects a server that fails to shut down cleanly: after SIGTERM it exits with an error, panics, or has to be killed.

use super::exits::{reason_of, templates_of};
use super::failure_context::REACTION_TIME;
use super::{ServerJudge, ServerWorldView};
use seaworthy_engine::base::property::{About, Quoted, Sentence, Violation, rule};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::host::Host;
use seaworthy_engine::interface::custom_property::ActiveFault;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::server_counts::EndExcuse;
use seaworthy_wire::process_end::{EndKind, ProcessEnd};

/// The exit codes of a clean stop: success, and 128 plus the number of SIGHUP, SIGINT, SIGQUIT or SIGTERM.
const CLEAN_CODES: [i64; 5] = [0, 129, 130, 131, 143];

/// The exit code for SIGABRT, which looks like a panic even if it is the stop signal.
const ABORTED: i64 = 134;

/// With a shorter grace period than this, the user intends the node to be killed.
const GRACE_PERIOD_MIN: Span = Span::seconds(1);

/// Whether something other than the server's own code may have kept it from shutting down.
fn is_hindered<R: Replica>(run: &ServerWorldView<'_, R>, host: &Host<R>) -> bool {
    let process = &run.machine(host).process;
    let is_sync_pending = !process.syncs.is_empty();
    run.is_starting(host.id) || is_sync_pending || process.disk_fault.is_some() || host.disk.faults.is_damaged
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Judges a node's program that has ended after SIGTERM.
    pub(super) fn on_stopped(
        &mut self,
        run: &ServerWorldView<'_, R>,
        host: &Host<R>,
        end: &ProcessEnd,
    ) -> Result<(), Violation> {
        let reason = reason_of(end);
        let is_clean = match end.kind {
            EndKind::Exit => {
                run.machine(host).process.is_ended_by_stop_signal
                    || end.code.is_none_or(|code| CLEAN_CODES.contains(&code))
            }
            _ => {
                run.machine(host).process.is_ended_by_stop_signal
                    && end.code == Some(ABORTED)
                    && !reason.is_assertion()
            }
        };
        if is_clean {
            return Ok(());
        }
        // A server that cannot hand its work to another service may rightly end with an error.
        let failure_context = self.failure_context(run, host.id);
        let is_explained =
            failure_context.excuse(&reason).is_some() && self.is_disturbed(run, host, REACTION_TIME);
        let is_plausible =
            is_hindered(run, host) || end.kind == EndKind::Exit && failure_context.has_lost_connection;
        // In `server | tee log`, the signal also ends the reader of the server's output. Pipes are not followed, so the
        // message is the only sign of that.
        let has_lost_output = reason.names("Broken pipe") || reason.names("EPIPE");
        let is_excused = has_lost_output || is_explained || is_plausible && !reason.is_assertion();
        if is_excused || end.kind != EndKind::Exit {
            self.checks.exits.excused.count(EndExcuse::Stop, &end.place, 1);
        }
        if is_excused {
            return Ok(());
        }
        let name = run.name_of(host.id.into());
        // Only the first line is quoted. The rest is a stack or the end of the log, which the trace already has.
        let cause = end.text.lines().next().unwrap_or_default();
        let detail = format!("{name} failed to stop cleanly after SIGTERM: {cause}");
        self.checks.logged_mistakes.note_judged_end(host.id, run.now, end);
        self.suspect_stop(run, host, detail.about(&[&Quoted(cause)]), templates_of(end))
    }

    /// Whether a fault within this time has hit the node itself, or the peers and links that it may depend on.
    fn is_disturbed(&mut self, run: &ServerWorldView<'_, R>, host: &Host<R>, within: Span) -> bool {
        let matters = |fault| match fault {
            ActiveFault::SlowHost(node) | ActiveFault::SlowDisk(node) if node == host.id => true,
            ActiveFault::Down(node)
            | ActiveFault::Paused(node)
            | ActiveFault::SlowHost(node)
            | ActiveFault::SlowDisk(node) => node != host.id && run.machine(host).process.has_peers,
            ActiveFault::CutLink(..) | ActiveFault::LossyLink(..) | ActiveFault::SlowLink(..) => {
                run.machine(host).process.has_peers
            }
            _ => false,
        };
        is_hindered(run, host)
            || run.machine(host).process.fault_times.was_paused_within(run.now, within)
            || run.has_lost_connection(host.id)
            || self.common.has_had_fault(run, within, matters)
    }

    /// Judges a node that is about to be killed, because it is still running although it has `waited` this long since
    /// SIGTERM.
    pub(crate) fn on_stop_deadline(
        &mut self,
        run: &ServerWorldView<'_, R>,
        host: &Host<R>,
        waited: Span,
    ) -> Result<(), Violation> {
        const TEMPLATE: &str = "still running at the deadline, and killed";
        if waited < GRACE_PERIOD_MIN || self.is_disturbed(run, host, waited) {
            self.checks.exits.excused.count(EndExcuse::Stop, TEMPLATE, 1);
            return Ok(());
        }
        let name = run.name_of(host.id.into());
        let detail = format!("{name} was still running {waited} after SIGTERM, and had to be killed");
        self.suspect_stop(run, host, detail.about(&[&host.id]), vec![TEMPLATE.to_owned()])
    }

    fn suspect_stop(
        &mut self,
        run: &ServerWorldView<'_, R>,
        host: &Host<R>,
        detail: Sentence,
        templates: Vec<String>,
    ) -> Result<(), Violation> {
        let mut violation = rule::FAILED_STOP.violation(host.id, detail).with_templates(templates);
        let role = run.declaration.roles.of(host.id).name;
        violation.evidence.role = (!role.is_empty()).then(|| role.to_owned());
        self.common.suspect(run, violation)
    }
}
