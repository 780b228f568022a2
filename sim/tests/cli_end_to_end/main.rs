//! Tests of the command line with real runs.

#[path = "../skip/mod.rs"]
mod skip;
mod habits;
mod campaigns;
mod error_codes;
mod marks;
mod fuzz_inputs;
mod stored_files;
mod former_names;
mod former_programs;

use seaworthy_sim::report::Verdict;
use serde_json::Value;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// A temporary folder with two scenarios: `calm.json` holds, `failing.json` misses its expectation.
struct TestDirectory {
    dir: tempfile::TempDir,
}

/// Exit code and output of a command.
struct CommandResult {
    code: i32,
    stdout: String,
    stderr: String,
}

impl CommandResult {
    fn of(command: &mut Command) -> Self {
        let output = command.output().unwrap();
        Self {
            code: output.status.code().unwrap(),
            stdout: String::from_utf8(output.stdout).unwrap(),
            stderr: String::from_utf8(output.stderr).unwrap(),
        }
    }

    /// Checks the exit code, and that one of the outputs contains `part`.
    #[track_caller]
    fn expect(self, code: i32, part: &str) -> Self {
        let text = format!("{}{}", self.stderr, self.stdout);
        assert_eq!(self.code, code, "{text}");
        assert!(text.contains(part), "no {part:?} in: {text}");
        self
    }
}

impl TestDirectory {
    fn new() -> Self {
        let directory = Self { dir: tempfile::tempdir().unwrap() };
        directory.scenario("calm", r#"{"elections_at_least": 1}"#);
        directory.scenario("failing", r#"{"elections_at_least": 1000000}"#);
        directory
    }

    /// Writes a scenario with a short run of three nodes and two clients, and this expectation at its end.
    fn scenario(&self, name: &str, expectation: &str) {
        let text = format!(
            r#"{{
                "name": "{name}",
                "claim": "Three nodes elect a leader, and the expectation holds at the end.",
                "duration": "1s",
                "workload": {{ "clients": 2 }},
                "timeline": [{{ "at": "400ms", "do": {{ "crash": ["leader"] }} }}],
                "expect": [{{ "that": {expectation} }}]
            }}"#
        );
        fs::write(self.path(&format!("{name}.json")), text).unwrap();
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_seaworthy"));
        command.current_dir(self.dir.path()).args(arguments.split(' ')).env("NO_COLOR", "1");
        for name in ["SEAWORTHY_SEED", "SEAWORTHY_JOBS", "SEAWORTHY_OUT", "CLICOLOR_FORCE"] {
            command.env_remove(name);
        }
        command
    }

    fn run(&self, arguments: &str) -> CommandResult {
        CommandResult::of(&mut self.command(arguments))
    }

    /// Runs a line of bash, in which `seaworthy` is the program.
    #[cfg(unix)]
    fn shell(&self, line: &str) -> CommandResult {
        let folder = Path::new(env!("CARGO_BIN_EXE_seaworthy")).parent().unwrap();
        let path = format!("{}:{}", folder.display(), std::env::var_os("PATH").unwrap().display());
        let mut bash = Command::new("bash");
        CommandResult::of(bash.env_clear().env("PATH", path).current_dir(&self.dir).args(["-c", line]))
    }

    /// The only artifact below `seaworthy.out`.
    fn artifact(&self) -> PathBuf {
        let mut entries = fs::read_dir(self.path("seaworthy.out")).unwrap();
        let entry = entries.next().expect("a failing run was saved").unwrap();
        assert!(entries.next().is_none(), "only one failing run was saved");
        Path::new("seaworthy.out").join(entry.file_name())
    }

    /// Replaces a text in one file of the artifact.
    fn edit_artifact(&self, file: &str, from: &str, to: &str) {
        let path = self.dir.path().join(self.artifact()).join(file);
        let text = fs::read_to_string(&path).unwrap();
        assert!(text.contains(from), "{file} has no {from}:\n{text}");
        fs::write(&path, text.replace(from, to)).unwrap();
    }

    fn replay(&self) -> CommandResult {
        self.run(&format!("replay {}", self.artifact().display()))
    }
}

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error} in {text}"))
}

fn keys(value: &Value) -> Vec<&str> {
    value.as_object().unwrap().keys().map(String::as_str).collect()
}

