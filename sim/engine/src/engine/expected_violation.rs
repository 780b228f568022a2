//! Reaches the violation that a scenario expects, even if another checker ends the run first.
//!
//! A violation ends a run. If the scenario expects another one, the run is repeated with the same random numbers and
//! without the checker that ended it. Checkers do not influence the events, so this is the same run, only longer. If the
//! expected violation never comes, the result is that of the first run.

use super::report::{RunReport, Verdict};
use super::trace::Recording;
use crate::base::declarations::declaration::Declaration;
use crate::base::property::Property;
use crate::base::randomness::Randomness;

/// Repeats the run past the violation in `first`, and returns `None` unless it ends with an expected violation. `random`
/// must be in the state that it had before the first run.
pub(super) fn run_to_expected_violation(
    first: &RunReport,
    mut declaration: Declaration,
    random: &Randomness,
    run: &mut dyn FnMut(&Declaration, &mut Randomness) -> (RunReport, Recording),
) -> Option<(RunReport, Recording)> {
    let mut property = unexpected_violation(first)?;
    while switch_off(&mut declaration, property) {
        let (mut report, recording) = run(&declaration, &mut random.clone());
        // The properties that were switched off along the way were violated, so they count as judged.
        for passed in &declaration.unchecked.passed {
            report.reached.not_judged.remove(passed.name());
        }
        let has_expected_violation = report.verdict == Verdict::Ok && report.violation.is_some();
        if has_expected_violation || report.is_interrupted() {
            return Some((report, recording));
        }
        property = unexpected_violation(&report)?;
    }
    None
}

/// Keeps `property` from ending the next run. Returns false if that is not possible.
fn switch_off(declaration: &mut Declaration, property: Property) -> bool {
    let unchecked = &mut declaration.unchecked;
    let is_possible = property.can_be_switched_off() && !unchecked.by_user.contains(&property);
    if is_possible {
        unchecked.by_user.push(property);
        unchecked.passed.push(property);
    }
    is_possible
}

fn unexpected_violation(report: &RunReport) -> Option<Property> {
    report.violated().filter(|_| report.verdict == Verdict::Violation)
}
