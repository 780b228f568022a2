//! Generated faults wait until the cluster is ready, and fit what the server does.

use super::system_files::system;
use crate::test_directory::{TestDirectory, json};
use seaworthy_sim::time::Span;
use seaworthy_test_support::test_size::plain_or_gate;
use serde_json::Value;

/// A client that answers by itself, as far as `condition` holds for the node `$ID` at the second `$now` of the run.
fn answering_if(nodes: u32, condition: &str, keys: &str) -> TestDirectory {
    system(&format!(
        r#"cluster_sizes = [{nodes}]
unsupported_faults = ["real_machine", "distinct_hosts"]
workloads.register.without = ["cas"]
start = "exec bash -c 'while :; do echo >/dev/udp/10.0.0.$((ID % 2 + 1))/9; sleep 10; done'"
client = '''exec bash -c 'while read -r line; do
    now=$SECONDS ID=${{line#*10.0.0.}}; ID=${{ID:0:1}}
    if (({condition})); then echo {{\"answer\":null}}; else echo {{\"refused\":true}}; fi
done' '''
{keys}"#
    ))
}

fn scenario(directory: &TestDirectory, generator: &str, seed: u64) -> Value {
    let file = format!("{generator}-{seed}.json");
    directory.run(&format!("new {file} --generator {generator} --seed {seed}")).expect(0, "");
    json(&std::fs::read_to_string(directory.path(&file)).unwrap())
}

fn seconds(time: &Value) -> u64 {
    std::time::Duration::from(time.as_str().unwrap().parse::<Span>().unwrap()).as_secs()
}

/// The end of the shared start. No fault is before it.
fn ready_time(scenario: &Value) -> u64 {
    let ready = seconds(&scenario["shared_start"]["until"]);
    let events = scenario["timeline"].as_array().unwrap().iter();
    let faults = events.filter(|event| event["do"]["invoke"].is_null()).map(|event| &event["at"]);
    let rules = scenario["rules"].as_array().into_iter().flatten().map(|rule| &rule["after"]);
    let first_fault = faults.chain(rules).map(seconds).min().unwrap();
    assert!(ready <= first_fault, "{scenario}");
    ready
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn faults_wait_for_the_last_node_that_answers_and_for_no_standby() {
    require!(linux_host);
    let cases =
        [(1, "1", 4..5), (2, "ID == 1 || now > 8", 9..20), (1, "now > 40", 40..70), (2, "ID == 1", 4..5)];
    for (nodes, condition, expected) in cases.into_iter().take(plain_or_gate(2, usize::MAX)) {
        let directory = answering_if(nodes, condition, "");
        for generator in ["windows", "returns"].into_iter().take(plain_or_gate(1, usize::MAX)) {
            let ready = ready_time(&scenario(&directory, generator, 0));
            assert!(expected.contains(&ready), "{generator} with {condition}: {ready}");
        }
    }
}

#[test]
fn the_command_ready_decides_if_there_is_one() {
    require!(linux_host);
    let directory = answering_if(
        2,
        "1",
        "ready = '[ $ID = 1 ] || { echo >>/run/tries; [ $(wc -l </run/tries) = 20 ]; }'",
    );
    let ready = ready_time(&scenario(&directory, "windows", 0));
    assert!((20..35).contains(&ready), "{ready}");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_server_without_files_gets_no_fault_of_its_disk() {
    require!(linux_host);
    let result = answering_if(1, "1", "unchecked = ['register']")
        .run(&format!("sweep walk windows --seeds {} --format json", plain_or_gate(3, 8)));
    let faults = json(&result.expect(0, "").stdout).to_string();
    assert!(faults.contains(r#""crash":"#), "{faults}");
    for fault in ["crash_at", "fail_sync", "fill_disk", "hang_sync", "tear_write"] {
        assert!(!faults.contains(&format!(r#""{fault}":"#)), "{faults}");
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_report_of_a_fault_in_the_first_start_says_so() {
    require!(linux_host);
    // Its reads find no value, so each run fails.
    let directory = answering_if(1, "1", "");
    for (seed, is_early) in [(24, true), (23, false)].into_iter().take(plain_or_gate(1, 2)) {
        let result = directory.run(&format!("run windows --seed {seed}")).expect(1, "VIOLATION register");
        assert_eq!(result.stdout.contains("a fault during the first start"), is_early);
    }
}
