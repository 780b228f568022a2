//! Looks for the violation that a scenario expects behind those that other checkers find first.
//!
//! A violation ends a run. If the scenario expects another one, the run is repeated with the same random numbers and
//! without the checker that ended it. Checkers do not influence the events, so this is the same run, only longer. If the
//! expected violation never comes, the result is that of the first run.

use super::{Options, World};
use crate::base::declaration::Declaration;
use crate::base::property::Property;
use crate::base::randomness::Randomness;
use crate::checking::Visibility;
use crate::engine::report::{RunReport, Verdict};
use crate::engine::specification::Specification;
use crate::engine::trace::{Recording, RecordingLimit};
use crate::interface::replica::Replica;
use crate::scenarios::model::{Expectation, Scenario};
use seaworthy_core::Application;
use std::any::Any;
use std::borrow::Cow;

/// What a run is repeated from.
pub(super) struct StartOfRun<A: Application> {
    declaration: Declaration,
    specification: Specification<A>,
    random: Randomness,
    /// `None` if the checkers see all that the system shows.
    pub(super) visibility: Option<Visibility>,
    pub(super) limit: Option<RecordingLimit>,
}

impl<A: Application> StartOfRun<A> {
    /// `None` if the scenario expects no violation.
    pub(super) fn of(
        scenario: &Scenario,
        declaration: &Declaration,
        specification: &Specification<A>,
        random: &Randomness,
    ) -> Option<Self> {
        scenario.expect.iter().any(Expectation::is_violation).then(|| Self {
            declaration: declaration.clone(),
            specification: specification.clone(),
            random: random.clone(),
            visibility: None,
            limit: None,
        })
    }

    /// The run that goes on after the violation in `first`; `None` if it does not end with an expected violation.
    pub(super) fn run_to_expected_violation<R: Replica<Application = A>>(
        mut self,
        context: &dyn Any,
        scenario: &Scenario,
        options: Options,
        first: &RunReport,
    ) -> Option<(RunReport, Recording)> {
        let mut property = unexpected_violation(first)?;
        while self.switch_off(property) {
            let mut random = self.random.clone();
            let mut world = World::<R>::with_declaration(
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

#[cfg(test)]
mod tests {
    use crate::base::property::Property;
    use crate::base::time::Span;
    use crate::engine::report::{RunReport, Verdict};
    use crate::in_tests::{run, run_recorded};
    use crate::scenarios::model::{Expectation, Predicate, Scenario, TimelineEvent};
    use crate::scenarios::{bundled, parse};

    /// A scenario with a bug, which expects nothing but a violation of `property`, if any.
    fn expecting(name: &str, property: Option<Property>) -> Scenario {
        let file = bundled().iter().find(|file| file.topic() == "injected" && file.stem() == name).unwrap();
        let expect = property.map(|property| Expectation { at: None, that: Predicate::Violated(property) });
        Scenario { expect: expect.into_iter().collect(), ..parse(file.path, file.text).unwrap() }
    }

    fn result(report: &RunReport) -> (Verdict, Option<Property>) {
        (report.verdict, report.violated())
    }

    #[test]
    fn an_expected_violation_counts_although_another_comes_first() {
        let name = "stale-refusal-echoes-round";
        let (first, shorter) = run_recorded(&expecting(name, None), 0);
        assert_eq!(result(&first), (Verdict::Violation, Some(Property::LostDisks)));
        let (report, longer) = run_recorded(&expecting(name, Some(Property::Linearizability)), 0);
        assert_eq!(result(&report), (Verdict::Ok, Some(Property::Linearizability)));
        assert!(longer.trace.starts_with(&shorter.trace), "it is the same run");
    }

    /// Node 1 applies a write that is never committed. A client reads its value there, and then the older one on node 2.
    #[test]
    fn a_violation_that_clients_see_is_found_after_nodes_have_applied_different_entries() {
        let with_reads = |property| {
            let mut scenario = expecting("read-index-raises-commit", property);
            for (at, client, command, node) in [(200, 10, "SET a 0", 1), (1_100, 11, "GET a", 2)] {
                let action =
                    serde_json::json!({ "invoke": { "client": client, "command": command, "node": node } });
                let action = serde_json::from_value(action).unwrap();
                scenario.timeline.push(TimelineEvent { at: Span::millis(at), action });
            }
            result(&run(&scenario, 0))
        };
        assert_eq!(with_reads(None), (Verdict::Violation, Some(Property::StateMachineSafety)));
        let expected = Some(Property::Linearizability);
        assert_eq!(with_reads(expected), (Verdict::Ok, expected));
    }

    #[test]
    fn the_first_violation_is_reported_if_the_expected_one_never_comes() {
        for name in ["stale-refusal-echoes-round", "longer-log-wins-vote", "read-index-raises-commit"] {
            let report = run(&expecting(name, Some(Property::LeaseExclusivity)), 0);
            assert_eq!(report.verdict, Verdict::Violation, "{name}");
            assert_eq!(report, run(&expecting(name, None), 0), "{name}");
        }
    }
}
