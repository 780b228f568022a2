//! Keeps the recording of a long run within its limit. Nothing here influences the run.

use super::World;
use crate::engine::trace::{Recording, RecordingLimit};
use crate::interface::replica::Replica;
use std::mem::take;

impl<R: Replica> World<'_, R> {
    /// Sets the limit of a run that is recorded with its details.
    pub(crate) fn limit_recording(&mut self, limit: Option<RecordingLimit>) {
        self.observers.limit = limit;
        self.observers.trace.values.are_whole = limit.is_some_and(|limit| limit.has_whole_values);
        if let Some(start) = &mut self.start {
            start.limit = limit;
        }
    }

    /// Leaves out the older half of the recording if that is too large. Call it between two events.
    #[cold]
    pub(crate) fn keep_recording_within(&mut self, limit: RecordingLimit) {
        let observers = &mut self.observers;
        let lines = observers.trace.line_count() - observers.omitted.carried_lines;
        if lines <= limit.lines && observers.trace.value_bytes <= RecordingLimit::VALUE_BYTES {
            return;
        }
        let mut rest = Recording {
            history: observers.history.take().unwrap_or_default(),
            applied: observers.actions.take().unwrap_or_default(),
            details: observers.details.take().unwrap_or_default(),
            firings: take(&mut observers.firings),
            omitted: take(&mut observers.omitted),
            ..Recording::default()
        };
        let details = rest.details.len();
        let first = observers.trace.omit_older_half(&mut rest, limit);
        if let Some(descriptions) = &mut self.descriptions {
            descriptions.omit_before(first, rest.details.len() - (details - first));
        }
        (observers.history, observers.actions) = (Some(rest.history), Some(rest.applied));
        (observers.details, observers.firings) = (Some(rest.details), rest.firings);
        observers.omitted = rest.omitted;
    }
}

#[cfg(test)]
mod tests {
    use crate::engine::trace::{Detail, Recording, RecordingLimit};
    use crate::output::explanation::Explanation;
    use crate::prelude::*;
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
        let (scenario, _) = simulator.system().parse_scenario("a.json", text).unwrap();
        let (report, whole) = simulator.simulate_recorded(&scenario, 0);
        let limit = RecordingLimit { lines: 200, ..RecordingLimit::END_ONLY };
        let (_, end) = simulator.run_recorded_within(limit, &scenario, 0);
        let disks = |recording: &Recording| {
            Vec::from_iter(recording.details.iter().filter_map(|placed| match &placed.detail {
                Detail::Disk { node, text, .. } => Some((placed.at, *node, text.clone().unwrap())),
                _ => None,
            }))
        };
        assert!((10..200).contains(&disks(&end).len()) && disks(&whole).ends_with(&disks(&end)));
        assert_eq!(Explanation::new(&report, &end).states, Explanation::new(&report, &whole).states);
    }
}
