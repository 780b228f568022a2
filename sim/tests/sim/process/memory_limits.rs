//! The key `memory_limit` kills a node for the memory that it uses, and not for address space.

use super::machine::results;
use super::system_files::{run, system, write_scenario};
use crate::test_directory::{TestDirectory, json};
use std::fs;

const KILL: &str = "was killed for lack of memory: its node exceeded the `memory_limit` of 20MiB";

fn with_program() -> TestDirectory {
    let directory = TestDirectory::new();
    fs::write(directory.path("use.c"), include_str!("memory_limits.c")).unwrap();
    directory.shell("cc -fno-builtin use.c -pthread -o use").expect(0, "");
    directory
}

fn write_system(directory: &TestDirectory, start: &str) {
    let start = format!("echo always true it starts >/proc/seaworthy; {start}");
    let role =
        format!("name = 'worker'\ncount = 1\nrestart = 'always'\nmemory_limit = '20MiB'\nstart = '{start}'");
    fs::write(directory.path("seaworthy.toml"), format!("name = 'test'\n[[roles]]\n{role}")).unwrap();
}

#[test]
fn the_count_follows_the_anonymous_memory_on_linux() {
    require!(linux_host);
    let directory = with_program();
    write_system(&directory, "./use count; sleep 1d");
    let on_linux = results(directory.shell("./use count on-linux"));
    assert_eq!(on_linux, ["0", "0", "8", "12", "12", "10", "10", "13", "12", "3", "3"]);
    assert_eq!(results(run(&directory, "", "")), on_linux);
}

#[test]
fn only_a_node_that_uses_too_much_is_killed_and_a_supervisor_is_no_excuse() {
    require!(linux_host);
    let directory = with_program();
    for (cases, code, text) in [
        ("reserve recycle share snapshot shared_once shared_freed tmp", 0, ""),
        ("leak spike workers child copies shared shm segment", 1, KILL),
    ] {
        for case in cases.split(' ') {
            write_system(&directory, &format!("exec ./use {case}"));
            write_scenario(&directory, r#""duration": "3s""#);
            directory.run("run x.json").expect(code, text);
        }
    }
}

#[test]
fn the_count_is_the_same_after_a_checkpoint() {
    require!(linux_host);
    let directory = with_program();
    write_system(&directory, "exec ./use grow");
    write_scenario(&directory, r#""shared_start": {"seed": 1, "until": "1s"}"#);
    let sweep = directory.run("sweep x.json --seeds 8 --jobs 1 --format jsonl").expect(0, "");
    let last = sweep.stdout.lines().map(json).rfind(|line| line["type"] == "run").unwrap();
    let alone = directory.run(&format!("replay x.json --seed {} --format json", last["seed"]));
    assert_eq!(json(&alone.stdout)["fingerprint"].as_str().unwrap(), last["fingerprint"]);
}

#[test]
fn programs_find_the_limit_in_their_cgroup_and_a_wrong_one_is_refused() {
    require!(linux_host);
    let start = "start = 'echo = $(cat /sys/fs/cgroup/memory.max) $(grep -c cgroup2 /proc/self/mountinfo)'";
    let with = |limit: &str| run(&system(&format!("memory_limit = {limit}\n{start}")), "", "");
    assert_eq!(results(with("'1.5g'")), ["1610612736 1"]);
    for wrong in ["'512'", "'much'", "512"] {
        with(wrong).expect(2, r#"memory_limit = "512MiB""#);
    }
}
