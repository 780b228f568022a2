//! The sentences of "What happened", for each way in which a script loses an update.

use super::puppet::{SCRIPT, timeline};
use super::server::{DESIGN, Server};
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::run::run_replica;
use seaworthy_engine::engine::specification::TestedApplication;
use seaworthy_engine::engine::trace::{Ending, TraceEvent};
use seaworthy_engine::engine::world::Settings;
use seaworthy_server_run::recording::{NeededFaults, Needs, ServerRecording};
use seaworthy_sim::ServerDesign;
use seaworthy_sim::internal::output::Explanation;
use seaworthy_sim::internal::trace::Recording;
use seaworthy_sim::report::RunReport;
use seaworthy_sim::workloads::{Workload, Workloads};
use std::collections::BTreeSet;
use std::ops::Range;

/// An update that shows that values can be seen in files and in the packets between nodes.
const VISIBLE: &str = "n1 write a 7000009: append log, sync log, sync /, tell 2, tell 1, reply";
const SYNCED: &str = "n1 write b 7000001: append log, sync log, sync /, reply";
const UNSYNCED: &str = "n1 write b 7000001: append log, reply";
const MISSING: &str = "n1 read b: reply nil";
const CRASH: &str = "crash 1";
const RESTART: &str = "restart 1";

/// Enough seeds to produce every outcome of a power loss.
pub(super) const SEEDS: Range<u64> = 0..12;

