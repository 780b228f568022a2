//! Tests of the search that make thousands of runs or scenarios. Unlike the unit tests, they use the optimized library.

mod detection_study;
mod late_messages;
mod shrink;
mod shrunk_cause;

use seaworthy_sim::internal::built_in::generate;
use seaworthy_sim::internal::built_in::{parse, validate};
use seaworthy_test_support::test_size::short_or_full;

#[test]
fn every_scenario_is_valid_and_survives_its_text() {
    let kinds = ["swarm", "message-orders", "transitions"];
    for scenario in (0..short_or_full(50, 2_000)).flat_map(|seed| kinds.map(|kind| generate(kind, seed))) {
        assert_eq!(validate(&scenario), Ok(()), "{}", scenario.name);
        let read = parse("drawn.json", &scenario.to_json());
        assert_eq!(read.as_ref(), Ok(&scenario), "{}", scenario.name);
    }
}