#[test]
fn a_run_that_holds_exits_with_0_and_has_the_same_output_each_time() {
    let directory = TestDirectory::new();
    let result = directory.run("run calm.json --seed 7");
    assert_eq!((result.code, result.stderr.as_str()), (0, ""), "{}", result.stdout);
    assert!(result.stdout.starts_with("ok\nseed 7 · scenario calm · fingerprint "), "{}", result.stdout);
    assert_eq!(directory.run("run calm.json --seed 7").stdout, result.stdout);
    assert!(!directory.path("seaworthy.out").exists(), "only failing runs are saved");
}

#[test]
fn the_json_of_a_run_is_one_object_on_one_line() {
    let directory = TestDirectory::new();
    let result = directory.run("run calm.json failing.json --format json");
    assert_eq!(result.code, 1);
    let runs: Vec<Value> = result.stdout.lines().map(json).collect();
    assert_eq!(runs.len(), 2);
    let fields = [
        "cutoff",
        "elections",
        "faults",
        "fingerprint",
        "messages",
        "missed",
        "operations",
        "scenario",
        "schema_version",
        "seed",
        "steps",
        "system",
        "type",
        "verdict",
        "violation",
        "virtual_seconds",
        "wall_seconds",
    ];
    for run in &runs {
        let mut found = keys(run);
        found.sort_unstable();
        assert_eq!(found, fields);
    }
    assert_eq!((runs[0]["verdict"].as_str(), runs[1]["verdict"].as_str()), (Some("ok"), Some("expectation")));
    assert!(runs[0]["steps"].as_u64().unwrap() > 100);
    assert!(result.stderr.contains("Replay:  seaworthy replay seaworthy.out/"), "{}", result.stderr);
}