#[rustfmt::skip]
pub(super) const SCRIPTS: &[(&str, &[&str])] = &[
    ("no write", &[VISIBLE, "n1 write b 7000001: reply", "kill 1", RESTART, MISSING]),
    ("no sync", &[UNSYNCED, CRASH, RESTART, MISSING]),
    ("no sync, and no copy elsewhere", &[VISIBLE, UNSYNCED, CRASH, RESTART, MISSING]),
    ("no sync at two nodes", &["n1 write b 7000001: append log, tell 2, append log, tell 1, reply", "crash 1 2", "restart 1 2", MISSING]),
    ("no sync of an addition", &["n1 add c 3: append log, reply", CRASH, RESTART, "n1 read_counter c: reply 0"]),
    ("a sync only elsewhere", &["n1 write b 7000001: append log, tell 2, append log, sync log, tell 1, reply", CRASH, RESTART, MISSING]),
    ("a write after the answer", &["n1 write b 7000001: reply, tell 2 x, tell 1 x, append log", CRASH, RESTART, MISSING]),
    ("a read of what a killed process has written", &["n1 write b 7000001: append log, reply unknown", "kill 1", RESTART, "n1 read b: reply 7000001", CRASH, RESTART, MISSING]),
    ("a failed sync before the answer", &[VISIBLE, "fail_sync 1", "n1 write b 7000001: append log, sync log, reply", CRASH, RESTART, MISSING]),
    ("a failed sync after the answer", &[VISIBLE, "fail_sync 1", "n1 write b 7000001: append log, reply, sync log", CRASH, RESTART, MISSING]),
    ("a copy without a sync", &["n1 write b 7000001: append log, sync log, sync /, reply, append copy, cut log, sync log", CRASH, RESTART, MISSING]),
    ("no sync of the name", &["n1 write b 7000001: append log, sync log, reply", CRASH, RESTART, MISSING]),
    ("no sync of a rename", &[VISIBLE, "n1 write b 7000001: append new, sync new, rename new log, reply", CRASH, RESTART, MISSING]),
    ("a start reuses the file of an undone rename", &["at a restart: append new x, cut new", VISIBLE, "n1 write b 7000001: append new, sync new, sync /, rename new log, reply", CRASH, RESTART, MISSING]),
    ("a start removes the file of an undone rename", &["at a restart: append new x, remove new", VISIBLE, "n1 write b 7000001: append new, sync new, sync /, rename new log, reply", CRASH, RESTART, MISSING]),
    ("an undone rename of an earlier file", &["at a restart: append new x, cut new", "n1 write a 7000009: append old, sync old, sync /, rename old other, reply", "n1 write b 7000001: append new, sync new, reply", CRASH, RESTART, MISSING]),
    ("damage", &[SYNCED, "corrupt_disk 1", MISSING]),
    ("a lost disk", &[SYNCED, "wipe 1", MISSING]),
    ("a start cuts off the log", &["at a restart: cut log", SYNCED, "kill 1", RESTART, MISSING]),
    ("a start replaces the log", &["at a restart: append new x, rename new log", SYNCED, "kill 1", RESTART, MISSING]),
    ("a start after a power loss cuts off the log", &["at a restart: cut log", SYNCED, "n1 write a 7000002: append log, reply", CRASH, RESTART, MISSING]),
    ("a read of what is not synced", &["n1 write b 7000001: append log, reply unknown", "n1 read b: reply 7000001", CRASH, RESTART, MISSING]),
    ("a read of an addition that is not synced", &["n1 add c 3: append log, reply unknown", "n1 read_counter c: reply 3", CRASH, RESTART, "n1 read_counter c: reply 0"]),
    ("a read of what a power loss has kept", &[VISIBLE, "n1 write b 7000001: append log, reply unknown", CRASH, RESTART, "n1 read b: reply 7000001", "wipe 1", MISSING]),
    ("a start cuts off what a power loss has kept", &["at a restart: cut log", VISIBLE, UNSYNCED, CRASH, RESTART, "n1 read b: reply nil"]),
    ("a second start cuts off what a power loss has kept", &[VISIBLE, UNSYNCED, CRASH, RESTART, "n1 read b: reply 7000001", "kill 1", RESTART, "n1 read b: cut log, reply nil"]),
    ("a removal without a sync", &[SYNCED, "n1 delete b: remove log, reply", CRASH, RESTART, "n1 read b: reply 7000001"]),
    ("an older value is written again", &[SYNCED, "n1 write b 7000002: append log, sync log, reply", "n1 read a: append log 7000001, reply nil", "n1 read b: reply 7000001"]),
    ("the file has it", &[SYNCED, MISSING]),
    ("a renamed file has it", &["n1 write b 7000001: append new, sync new, rename new log, sync /, reply", "kill 1", RESTART, MISSING]),
    ("the file has it without a sync", &[UNSYNCED, MISSING]),
    ("a packet has brought it", &["n1 write b 7000001: append log, tell 2, tell 1, reply", "n2 read b: reply nil"]),
    ("a packet has brought it to an earlier process", &["n1 write b 7000001: append log, tell 2, tell 1, reply", "kill 2", "restart 2", "n2 read b: reply nil"]),
    ("it reaches a third node", &["n1 write b 7000001: append log, tell 3, tell 1, reply", "n2 read b: reply nil"]),
    ("it reaches no other node", &[VISIBLE, SYNCED, "n2 read b: reply nil"]),
    ("the same node returns it later", &[VISIBLE, SYNCED, "n2 read b: reply nil", "n2 read b: tell 1 x, tell 2 7000001, reply 7000001"]),
    ("only another node returns it later", &[VISIBLE, SYNCED, "n2 read b: reply nil", "n1 read b: reply 7000001"]),
    ("a start cuts off an update without a long value", &["at a restart: cut log", "n1 write b 5: append log, sync log, sync /, reply", "kill 1", RESTART, MISSING]),
    ("a checkpoint replaces such an update", &["n1 write b 5: append log, sync log, reply, append checkpoint, cut log", "kill 1", RESTART, MISSING]),
    ("the same bytes are written again", &[SYNCED, "n1 delete b: cut log, reply", "n1 read a: append log 7000001, reply nil", "n1 read b: reply 7000001"]),
    ("two writes have one value", &[VISIBLE, "n1 write c 7000001: append log, tell 2, tell 1, reply", "n1 write b 7000001: reply", "n2 read b: reply nil"]),
    ("nothing but a restart", &[SYNCED, "n1 delete b: reply", "kill 1", RESTART, "n1 read b: reply 7000001"]),
    ("a start fails after a kill", &["at a restart: panic", SYNCED, "kill 1", RESTART]),
    ("a start fails after a failed sync", &["at a restart: panic", SYNCED, "fail_sync 1", "n1 write a 7000002: append log, sync log, reply", "kill 1", RESTART]),
    ("a power loss reveals an old failed sync", &[SYNCED, "fail_sync 1", "n1 write a 7000002: append log, sync log, reply unknown", "kill 1", RESTART, CRASH, RESTART, "n1 read b: panic"]),
    ("an earlier power loss has revealed a failed sync", &[SYNCED, "fail_sync 1", "n1 write a 7000002: append log, sync log, reply unknown", CRASH, RESTART, CRASH, RESTART, "n1 read b: panic"]),
    ("a start fails after a power loss", &["at a restart: panic", VISIBLE, UNSYNCED, CRASH, RESTART]),
    ("a panic long after a start", &[SYNCED, "kill 1", RESTART, "n1 read b: reply 7000001", "n1 read b: panic"]),
    ("a key with digits", &["n1 write user1000001 7654321: append log user1000001=7654321, reply", CRASH, RESTART, "n1 read user1000001: reply nil"]),
    ("a key that contains its value", &[VISIBLE, "n1 write k7000001 7000001: append log k7000001=7000001, tell 2 k7000001, tell 1 x, reply", "n2 read k7000001: reply nil"]),
];

/// The scenario of a script, which the server of this test follows from now on.
pub(super) fn stage(script: &'static [&'static str]) -> serde_json::Value {
    SCRIPT.set(script);
    let design = ServerDesign::new().posix_names().survives_lost_disk();
    DESIGN.set(design.workload(Workload::register()).workload(Workload::counter()));
    let millisecond = serde_json::json!({"constant": "1ms"});
    let timeline = timeline(script);
    serde_json::json!({
        "name": "x", "claim": "It holds.", "duration": "3s", "cluster": {"nodes": 3}, "timeline": timeline,
        "network": {"latency": millisecond, "client_latency": millisecond}, "disk": {"sync": millisecond},
    })
}

