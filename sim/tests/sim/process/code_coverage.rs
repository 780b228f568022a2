//! The code of a native program that a sweep has reached. `linux/tests/coverage` compares it with other tools, also for Go.

use super::system_files::{system, write_scenario};
use crate::amount::is_left_to_gate;
use crate::test_directory::{TestDirectory, json};
use serde_json::Value;
use std::fs;

const SOURCE: &str = include_str!("code_coverage.c");

const RESTART: &str =
    r#""timeline": [{"at": "300ms", "do": {"kill": [1]}}, {"at": "400ms", "do": {"restart": 1}}]"#;

fn server(keys: &str) -> TestDirectory {
    let directory = system(keys);
    fs::write(directory.path("server.c"), SOURCE).unwrap();
    directory.shell("cc -g -O2 -pthread -Wl,--build-id server.c -o server").expect(0, "");
    write_scenario(&directory, RESTART);
    directory
}

fn sweep(directory: &TestDirectory, options: &str) -> Value {
    json(&directory.run(&format!("sweep x.json --format json {options}")).expect(0, "").stdout)
}

fn names(functions: &Value) -> Vec<&str> {
    functions.as_array().unwrap().iter().map(|function| function["name"].as_str().unwrap()).collect()
}

#[test]
fn the_report_has_the_code_that_never_ran_and_the_code_that_needs_a_fault() {
    require!(linux_host);
    let directory = server("start = 'exec ./server'");
    let result = sweep(&directory, "--seeds 2 --jobs 1 --html page.html --lcov lines.info");
    let program = &result["code"]["programs"][0];
    assert_eq!(names(&program["unreached"]), ["send_snapshot", "small"]);
    let whole = program["under_faults"].as_array().unwrap().iter().filter(|it| it["is_whole"] == true);
    assert_eq!(names(&whole.cloned().collect()), ["recover"]);
    let lcov = fs::read_to_string(directory.path("lines.info")).unwrap();
    for (mark, count) in [("// never", 0), ("// always", 1)] {
        let line = SOURCE.lines().position(|line| line.ends_with(mark)).unwrap() + 1;
        assert!(lcov.contains(&format!("\nDA:{line},{count}\n")), "{lcov}");
    }
    let page = fs::read_to_string(directory.path("page.html")).unwrap();
    assert!(
        page.contains("<code>send_snapshot</code>") && page.contains("will hardly reach new code"),
        "{page}"
    );
    directory.run("sweep x.json --lcov server.c").expect(2, "is no file that --lcov has written");
}

#[test]
fn observing_changes_no_run_and_merged_shards_equal_the_whole_sweep() {
    if is_left_to_gate() {
        return;
    }
    require!(linux_host);
    let directory = server("start = 'exec ./server'");
    let stalls = r#""fault_points": [{"name": "short_stall", "probability": 0.5, "after": "200ms"}]"#;
    write_scenario(
        &directory,
        &format!(r#"{RESTART}, {stalls}, "shared_start": {{"seed": 1, "until": "150ms"}}"#),
    );
    let whole = sweep(&directory, "--seeds 6 --jobs 2 --coverage --lcov whole.info");
    assert!(0 < whole["fault_points_fired"]["short_stall"].as_u64().unwrap());
    assert_eq!(whole["fingerprint"], sweep(&directory, "--seeds 6 --jobs 1")["fingerprint"]);
    let shards = "for k in 2 1; do seaworthy sweep x.json --seeds 6 --jobs 1 --coverage --format json --shard $k/2; done";
    let merged = directory.shell(&format!("{shards} | seaworthy merge - --format json --lcov merged.info"));
    assert_eq!(json(&merged.expect(0, "send_snapshot").stdout)["code"], whole["code"]);
    directory.shell("cmp whole.info merged.info").expect(0, "");
}

#[test]
fn a_stripped_program_gets_its_names_from_a_separate_debug_file() {
    require!(linux_host);
    let directory = server("start = 'exec ./server'");
    let split = "objcopy --only-keep-debug --compress-debug-sections=zlib server kept && \
                 cp kept server.debug && objcopy --strip-all --add-gnu-debuglink=server.debug server && rm server.debug";
    directory.shell(split).expect(0, "");
    let command = "sweep x.json --seeds 1 --coverage";
    directory.run(command).expect(0, "It has no debug information").expect(0, "stripped");
    directory.shell("mv kept server.debug").expect(0, "");
    directory.run(command).expect(0, "send_snapshot  server.c:");
}

#[test]
fn a_sweep_says_of_which_programs_it_sees_only_the_logs() {
    require!(linux_host);
    let directory = server("start = 'exec ./server checks'");
    let command = "sweep x.json --seeds 1 --coverage";
    directory.run(command).expect(0, "breakpoints have changed a run");
    for (keys, message) in [
        (
            "start = 'exec ./server checks'\ncode_coverage = false",
            "the system file has `code_coverage = false`",
        ),
        ("start = 'cp server /tmp; /tmp/server'", "Of server, only the logs are seen: a command has written"),
        ("start = 'exec ./python3.11'", "Of python3.11, only the logs are seen"),
    ] {
        fs::copy(directory.path("server"), directory.path("python3.11")).unwrap();
        fs::write(directory.path("seaworthy.toml"), format!("name = 'test'\n{keys}")).unwrap();
        directory.run(command).expect(0, message);
    }
}
