//! The exit code is 0 only if nothing looks wrong and the user's checks have run. Each case has a correct twin that passes.

use super::services::timeline;
use super::system_files::{run, system, write_scenario};
use super::test_commands::Suite;
use crate::test_directory::{TestDirectory, json};
use std::fs;

const RUNS: &str = "echo always true it runs >/proc/seaworthy";

fn server(keys: &str, script: &str) -> TestDirectory {
    system(&format!("cluster_sizes = [1]\nstart = '''{script}\nexec sleep 1d'''\n{keys}"))
}

fn list_cause(directory: &TestDirectory, command: &str) -> String {
    let result = json(&directory.run(&format!("{command} --format json")).expect(1, "").stdout);
    let id = result["causes"][0]["id"].as_str().unwrap();
    fs::write(directory.path("known.txt"), format!("{id} a ticket")).unwrap();
    id.to_owned()
}

fn waiting_for(situation: &str) -> TestDirectory {
    let directory = TestDirectory::new();
    let wait = format!(r#""wait_until": {{"situation": "{situation}", "within": "2s"}}"#);
    write_scenario(
        &directory,
        &format!(r#""cluster": {{"nodes": 3}}, "timeline": [{{"at": "0s", "do": {{{wait}}}}}]"#),
    );
    directory
}

#[test]
fn a_wait_that_always_times_out_is_unchecked_in_every_command_and_format() {
    let directory = waiting_for("behind");
    let reason = "in x.json, the wait for `behind` at timeline[0] always timed out. Add the actions";
    for (command, part) in [
        ("sweep x.json --seeds 3", format!("\nUNCHECKED: 3 runs, but {reason}")),
        ("sweep x.json --seeds 3 --quiet", reason.into()),
        ("run x.json", format!("UNCHECKED {reason}")),
        ("replay x.json --seed 1", format!("UNCHECKED {reason}")),
        ("sweep x.json --seeds 3 --format junit", format!(r#"<error type="unchecked" message="{reason}"#)),
        ("sweep x.json --seeds 3 --format github", "::error title=seaworthy::UNCHECKED".into()),
    ] {
        directory.run(command).expect(4, &part);
        waiting_for("leader").run(command).expect(0, "");
    }
    for command in ["sweep x.json --seeds 3", "run x.json", "replay x.json --seed 1"] {
        let result = json(&directory.run(&format!("{command} --format json")).expect(4, "").stdout);
        assert_eq!(result["verdict"], "unchecked");
        assert!(result["verdict_reasons"][0]["remedy"].as_str().unwrap().contains("raise `within`"));
    }
}

#[test]
fn a_shard_leaves_it_to_merge_whether_something_was_never_exercised() {
    for (situation, code) in [("behind", 4), ("leader", 0)] {
        let directory = waiting_for(situation);
        for shard in 1..=2 {
            let result = directory.run(&format!("sweep x.json --seeds 4 --shard {shard}/2 --format json"));
            fs::write(directory.path(&format!("{shard}.json")), result.expect(0, "").stdout).unwrap();
        }
        directory.run("merge 1.json 2.json").expect(code, "");
    }
}

#[test]
fn a_handwritten_fault_must_happen_but_a_repair_or_a_kept_test_need_not() {
    let directory = TestDirectory::new();
    let sweep = |fields: &str, code, part| {
        write_scenario(&directory, fields);
        directory.run("sweep x.json --seeds 2").expect(code, part);
    };
    let too_early = timeline(3, &[(0, r#""crash": "leader""#)]);
    sweep(&too_early, 4, "the fault at timeline[0] never happened");
    sweep(&format!(r#"{too_early}, "seeds": [7]"#), 0, "");
    sweep(
        &timeline(3, &[(2, r#""crash": "leader""#), (3, r#""restart": "all""#), (4, r#""restart": 1"#)]),
        0,
        "",
    );
    write_scenario(&directory, &timeline(3, &[(0, r#""crash": "leader""#), (2, r#""crash": "leader""#)]));
    directory.run("run x.json").expect(0, "");
    directory.run("sweep x.json --seeds 2").expect(4, "the fault at timeline[0] never happened");
}

#[test]
fn a_forbidden_line_needs_output_to_search_and_a_pattern_that_can_match() {
    require!(linux_host);
    let logs_elsewhere = format!("{RUNS}; echo all is well >/data/server.txt");
    let forbidden = "forbidden_lines.damage = 'corrupt'";
    server(forbidden, &logs_elsewhere).run("sweep --runs 2").expect(4, "list that file in `log_files`");
    let silent = server(forbidden, &format!("{RUNS}; echo $$ >/data/pid"));
    run(&silent, "", "").expect(0, "no node printed or logged anything");
    silent.run("sweep --runs 2").expect(4, "no node printed or logged anything");
    let logs_in_memory = server(forbidden, &format!("{RUNS}; echo page 7 is corrupt >/tmp/server.txt"));
    run(&logs_in_memory, "", "").expect(4, "list that file in `log_files`");
    let writes_data = format!(r"{logs_elsewhere}; printf '\0\1' >/data/000001.log");
    run(&server(forbidden, &writes_data), "", "").expect(4, "list that file in `log_files`");
    server(&format!("{forbidden}\nlog_files = ['*.txt']"), &logs_elsewhere)
        .run("sweep --runs 2")
        .expect(0, "");
    run(&server("forbidden_lines.damage = 'page [0-9]+ is corrupt'", "echo page 7 is corrupt"), "", "")
        .expect(4, "\"damage\" was never checked: its pattern is written as a regular expression");
}

#[test]
fn a_promise_that_nothing_checks_is_unchecked() {
    require!(linux_host);
    let writes = "operations.write = ': $KEY $VALUE'";
    for (key, property) in
        [("answers_every_request", "requests_answered"), ("recovers_answer_rate", "answer_rate")]
    {
        for clients in ["", writes] {
            let directory = server(&format!("{key} = true\n{clients}"), RUNS);
            run(&directory, "", "").expect(4, &format!("\"{property}\" was never checked"));
            run(&directory, "", &format!("--without {property}")).expect(0, "");
        }
    }
    server(writes, RUNS).run("sweep --runs 2").expect(4, "linearizability was never checked");
    for (value, code, text) in [("false", 4, "`value` never succeeds"), ("echo 1", 0, "")] {
        let keys = format!("cluster_sizes = [2]\nguarantee = 'convergence'\nvalue = '{value}'");
        system(&format!("{keys}\nstart = '{RUNS}; exec sleep 1d'")).run("sweep --runs 2").expect(code, text);
    }
}

#[test]
fn an_operation_without_its_workload_is_unchecked_unless_that_is_declared() {
    require!(linux_host);
    let keys = "operations.add = ': $KEY $DELTA'\ncommands = [{ type = 'add' }]";
    run(&server(keys, ":"), "", "").expect(4, "declares no workload for this operation");
    run(&server(&format!("guarantee = 'none'\n{keys}"), ":"), "", "").expect(0, "");
}

#[test]
fn only_a_search_has_to_reach_a_declared_assertion_and_nothing_has_to_reach_a_mark() {
    require!(linux_host);
    let directory = server("assertions = ['it runs', 'it balances']", RUNS);
    directory.run("sweep --runs 2").expect(4, "\"it balances\" was never checked");
    run(&directory, "", "").expect(0, "");
    server("assertions = ['it runs']\nmarks = ['rare']", RUNS).run("sweep --runs 2").expect(0, "");
}

#[test]
fn a_search_needs_a_verdict_from_each_checking_command() {
    require!(linux_host);
    let file = "name = 'test'\n[[roles]]\nname = 'api'\ncount = 1\nstart = 'exec sleep 1d'\n\
                [[roles]]\nname = 'tester'\ncount = 1\ntests = 'tests'\nstart = 'exec sleep 1d'";
    let sweep = |check, options| {
        let suite = Suite::new(file, &[("parallel_driver_works", "sleep 1"), ("anytime_balances", check)]);
        suite.0.run(&format!("sweep --runs 20{options}"))
    };
    sweep("sleep 1d", " --without liveness.drivers").expect(4, "`anytime_balances` never exited with 0");
    sweep("true", "").expect(0, "");
    sweep("false", " --without anytime_balances").expect(0, "");
}

#[test]
fn a_check_that_still_ends_in_an_error_after_the_recovery_is_undecided() {
    require!(linux_host);
    let property = "properties = [{ name = 'intact', holds = 'always', check = 'grep -q ok /data/ledger' }]";
    let restart = timeline(1, &[(7, r#""kill": 1"#), (9, r#""restart": 1"#)]);
    let with_restart = |script: &str| {
        let script =
            format!("if [ -e /data/ledger ]; then rm /data/ledger; {script}; else echo ok >/data/ledger; fi");
        run(&server(property, &script), &restart, "")
    };
    with_restart(":").expect(3, "\"intact\" was neither true nor false on n1\nIt exited with 2");
    with_restart("sleep 3; echo ok >/data/new; mv /data/new /data/ledger").expect(0, "");
}

#[test]
fn a_known_cause_that_ends_every_run_leaves_a_search_unchecked_but_not_its_regression_test() {
    require!(linux_host);
    let directory = server("", "echo always false it starts >/proc/seaworthy");
    list_cause(&directory, "sweep --runs 1");
    directory.run("sweep --runs 3 --known known.txt").expect(4, "every run stopped at a known cause");
    write_scenario(&directory, "");
    directory.run("sweep x.json --seeds 3 --known known.txt").expect(0, "no new failure");
    write_scenario(&directory, &timeline(1, &[(3, r#""kill": 1"#)]));
    directory.run("sweep x.json --seeds 3 --known known.txt").expect(4, "before the first fault");
}

#[test]
fn an_id_does_not_cover_the_same_failure_with_a_lasting_error() {
    require!(linux_host);
    let directory = server(
        "workloads = ['register']\noperations = { write = ': $KEY $VALUE', read = ': $KEY' }",
        "while sleep 1; do echo INFO cannot load the index; done",
    );
    let invoke = |fields: &str| {
        format!(r#""invoke": {{"client": 3, "node": 1, "command": {{"key": "a", {fields}}}}}"#)
    };
    let actions = [(1, invoke(r#""type": "write", "value": 1"#)), (29, invoke(r#""type": "read""#))];
    let actions = actions.each_ref().map(|(at, action)| (*at, action.as_str()));
    write_scenario(&directory, &timeline(1, &actions).replace(r#""duration": "9s""#, r#""duration": "30s""#));
    let sweep = "sweep x.json --seeds 1";
    list_cause(&directory, sweep);
    directory.run(&format!("{sweep} --known known.txt")).expect(0, "no new failure");
    directory.replace("seaworthy.toml", "INFO", "ERROR");
    directory.run(&format!("{sweep} --known known.txt")).expect(1, "kept logging this");
}

#[test]
fn replay_confirms_the_fix_of_a_crash_without_further_checks_but_not_the_removal_of_an_assertion() {
    require!(linux_host);
    for (bug, code) in [("kill -SEGV $$", 0), ("echo always false it runs >/proc/seaworthy", 4)] {
        let directory = server("", bug);
        run(&directory, "", "").expect(1, "");
        directory.replace("seaworthy.toml", bug, ":");
        directory.run("replay --similar 2").expect(code, "");
    }
}

#[test]
fn replay_counts_the_failures_and_suspects_of_its_similar_runs() {
    require!(linux_host);
    let traceback = r#"printf '%s\n' 'Traceback (most recent call last):' '  File "/app/a.py", line 7, in price' "KeyError: 'price'""#;
    for (mistake, code, part) in
        [("kill -SEGV $$", 1, "similar runs fail in another way"), (traceback, 3, "a suspect, in ")]
    {
        let directory = server("", ". ./server.sh");
        let write = |script: &str| fs::write(directory.path("server.sh"), script).unwrap();
        write("echo always false it runs >/proc/seaworthy");
        run(&directory, "", "").expect(1, "");
        let replay = format!("replay {}", directory.artifact().display());
        // One of the two variants spares the saved run itself.
        let spares_saved_run = |digits: &&str| {
            write(&format!(
                "{RUNS}; case $(cat /proc/sys/kernel/random/uuid) in {digits}*) {mistake} ;; esac"
            ));
            directory.run(&format!("{replay} --similar 0")).code == 0
        };
        assert!(["[0-7]", "[89a-f]"].iter().any(spares_saved_run));
        let text = directory.run(&format!("{replay} --similar 12")).expect(code, part).stdout;
        let id = text
            .split_whitespace()
            .find(|word| word.starts_with("no_panic-") || word.starts_with("suspect.logged"));
        fs::write(directory.path("known.txt"), format!("{} a ticket", id.expect(&text))).unwrap();
        directory.run(&format!("{replay} --similar 12 --known known.txt")).expect(0, "passes");
    }
}
