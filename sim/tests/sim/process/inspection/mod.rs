//! `replay` opens any moment of a run of Linux programs. `programs/linux/tests/inspection` has the tests with Rust, Go, Redis and tshark.

use crate::program::CommandResult;
use crate::test_directory::{TestDirectory, json};
use seaworthy_test_support::skip;
use serde_json::json;
use std::fs;

const REPLAY: &str = "seaworthy replay x.json --seed 0";
const COUNTING: &str = "for i in 1 2 3 4 5; do echo $ID:$i >/data/count; sleep 0.1; done";

fn system(start: &str, timeline: &str) -> TestDirectory {
    let directory = TestDirectory::new();
    fs::write(
        directory.path("seaworthy.toml"),
        format!("name = 'test'\ncluster_sizes = [2]\nstart = {}", json!(start)),
    )
    .unwrap();
    let scenario = format!(
        r#"{{"name": "x", "claim": "It works.", "duration": "1s", "cluster": {{"nodes": 2}}, "timeline": [{timeline}]}}"#
    );
    fs::write(directory.path("x.json"), scenario).unwrap();
    directory
}

/// `None` without a compiler or gdb.
fn with_ticker(start: &str) -> Option<TestDirectory> {
    let directory = system(start, "");
    if directory.shell("command -v cc && command -v gdb").code != 0 {
        skip::needs("cc and gdb");
        return None;
    }
    fs::write(directory.path("ticker.c"), include_str!("ticker.c")).unwrap();
    fs::write(directory.path("library.c"), include_str!("library.c")).unwrap();
    directory
        .shell("cc -g -shared -fPIC library.c -o own.so && cc -g -pthread ticker.c ./own.so -o ticker")
        .expect(0, "");
    Some(directory)
}

fn gdb(directory: &TestDirectory, options: &str, commands: &str) -> CommandResult {
    fs::write(directory.path("commands"), commands.replace("; ", "\n")).unwrap();
    directory.shell(&format!("{REPLAY} {options} --gdb='gdb -nx -batch -x commands'"))
}

fn fingerprint(directory: &TestDirectory) -> String {
    json(&directory.shell(&format!("{REPLAY} --format json")).stdout)["fingerprint"]
        .as_str()
        .unwrap()
        .to_owned()
}

#[track_caller]
fn expect_all(mut result: CommandResult, code: i32, parts: &[&str]) {
    for part in parts {
        result = result.expect(code, part);
    }
}

#[test]
fn gdb_sees_threads_and_libraries_and_steps_without_changing_the_run() {
    require!(linux_host);
    let Some(directory) = with_ticker("mkdir /data/a; ./ticker 6; true") else { return };
    let commands = "thread apply all bt; print ticks; tbreak tick; continue; step; finish; next; print twice; print own; \
                    watch ticks if ticks == 5; continue; delete; next; next; next; thread 1; print own; continue";
    let parts = [
        "(ticker) of n2",
        "in main (length=2",
        "in count (",
        "$1 = 2",
        "doubled (number=3) at library.c:3",
        "$3 = 6",
        "$4 = 3",
        "New value = 5",
        "$5 = 7",
        "exited normally",
        &fingerprint(&directory),
    ];
    expect_all(gdb(&directory, "--at 250ms --on n2", commands), 0, &parts);
    let from_start =
        "set breakpoint pending on; tbreak doubled; continue; print doubled(21); set var number = 9";
    expect_all(gdb(&directory, "--at 1", from_start), 0, &["doubled (number=1)", "$1 = 42", "gdb changed"]);
}

