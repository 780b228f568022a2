//! A Raft in another process gets the whole command line, and a verdict for whatever it does wrong.

mod accepted_work;
mod batches;
mod code_coverage;
mod container_dns;
mod declarations;
mod raft_reads;
mod scenario_defaults;
mod ends;
mod everyday_faults;
mod exchanges;
mod facts_and_properties;
mod conformance;
mod folders;
mod manual;
mod images;
mod changed_programs;
mod packs;
mod platforms;
mod post_start;
mod promises;
mod harm;
mod inspection;
mod known_causes;
mod cause_ids;
mod late_replies;
mod limits;
mod little_tested;
mod not_tested;
mod one_screen;
mod old_age;
mod log_lines;
mod logged_mistakes;
mod suites;
mod suite_verdicts;
mod suite_recovery;
mod test_runners;
mod late_answers;
mod suspects;
mod verdicts;
mod test_commands;
mod unexplained_failures;
mod sdk_assertions;
mod opaque_messages_and_stacks;
mod message_kinds;
mod odd_text;
mod other_systems;
mod recovery;
mod reports;
mod same_commands;
mod signals;
mod user_timeout;
mod paused_reads;
mod system_files;
mod services;
mod settings;
mod restart_policies;
mod host_shortcuts;
mod resume;
mod tested_files;
mod shared_volumes;
mod shared_mappings;
mod situations;
mod survey;
mod requests;
mod needed_faults;
mod search_first;
mod machine;
mod memory_limits;
mod failed_reads;
mod shrunk_evidence;
mod aimed_faults;
mod short_stalls;
mod stuck_clusters;
mod upgrades;

use crate::program::{CommandResult, seaworthy, shell};
use seaworthy_test_support::skip;
use seaworthy_test_support::test_size::short_or_full;
use std::process::Command;
use std::sync::LazyLock;
use tempfile::TempDir;

const CALM: &str = r#"{ "name": "calm", "claim": "Clients get answers.", "duration": "600ms", "workload": { "clients": 1 } }"#;

/// The path of Python; empty if it is missing. A version manager in between would slow down each start.
static PYTHON: LazyLock<String> = LazyLock::new(|| {
    let script = "import sys; assert sys.version_info >= (3, 15); print(sys.executable, end='')";
    let output = Command::new("python3").args(["-c", script]).output();
    output.map(|output| String::from_utf8(output.stdout).unwrap()).unwrap_or_default()
});

/// The program `seaworthy` in a folder that has the scenario `calm.json`.
struct Seaworthy(TempDir);

impl Seaworthy {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("calm.json"), CALM).unwrap();
        Self(folder)
    }

    fn with_python() -> Option<Self> {
        if PYTHON.is_empty() {
            skip::needs("Python 3.15");
            return None;
        }
        Some(Self::new())
    }

    /// Runs a command on a system. Checks the exit code, and that the output has all `parts`.
    #[track_caller]
    fn expect(&self, system: &str, command: &str, code: i32, parts: &[&str]) -> String {
        let result =
            CommandResult::of(seaworthy(&self.0).args(["--system", system]).args(command.split(' ')));
        let text = result.text();
        assert_eq!(result.code, code, "{system}: {text}");
        for part in parts {
            assert!(text.contains(part), "{system}: no {part:?} in: {text}");
        }
        text
    }

    fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.0.path().join(file)).unwrap()
    }
}

/// The command of a Raft that runs this Python statement after each step.
fn broken(statement: &str) -> String {
    format!(
        "'{}' -S '{}/tests/sim/process/broken_raft.py' \"{statement}\"",
        *PYTHON,
        env!("CARGO_MANIFEST_DIR")
    )
}

/// The command of a process that answers `hello` and `reset`, reads `start`, and then runs this shell command.
fn after_start(command: &str) -> String {
    format!(r#"read line; echo '{{"protocol":1,"name":"sh"}}'; read line; echo {{}}; read line; {command}"#)
}

#[test]
fn a_correct_raft_passes_and_the_check_of_determinism_starts_one_process() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = format!("echo >> starts; {}", broken(""));
    let seeds = short_or_full(8, 30);
    let sweep = format!("sweep message-orders --seeds {seeds} --jobs 1");
    seaworthy.expect(&system, &sweep, 0, &[&format!("ok: {seeds} runs")]);
    assert_eq!(seaworthy.read("starts").len(), 2);
    seaworthy.expect(&system, "run calm.json --verify-determinism", 0, &[]);
    seaworthy.expect(&system, "process check", 0, &["ok       max_batch_entries", "ok       determinism"]);
}

