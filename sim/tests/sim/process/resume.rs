//! `sweep --resume` for system files and commands.

use super::system_files::{system, write_scenario};
use crate::command_line::resume::{assert_survives_kills, outcome};
use crate::test_directory::TestDirectory;
use seaworthy_test_support::skip;
use std::fs;

/// A server that fails in some runs.
const SERVER: &str = r#"
start = "exec ./server"
cluster_sizes = [1]
forbidden_lines = { keeps_index = "the index is lost" }
"#;

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn failures_and_coverage_survive_three_kills() {
    require!(linux_host);
    let directory = system(SERVER);
    fs::write(directory.path("server.c"), include_str!("resume.c")).unwrap();
    directory.shell("cc -g -static server.c -o server").expect(0, "");
    let sweep = "sweep walk --coverage --runs 200 --max-failures 200";
    let whole = assert_survives_kills(&directory, sweep, [8, 25, 14]);
    assert!(whole["failures"][0].is_object() && whole["code"]["programs"][0].is_object(), "{whole}");
}

#[test]
fn suspects_log_lines_and_warnings_are_kept() {
    require!(linux_host);
    let directory = system(
        "start = 'echo always 1 up >/proc/seaworthy; [ ! -e /data/x ] || echo \"KeyError: 7\"; touch /data/x; sleep 1000'",
    );
    let events = [(300, "kill"), (400, "restart"), (500, "restart")]
        .map(|(time, action)| format!(r#"{{"at": "{time}ms", "do": {{"{action}": [1]}}}}"#));
    write_scenario(&directory, &format!(r#""timeline": [{}]"#, events.join(",")));
    let sweep = "sweep x.json --seeds 2 --format json";
    let whole = directory.run(sweep).expect(3, "suspect.").expect(3, "this action did nothing");
    directory.run(&format!("{sweep} --for 0s")).expect(3, "");
    for _ in 0..2 {
        fs::remove_dir_all(directory.path("seaworthy.out/suspects")).unwrap();
        let resumed = directory.run(&format!("{sweep} --resume")).expect(3, "this action did nothing");
        assert_eq!(outcome(&resumed), outcome(&whole));
    }
}

#[test]
fn a_change_of_the_system_file_or_of_what_it_runs_is_named() {
    require!(linux_host);
    let directory = system("start = 'echo always 1 up >/proc/seaworthy; exec sh server.sh'");
    fs::write(directory.path("server.sh"), ". ./settings; sleep 1000 # one").unwrap();
    fs::write(directory.path("settings"), "# one").unwrap();
    write_scenario(&directory, "");
    let sweep = "sweep x.json --for 0s --resume";
    directory.run(sweep).expect(0, "");
    for (file, old, new) in
        [("seaworthy.toml", "exec", "exec "), ("server.sh", "one", "two"), ("settings", "one", "two")]
    {
        directory.replace(file, old, new);
        directory.run(sweep).expect(2, &format!("changed files: {file}\n"));
        directory.replace(file, new, old);
    }
    directory
        .run(&format!("{sweep} --lcov lines.info"))
        .expect(2, "the earlier runs did not observe the code");
    fs::write(directory.path("result.json"), "").unwrap();
    directory.run(sweep).expect(0, "resuming after 1 run");
}

#[test]
fn a_change_of_a_command_is_noticed_in_its_modules_or_in_a_run() {
    require!(bash);
    if !fs::exists("/usr/bin/python3").unwrap() {
        return skip::needs("/usr/bin/python3");
    }
    let directory = TestDirectory::new();
    fs::write(directory.path("main.py"), "import detector\n").unwrap();
    let detector =
        include_str!("detector.py").replace("= 4 *", "= int(__import__('os').environ['FACTOR']) *");
    fs::write(directory.path("detector.py"), detector).unwrap();
    fs::write(directory.path("x.json"), r#"{"name": "x", "claim": "It holds.", "duration": "3s"}"#).unwrap();
    let sweep = |factor| {
        let system = "/usr/bin/python3 main.py {} pass 2>>log";
        directory
            .shell(&format!("FACTOR={factor} seaworthy --system '{system}' sweep x.json --for 0s --resume"))
    };
    sweep(4).expect(0, "");
    fs::write(directory.path("log"), "a line").unwrap();
    sweep(4).expect(0, "resuming after 1 run");
    sweep(3).expect(2, "x.json seed 0 now gives another run");
    directory.replace("detector.py", "import json", "import  json");
    sweep(4).expect(2, "changed files: detector.py\n");
}

/// The file comes from a sweep with the former `--branch`, and must always stay readable.
#[test]
fn stored_progress_is_found_and_read() {
    require!(linux_host);
    let directory = system("start = 'sleep 1000'");
    fs::create_dir_all(directory.path("seaworthy.out/.progress")).unwrap();
    let stored = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/sim/process/stored_progress");
    for entry in fs::read_dir(stored).unwrap().map(Result::unwrap) {
        fs::copy(entry.path(), directory.path("seaworthy.out/.progress").join(entry.file_name())).unwrap();
    }
    directory
        .run("sweep walk --coverage --runs 200 --resume")
        .expect(2, "the system or its inputs have changed")
        .expect(2, "missing files: ");
}
