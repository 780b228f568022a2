//! Formats nodes, probabilities and durations for the text that describes an action in a report.

use crate::base::text::serialized_name::serialized_name;
use crate::scenarios::distribution::Distribution;
use crate::scenarios::scalar::{Ppm, Target};

pub(super) fn name(target: &Target) -> String {
    match target {
        Target::Node(number) => format!("n{number}"),
        role => serialized_name(role),
    }
}

pub(super) fn names(targets: &[Target]) -> String {
    targets.iter().map(name).collect::<Vec<_>>().join(", ")
}

pub(super) fn percent(share: Ppm) -> String {
    const PPM_PER_PERCENT: u32 = 10_000;
    let exact = format!("{}.{:04}", share.get() / PPM_PER_PERCENT, share.get() % PPM_PER_PERCENT);
    format!("{} %", exact.trim_end_matches('0').trim_end_matches('.'))
}

pub(super) fn durations(distribution: &Distribution) -> String {
    match distribution {
        Distribution::Constant(span) => span.to_string(),
        Distribution::Uniform { min, max } => format!("{min} to {max}"),
        Distribution::LogNormal { median, p99 } => format!("about {median}, rarely {p99}"),
        Distribution::HeavyTail { min, max, tail, .. } => format!("{min} to {max}, rarely {tail}"),
    }
}
