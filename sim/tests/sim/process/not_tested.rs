//! A passing sweep says which services, faults, checks and scenarios it left out.

use super::services::services;
use super::system_files::{system, write_scenario};
use crate::test_directory::{TestDirectory, json};
use std::fs;

/// The items of the "Not tested" section of a command that passes, each with its remedy, one per line.
fn gaps(directory: &TestDirectory, command: &str) -> String {
    let output = directory.run(&format!("{command} --format json")).expect(0, "").stdout;
    let result = json(output.lines().last().unwrap());
    let items = result["not_tested"].as_array().into_iter().flatten();
    let text = |gap: &serde_json::Value| {
        format!("{}. {}\n", gap["what"].as_str().unwrap(), gap["remedy"].as_str().unwrap())
    };
    items.map(text).collect()
}

#[track_caller]
fn has(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in: {text}");
}

#[test]
fn a_random_sweep_and_its_shards_name_the_faults_that_are_ruled_out() {
    require!(linux_host);
    let directory = services(
        "unsupported_faults = ['fill_disk', 'zero_tail']",
        &[
            ("api", "start = 'echo always true up >/proc/seaworthy; exec sleep 1000'"),
            ("db", "unsupported_faults = ['crash']"),
            ("worker", "unsupported_faults = ['crash', 'kill', 'stop']"),
        ],
    );
    let text = gaps(&directory, "sweep servers --seeds 1");
    has(
        &text,
        "power losses (`crash`) for db; power losses (`crash`), kills (`kill`) and clean stops (`stop`) for worker.",
    );
    has(&text, "the system rules out full disks (`fill_disk`).");
    let shard = directory.run("sweep servers --seeds 1 --shard 1/1 --format json").expect(0, "").stdout;
    fs::write(directory.path("shard.json"), shard).unwrap();
    assert_eq!(gaps(&directory, "merge shard.json"), text);
    write_scenario(&directory, r#""cluster": {"nodes": 3}"#);
    assert!(!gaps(&directory, "sweep x.json --seeds 1").contains("rules out"));
}

#[test]
fn an_operation_that_is_hardly_ever_answered_is_named() {
    require!(linux_host);
    let directory = system(
        r#"cluster_sizes = [1]
        workloads.register.without = ["delete"]
        max_value_size = 0
        start = "exec sleep 1000"
        operations.read = '[ ! -e /run/$KEY ] || read value </run/$KEY; printf %s "$value"'
        operations.write = '[ ! -e /run/used ] || exit 1; : >/run/used; echo $VALUE >/run/$KEY'"#,
    );
    let workload = r#""workload": {"clients": 1, "think_time": "5ms", "attempt_timeout": "10ms", "operation_timeout": "10ms"}"#;
    write_scenario(&directory, &format!(r#""duration": "3s", "liveness": {{"check": false}}, {workload}"#));
    let text = gaps(&directory, "sweep x.json --seeds 1");
    has(&text, "`write` was answered in only 1 of ");
    assert!(!text.contains("`read`"), "{text}");
}

#[test]
fn a_known_cause_that_stops_most_runs_is_named() {
    require!(linux_host);
    let directory = system("start = 'echo always false sound >/proc/seaworthy'");
    write_scenario(&directory, "");
    let output = directory.run("sweep x.json --seeds 1 --format json").expect(1, "").stdout;
    let id = json(output.lines().last().unwrap())["failures"][0]["cause_id"].clone();
    fs::write(directory.path("known.txt"), format!("{} not fixed yet", id.as_str().unwrap())).unwrap();
    has(
        &gaps(&directory, "sweep x.json --seeds 2 --known known.txt"),
        "2 of 2 runs stopped at a known cause",
    );
}

#[test]
fn the_scenarios_beyond_the_number_of_runs_are_counted() {
    let directory = TestDirectory::new();
    write_scenario(&directory, "");
    has(&gaps(&directory, "sweep x.json message-orders --runs 1"), "--runs left out 1 of the scenarios");
    assert!(!gaps(&directory, "sweep x.json message-orders --runs 2").contains("--runs left out"));
}

#[test]
fn a_sweep_in_which_power_losses_undid_names_says_that_they_kept_their_order() {
    require!(linux_host);
    let start = "start = 'echo always true up >/proc/seaworthy; touch /data/a /data/b; exec sleep 1000'";
    let crash = r#""timeline": [{"at": "1s", "do": {"crash": [1]}}]"#;
    for (keys, fields, is_named) in [("", crash, true), ("posix_names = true", crash, false), ("", "", false)]
    {
        let directory = system(&format!("{keys}\n{start}"));
        write_scenario(&directory, fields);
        let text = gaps(&directory, "sweep x.json --seeds 8");
        assert_eq!(text.contains("To reorder them, set `posix_names`"), is_named, "{text}");
    }
}

#[test]
fn a_program_goes_on_without_multicast_and_the_sweep_says_so() {
    require!(linux_host);
    let send =
        r#"bash -c "echo here >/dev/udp/239.1.2.3/4000" || echo always true it goes on >/proc/seaworthy"#;
    let directory = system(&format!("assertions = ['it goes on']\nstart = '{send}; exec sleep 1000'"));
    write_scenario(&directory, "");
    has(&gaps(&directory, "sweep x.json --seeds 1"), "a program did without multicast");
}
