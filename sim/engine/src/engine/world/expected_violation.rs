//! Looks for the violation that a scenario expects behind those that other checkers find first.
//!
//! A violation ends a run. If the scenario expects another one, the run is repeated with the same random numbers and
//! without the checker that ended it. Checkers do not influence the events, so this is the same run, only longer. If the
//! expected violation never comes, the result is that of the first run.

use super::start_of_run::StartOfRun;
use super::{Options, World};
use crate::base::property::Property;
use crate::engine::report::{RunReport, Verdict};
use crate::engine::trace::Recording;
use crate::interface::replica::{Replica, ReplicaType};
use crate::scenarios::model::Scenario;
use seaworthy_core::Application;
use std::any::Any;
use std::borrow::Cow;

impl<A: Application> StartOfRun<A> {
    /// The run that goes on after the violation in `first`; `None` if it does not end with an expected violation.
    pub(super) fn run_to_expected_violation<R: Replica<Application = A>>(
        mut self,
        replica_type: &'static ReplicaType<R>,
        context: &dyn Any,
        scenario: &Scenario,
        options: Options,
        first: &RunReport,
    ) -> Option<(RunReport, Recording)> {
        let mut property = unexpected_violation(first)?;
        while self.switch_off(property) {
            let mut random = self.random.clone();
            let mut world = World::with_declaration(
                replica_type,
                self.declaration.clone(),
                context,
                &self.specification,
                Cow::Borrowed(scenario),
                &mut random,
                options,
            );
            if let Some(visibility) = self.visibility {
                world = world.with_visibility(visibility);
            }
            world.limit_recording(self.limit);
            let (mut report, recording) = world.run_to_first_stop();
            // These were judged, and violated.
            for passed in &self.declaration.unchecked.passed {
                report.reached.not_judged.remove(passed.name());
            }
            if report.verdict == Verdict::Ok && report.violation.is_some() || report.is_interrupted() {
                return Some((report, recording));
            }
            property = unexpected_violation(&report)?;
        }
        None
    }

    /// Keeps `property` from ending the next run. Returns false if that is not possible.
    fn switch_off(&mut self, property: Property) -> bool {
        let unchecked = &mut self.declaration.unchecked;
        let is_possible = property.can_be_switched_off() && !unchecked.by_user.contains(&property);
        if is_possible {
            unchecked.by_user.push(property);
            unchecked.passed.push(property);
        }
        is_possible
    }
}

fn unexpected_violation(report: &RunReport) -> Option<Property> {
    report.violated().filter(|_| report.verdict == Verdict::Violation)
}
