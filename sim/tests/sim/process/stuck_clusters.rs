//! Livelocks, nodes that stay behind, and requests that are applied twice, each with a broken server and with correct ones.

use super::cause_ids::OF_LOSS;
use super::promises::compiled;
use super::system_files::write_scenario;
use crate::program::CommandResult;
use crate::test_directory::{TestDirectory, json};
use serde_json::{Value, json};

const SYSTEM: &str = r#"
cluster_sizes = [3]
start = "exec ./node $ID $IPS"
max_value_size = 0
bugs = ["deaf", "slow", "slower", "loops", "tidy", "leaks", "huge", "backup_job", "late_job", "twice", "skips_a"]
workloads = { register.stale_reads = true, counter.stale_reads = true }
[operations]
read.redis = "GET $KEY"
write.redis = "SET $KEY $VALUE"
add.redis = "ADD $KEY $VALUE"
read_counter.redis = "SUM $KEY"
"#;

fn write() -> Value {
    json!({"type": "write", "key": "a", "value": 7_654_321})
}

fn add() -> Value {
    json!({"type": "add", "key": "c", "value": 2})
}

/// A cluster whose node 2 gets one update. These nodes are then killed, and restart with empty memory when the faults end.
fn cluster(update: Value, killed: &[u32]) -> Option<TestDirectory> {
    let directory = compiled(include_str!("stuck_clusters.c"), SYSTEM)?;
    scenario(&directory, update, killed);
    Some(directory)
}

fn scenario(directory: &TestDirectory, update: Value, killed: &[u32]) {
    let timeline = json!([
        {"at": "1s", "do": {"invoke": {"client": 1, "node": 2, "stay": true, "command": update}}},
        {"at": "3s", "do": {"kill": killed}},
    ]);
    write_timeline(directory, &timeline);
}

fn write_timeline(directory: &TestDirectory, timeline: &Value) {
    let fields = format!(
        r#""duration": "4s", "cluster": {{"nodes": 3}}, "last_updates": false, "timeline": {timeline}"#
    );
    write_scenario(directory, &fields);
}

/// With `slow`, the restarted node takes 30 s to catch up, so the run lasts long enough to reach a limit of 8 MiB.
fn with_small_limit(directory: &TestDirectory, command: &str) -> CommandResult {
    CommandResult::of(directory.command(command).env("SEAWORTHY_MAX_DATA_MIB", "8"))
}

fn result(directory: &TestDirectory, options: &str) -> Value {
    json(&directory.run(&format!("run x.json --format json {options}")).stdout)
}

#[test]
fn a_transfer_that_repeats_until_the_limit_is_a_livelock() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    let run = "run x.json --inject slow --inject loops";
    with_small_limit(&directory, run)
        .expect(1, "[liveness.livelock]")
        .expect(1, "n1 sent n3 the same 64 KiB 1")
        .expect(1, "most recently to /data/snapshot-")
        .expect(1, "SEAWORTHY_MAX_DATA_MIB")
        .expect(1, "does not fit the log");
    with_small_limit(&directory, "replay").expect(1, "same violation, same fingerprint");
    with_small_limit(&directory, &format!("{run} --without liveness.livelock"))
        .expect(3, "UNDECIDED")
        .expect(3, "after the last fault, n1 sent n3 the same 64 KiB");
}

#[test]
fn a_large_transfer_or_a_periodic_job_is_no_livelock() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    let run = |name: &str| with_small_limit(&directory, &format!("run x.json --inject slow --inject {name}"));
    let text = run("huge").expect(3, "UNDECIDED").text();
    assert!(!text.contains("the same"), "{text}");
    // The first job also ran before the fault, and the second one runs for all followers.
    for job in ["backup_job", "late_job"] {
        run(job).expect(3, "UNDECIDED").expect(3, "n1 sent n3 the same 64 KiB");
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_livelock_is_also_found_at_the_memory_limit() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    let mut run = directory.command("run x.json --inject slow --inject loops --inject leaks");
    CommandResult::of(run.env("SEAWORTHY_MAX_MEMORY_MIB", "300")).expect(1, "[liveness.livelock]");
}

#[test]
fn repeated_work_in_a_run_that_passes_is_a_suspect() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    let suspect = |name: &str| {
        let result = result(&directory, &format!("--inject slow --inject tidy --inject {name}"));
        let id = result["suspects"][0]["id"].as_str().map(str::to_owned);
        assert_eq!(result["verdict"], if id.is_some() { "undecided" } else { "ok" });
        id
    };
    assert!(suspect("loops").is_some_and(|id| id.starts_with("suspect.repeated_work-")));
    assert_eq!(suspect("backup_job"), None);
}