#[test]
fn a_break_waits_for_the_gdb_that_it_advises_or_for_enter() {
    require!(linux_host);
    let Some(directory) = with_ticker("exec ./ticker 2") else { return };
    let attach = r#"while read -r line; do echo "$line"; [[ $line != Attach* ]] || ${line#*: } -nx -batch -ex 'b tick' -ex c; done"#;
    let result = directory.shell(&format!("mkfifo input; {REPLAY} --break 2 <>input 2>&1 | {attach}"));
    expect_all(result, 0, &["before step 2, which n2 takes", "tick (number=1)", &fingerprint(&directory)]);
    directory.shell(&format!("echo | {REPLAY} --break 2")).expect(0, "Attach a debugger");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_crash_opens_in_gdb_and_leaves_a_core() {
    require!(linux_host);
    let Some(directory) = with_ticker("if [ $ID = 2 ]; then ./ticker 3 crash; fi; sleep 1") else { return };
    directory.run("run x.json").expect(1, " --gdb\n");
    let parts = ["doubled (number=-1) at library.c:4", "ticker.c:21", "in main (", "$1 = 3"];
    expect_all(gdb(&directory, "", "thread apply all bt; print ticks"), 1, &parts);
    gdb(&directory, "--at 150ms", "continue").expect(1, "received signal SIGSEGV");
    directory.shell(&format!("{REPLAY} --export out")).expect(1, "Core:    gdb ");
    let core = directory
        .shell("cd out; gdb -nx -batch ../ticker n2/*.core -ex 'thread apply all bt' -ex 'print ticks'");
    expect_all(core.expect(0, "terminated with signal SIGSEGV"), 0, &parts);
    directory.shell(&format!("{REPLAY} --exec 'cat /data/ticks'")).expect(0, "n2 is down").expect(0, "3\n");
}

#[test]
fn a_command_has_the_streams_and_the_exit_code_of_the_replay() {
    require!(linux_host);
    let directory = system(COUNTING, r#"{"at": "300ms", "do": {"kill": 2}}"#);
    let script = "cat /data/count; false; cat; sleep 9; cat /data/count; echo warned >&2; exit 7";
    let result = directory.shell(&format!("echo typed | {REPLAY} --at 250ms --on 2 --exec '{script}'"));
    assert_eq!(result.expect(7, "warned").stdout, "2:3\ntyped\n2:5\n");
    let bytes = format!("head -c 200000 /dev/urandom >bytes; {REPLAY} --exec cat <bytes | cmp - bytes");
    directory.shell(&bytes).expect(0, "");
}

#[test]
fn a_command_cannot_control_a_terminal() {
    require!(linux_host);
    let directory = system(r"printf 'a\033[2Jb' >/data/text", "");
    if directory.shell("command -v script").code != 0 {
        return skip::needs("script");
    }
    directory
        .shell(&format!("script -qec \"{REPLAY} --exec 'cat /data/text'\" /dev/null"))
        .expect(0, r"a\u001b[2Jb");
}

#[test]
fn a_shell_works_on_a_node_that_is_down_or_paused() {
    require!(linux_host);
    let directory =
        system(COUNTING, r#"{"at": "150ms", "do": {"kill": 1}}, {"at": "150ms", "do": {"pause": 2}}"#);
    let shell = |node| {
        directory.shell(&format!("echo 'sleep 1; cat /data/count' | {REPLAY} --at 0.5s --on {node} --shell"))
    };
    assert_eq!(shell(1).expect(0, "n1 is down").stdout, "1:2\n");
    assert_eq!(shell(2).expect(0, "n2 is paused").stdout, "2:5\n");
}

#[test]
fn an_export_has_whole_logs_and_files_and_no_way_out() {
    require!(linux_host);
    let start = "cd /data; seq -s, 9000; printf half >a.log; sleep 0.25; echo ' whole' >>a.log; echo late >>a.log; mkdir d
        ln a.log d/hard; ln -s /data/a.log d/inside; ln -s .. d/up; ln -s d/up/../.. chain; ln -s /etc out; ln -s ../../x d/out
        echo x >own; chmod 4755 own; truncate -s 9M sparse";
    let directory = system(start, "");
    directory.shell(&format!("{REPLAY} --export out")).expect(0, &fingerprint(&directory));
    let text = |name: &str| fs::read_to_string(directory.path(name)).unwrap();
    assert_eq!(text("out/n2/output.log"), format!("0.000000s {}", directory.shell("seq -s, 9000").stdout));
    assert!(text("out/n1/logs/data-a.log").starts_with("0.000000s half whole\n0.25"));
    assert_eq!([text("out/n1/data/d/inside"), text("out/n1/data/d/hard")], ["half whole\nlate\n"; 2]);
    let listed =
        directory.shell("cd out/n1/data; find -type l -printf '%p %l\n' | sort; stat -c '%a %s' own sparse");
    assert_eq!(listed.stdout, "./chain .\n./d/inside ../a.log\n./d/up ..\n755 2\n644 9437184\n");
    assert_eq!(text("out/n1/left-out.txt").matches("which is not in /data").count(), 2);
    directory.shell(&format!("{REPLAY} --export out")).expect(2, "needs a new or empty folder");
    directory.shell(&format!("{REPLAY} --export early --at 100ms")).expect(0, "");
    assert_eq!([text("early/n1/data/a.log"), text("early/n1/logs/data-a.log")], ["half", "0.000000s half"]);
}

#[test]
fn a_wrong_moment_node_process_or_system_is_refused() {
    require!(linux_host);
    let directory = system("sleep 0.1", "");
    for (options, error) in [
        ("--shell --at 99999", "choose an earlier step or time"),
        ("--break 99999", "did not stop"),
        ("--shell --on 3", "has no n3"),
        ("--gdb --at 1 --process other", "(sleep)"),
        ("--gdb=./no-gdb --at 1", "cannot run \"./no-gdb\""),
        ("--at 1", "required"),
        ("--export x.json", "exists"),
    ] {
        directory.shell(&format!("{REPLAY} {options}")).expect(2, error);
    }
    directory.shell(&format!("rm seaworthy.toml; {REPLAY} --shell")).expect(2, "need a system file");
}
