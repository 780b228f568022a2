//! Suspects a server that fails to shut down cleanly: after SIGTERM it exits with an error, panics, or has to be killed.

use super::exits::has_lost_connection;
use super::{Judge, Situation};
use crate::base::property::{About, Quoted, Sentence, Violation, rule};
use crate::base::time::Span;
use crate::engine::host::Host;
use crate::engine::report::excused_ends::EndExcuse;
use crate::interface::process_end::{EndKind, ProcessEnd};
use crate::interface::replica::Replica;
use seaworthy_protocol::commands::services::Milestone;

/// Success, and 128 plus the number of a signal that asks a program to stop: SIGHUP, SIGINT, SIGQUIT or SIGTERM.
const CLEAN_CODES: [i64; 5] = [0, 129, 130, 131, 143];

/// Whether something other than the server's own code may have kept it from shutting down.
fn is_hindered<R: Replica>(run: &Situation<'_, R>, host: &Host<R>) -> bool {
    let process = &host.process;
    let is_starting = run.declaration.roles.deployment_of(host.id).checks_readiness
        && host.milestone < Some(Milestone::Ready);
    let is_sync_pending = !process.syncs.is_empty();
    is_starting || is_sync_pending || process.disk_fault.is_some() || host.disk.faults.is_damaged
}

impl<R: Replica> Judge<R> {
    /// A node's program has ended after SIGTERM.
    pub(super) fn on_stopped(
        &mut self,
        run: &Situation<'_, R>,
        host: &Host<R>,
        end: &ProcessEnd,
    ) -> Result<(), Violation> {
        if end.kind == EndKind::Exit && end.code.is_none_or(|code| CLEAN_CODES.contains(&code)) {
            return Ok(());
        }
        // A server that cannot hand its work to another service may rightly exit with an error.
        let is_excused =
            is_hindered(run, host) || end.kind == EndKind::Exit && has_lost_connection(run, host);
        if is_excused || end.kind != EndKind::Exit {
            self.exits.excused.count(EndExcuse::Stop, &end.place, 1);
        }
        if is_excused {
            return Ok(());
        }
        let name = run.name_of(host.id.into());
        // The rest is a stack or the end of the log, and the trace has both.
        let cause = end.text.lines().next().unwrap_or_default();
        let detail = format!("{name} failed to stop cleanly after SIGTERM: {cause}");
        let mut templates = Vec::from_iter(end.code.map(|code| format!("exit code {code}")));
        match &end.templates {
            Some(of_panic) if end.kind != EndKind::Exit => {
                templates.extend(of_panic.iter().chain(&end.signature.functions).cloned());
            }
            // What a server logged before its last line differs from run to run.
            _ => templates.push(end.place.clone()),
        }
        self.suspect_stop(run, host, detail.about(&[&Quoted(cause)]), templates)
    }

    /// A node is about to be killed, because it is still running this long after SIGTERM.
    pub(crate) fn on_stop_deadline(
        &mut self,
        run: &Situation<'_, R>,
        host: &Host<R>,
        waited: Span,
    ) -> Result<(), Violation> {
        const TEMPLATE: &str = "still running at the deadline, and killed";
        if is_hindered(run, host) || host.process.fault_times.was_paused_within(run.now, waited) {
            self.exits.excused.count(EndExcuse::Stop, TEMPLATE, 1);
            return Ok(());
        }
        let name = run.name_of(host.id.into());
        let detail = format!("{name} was still running {waited} after SIGTERM, and had to be killed");
        self.suspect_stop(run, host, detail.about(&[&host.id]), vec![TEMPLATE.to_owned()])
    }

    fn suspect_stop(
        &mut self,
        run: &Situation<'_, R>,
        host: &Host<R>,
        detail: Sentence,
        templates: Vec<String>,
    ) -> Result<(), Violation> {
        let mut violation = rule::FAILED_STOP.violation(host.id, detail).with_templates(templates);
        let role = run.declaration.roles.of(host.id).name;
        violation.evidence.role = (!role.is_empty()).then(|| role.to_owned());
        self.suspect(run, violation)
    }
}
