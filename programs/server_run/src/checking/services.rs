//! Checks that the services of an application have recovered: each is running, and its health check passes.

use super::test_commands::{TestChecks, quoted};
use super::{ServerJudge, ServerWorldView};
use crate::machine::Machine;
use seaworthy_engine::base::control_runs::served_requests::ONE_SHOT_TIME;
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::{About, PropertyRule, Quoted, Violation, rule};
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::Host;
use seaworthy_engine::engine::judging::Judged;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::cause::templates_of_exit;

/// Which checks were really made at the end of a run.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ServiceChecks {
    pub(crate) has_checked_health: bool,
    pub(crate) tests: TestChecks,
}

impl<R: Replica> ServerWorldView<'_, R> {
    pub(crate) fn has_health_check(&self, host: &Host<R>) -> bool {
        self.declaration.roles.deployment_of(host.id).checks_readiness && !host.has_finished
    }
}

impl Machine {
    /// How the node's `ready` command fails, as the rest of a sentence, or `None` if it has not failed since its last
    /// success.
    pub(crate) fn failure_of_check(&self) -> Option<String> {
        let check = self.failed_check.as_ref()?;
        let end = match check.code {
            Some(code) => format!("exits with {code}"),
            None => format!("is killed at its time limit of {}", Span::micros(check.microseconds)),
        };
        Some(end + &quoted(&check.output))
    }
}

impl<R: Replica> ServerJudge<'_, R> {
    /// The excuse for an application that doesn't recover, if it has one. It covers all services, because each may
    /// depend on any other.
    pub(crate) fn excuse_of_services(&self, run: &ServerWorldView<'_, R>) -> Option<Excuse> {
        if run.hosts.iter().any(|host| host.disk.faults.is_damaged) {
            Some(Excuse::LostDisk)
        } else if self.common.cannot_recover || run.hosts.iter().any(|host| host.shut_down) {
            Some(Excuse::NoQuorum)
        } else {
            None
        }
    }

    /// Fails if a service exited after a fault and stayed down. Only a run without faults shows whether it is meant to
    /// exit, and until then it gets the benefit of the doubt.
    pub(crate) fn check_ended_services(&mut self, run: &ServerWorldView<'_, R>) -> Result<(), Violation> {
        let declaration = run.declaration;
        if !declaration.has_services() || declaration.unchecked.excuses(rule::SERVICES_RUN) {
            return Ok(());
        }
        for host in run.hosts.iter().filter(|host| !declaration.roles.deployment_of(host.id).is_job) {
            let Some(end) = run.machine(host).process.ended_after_fault else { continue };
            // The run without faults can't judge a test that a `first_` released, or a process that lived for very
            // long.
            let process = &run.machine(host).process;
            if process.is_released_test || ONE_SHOT_TIME / 2 < end - process.started_at {
                continue;
            }
            if !self.checks.doubted_ends.contains(&host.id) {
                self.checks.doubted_ends.push(host.id);
            }
            let ends_without_faults =
                declaration.fault_free_ends.of(&(run.scenario.fault_free_cluster(), host.id));
            if ends_without_faults == Some(false) {
                let detail = format!(
                    "{} exited with 0 at {} and stayed down, although it keeps running without faults",
                    run.name_of(host.id.into()),
                    end - Time::ZERO
                );
                let mut violation = rule::SERVICES_RUN.violation(host.id, detail.about(&[&host.id]));
                violation.evidence.role = Some(declaration.roles.of(host.id).name.to_owned());
                return Err(violation.with_templates(Vec::new()));
            }
        }
        Ok(())
    }

    /// The violation for `hosts` on which the `ready` command did not succeed within the time `limit`. It blames the
    /// first one.
    pub(crate) fn unhealthy(run: &ServerWorldView<'_, R>, hosts: &[&Host<R>], limit: Span) -> Violation {
        let host = hosts[0];
        let name = |host: &&Host<R>| run.name_of(host.id.into());
        let names = listed(hosts.iter().map(name));
        let place = if hosts.len() == 1 { "It".into() } else { format!("On {} it", name(&host)) };
        let failure =
            run.machine(host).failure_of_check().map_or_else(String::new, |text| format!(". {place} {text}"));
        let detail = format!(
            "after the last fault, the `ready` command did not succeed on {names} for {limit}{failure}"
        );
        let output = run.machine(host).failed_check.as_ref().map_or("", |check| &check.output);
        let mut violation =
            rule::HEALTH_CHECKS_PASS.violation(host.id, detail.about(&[&host.id, &Quoted(&failure)]));
        violation.evidence.role = Some(run.declaration.roles.of(host.id).name.to_owned());
        violation.with_dual_templates(templates_of_exit(output))
    }

    /// The liveness rules for applications, each with whether this run exercised it. The list is empty unless the
    /// system is a system file.
    pub(super) fn rules_of_application(
        &self,
        run: &ServerWorldView<'_, R>,
        stop: &Stop,
        made: ServiceChecks,
    ) -> Vec<(&'static PropertyRule, Judged)> {
        let declaration = run.declaration;
        if !declaration.has_machine() {
            return Vec::new();
        }
        // The argument is `None` if the rule doesn't apply to this system.
        let after_recovery = |was_exercised: Option<bool>| {
            let was_exercised = was_exercised.ok_or(Excuse::NotApplicable)?;
            self.common.was_recovery_judged(run, stop)?;
            self.excuse_of_services(run).map_or(Excuse::unless_exercised(was_exercised), Err)
        };
        let has_health_check = declaration.roles.any_deployment(|it| it.checks_readiness);
        vec![
            (rule::SERVICES_RUN, after_recovery(declaration.has_services().then_some(true))),
            (rule::HEALTH_CHECKS_PASS, after_recovery(has_health_check.then_some(made.has_checked_health))),
            (rule::DRIVERS_END, after_recovery(made.tests.has_repeated_driver)),
            (
                rule::CHECKS_END,
                made.tests.has_run_check.map_or(Err(Excuse::NotApplicable), Excuse::unless_exercised),
            ),
        ]
    }
}
