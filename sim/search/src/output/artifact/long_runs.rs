//! Keeps the history and the trace of a run that is too long to hold in memory as it is. The recorder compresses their
//! older parts into JSON lines, and this module reads them back.

use super::{HistoryRecord, compressed_lines, platform, write_lines};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Recording, RecordingLimit};
use std::io::{self, Write};

const IN_MEMORY: &str = "plain data is compressed into memory";

/// From this many steps on, recording a run takes noticeable time and memory.
pub const LONG_RUN_STEPS: u64 = 10_000;

/// Whether a run is so long that its verdict should be reported before it is recorded, since recording may run out of
/// memory.
pub fn is_long(report: &RunReport) -> bool {
    LONG_RUN_STEPS <= report.steps
}

/// The limit for a run that may be saved. It keeps the whole history, which would not be linearizable without its
/// beginning.
pub const WHOLE_HISTORY: RecordingLimit = RecordingLimit {
    pack_history: Some(|events, first| {
        compressed_lines(HistoryRecord::all(events).skip(first)).expect(IN_MEMORY)
    }),
    ..RecordingLimit::END_ONLY
};

/// The limit for a run whose trace is also printed. It keeps both the whole history and the whole trace.
pub const WHOLE_TRACE: RecordingLimit = RecordingLimit {
    pack_trace: Some(|lines, first| {
        compressed_lines(lines[first..].iter().map(super::TraceRecord::from)).expect(IN_MEMORY)
    }),
    ..WHOLE_HISTORY
};

/// Writes the history, including the part that [`WHOLE_HISTORY`] compressed.
pub fn write_history(recording: &Recording, file: &mut dyn Write) -> io::Result<()> {
    for part in &recording.omitted.history {
        io::copy(&mut platform::decompress(&part[..])?, file)?;
    }
    write_lines(file, HistoryRecord::all(&recording.history).skip(recording.omitted.carried_events))
}

/// Visits every line of the trace, including the lines that [`WHOLE_TRACE`] compressed.
pub fn for_each_line(
    recording: &Recording,
    visit: &mut dyn FnMut(&seaworthy_engine::engine::trace::TraceLine) -> io::Result<()>,
) -> io::Result<()> {
    for part in &recording.omitted.trace {
        for line in io::read_to_string(platform::decompress(&part[..])?)?.lines() {
            let record: super::TraceRecord = serde_json::from_str(line)?;
            visit(&record.try_into().map_err(io::Error::other)?)?;
        }
    }
    recording.trace[recording.omitted.carried_lines..].iter().try_for_each(visit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::built_in::generate;
    use crate::output::explanation::Explanation;
    use crate::output::viewer;
    use crate::scenarios::parse;
    use crate::shrink::Size;
    use crate::simulator::{RunRequest, Simulator};
    use seaworthy_engine::base::time::Span;
    use seaworthy_test_support::test_size::plain_or_gate;

    fn history_and_trace(recording: &Recording) -> Vec<u8> {
        let mut bytes = Vec::new();
        write_history(recording, &mut bytes).unwrap();
        for_each_line(recording, &mut |line| writeln!(bytes, "{line}")).unwrap();
        bytes
    }

    #[test]
    fn a_limit_changes_neither_history_and_trace_nor_the_nodes_at_the_end() {
        let simulator = Simulator::default();
        let limit = RecordingLimit { lines: 150, ..WHOLE_TRACE };
        let short = (0..plain_or_gate(10, 40)).map(|seed| generate("message-orders", seed));
        let long =
            (0..).map(|seed| generate("swarm", seed)).filter(|scenario| scenario.duration < Span::seconds(5));
        for scenario in short.chain(long.take(plain_or_gate(1, 3))) {
            let (report, whole) = simulator.run_recorded(&scenario, 0);
            let (again, end) = simulator.execute(RunRequest::new(&scenario, 0).recorded_within(limit));
            assert_eq!(report, again);
            assert!(end.trace.len() < 1000 && end.details.len() < 1000, "{}", scenario.name);
            assert!(history_and_trace(&whole) == history_and_trace(&end), "{}", scenario.name);
            let summary = |recording| {
                let states = Explanation::new(&report, recording).states;
                let states =
                    states.iter().flat_map(|state| state.split("; ")).filter(|part| !part.contains("since"));
                (
                    Vec::from_iter(states.map(str::to_owned)),
                    Size::of(&scenario, &report, recording).operations,
                )
            };
            assert_eq!(summary(&whole), summary(&end), "{}", scenario.name);
        }
    }

    #[test]
    fn the_recording_of_a_long_run_stays_small_and_says_what_it_lacks() {
        let text = r#"{"name": "a", "claim": "It holds.", "duration": "20s", "cluster": {"nodes": 15}, "workload": {}}"#;
        let scenario = parse("a.json", text).unwrap();
        let request = RunRequest::new(&scenario, 0).recorded_within(RecordingLimit::END_ONLY);
        let (_, end) = Simulator::default().execute(request);
        let bytes = size_of_val(&end.trace[..]) + size_of_val(&end.details[..]);
        assert!(bytes < 40 << 20, "{bytes} bytes");
        assert!(crate::output::explanation::omission(&end).is_some());
    }

    #[test]
    fn a_late_failure_is_explained_by_an_early_fault_and_write_and_has_a_small_page() {
        let text = r#"{"name": "a", "claim": "It holds.", "duration": "900s", "injected": ["read_unconfirmed"],
            "cluster": {"check_quorum": false}, "timeline": [
                {"at": "0s", "do": {"campaign": 1}},
                {"at": "1s", "do": {"isolate": 1}},
                {"at": "3s", "do": {"invoke": {"client": 1, "command": "SET a v", "node": 2}}},
                {"at": "899s", "do": {"invoke": {"client": 2, "command": "GET a", "node": 1}}}]}"#;
        let simulator = Simulator::default().harms_only();
        let scenario = parse("a.json", text).unwrap();
        let limit = RecordingLimit { lines: 1000, ..RecordingLimit::END_ONLY };
        let (report, end) = simulator.execute(RunRequest::new(&scenario, 0).recorded_within(limit));
        let explanation = Explanation::new(&report, &end).text_lines().join("\n");
        let page =
            viewer::page(&scenario, &report, &simulator.run_recorded(&scenario, 0).1, Default::default());
        for part in ["cut off from n2, n3 since 1.000000s", "n1 isolated", "asks SET a v", "is a long run"] {
            assert!(explanation.contains(part) && page.contains(part), "no {part:?} in {explanation}");
        }
        assert!(page.len() < 10 << 20, "{} bytes", page.len());
    }
}