/// A scheduler may send it to all processes of a job.
#[test]
fn a_process_that_gets_the_sigterm_of_its_sweep_has_not_failed() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = broken(
        "shared['n'] = shared.get('n', 0) + 1; shared['n'] == 2000 and (os.kill($PPID, 15), os.kill(os.getpid(), 15))",
    );
    seaworthy.expect(&system, "sweep calm.json --seeds 1000 --jobs 1", 143, &["INTERRUPTED: "]);
}

#[test]
fn a_failure_is_saved_replayed_shrunk_and_drawn() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = broken("for message in output['sends']: message['early'] = True");
    let text = seaworthy.expect(
        &system,
        "run calm.json",
        1,
        &["VIOLATION persist_before_send", "Replay:  seaworthy --system \""],
    );
    let saved = text.split_whitespace().find(|word| word.starts_with("seaworthy.out/")).unwrap();
    seaworthy.expect(
        &system,
        &format!("replay {saved} --html run.html"),
        1,
        &["same violation, same fingerprint"],
    );
    assert!(seaworthy.read("run.html").contains("persist_before_send"));
    seaworthy.expect(&system, &format!("shrink {saved} --candidates 100"), 0, &["shrunk to 2 nodes"]);
    seaworthy.expect(&broken(""), &format!("replay {saved}"), 0, &["passes: "]);
}

#[test]
fn stderr_is_in_the_trace_at_its_step_and_not_in_the_fingerprint() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = broken("print('I am', node.id, chr(27), file=sys.stderr)");
    let trace =
        seaworthy.expect(&system, "run calm.json --trace", 0, &["n1 logs: I am 1", "n3 logs: I am 3"]);
    for (before, after) in trace.lines().filter_map(|line| line.split_once(" logs: I am ")) {
        assert!(before.ends_with(after.trim()), "{before} {after:?}");
    }
    assert!(trace.ends_with(&seaworthy.expect(&broken(""), "run calm.json", 0, &[])));
}

#[test]
fn a_transcript_repeats_a_run_without_the_simulator() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let inputs = seaworthy.expect(&broken(""), "process transcript calm.json", 0, &["hello", "propose"]);
    std::fs::write(seaworthy.0.path().join("inputs"), inputs).unwrap();
    Command::new("sh")
        .args(["-c", &format!("{} < inputs > outputs", broken(""))])
        .current_dir(&seaworthy.0)
        .status()
        .unwrap();
    let both = seaworthy.expect(&broken(""), "process transcript calm.json --outputs", 0, &[]);
    assert!(
        both.lines().filter_map(|line| line.strip_prefix("< ")).eq(seaworthy.read("outputs").lines().skip(1))
    );
}

