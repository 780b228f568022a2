//! The faults that aim at one sync, write, connection or system call of a Linux program, and damage that it claims to detect.

use super::machine::{results, script};
use super::system_files::{run, system, write_scenario};
use crate::test_directory::TestDirectory;
use std::collections::BTreeSet;

/// Each action has its time in milliseconds.
fn timeline(events: &[(u64, &str)]) -> String {
    let events = events.iter().map(|(at, action)| format!(r#"{{"at": "{at}ms", "do": {{{action}}}}}"#));
    format!(r#""liveness": {{"check": false}}, "timeline": [{}]"#, Vec::from_iter(events).join(","))
}

fn with_program(directory: TestDirectory) -> TestDirectory {
    std::fs::write(directory.path("peer.c"), include_str!("aimed_faults.c")).unwrap();
    directory.shell("cc peer.c -o peer").expect(0, "");
    directory
}

const HANG: &str = r#""hang_sync": {"node": 1, "for": "1s"}"#;
const TEAR: &str = r#""tear_write": {"node": 1, "nth": 2, "counts_all": true}"#;
const LIMIT: &str = r#""limit_bandwidth": {"node": 1, "bytes_per_second": 14480, "for": "1500ms"}"#;
const RESET: &str = r#""reset_connection": {"node": 1, "peers": ["all"]}"#;

fn interruption(fault: &str, nth: u32) -> String {
    format!(r#""interrupt_start": {{"node": 1, "fault": "{fault}", "nth": {nth}, "for": "500ms"}}"#)
}

#[test]
fn a_hung_sync_returns_after_its_time_and_holds_up_others() {
    require!(linux_host);
    let directory = script(
        "timed() { t=$(date +%s%3N); sync /data && echo = $(( ($(date +%s%3N) - t + 50) / 100 )); }
        sleep 0.2; timed & sleep 0.4; timed; wait; timed",
    );
    let mut tenths = results(run(&directory, &timeline(&[(100, HANG)]), ""));
    tenths.sort();
    assert_eq!(tenths, ["0", "10", "6"]);
}

#[test]
fn a_small_record_is_torn_at_its_sector_with_every_seed() {
    require!(linux_host);
    let directory = script(
        "if [ -e /data/log ]; then echo = $(tr -d '\\0' </data/log | wc -c); exit; fi
        for i in $(seq 20); do printf %100d $i >>/data/log; done",
    );
    let fields = timeline(&[(0, TEAR), (500, r#""restart": 1"#)]);
    for seed in 0..4 {
        assert_eq!(results(run(&directory, &fields, &format!("--seed {seed}"))), ["1024"]);
    }
}

/// The header of the file has its size, which grows in the twentieth update only.
#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_power_loss_after_growth_can_keep_the_header_without_the_size() {
    require!(linux_host);
    let directory = script(
        "cd /data; if [ -e db ]; then echo = $(head -c 4 db) $(stat -c %s db); exit; fi
        update() { truncate -s $1 db; printf $1 1<>db; sync db; }
        update 1000; sleep 0.2; for i in $(seq 19); do update 1000; done; update 9000; echo = too late",
    );
    let fault = r#""file_fault": {"node": 1, "fault": "crash", "nth": 1, "after_growth": true}"#;
    let fields = timeline(&[(100, fault), (1_000, r#""restart": 1"#)]);
    let states = (0..16).flat_map(|seed| results(run(&directory, &fields, &format!("--seed {seed}"))));
    assert_eq!(
        Vec::from_iter(BTreeSet::from_iter(states)),
        ["1000 1000", "1000 9000", "9000 1000", "9000 9000"]
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_slow_transfer_arrives_whole_unless_a_fault_breaks_it_off() {
    require!(linux_host);
    let directory = with_program(script("exec ./peer $ID"));
    let received = |events: &[(u64, &str)]| {
        results(run(&directory, &format!(r#""cluster": {{"nodes": 3}}, {}"#, timeline(events)), ""))
    };
    assert_eq!(received(&[]), ["50000 bytes, end, at 1", "1 bytes, end, at 18"]);
    assert_eq!(received(&[(0, LIMIT)]), ["50000 bytes, end, at 15", "1 bytes, end, at 18"]);
    assert_eq!(received(&[(0, LIMIT), (670, RESET)]), ["7240 bytes, reset, at 6", "1 bytes, end, at 18"]);
    let oldest = r#""reset_connection": {"node": 1, "peers": [2], "nth": 3}"#;
    assert_eq!(received(&[(0, LIMIT), (670, oldest)]), ["50000 bytes, end, at 15", "0 bytes, reset, at 15"]);
    let power_loss = [(0, LIMIT), (670, r#""crash": 2"#), (1_720, r#""reset_connections": 1"#)];
    assert_eq!(received(&power_loss)[0], "7240 bytes, reset, at 17");
    assert_eq!(
        received(&[(0, r#""isolate": 1"#), (500, r#""reset_connections": 2"#)]),
        ["Connection refused"]
    );
}

#[test]
fn a_fault_lands_in_a_start_that_only_reads() {
    require!(linux_host);
    let directory = script(
        "echo always true it starts >/proc/seaworthy
        trap 'echo = term; exit 0' TERM; for i in a b c; do echo = $i; [ -e /data/$i ] || :; done",
    );
    let printed = |fault, nth, duration| {
        let fields = format!(r#""duration": "{duration}", {}"#, timeline(&[(0, &interruption(fault, nth))]));
        let mut trace = run(&directory, &fields, "");
        // The line of an exit quotes the log.
        trace.stdout = trace.stdout.split_inclusive('\n').filter(|line| !line.contains("it ends")).collect();
        results(trace).join(" ")
    };
    assert_eq!(printed("kill", 1, "1s"), "a a b c");
    assert_eq!(printed("crash", 2, "1s"), "a b a b c");
    assert_eq!(printed("stop", 2, "1s"), "a b term a b c");
    assert_eq!(printed("pause", 2, "400ms"), "a b");
    assert_eq!(printed("pause", 2, "1s"), "a b c");
}

#[test]
fn each_is_ruled_out_by_its_name_and_by_that_of_its_relative() {
    require!(linux_host);
    for (action, names) in [
        (HANG, ["hang_sync", "slow_disk"]),
        (TEAR, ["tear_write", "crash"]),
        (LIMIT, ["limit_bandwidth", "latency"]),
        (RESET, ["reset_connection", "reset_connections"]),
        (&interruption("stop", 1), ["interrupt_start", "stop"]),
    ] {
        for name in names {
            let directory = system(&format!("start = 'true'\nunsupported_faults = ['{name}']"));
            write_scenario(&directory, &timeline(&[(0, action)]));
            directory.run("run x.json").expect(2, "the fault `");
        }
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_server_that_detects_damage_may_refuse_or_forget_but_not_invent() {
    require!(linux_host);
    let directory = with_program(TestDirectory::new());
    let fields = r#""duration": "500ms", "read_back": true, "liveness": {"within": "2s"}, "timeline": [
        {"at": "100ms", "do": {"invoke": {"client": 1, "command": {"type": "write", "key": "a", "value": 7}}}},
        {"at": "300ms", "do": {"corrupt_disk": 1}}]"#;
    write_scenario(&directory, fields);
    let report = |declares: bool, after_damage: &str| {
        let keys = format!(
            "name = 'test'\ncluster_sizes = [1]\nworkloads = ['register']\ndetects_damage = {declares}
            start = 'if mkdir /data/used; then echo 1 >/data/file; sync; exec ./peer serve; fi; {after_damage}'
            operations = {{ read = './peer ask # reads KEY', write = './peer ask $VALUE # reads KEY' }}"
        );
        std::fs::write(directory.path("seaworthy.toml"), keys).unwrap();
        directory.run("run x.json --seed 0 --format json")
    };
    for after_damage in ["exit 1", "sleep 1000", "./peer serve"] {
        report(true, after_damage).expect(0, r#""damage""#);
    }
    report(true, "./peer serve 6").expect(1, "register.phantom");
    report(false, "./peer serve").expect(1, "register.lost");
    report(false, "sleep 1000").expect(1, "liveness");
}