/// The runs are in the order of their seeds, whatever the number of threads.
#[test]
fn the_json_lines_of_a_sweep_are_its_runs_and_then_the_summary() {
    let directory = TestDirectory::new();
    let sweep = |jobs: u32| {
        let result =
            directory.run(&format!("sweep calm.json failing.json --seeds 4..7 --format jsonl --jobs {jobs}"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let mut lines: Vec<Value> = result.stdout.lines().map(json).collect();
        let last = lines.pop().unwrap();
        (lines, last)
    };
    let (runs, last) = sweep(2);
    assert_eq!(sweep(1).0, runs);
    let results: Vec<_> = runs
        .iter()
        .map(|run| {
            assert_eq!((run["type"].as_str(), run["schema_version"].as_u64()), (Some("run"), Some(1)));
            (
                run["scenario"].as_str().unwrap(),
                run["seed"].as_u64().unwrap(),
                run["verdict"].as_str().unwrap(),
            )
        })
        .collect();
    let of = |name, verdict| (4..7).map(move |seed| (name, seed, verdict));
    assert_eq!(results, of("calm", "ok").chain(of("failing", "expectation")).collect::<Vec<_>>());
    assert_eq!((last["type"].as_str(), last["schema_version"].as_u64()), (Some("sweep"), Some(1)));
    assert_eq!((last["runs"].as_u64(), last["expectations"].as_u64()), (Some(6), Some(3)));
}

/// A failed seed is a test case with its replay command. All passed seeds together are one test case.
#[test]
fn a_junit_document_has_a_suite_per_scenario_and_a_case_per_failure() {
    let directory = TestDirectory::new();
    for command in ["run calm.json failing.json --seed 7", "sweep calm.json failing.json --seeds 7..8"] {
        let result = directory.run(&format!("{command} --format junit"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let time = result.stdout.split(" time=\"").nth(1).unwrap().split('"').next().unwrap();
        let text =
            result.stdout.replace(time, "T").replace(directory.artifact().to_str().unwrap(), "ARTIFACT");
        insta::allow_duplicates!(insta::assert_snapshot!(text, @r#"
            <?xml version="1.0" encoding="UTF-8"?>
            <testsuites name="seaworthy" tests="2" failures="1" errors="0" time="T">
              <testsuite name="calm.json" tests="1" failures="0" errors="0" skipped="0">
                <testcase classname="calm.json" name="passed seeds">
                  <system-out>1 of 1 runs</system-out>
                </testcase>
              </testsuite>
              <testsuite name="failing.json" tests="1" failures="1" errors="0" skipped="0">
                <testcase classname="failing.json" name="seed 7">
                  <failure type="expectation" message="expectation: expected the number of elections to be at least 1000000; it is 2">expectation: expected the number of elections to be at least 1000000; it is 2
            seaworthy replay ARTIFACT</failure>
                </testcase>
              </testsuite>
            </testsuites>
        "#));
    }
    let result = directory.run("run calm.json --trace --format junit");
    assert_eq!((result.code, result.stdout.as_str()), (2, ""));
    assert_eq!(result.stderr, "error: --trace needs --format human, json or jsonl\n");
}

#[test]
fn the_github_format_has_an_error_per_failure_and_the_verdict() {
    let directory = TestDirectory::new();
    for command in
        ["run failing.json first-election --seed 7", "sweep failing.json first-election --seeds 7..8"]
    {
        let result = directory.run(&format!("{command} --format github"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let text = result.stdout.replace(directory.artifact().to_str().unwrap(), "ARTIFACT");
        insta::allow_duplicates!(insta::assert_snapshot!(text, @r#"
            ::error file=failing.json,title=failing seed 7%3A expectation::expectation: expected the number of elections to be at least 1000000; it is 2%0Aseaworthy replay ARTIFACT
            ::notice title=seaworthy::1 FAILED: 2 runs, 1 ok, 2 distinct
        "#));
    }
}

#[test]
fn a_run_and_its_replay_write_the_same_html_page() {
    let directory = TestDirectory::new();
    let result = directory.run("run failing.json --seed 7 --format json --html run.html");
    assert_eq!(result.code, 1);
    assert!(result.stderr.ends_with("wrote run.html; open it in a browser\n"), "{}", result.stderr);
    json(&result.stdout);
    let artifact = directory.artifact();
    assert_eq!(directory.run(&format!("replay {} --html again.html", artifact.display())).code, 1);
    let [page, again] =
        ["run.html", "again.html"].map(|name| fs::read_to_string(directory.path(name)).unwrap());
    assert_eq!(page, again);
    assert!(page.starts_with("<!doctype html>") && page.contains("EXPECTATION missed: "));

    assert_eq!(directory.run("run calm.json --html calm.html").code, 0);
    assert!(directory.path("calm.html").is_file());
    let several = directory.run("run calm.json failing.json --html run.html");
    assert_eq!((several.code, several.stdout.as_str()), (2, ""));
    assert_eq!(several.stderr, "error: --html shows a single run: name only one scenario\n");
    let nowhere = directory.run("run calm.json --html no/where.html");
    assert_eq!(nowhere.code, 2);
    assert!(nowhere.stderr.starts_with("error: cannot write no/where.html: "), "{}", nowhere.stderr);
}

/// The options of the trace do not change the run.
#[test]
fn a_trace_can_be_limited_to_a_time_and_a_node() {
    let directory = TestDirectory::new();
    let without = directory.run("run calm.json --format json --seed 3").stdout;
    let with = directory.run("run calm.json --format json --seed 3 --trace --until 300ms --node n2").stdout;
    let mut lines: Vec<Value> = with.lines().map(json).collect();
    let run = lines.pop().unwrap();
    assert_eq!(run["fingerprint"], json(&without)["fingerprint"]);
    assert!(lines.len() > 10, "a node does something in 300 ms");
    for line in &lines {
        assert_eq!(keys(line), ["at", "node", "schema_version", "step", "text", "type"]);
        assert_eq!(line["node"], 2);
        let at: seaworthy_sim::time::Span = line["at"].as_str().unwrap().parse().unwrap();
        assert!(at <= seaworthy_sim::time::Span::millis(300));
    }
    let human = directory.run("run calm.json --seed 3 --trace");
    assert_eq!(human.code, 0);
    assert!(human.stdout.contains("⇨ leader"), "{}", human.stdout);
}

#[test]
fn a_missed_expectation_is_named_with_its_file_line_and_instant() {
    let directory = TestDirectory::new();
    let scenario = r#"{ "name": "x", "claim": "Something.", "duration": "1s", "expect": [
        { "at": "100ms", "that": { "term_at_most": 7 } },
        { "at": "200ms", "that": { "term_at_least": 7 } }
    ] }"#;
    fs::write(directory.dir.path().join("x.json"), scenario).unwrap();
    let stdout = directory.run("run x.json").stdout;
    let place = "  x.json:3:\n  The expectation {\"term_at_least\":7} does not hold at 200ms (step ";
    assert!(stdout.contains(place), "{stdout}");
    let stdout = directory.shell("seaworthy run - < x.json").stdout;
    assert!(stdout.contains("  standard input:3:\n"), "{stdout}");
}

#[test]
fn a_replay_explains_a_violation_that_the_scenario_expects() {
    let replayed = TestDirectory::new().run("replay injected/votes-twice --seed 0");
    replayed.expect(0, "The facts (*) and the steps that led to them");
}

#[test]
fn a_failing_run_exits_with_1_and_is_saved_and_can_be_replayed() {
    let directory = TestDirectory::new();
    let result = directory.run("run failing.json --seed 7");
    assert_eq!(result.code, 1);
    assert!(result.stdout.starts_with("EXPECTATION missed: "), "{}", result.stdout);
    let artifact = directory.artifact();
    assert!(
        result.stdout.contains(&format!("Replay:  seaworthy replay {}\n", artifact.display())),
        "{}",
        result.stdout
    );
    let files = ["history.jsonl", "repro.txt", "result.json", "scenario.json", "trace.jsonl.zst"];
    for file in files {
        assert!(fs::metadata(directory.dir.path().join(&artifact).join(file)).unwrap().len() > 0, "{file}");
    }
    let replayed = directory.replay();
    assert_eq!(replayed.code, 1);
    assert!(replayed.stdout.ends_with("same missed expectation, same fingerprint\n"), "{}", replayed.stdout);
    let by_file = directory.run(&format!("replay {}/scenario.json", artifact.display()));
    assert_eq!((by_file.code, by_file.stdout), (1, replayed.stdout));
    let by_seed = directory.run("replay failing.json --seed 7");
    assert_eq!(by_seed.code, 1);
    assert!(by_seed.stdout.starts_with("EXPECTATION missed: "), "{}", by_seed.stdout);
}

#[test]
fn a_replay_reports_that_a_failure_is_fixed() {
    let directory = TestDirectory::new();
    directory.run("run failing.json");
    directory.edit_artifact("scenario.json", "\"elections_at_least\": 1000000", "\"elections_at_least\": 1");
    directory.edit_artifact("scenario.json", "\"400ms\"", "\"500ms\"");
    let result = directory.replay();
    assert_eq!(result.code, 0);
    assert!(result.stdout.contains("fixed: no missed expectation any more"), "{}", result.stdout);
}

#[test]
fn a_replay_reports_the_first_difference_between_the_traces() {
    let directory = TestDirectory::new();
    directory.run("run failing.json");
    directory.edit_artifact("scenario.json", "\"400ms\"", "\"500ms\"");
    let result = directory.replay();
    assert_eq!(result.code, 1);
    assert!(result.stdout.contains("same missed expectation, but in a different run"), "{}", result.stdout);
    let event = result.stdout.split("the traces differ from event ").nth(1).unwrap();
    let event = event.split(' ').next().unwrap().replace(',', "").parse::<u64>().unwrap();
    assert!(event > 10, "the traces are equal up to the crash at 400 ms, not to event {event}");
}

#[test]
fn a_replay_warns_about_a_run_of_another_version() {
    let directory = TestDirectory::new();
    directory.run("run failing.json");
    let version = format!("\"version\": \"{}\"", env!("CARGO_PKG_VERSION"));
    directory.edit_artifact("result.json", &version, "\"version\": \"0.0.9\"");
    let result = directory.replay();
    assert_eq!(result.code, 1);
    assert!(result.stderr.starts_with("warning: this run was saved by seaworthy 0.0.9"), "{}", result.stderr);
}

/// A test of the user's own can save a run that violates a property which only that test knows.
#[test]
fn a_replay_does_not_call_a_failure_fixed_that_it_cannot_judge() {
    let directory = TestDirectory::new();
    let scenario = seaworthy_sim::scenario::load(&directory.path("calm.json")).unwrap();
    let (mut report, recording) = seaworthy_sim::run::run_recorded(&scenario, 7);
    assert_eq!(report.verdict, Verdict::Ok);
    report.verdict = Verdict::Expectation;
    report.missed = Some("no account is overdrawn".to_owned());
    seaworthy_sim::artifact::write(&directory.path("seaworthy.out"), &scenario, &report, &recording).unwrap();
    let result = directory.replay();
    assert_eq!(result.code, 3);
    let expected = "not judged: it is the same run, but no account is overdrawn is not checked here: run the test that \
                    saved it again, with SEAWORTHY_SEED=7\n";
    assert!(result.stdout.ends_with(expected), "{}", result.stdout);

    directory.edit_artifact("result.json", "\"system\": \"seaworthy-core\"", "\"system\": \"raft-rs 0.7\"");
    for command in ["replay", "shrink", "keep"] {
        let result = directory.run(&format!("{command} {}", directory.artifact().display()));
        assert_eq!((result.code, result.stdout.as_str()), (2, ""), "{command}");
        let expected = "is a run of raft-rs 0.7, which this program does not contain";
        assert!(result.stderr.contains(expected), "{command}: {}", result.stderr);
    }
}

/// An injected bug leads to a normal violation, which a scenario can expect.
#[test]
fn an_injected_bug_is_a_violation_unless_it_is_expected() {
    let directory = TestDirectory::new();
    let write = |name: &str, expectations: &str| {
        let text = format!(
            r#"{{
                "name": "{name}",
                "claim": "A checker finds a vote that is sent without being written to disk.",
                "duration": "2s",
                "injected": ["vote_not_persisted"],
                "expect": {expectations}
            }}"#
        );
        fs::write(directory.path(&format!("{name}.json")), text).unwrap();
    };
    write("plain", "[]");
    write("expected", r#"[{ "that": { "violated": "persist_before_send" } }]"#);
    let plain = directory.run("run plain.json");
    assert_eq!(plain.code, 1, "{}", plain.stdout);
    assert!(plain.stdout.starts_with("VIOLATION persist_before_send at "), "{}", plain.stdout);
    assert!(directory.replay().stdout.ends_with("same violation, same fingerprint\n"));
    let expected = directory.run("run expected.json");
    assert_eq!(expected.code, 0, "{}", expected.stdout);
    assert!(expected.stdout.starts_with("ok expected violation: "), "{}", expected.stdout);
}

/// Only the fields with real time differ.
#[test]
fn the_output_of_a_sweep_does_not_depend_on_the_number_of_threads() {
    let directory = TestDirectory::new();
    let sweep = |jobs: u32| {
        let arguments =
            "sweep calm.json failing.json --seeds 0..6 --swarm-seeds 0..4 --max-failures 4 --format json";
        let result = directory.run(&format!("{arguments} --jobs {jobs}"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let mut summary = json(&result.stdout);
        for field in ["wall_seconds", "steps_per_second", "virtual_per_wall"] {
            summary.as_object_mut().unwrap().remove(field).unwrap();
        }
        summary.to_string()
    };
    let one = sweep(1);
    assert_eq!(sweep(4), one);
    let summary = json(&one);
    assert_eq!(summary["expectations"], 4);
    assert_eq!(summary["runs"], 10);
    assert_eq!(summary["failures"][0]["seed"], 0);
    let artifact = summary["failures"][3]["artifact"].as_str().unwrap();
    assert!(directory.path(artifact).join("result.json").is_file());
}

/// Each seed is run by exactly one shard, and the output has the name of the shard.
#[test]
fn all_shards_together_run_the_whole_sweep() {
    let directory = TestDirectory::new();
    let sweep = |shard: &str| {
        let result = directory.run(&format!("sweep failing.json --seeds 3..10 --format json{shard}"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let summary = json(&result.stdout);
        let seeds = summary["failures"].as_array().unwrap().iter().map(|failure| failure["seed"].as_u64());
        (summary["shard"].clone(), seeds.map(Option::unwrap).collect::<Vec<_>>())
    };
    assert_eq!(sweep(""), (Value::Null, vec![3, 4, 5, 6, 7, 8, 9]));
    assert_eq!(sweep(" --shard 1/3"), ("1/3".into(), vec![3, 6, 9]));
    assert_eq!(sweep(" --shard 2/3"), ("2/3".into(), vec![4, 7]));
    assert_eq!(sweep(" --shard 3/3"), ("3/3".into(), vec![5, 8]));
    let result = directory.run("sweep calm.json --seeds 0..5 --shard 2/2");
    assert!(result.stdout.ends_with("ok: 2 runs, 2 distinct; shard 2/2\n"), "{}", result.stdout);
}

#[test]
fn a_sweep_ends_with_a_table_and_a_verdict() {
    let directory = TestDirectory::new();
    let result = directory.run("sweep calm.json --seeds 0..5 --jobs 2 --verify-determinism");
    assert_eq!(result.code, 0, "{}{}", result.stdout, result.stderr);
    assert!(result.stdout.lines().all(|line| line.chars().count() <= 80), "{}", result.stdout);
    let mut lines = result.stdout.lines();
    assert!(lines.next().unwrap().starts_with("scenario"));
    assert!(lines.next().unwrap().starts_with("calm"));
    assert_eq!(lines.next_back(), Some("ok: 5 runs, 5 distinct"));
}

#[test]
fn the_default_sweep_runs_every_bundled_scenario_and_random_ones() {
    let directory = TestDirectory::new();
    let result = directory.run("sweep --seeds 0..1 --swarm-seeds 0..3 --format json");
    assert_eq!(result.code, 0, "{}{}", result.stdout, result.stderr);
    let summary = json(&result.stdout);
    let bundled = seaworthy_sim::scenario::bundled();
    // Each scenario with an injected bug is also run without it.
    let with_bugs = bundled.iter().filter(|entry| entry.topic() == "injected").count();
    let scenarios = summary["scenarios"].as_array().unwrap();
    assert_eq!(scenarios.len(), bundled.len() + with_bugs + 8);
    let listed = |entry: &seaworthy_sim::scenario::Bundled| {
        seaworthy_sim::scenario::parse(entry.path, entry.text)
            .unwrap()
            .seeds
            .into_iter()
            .filter(|seed| *seed != 0)
    };
    let listed_seeds = bundled.iter().flat_map(listed).count();
    // Each seed of the swarm stands for a hundred runs.
    assert_eq!(summary["runs"], (bundled.len() + with_bugs + listed_seeds) as u64 + 3 * 100);
    let control = "injected/votes-twice#without-bugs";
    assert!(scenarios.iter().any(|scenario| scenario["argument"] == control), "{scenarios:#?}");
    let result = directory.run(&format!("run {control}"));
    assert!(result.stdout.starts_with("ok\n"), "{}", result.stdout);
    let result = directory.run("run calm.json#without-bugs");
    assert!(result.stderr.contains("\"calm.json\" has no injected bugs"), "{}", result.stderr);
}

#[test]
fn a_sweep_of_a_folder_runs_all_scenarios_in_it() {
    let directory = TestDirectory::new();
    fs::create_dir(directory.path("more")).unwrap();
    fs::copy(directory.path("calm.json"), directory.path("more/third.json")).unwrap();
    let arguments = |folder: &str| {
        let result = directory.run(&format!("sweep {folder} --seeds 2 --format json"));
        let scenarios = json(&result.stdout)["scenarios"].as_array().unwrap().clone();
        let of =
            |scenario: &Value| (scenario["argument"].as_str().unwrap().to_owned(), scenario["runs"].as_u64());
        scenarios.iter().map(of).collect::<Vec<_>>()
    };
    let expected =
        ["./calm.json", "./failing.json", "./more/third.json"].map(|name| (name.to_owned(), Some(2)));
    assert_eq!(arguments("."), expected);
    // Now there are saved failures in `seaworthy.out`, with their scenarios.
    assert_eq!(arguments("."), expected);
    assert!(arguments("clients").iter().any(|(name, _)| name == "clients/contention-on-one-key"));
}

#[test]
fn a_new_scenario_can_be_run() {
    let directory = TestDirectory::new();
    assert_eq!(directory.run("new storm.json").code, 0);
    let result = directory.run("run storm.json");
    assert_eq!(result.code, 0, "{}{}", result.stdout, result.stderr);
}

#[test]
fn random_and_bundled_scenarios_can_be_run_by_name() {
    let directory = TestDirectory::new();
    for scenario in ["swarm", "message-orders", "transitions", "first-election", "elections/first-election"] {
        let result = directory.run(&format!("run {scenario} --seed 1 --verify-determinism"));
        assert_eq!(result.code, 0, "{scenario}: {}{}", result.stdout, result.stderr);
    }
}

/// For example `seaworthy run --trace | head -1`: the exit code is still the verdict, and there is no error message.
#[test]
fn a_closed_pipe_does_not_change_the_exit_code() {
    let directory = TestDirectory::new();
    let cases = [
        ("run calm.json --trace", 0),
        ("run failing.json --trace", 1),
        ("sweep calm.json --seeds 0..400 --format jsonl", 0),
    ];
    for (arguments, code) in cases {
        let mut command = directory.command(arguments);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut first = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut first).unwrap();
        assert!(!first.is_empty());
        let output = child.wait_with_output().unwrap();
        assert_eq!((output.status.code(), output.stderr.as_slice()), (Some(code), &[][..]), "{arguments}");
    }
}

#[cfg(unix)]
#[test]
fn an_interrupted_sweep_prints_its_partial_summary_and_exits_with_130() {
    let directory = TestDirectory::new();
    let mut command =
        directory.command("sweep failing.json --seeds 0..100000000 --max-failures 100000000 --format json");
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut stderr = BufReader::new(child.stderr.take().unwrap());
    let mut first = String::new();
    stderr.read_line(&mut first).unwrap();
    assert!(first.starts_with("failing.json seed 0: EXPECTATION missed: "), "{first}");
    let kill = Command::new("kill").args(["-INT", &child.id().to_string()]).status().unwrap();
    assert!(kill.success());
    child.stderr = Some(stderr.into_inner());
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130));
    let summary = json(std::str::from_utf8(&output.stdout).unwrap());
    assert_eq!(summary["interrupted"], true);
    assert_eq!(summary["planned"], 100_000_000);
    assert_eq!(summary["runs"], summary["expectations"]);
}

/// A folder with a scenario that fails because of an injected bug, and can be shrunk.
fn directory_with_injected_bug() -> TestDirectory {
    let directory = TestDirectory { dir: tempfile::tempdir().unwrap() };
    let text = r#"{
        "name": "stormy",
        "claim": "No node votes twice.",
        "duration": "5s",
        "cluster": { "nodes": 3, "pre_vote": false, "check_quorum": false },
        "workload": { "clients": 3 },
        "timeline": [{ "at": "0s", "do": { "campaign": 1 } }, { "at": "0s", "do": { "campaign": 2 } }],
        "nemesis": [
            { "fault": "one_way", "every": { "constant": "1500ms" }, "for": { "constant": "200ms" } }
        ],
        "injected": ["votes_twice"]
    }"#;
    fs::write(directory.path("stormy.json"), text).unwrap();
    directory
}

/// Follows the commands that are printed, from the failure to a small scenario with the same violation.
#[test]
fn a_failure_is_shrunk_to_a_scenario_with_the_same_violation() {
    let directory = directory_with_injected_bug();
    let result = directory.run("run stormy.json");
    assert_eq!(result.code, 1, "{}", result.stdout);
    let artifact = directory.artifact().display().to_string();
    assert!(result.stdout.contains(&format!("Shrink:  seaworthy shrink {artifact}\n")), "{}", result.stdout);
    assert!(
        result.stdout.contains("  Property: A node grants at most one vote in a term (Raft §5.2).\n"),
        "{}",
        result.stdout
    );
    let result = directory.run(&format!("shrink {artifact} --candidates 400 -o small.json"));
    assert_eq!(result.code, 0, "{}", result.stderr);
    assert!(result.stderr.starts_with("shrunk to "), "{}", result.stderr);
    let replay = result.stdout.lines().find_map(|line| line.strip_prefix("Replay:  seaworthy ")).unwrap();
    let again = directory.run(replay);
    assert_eq!(again.code, 0, "{}", again.stdout);
    assert!(again.stdout.starts_with("ok expected violation: vote_once"), "{}", again.stdout);
    let small = json(&fs::read_to_string(directory.path("small.json")).unwrap());
    assert_eq!((&small["name"], &small["nemesis"]), (&Value::from("votes-twice"), &Value::Null));
    // Without -o, the scenario is printed to stdout.
    let printed = directory.run("shrink stormy.json --seed 0 --candidates 400");
    assert_eq!(json(&printed.stdout), small);
}

#[test]
fn shrink_explains_why_it_cannot_shrink() {
    let directory = directory_with_injected_bug();
    directory.scenario("calm", r#"{"elections_at_least": 1}"#);
    for (arguments, why) in [
        (
            "shrink calm.json",
            "is not a saved failure; a scenario needs a seed: seaworthy shrink calm.json --seed N",
        ),
        (
            "keep calm.json",
            "is not a saved failure; a scenario needs a seed: seaworthy keep calm.json --seed N",
        ),
        ("shrink calm.json --seed 1", "there is nothing to shrink: the run at seed 1 violates no property"),
        ("shrink nowhere", "there is no file and no bundled scenario \"nowhere\""),
        ("shrink stormy.json --seed 0 --budget 0s", "the time was over before shrinking began"),
        ("shrink stormy.json --seed 0 --budget soon", "a duration is a number and a unit"),
        ("shrink stormy.json --seed 0 --candidates 0", "this must be a whole number, at least 1"),
    ] {
        let result = directory.run(arguments);
        assert_eq!((result.code, result.stdout.as_str()), (2, ""), "{arguments}: {}", result.stderr);
        assert!(result.stderr.contains(why), "{arguments}: {}", result.stderr);
    }
}

/// What `keep` writes fails as long as the bug exists, and passes without it.
#[test]
fn a_kept_failure_fails_until_the_bug_is_fixed() {
    let directory = directory_with_injected_bug();
    directory.run("run stormy.json");
    let artifact = directory.artifact().display().to_string();
    let result = directory.run(&format!("keep {artifact} --candidates 400"));
    assert_eq!(result.code, 0, "{}", result.stderr);
    let file = "scenarios/regressions/votes-twice.json";
    assert!(
        result.stdout.starts_with(&format!("kept as {file}: it fails until the bug is fixed\n")),
        "{}",
        result.stdout
    );
    let sweep = result.stdout.lines().find_map(|line| line.strip_prefix("Run:     seaworthy ")).unwrap();
    let broken = directory.run(&format!("{sweep} --seeds 3"));
    assert_eq!(broken.code, 1, "{}", broken.stdout);
    let fixed = directory.run(&format!("{sweep}#without-bugs --seeds 3"));
    assert_eq!(fixed.code, 0, "{}", fixed.stdout);
    // A second failure does not replace the first.
    let again = directory.run("keep stormy.json --seed 0 --candidates 400");
    assert!(again.stdout.contains("votes-twice-2.json"), "{}", again.stdout);
    let taken = directory.run(&format!("keep stormy.json --seed 0 --candidates 1 -o {file}"));
    assert_eq!(taken.code, 2, "{}", taken.stdout);
}

/// It cannot be shrunk, and is kept with the seed at which it failed.
#[test]
fn a_missed_expectation_is_kept_as_it_is() {
    let directory = TestDirectory::new();
    directory.run("run failing.json --seed 7");
    let result = directory.run(&format!("keep {} -o tests/kept.json", directory.artifact().display()));
    assert_eq!(result.code, 0, "{}", result.stderr);
    let kept = json(&fs::read_to_string(directory.path("tests/kept.json")).unwrap());
    assert_eq!((&kept["name"], &kept["seeds"]), (&"kept".into(), &Value::from(vec![7])));
    let result = directory.run("run tests/kept.json");
    assert!(result.stdout.contains("seed 7 ·"), "{}", result.stdout);
    let result = directory.run("keep calm.json --seed 1");
    assert!(
        result.stderr.contains("there is nothing to keep: the run with seed 1 does not fail"),
        "{}",
        result.stderr
    );
}

#[test]
fn the_coverage_of_a_sweep_is_that_of_a_full_recording() {
    let directory = TestDirectory::new();
    let scenario = seaworthy_sim::scenario::load(&directory.path("calm.json")).unwrap();
    let (report, recording) = seaworthy_sim::run::run_recorded(&scenario, 0);
    let full = seaworthy_sim::protocol_coverage::Coverage::of(&report, &recording);
    let sweep = json(&directory.run("sweep calm.json --seeds 1 --coverage --format json").stdout);
    assert_eq!(sweep["coverage"], serde_json::to_value(full).unwrap());
}