#[test]
fn a_program_that_does_not_answer_hello_is_refused_with_the_reason() {
    let hello = |fields: &str| format!(r#"echo '{{"name":"sh",{fields}}}'"#);
    for (system, reason) in [
        ("no-such-program".into(), "not found"),
        ("cat".into(), "missing field `name`"),
        ("yes".into(), "print debugging text to stderr"),
        ("cat /dev/zero".into(), "more than 16 MiB"),
        (hello(r#""protocol":2"#), "speaks version 1"),
        (hello(r#""protocol":1,"features":["snapshot"]"#), "features[0]: unknown variant `snapshot`"),
        (hello(r#""protocol":1,"min_voters":0"#), "from 1 to 15"),
        (hello(r#""protocol":1,"min_voters":16"#), "from 1 to 15"),
        (hello(r#""protocol":1,"unchecked":["no_panic"]"#), "cannot be unchecked"),
        (hello(r#""protocol":1,"unsupported_faults":["rain"]"#), "unknown fault `rain`"),
    ] {
        Seaworthy::new().expect(&system, "sweep", 2, &[reason]);
    }
}

#[test]
fn text_before_hello_is_skipped() {
    let system = format!("echo '[INFO] up'; echo; seq 998; {}", after_start(r#"echo '{"error":"greeted"}'"#));
    Seaworthy::new().expect(&system, "run message-orders", 1, &["an error: greeted"]);
    Seaworthy::new().expect("echo usage: raft PORT", "sweep", 2, &["output: usage: raft PORT"]);
}

/// The verdict does not depend on the timeout, since the process never answers.
#[test]
fn a_process_that_hangs_is_a_violation() {
    let system =
        after_start(r#"echo '{"role":"follower","term":0,"commit":0}'; echo waiting >&2; sleep 600"#);
    Seaworthy::new().expect(
        &system,
        "--system-timeout 2s replay calm.json --seed 0",
        1,
        &["VIOLATION process_protocol", "it hangs"],
    );
}

#[test]
fn the_first_start_of_a_process_may_take_longer() {
    let system = after_start(r#"sleep 2.2; echo '{"error":"awake"}'"#);
    Seaworthy::new().expect(
        &system,
        "--system-timeout 2s process transcript calm.json --outputs",
        0,
        &["awake"],
    );
}

#[test]
fn a_process_that_ends_is_a_violation_with_its_stderr() {
    let parts = ["VIOLATION no_panic", "exit status: 3", "n1 logs: 5\n", "n1 logs: out of memory"];
    Seaworthy::new().expect(
        &after_start("seq 9 >&2; echo out of memory >&2; exit 3"),
        "run calm.json",
        1,
        &parts,
    );
    Seaworthy::new().expect(
        &after_start(r#"echo '{"error":"too far"}'"#),
        "run calm.json",
        1,
        &["VIOLATION no_panic", "too far"],
    );
}

#[test]
fn a_wrong_output_is_a_violation_that_names_the_mistake() {
    for (fields, property, mistake) in [
        (r#""deadline":1.5"#, "process_protocol", "deadline: 1.5 is not a whole number"),
        (r#""deadline":18446744073709551615"#, "process_protocol", "from 0 to 2^53"),
        (r#""vote":9"#, "process_protocol", "`vote` names node 9"),
        (r#""membership":{"voters":[0]}"#, "process_protocol", "`membership` names node 0"),
        (r#""sends":[{"to":4,"type":"Ping","term":0}]"#, "process_protocol", "`to` names node 4"),
        (r#""sends":[{"to":2,"type":"Ping"}]"#, "process_protocol", "sends[0]: missing field `term`"),
        (r#""sends":[{"to":2,"type":"VoteReply","term":0}]"#, "process_protocol", "needs `granted`"),
        (r#""writes":[{"type":"vote"}]"#, "process_protocol", "unknown variant `vote`"),
        (
            r#""writes":[{"type":"append","index":1,"entries":[{"term":1,"data":"x"}]}]"#,
            "process_protocol",
            "hexadecimal",
        ),
        (r#""writes":[{"type":"append","index":0}]"#, "order", "appended at index 0"),
        (
            r#""writes":[{"type":"append","index":2,"entries":[{"term":0,"data":""}]}]"#,
            "order",
            "appended at index 2",
        ),
        (
            r#""writes":[{"type":"snapshot","index":1,"term":1,"data":"00"}]"#,
            "snapshot_matches_log",
            "no node was given",
        ),
        ("", "process_protocol", "not one JSON value"),
    ] {
        let system = after_start(&format!(
            r#"echo '{{"role":"follower","term":0,"commit":0,{fields}}}'; read line; echo {{}}"#
        ));
        Seaworthy::new().expect(
            &system,
            "replay calm.json --seed 0",
            1,
            &[&format!("VIOLATION {property}"), mistake],
        );
    }
}

#[test]
fn a_surplus_line_is_not_taken_for_a_bug_of_the_raft() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = broken("if proposed: import json; print(json.dumps(output))");
    for command in ["run calm.json", "sweep calm.json --seeds 1"] {
        seaworthy.expect(&system, command, 1, &["process_protocol", "more than one line"]);
    }
}

#[test]
fn a_process_that_ends_at_the_end_of_a_run_is_a_violation_with_its_stderr() {
    let step = r#"echo '{"role":"follower","term":0,"commit":0}'"#;
    let until_reset = format!("until case $line in *reset*) ;; *) false;; esac; do {step}; read line; done");
    let seaworthy = Seaworthy::new();
    let idle = r#"{"name": "idle", "claim": "It holds.", "duration": "1ms", "liveness": {"check": false}}"#;
    std::fs::write(seaworthy.0.path().join("idle.json"), idle).unwrap();
    let system = after_start(&format!("{until_reset}; echo no reset >&2; exit 3"));
    seaworthy.expect(&system, "replay idle.json --seed 0", 1, &["VIOLATION no_panic", "no reset"]);
}

#[test]
fn a_raft_may_answer_a_reset_with_a_deadline() {
    let raft = r#"while read line; do case $line in
        *hello*) echo '{"protocol":1,"name":"sh"}';;
        *reset*) echo '{"deadline":null}';;
        *) echo '{"role":"follower","term":0,"commit":0}';;
    esac; done"#;
    let seaworthy = Seaworthy::new();
    let idle = r#"{"name": "idle", "claim": "It holds.", "duration": "1ms", "liveness": {"check": false}}"#;
    std::fs::write(seaworthy.0.path().join("idle.json"), idle).unwrap();
    seaworthy.expect(raft, "replay idle.json --seed 0", 0, &[]);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn nodes_that_answer_each_other_endlessly_are_named() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    // A write that changes nothing is no progress.
    let system = broken(
        "if node.id > 1: output['sends'] = 2 * [dict(to=5 - node.id, type='Ping', term=0)]; \
         output['writes'].append(dict(type='term', term=node.term, vote=node.vote))",
    );
    seaworthy.expect(
        &system,
        "replay calm.json --seed 0",
        1,
        &["VIOLATION liveness", "answer each other endlessly"],
    );
}

#[test]
fn a_server_that_fails_at_its_start_has_the_same_violation_when_it_is_recorded() {
    let hello = r#"{"protocol":1,"name":"sh","guarantee":"linearizability","server":{}}"#;
    for (ending, violation) in [
        ("exit 3", "VIOLATION no_panic"),
        ("echo '[]'", "VIOLATION process_protocol"),
        ("echo 7", "VIOLATION process_protocol"),
    ] {
        let system = format!(
            "read line; case $line in *hello*) echo '{hello}'; read line; echo {{}}; read line;; *) {ending};; esac"
        );
        Seaworthy::new().expect(&system, "run calm.json", 1, &[violation, "Replay:"]);
    }
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn each_cause_of_nondeterminism_is_named_with_the_first_line_that_differs() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    for (statement, difference) in [
        (
            "if node.id == 3: output['deadline'] += random.randrange(10**12)",
            "at line 3 of the transcript, a second process",
        ),
        (
            "shared[node.id] = shared.get(node.id, 0) + 1; output['deadline'] += shared[node.id]",
            "at line 1 of the transcript, a process that has already served another run",
        ),
        (
            "shared[1] = node.id == 1 or shared.get(1, 0); output['deadline'] += shared[1]",
            "at line 2 of the transcript, a process that serves only this node",
        ),
    ] {
        seaworthy.expect(&broken(statement), "sweep calm.json", 5, &[difference]);
    }
    let starts_once = format!("mkdir started && {}", broken(""));
    seaworthy.expect(&starts_once, "sweep calm.json", 5, &["a second process does not start"]);
    // The sample run has no `campaign`. This timeout is the first of the run, so that it has an effect.
    let system = broken(
        "if event['type'] == 'campaign': output['deadline'] = node.deadline = 150_000 + os.getpid() % 9_973",
    );
    let parts = ["NOT DETERMINISTIC", "a second process", r#""type":"campaign""#];
    seaworthy.expect(&system, "run elections/split-vote --verify-determinism", 5, &parts);
}

/// If the failure were saved, `replay` would report it as fixed. The sample run is too short to show that the state
/// survives.
#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_failure_that_needs_the_state_of_earlier_runs_is_not_saved() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = broken(
        "shared[0] = shared.get(0, 0) + (event['type'] == 'start'); \
         [message.update(early=True) for message in output['sends'] if shared[0] > 30]",
    );
    let parts = ["NOT DETERMINISTIC", "Does some state survive `reset`?"];
    seaworthy.expect(&system, "sweep calm.json --seeds 12 --jobs 1 --max-failures 1", 5, &parts);
}

#[test]
fn a_process_gets_no_input_that_it_has_not_declared() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let rivals = r#"{"name": "rivals", "claim": "It holds.", "duration": "30s",
        "nemesis": {"fault": "rival_campaign", "every": "200ms", "for": "200ms"}}"#;
    std::fs::write(seaworthy.0.path().join("rivals.json"), rivals).unwrap();
    let system = broken("assert event['type'] not in ('transfer', 'snapshot')");
    let text = seaworthy.expect(&system, "run rivals.json", 0, &["campaign"]);
    assert!(!text.contains("transfer_leadership") && !text.contains("take_snapshot"), "{text}");
}

#[test]
fn a_process_ends_when_the_simulator_is_killed() {
    require!(bash);
    // The pipe that is read to its end stays open, as file 3, for as long as the process lives.
    let script = "exec seaworthy --system 'kill -s KILL $PPID; sleep 100; echo alive >&3' sweep 3>&1";
    let folder = tempfile::tempdir().unwrap();
    let output = shell(&folder, script).output().unwrap();
    assert_eq!((output.status.code(), &output.stdout[..]), (None, &b""[..]));
}

#[test]
fn list_shows_only_what_applies_to_the_process() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let list = seaworthy.expect(&broken("pass"), "list -q", 0, &["any-system/no-faults", "election_safety"]);
    assert!(!list.contains("injected/") && !list.contains("bounded_resources"), "{list}");
    seaworthy.expect(&broken("pass"), "run injected", 2, &["no scenario in it is meant for"]);
}
