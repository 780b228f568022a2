//! Nodes that start later than the others.

use seaworthy_engine::engine::report::{Verdict, headline};
use seaworthy_engine::engine::trace::Record;
use seaworthy_search::built_in::run_recorded;
use seaworthy_search::scenarios::parse;

#[test]
fn a_late_node_starts_only_when_it_is_told_and_its_disk_can_have_faults_before() {
    for action in ["restart", "wipe", "corrupt_disk", "fill_disk"] {
        let text = format!(
            r#"{{"name": "x", "claim": "It holds.", "duration": "2s", "workload": {{"clients": 1}}, "late_nodes": [3],
            "liveness": {{"check": false}},
            "timeline": [{{"at": "1s", "do": {{"{action}": 3}}}}, {{"at": "1s", "do": {{"restart": 3}}}}]}}"#
        );
        for seed in 0..10 {
            let (report, recording) = run_recorded(&parse("x.json", &text).unwrap(), seed);
            assert_eq!(report.verdict, Verdict::Ok, "{action}: {}", headline(&report).1);
            let starts =
                recording.trace.iter().filter(|line| matches!(line.record, Some(Record::Booted { .. })));
            let times = Vec::from_iter(starts.map(|line| line.at.0 / 1_000_000));
            assert!(times == [0, 0, 1_000] || times == [0, 0] && action != "restart", "{action}: {times:?}");
        }
    }
}
