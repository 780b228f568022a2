//! A recording that keeps only the end of a run.

use crate::prelude::*;
use seaworthy_engine::engine::trace::{Detail, Recording, RecordingLimit};
use seaworthy_search::output::explanation::Explanation;
use seaworthy_search::simulator::RunRequest;
use std::time::Duration;

/// Writes a number every millisecond. Its disk has their sum.
struct Adder(Instant);

impl Replica for Adder {
    const SYSTEM: &'static str = "adder";
    const CAPABILITIES: Capabilities = Capabilities::BASIC;
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = Store;
    type Message = ();
    type Write = u64;
    type DurableState = u64;

    fn boot(_: &Boot<'_>, now: Instant, _: &u64, _: &mut Effects<Self>) -> Self {
        Self(now)
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        if let Input::Timeout = input {
            self.0 = now + Duration::from_millis(1);
            effects.write(1);
        }
    }

    fn deadline(&self) -> Instant {
        self.0
    }

    fn persist(sum: &mut u64, number: u64) {
        *sum += number;
    }
}

#[test]
fn the_disks_of_any_system_include_the_writes_that_are_left_out() {
    let text = r#"{"name": "a", "claim": "It holds.", "duration": "300ms", "liveness": {"check": false},
        "disk": {"sync": "4ms"},
        "timeline": [{"at": "50ms", "do": {"crash": [1, 2]}}, {"at": "90ms", "do": {"restart": 1}}]}"#;
    let simulator = System::<Adder>::new().simulator();
    let (scenario, _) = simulator.system().parse("a.json", text).unwrap();
    let (report, whole) = simulator.run_recorded(&scenario, 0);
    let limit = RecordingLimit { lines: 200, ..RecordingLimit::END_ONLY };
    let (_, end) = simulator.execute(RunRequest::new(&scenario, 0).recorded_within(limit));
    let disks = |recording: &Recording| {
        Vec::from_iter(recording.details.iter().filter_map(|placed| match &placed.detail {
            Detail::Disk { node, text, .. } => Some((placed.at, *node, text.clone().unwrap())),
            _ => None,
        }))
    };
    assert!((10..200).contains(&disks(&end).len()) && disks(&whole).ends_with(&disks(&end)));
    assert_eq!(Explanation::new(&report, &end).states, Explanation::new(&report, &whole).states);
}
