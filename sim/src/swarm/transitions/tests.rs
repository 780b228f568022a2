use super::*;
use crate::run::run;
use std::collections::BTreeSet;

#[test]
fn runs_are_short_and_every_fault_of_the_timeline_has_an_effect_in_some() {
    const RUNS: u64 = 300;
    let (mut steps, mut faults) = (0, BTreeSet::new());
    for seed in 0..RUNS {
        let report = run(&generate(seed), seed);
        steps += report.steps;
        faults.extend(report.faults.into_keys());
    }
    assert!(steps < 1_000 * RUNS, "{steps} steps in {RUNS} runs");
    for kind in ["crash", "isolate", "sever", "clog", "slow_disk", "campaign"] {
        assert!(faults.contains(kind), "{kind} had no effect: {faults:?}");
    }
}