/// Makes one recorded run. A script fails whatever the faults are, so no control runs are made, and all its faults count as needed.
pub(super) fn run_recorded(scenario: &serde_json::Value, seed: u64) -> (RunReport, Recording) {
    let scenario = serde_json::from_value(scenario.clone()).unwrap();
    let declaration = Declaration::of::<Server>();
    let mut settings = Settings::of(&declaration);
    settings.options.record = true;
    let (report, mut recording) = run_replica::<Server>(
        &(),
        &Workloads::specification(),
        &scenario,
        &mut Randomness::seeded(seed),
        settings,
    );
    seaworthy_server_search::strategy_for(&declaration).attach_to(&mut recording);
    let is_fault =
        |event: &TraceEvent| matches!(event, TraceEvent::Ended(Ending::PowerLoss | Ending::Killed));
    if let Some(last) =
        recording.trace.iter().rfind(|line| line.event().is_some_and(is_fault)).map(|it| it.at)
    {
        let earlier = recording.trace.iter().map(|line| line.at).collect();
        let faults = NeededFaults { last, earlier, lost_writes: true, is_confirmed: true };
        ServerRecording::of_mut(&mut recording).needs = Needs::Faults(faults);
    }
    (report, recording)
}

/// The sentences about the data. `None` also if a report tells only the steps of a fault.
pub(super) fn what_happened(report: &RunReport, recording: &Recording) -> Option<String> {
    let notes = Explanation::new(report, recording).notes;
    let lead = notes.iter().find_map(|note| note.strip_prefix("What happened: "));
    lead.filter(|text| !text.starts_with('\n')).map(str::to_owned)
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn each_way_to_lose_an_update_has_its_sentences() {
    let mut table = String::new();
    for (name, script) in SCRIPTS {
        let scenario = stage(script);
        let row = |seed| {
            let (report, recording) = run_recorded(&scenario, seed);
            let rule = report.violation.as_ref()?.rule();
            Some(format!("  {rule}: {}\n", what_happened(&report, &recording).unwrap_or("(nothing)".into())))
        };
        let rows = BTreeSet::from_iter(SEEDS.filter_map(row));
        table += &format!("{name}\n{}", String::from_iter(rows));
    }
    insta::assert_snapshot!(table);
}

#[test]
fn no_fault_is_named_unless_control_runs_show_that_the_failure_needs_it() {
    let told = |name: &str, needs: Needs| {
        let scenario = stage(SCRIPTS.iter().find(|(own, _)| *own == name).unwrap().1);
        String::from_iter(SEEDS.filter_map(|seed| {
            let (report, mut recording) = run_recorded(&scenario, seed);
            ServerRecording::of_mut(&mut recording).needs = needs.clone();
            report.violation.as_ref().and_then(|_| what_happened(&report, &recording))
        }))
    };
    let failed_start = told("a start fails after a power loss", Needs::Unknown);
    assert!(
        failed_start.contains("failed while restarting") && !failed_start.contains("undid"),
        "{failed_start}"
    );
    let own_act = told("a start after a power loss cuts off the log", Needs::Unknown);
    assert!(own_act.contains("itself destroyed") && !own_act.contains("power loss"), "{own_act}");
    assert!(!told("no sync", Needs::NoFault).contains("power loss"));
}

#[test]
fn the_steps_of_a_loss_show_an_earlier_full_disk_and_its_short_write() {
    let (report, recording) = run_recorded(
        &stage(&[
            "at a restart: cut log",
            VISIBLE,
            "fill_disk 1",
            "n1 write a 7000002: part 500, append log, reply unknown",
            "free_disk 1",
            SYNCED,
            "kill 1",
            RESTART,
            MISSING,
        ]),
        0,
    );
    let text = Explanation::new(&report, &recording).text_lines().join("\n");
    for part in ["by truncating /log", "n1 disk full", "writes 9 of the 500 bytes of a call"] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn the_end_of_the_faults_names_the_node_that_stays_down() {
    let mut scenario = stage(&[SYNCED]);
    scenario["liveness"] = serde_json::json!({"surviving_quorum": true});
    let (_, recording) = run_recorded(&scenario, 0);
    let node =
        recording.trace.iter().find_map(|line| line.text.strip_suffix(" shut down permanently")).unwrap();
    let end = format!("all faults ended, but {node} stays down, to test `minority_down`");
    assert!(recording.trace.iter().any(|line| line.text == end));
}

#[test]
fn the_line_of_a_part_of_a_write_has_the_length_of_its_call() {
    let (_, recording) = run_recorded(
        &stage(&["n1 write b 7000001: append log, part 262144, append log, append log, reply"]),
        0,
    );
    let writes = recording.trace.iter().filter_map(|line| line.text.strip_prefix("n1 files: writes "));
    assert_eq!(
        Vec::from_iter(writes),
        ["9 bytes at 0 of /log", "9 of the 262144 bytes of a call, at 9 of /log", "9 bytes at 18 of /log"]
    );
}
