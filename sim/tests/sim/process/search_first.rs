//! What a sweep of a server does besides its search, and when.

use super::system_files::{system, write_scenario};
use crate::test_directory::{TestDirectory, json};
use std::fs;

const SHARED: &str = r#""shared_start": {"seed": 1, "until": "500ms"}"#;

/// The program, set up so that its hosts first run a command each time that they start from nothing.
fn with_hook(directory: &TestDirectory, command: &str) -> &'static str {
    fs::write(directory.path("hook"), command).unwrap();
    // Unless the first process declares `launches`, the simulator starts each host through `sh`, and from `/proc`.
    let shell = r#"#!/bin/sh
        case $2 in
            *' exec /proc/'*) . ./hook;;
            *' linux-host '*) /bin/sh "$@" | sed -u 's/"launches":true/"launches":false/'; exit;;
        esac
        exec /bin/sh "$@""#;
    fs::write(directory.path("shell"), shell).unwrap();
    // A program that this process wrote could still be open in the child of another test, and would not start.
    "mkdir -p bin && cp shell bin/sh && chmod +x bin/sh && PATH=$PWD/bin:$PATH seaworthy"
}

#[test]
fn only_the_first_recording_repeats_the_shared_start() {
    require!(linux_host);
    let directory = system("start = 'echo early; sleep 1; od -N8 /dev/urandom; echo late; exit 3'");
    // Without this fault, a control run would try it.
    write_scenario(&directory, &format!(r#"{SHARED}, "host_faults": ["real_machine"]"#));
    let seaworthy = with_hook(&directory, "echo >>starts");
    let result = directory.shell(&format!("{seaworthy} sweep x.json --seeds 3 --jobs 1 --format json"));
    let summary = json(&result.expect(1, "").stdout);
    assert_eq!(fs::read(directory.path("starts")).unwrap().len(), 2);
    let [first, last] = [0, 2].map(|position| summary["failures"][position]["artifact"].as_str().unwrap());
    assert_ne!(first, last);
    let trace = zstd::decode_all(fs::File::open(directory.path(&format!("{last}/trace.jsonl.zst"))).unwrap())
        .unwrap();
    let trace = String::from_utf8(trace).unwrap();
    assert!(trace.contains("prints: early") && trace.contains("prints: late"), "{trace}");
    directory.run(&format!("replay {last}")).expect(1, "same fingerprint");
}

#[test]
fn the_check_of_determinism_needs_one_further_start_and_can_fail() {
    require!(linux_host);
    // A sweep would notice a change of a file that the server opens.
    let directory =
        system("unsupported_faults = ['crash', 'kill']\nstart = 'stat -c %s input >/data/size; sleep 1'");
    write_scenario(&directory, SHARED);
    let sweep = |hook| directory.shell(&format!("{} sweep x.json --seeds 2", with_hook(&directory, hook)));
    sweep("echo >input; echo >>starts").expect(0, "ok: 2 runs");
    assert_eq!(fs::read(directory.path("starts")).unwrap().len(), 2);
    sweep("echo >>input").expect(5, "a second process produces different output");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_failure_is_reported_before_its_controls_and_outlasts_them() {
    require!(linux_host);
    let directory = system("start = 'mkdir /run/lock; sleep 9'");
    let timeline = r#"[{"at": "500ms", "do": {"kill": [1]}}, {"at": "600ms", "do": {"restart": [1]}}]"#;
    write_scenario(&directory, &format!(r#""host_faults": ["leftovers"], "timeline": {timeline}"#));
    // The search and the recording start the node twice each.
    let hook = "echo >>starts; [ $(wc -l <starts) != 5 ] || { cp out early; cp -r seaworthy.out saved; kill -INT $PPID; }";
    directory
        .shell(&format!("{} sweep x.json --seeds 1 --all-rows >out", with_hook(&directory, hook)))
        .expect(1, "");
    directory.shell("grep Replay: early && ls saved/*/trace.* && cat out").expect(0, "1 FAILED");
    let printed = directory.run("sweep x.json --seeds 1 --all-rows").expect(1, "Replay:").stdout;
    assert!(printed.find("Replay:") < printed.find("Without the fault `leftovers`"), "{printed}");
    for command in ["run x.json", "sweep x.json --seeds 1", "sweep x.json --seeds 1 --format json"] {
        directory.run(command).expect(1, "Without the fault `leftovers`");
    }
}

#[test]
fn the_summary_has_time_only_for_the_parts_that_a_sweep_has() {
    require!(linux_host);
    let parts = |keys: &str, fields: &str| {
        let directory = system(&format!("start = 'sleep 1'\n{keys}"));
        write_scenario(&directory, fields);
        let printed = directory.run("sweep x.json --seeds 1 --all-rows").expect(0, "CPU time").stdout;
        let line = printed.lines().find(|line| line.starts_with("CPU time")).unwrap();
        [" starts", "restarts", "probes", "clients", "reruns"].map(|part| line.contains(part))
    };
    let restart =
        r#""timeline": [{"at": "100ms", "do": {"kill": [1]}}, {"at": "200ms", "do": {"restart": [1]}}]"#;
    assert_eq!(parts("", restart), [true, true, false, false, true]);
    assert_eq!(parts("leads = 'ls /'", ""), [true, false, true, false, true]);
}
