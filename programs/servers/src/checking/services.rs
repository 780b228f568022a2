//! Whether the services of an application have recovered: each runs, and its health check passes.

use super::test_commands::{TestChecks, quoted};
use seaworthy_engine::engine::judging::{Judge, Situation};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::{About, Quoted, Violation, rule};
use seaworthy_engine::base::service::ONE_SHOT_TIME;
use seaworthy_engine::base::short_text::listed;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::Host;
use seaworthy_engine::engine::printed_cause::templates_of_exit;
use seaworthy_engine::interface::replica::Replica;

/// What the last checks of a run have given their rules to judge.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ServiceChecks {
    pub(crate) has_checked_health: bool,
    pub(crate) tests: TestChecks,
}

impl<R: Replica> Situation<'_, R> {
    pub(crate) fn has_health_check(&self, host: &Host<R>) -> bool {
        self.declaration.roles.deployment_of(host.id).checks_readiness && !host.has_finished
    }
}

impl<R: Replica> Host<R> {
    /// How its command `ready` fails, as the rest of a sentence; `None` if it has not failed since its last success.
    pub(crate) fn failure_of_check(&self) -> Option<String> {
        let check = self.failed_check.as_ref()?;
        let end = match check.code {
            Some(code) => format!("exits with {code}"),
            None => format!("is killed at its time limit of {}", Span::micros(check.microseconds)),
        };
        Some(end + &quoted(&check.output))
    }
}

impl<R: Replica> Judge<R> {
    /// Why the application need not recover. Each service may depend on any other.
    pub(crate) fn excuse_of_services(&self, run: &Situation<'_, R>) -> Option<Excuse> {
        match () {
            () if run.hosts.iter().any(|host| host.disk.faults.is_damaged) => Some(Excuse::LostDisk),
            () if self.cannot_recover || run.hosts.iter().any(|host| host.shut_down) => {
                Some(Excuse::NoQuorum)
            }
            () => None,
        }
    }

    /// Only a run without faults shows whether a service is meant to end. Until that is known, it counts as such.
    pub(crate) fn check_ended_services(&mut self, run: &Situation<'_, R>) -> Result<(), Violation> {
        let declaration = run.declaration;
        if !declaration.has_services() || declaration.unchecked.excuses(rule::SERVICES_RUN) {
            return Ok(());
        }
        for host in run.hosts.iter().filter(|host| !declaration.roles.deployment_of(host.id).is_job) {
            let Some(end) = host.process.ended_after_fault else { continue };
            // No `first_` releases such a process in the run without faults.
            if host.process.is_released_test || ONE_SHOT_TIME.0 / 2 < (end - host.process.started_at).0 {
                continue;
            }
            if !self.doubted_ends.contains(&host.id) {
                self.doubted_ends.push(host.id);
            }
            if declaration.calm_ends.of(&(run.scenario.calm_cluster(), host.id)) == Some(false) {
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

    /// The command `ready` has not succeeded on these hosts within the time `limit`. The first one is blamed.
    pub(crate) fn unhealthy(run: &Situation<'_, R>, hosts: &[&Host<R>], limit: Span) -> Violation {
        let (host, name) = (hosts[0], |host: &&Host<R>| run.name_of(host.id.into()));
        let names = listed(hosts.iter().map(name));
        let place = if hosts.len() == 1 { "It".into() } else { format!("On {} it", name(&host)) };
        let failure = host.failure_of_check().map_or_else(String::new, |text| format!(". {place} {text}"));
        let detail = format!(
            "after the last fault, the `ready` command did not succeed on {names} for {limit}{failure}"
        );
        let output = host.failed_check.as_ref().map_or("", |check| &check.output);
        let mut violation =
            rule::HEALTH_CHECKS_PASS.violation(host.id, detail.about(&[&host.id, &Quoted(&failure)]));
        violation.evidence.role = Some(run.declaration.roles.of(host.id).name.to_owned());
        violation.with_dual_templates(templates_of_exit(output))
    }
}