#[test]
fn a_node_that_never_catches_up_is_behind() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    // The final reads begin at node 1, and never get to the other nodes if that one is stuck.
    for node in [3, 1] {
        scenario(&directory, write(), &[node]);
        directory
            .run("run x.json --inject deaf")
            .expect(1, &format!("n{node} is behind the other nodes"))
            .expect(1, "It lacks `write a 7654321` (operation 0), which began at 1s")
            .expect(1, "out of date since 4")
            .expect(1, "[register.behind]");
    }
    directory.run("replay").expect(1, "same violation, same fingerprint");
    directory.run("run x.json --inject slow").expect(0, "ok");
    scenario(&directory, add(), &[3]);
    directory.run("run x.json --inject deaf").expect(1, "n1 and n2 returned 2").expect(1, "[counter.behind]");
}

#[test]
fn a_node_that_catches_up_too_late_is_only_slow_and_keeps_its_older_id() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    let report = directory.run("run x.json --inject slower").expect(1, "is only slow").stdout;
    let [late, stuck] = ["slower", "deaf"].map(|bug| result(&directory, &format!("--inject {bug}")));
    assert_ne!(late["cause_id"], stuck["cause_id"]);
    std::fs::write(directory.path("known.txt"), format!("{} slow", stuck["cause_id"].as_str().unwrap()))
        .unwrap();
    directory.run("sweep x.json --seeds 1 --inject slower --known known.txt").expect(0, "known cause");
    let allowed = report.split_once("`liveness.within` to ").unwrap().1.split(' ').next().unwrap();
    directory.replace(
        "x.json",
        r#""duration""#,
        &format!(r#""liveness": {{"within": {allowed}}}, "duration""#),
    );
    directory.run("run x.json --inject slower").expect(0, "ok");
}

#[test]
fn a_node_that_returns_a_later_write_has_lost_the_update_and_is_not_behind() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    let later = json!({"type": "write", "key": "b", "value": 8_765_432});
    for stuck in [3, 1] {
        let timeline = json!([
            {"at": "1s", "do": {"invoke": {"client": 1, "node": 2, "stay": true, "command": write()}}},
            {"at": "2s", "do": {"invoke": {"client": 1, "node": 2, "stay": true, "command": later}}},
            {"at": "3s", "do": {"kill": [stuck]}},
        ]);
        write_timeline(&directory, &timeline);
        directory.run("run x.json --inject skips_a").expect(1, "[register.lost]");
        directory.run("run x.json --inject deaf").expect(1, "[register.behind]");
    }
}

#[test]
fn the_switch_restores_the_loss_and_only_its_released_id_matches_both() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    let behind_flags = "--inject deaf";
    let lost_flags = "--inject deaf --without register.behind";
    let new = result(&directory, behind_flags);
    let old = result(&directory, lost_flags);
    assert_eq!((&new["fingerprint"], &new["steps"]), (&old["fingerprint"], &old["steps"]));
    let text =
        directory.run(&format!("sweep x.json --seeds 1 {lost_flags}")).expect(1, "[register.lost]").text();
    let id = text.split_whitespace().find(|word| word.starts_with("register.lost-")).expect(&text);
    for (id, code, part) in [(id, 1, "[register.behind]"), (OF_LOSS, 0, "known cause")] {
        std::fs::write(directory.path("known.txt"), format!("{id} it is being fixed")).unwrap();
        directory.run(&format!("sweep x.json --seeds 1 {behind_flags} --known known.txt")).expect(code, part);
    }
}

#[test]
fn an_update_that_most_nodes_lack_is_still_lost() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[1, 2, 3]) else { return };
    directory.run("run x.json").expect(1, "[register.lost]");
    scenario(&directory, write(), &[1, 2]);
    directory.run("run x.json --inject deaf").expect(1, "[register.lost]");
}

#[test]
fn without_stale_reads_a_node_is_behind_only_if_it_does_not_catch_up() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    directory.replace("seaworthy.toml", "register.stale_reads = true", "register.stale_reads = false");
    directory.run("run x.json --inject deaf").expect(1, "[register.behind]");
    directory
        .run("run x.json --inject slow")
        .expect(1, "the same node returned 7654321")
        .expect(1, "[register.stale]");
    directory.run("run x.json --inject slow --without register.behind").expect(1, "[register.lost]");
}

#[test]
fn the_report_of_a_stuck_node_names_the_work_that_it_repeats() {
    require!(linux_host);
    let Some(directory) = cluster(write(), &[3]) else { return };
    directory.replace("seaworthy.toml", "register.stale_reads = true", "register.stale_reads = false");
    directory
        .run("run x.json --inject deaf --inject loops --inject tidy")
        .expect(1, "Meanwhile, n1 sent n3 the same 64 KiB");
}

#[test]
fn the_report_shows_both_copies_of_an_addition() {
    require!(linux_host);
    let Some(directory) = cluster(add(), &[3]) else { return };
    directory.run("run x.json").expect(0, "ok");
    directory
        .run("run x.json --inject twice")
        .expect(1, "[counter.applied_twice]")
        .expect(1, "n2 sent `add c 2` (operation 0) twice: to n1 at 1.")
        .expect(1, "c1 had sent it only");
}
