//! Adds the context that distinguishes a server's violation from other bugs that break the same rule: the disk fault
//! that came before it, and the errors that the nodes were still logging.

use crate::ServerRun;
use crate::logs::FinalPeriod;
use seaworthy_engine::base::property::{Evidence, LastingError, Property, Violation};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::base::workloads::{Kind, KindExt};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::log_template::Masks;
use seaworthy_shared_types::TestKind;

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn with_circumstances(&mut self, mut violation: Violation) -> Violation {
        violation.evidence.has_exact_id.0 = true;
        let (judge, run) = self.judge();
        violation = judge.with_repeated_work(&run, violation);
        // `former` is the violation as an earlier release saw it, so that ids from that release still match.
        let mut former = violation.clone().into_former();
        if is_wrong_answer(former.property, &former.evidence) {
            // That release also counted the faults between the wrong answer and the end of the run.
            former.evidence.disk_fault = self.world.counts.gravest_disk_fault();
        }
        self.add_logs_of_standstill(former.property, &mut former.evidence, Masks::Released);

        let is_wrong_answer = is_wrong_answer(violation.property, &violation.evidence);
        if is_wrong_answer {
            self.add_earlier_disk_fault(&mut violation);
        }
        self.add_logs_of_standstill(violation.property, &mut violation.evidence, Masks::Current);
        if is_wrong_answer || violation.property == Property::Liveness {
            self.add_lasting_errors(&mut violation);
        }
        let is_refined = former.gives_other_id_than(&violation);
        violation.evidence.former.0 = is_refined.then_some(former);
        violation
    }

    /// Tells the logs about a test command that has just ended, and that printed `output` if it failed.
    pub(crate) fn note_test_in_logs(&mut self, is_calm_pass_of_suite: bool, output: &str) {
        if !self.world.options.record {
            return;
        }
        let now = self.world.now;
        let servers = self.servers();
        servers.logs.add_output_of_test(output);
        if is_calm_pass_of_suite {
            servers.logs.add_calm_pass(servers.tests.last_start..=now);
        }
    }

    fn add_earlier_disk_fault(&self, violation: &mut Violation) {
        let fault = match violation.evidence.first_signs.as_slice() {
            [] => self.world.counts.gravest_disk_fault(),
            operations => self.world.nodes.checks.early_answers.disk_fault_before(operations),
        };
        if let Some(fault) = fault {
            violation.add_disk_fault(fault);
        }
    }

    /// Adds what the nodes logged in the second half of the time since the last fault. Before that, they may still be
    /// complaining about the faults.
    fn add_logs_of_standstill(&mut self, property: Property, evidence: &mut Evidence, masks: Masks) {
        if property != Property::Liveness {
            return;
        }
        evidence.depends_on_logs = true;
        if self.world.options.record {
            let since = Time(self.world.scenario.duration.0.min(self.world.now.0).midpoint(self.world.now.0));
            let logged = self.servers().logs.templates_of_standstill(since, masks);
            evidence.templates.0.get_or_insert_default().extend(logged);
        }
    }

    fn add_lasting_errors(&mut self, violation: &mut Violation) {
        let (judge, run) = self.judge();
        let calm_since = judge.common.undisturbed_since(&run);
        let kind = violation.property.custom_name().and_then(TestKind::of);
        let is_final_check = kind.is_some_and(|kind| kind.is_last() || kind == TestKind::Suite);
        let check_began = is_final_check.then(|| self.servers().tests.last_start);
        let period = FinalPeriod { calm_since, check_began, end: self.world.now };
        if !period.can_have_lasting_errors() {
            return;
        }
        violation.evidence.depends_on_logs = true;
        let found = self.servers().logs.lasting_errors(period);
        let mut errors = Vec::from_iter(found.into_iter().map(|(node, error)| {
            let role = self.world.declaration.roles.of(node).name;
            LastingError { role: (!role.is_empty()).then(|| role.to_owned()), ..error }
        }));
        // Only the role is kept, because it is a matter of chance which of its nodes is affected.
        errors.sort_by(|one, other| (&one.role, &one.pattern).cmp(&(&other.role, &other.pattern)));
        errors.dedup_by(|one, other| (&one.role, &one.pattern) == (&other.role, &other.pattern));
        violation.evidence.lasting_errors.0 = errors;
    }
}

/// Whether a violation is about a wrong answer. A failed test command counts as one, and is recognized as the only
/// custom property with templates.
fn is_wrong_answer(property: Property, evidence: &Evidence) -> bool {
    let is_of_test_command = property.custom_name().is_some() && evidence.templates.0.is_some();
    property == Property::Linearizability || Kind::of(property).is_some() || is_of_test_command
}
