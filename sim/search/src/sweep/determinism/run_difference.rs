//! Describes in one line how two runs of the same seed differ.

use seaworthy_engine::base::property::Property;
use seaworthy_engine::engine::report::{Fingerprint, RunReport};

/// How two runs of the same seed differ, as text.
pub fn difference(first: &RunReport, second: &RunReport) -> String {
    let [one, other] = [first, second].map(|report| Fingerprint(report.fingerprint));
    let crash = |report: &RunReport| {
        let found = report.violation.as_ref()?;
        let has_crashed = matches!(found.property, Property::NoPanic | Property::ProcessProtocol);
        found.text().lines().next().filter(|_| has_crashed).map(str::to_owned)
    };
    if let Some(cause) = crash(first).xor(crash(second)) {
        format!("only one of two runs of the seed was cut short: {cause}")
    } else if one == other {
        format!("two runs of the seed have the same fingerprint {one}, but different counts")
    } else {
        format!("two runs of the seed have the fingerprints {one} and {other}")
    }
}
