//! Sweeps with a time limit, and on several machines.

use crate::program::{CommandResult, Signal, shell};
use crate::test_directory::{TestDirectory, json};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

/// The last line of JSON, without the fields that depend on real time.
fn summary(result: &CommandResult) -> Value {
    let mut summary = json(result.stdout.lines().last().expect(&result.stderr));
    for field in ["wall_seconds", "steps_per_second", "virtual_per_wall"] {
        summary.as_object_mut().unwrap().remove(field).unwrap();
    }
    summary
}

#[test]
fn a_time_limit_replaces_the_default_number_of_seeds() {
    let directory = TestDirectory::new();
    directory.run("sweep calm.json --for 0s").expect(0, "ok: 1 run, 1 distinct\n");
    directory.run("sweep calm.json failing.json --for 0s").expect(0, "stopped, 1 run not started");
    // Of the default seeds, this shard has only one.
    let endless = "sweep calm.json failing.json --for 100h --shard 1/1000 --max-failures 3 --all-rows";
    directory.run(endless).expect(1, "3 FAILED: 6 runs, 3 ok").expect(1, "seed 2000");
}

#[test]
fn only_a_long_sweep_with_a_time_limit_has_mutants() {
    let directory = TestDirectory::new();
    let has_mutants = |options: &str| {
        let summary = summary(&directory.run(&format!("sweep --seeds 0 --format json {options}")));
        summary["scenarios"].as_array().unwrap().iter().any(|row| row["argument"] == "mutants")
    };
    assert!(has_mutants("--for 0s") && has_mutants("--for 0s --swarm-seeds 5000..6001"));
    for options in ["--for 0s --swarm-seeds 5000..6000", "--for 0s --runs 100000", "--runs 30"] {
        assert!(!has_mutants(options), "{options}");
    }
}

#[test]
fn a_failure_of_a_mutant_is_the_same_for_any_number_of_jobs_and_can_be_replayed() {
    let directory = TestDirectory::new();
    let sweep = "sweep mutants --inject vote_not_persisted --for 1h --max-failures 2 --format json";
    let [one, three] = [1, 3].map(|jobs| summary(&directory.run(&format!("{sweep} --jobs {jobs}"))));
    assert_eq!((&one["fingerprint"], &one["failures"]), (&three["fingerprint"], &three["failures"]));
    let Value::Object(failure) = &one["failures"][0] else { panic!("{one}") };
    let argument = failure["argument"].as_str().unwrap();
    let seed = &failure["seed"];
    directory
        .run(&format!("run {argument} --seed {seed}"))
        .expect(1, failure["fingerprint"].as_str().unwrap());
    directory.run(&format!("run mutants --seed {seed}")).expect(0, "ok");
}

#[test]
fn counted_failures_name_their_bug_and_are_not_saved() {
    let directory = TestDirectory::new();
    let bugs = "--inject vote_not_persisted --inject lost_acknowledgement_ignored";
    let result =
        directory.run(&format!("sweep mutants --seeds 15 {bugs} --count-failures --format json --out out"));
    let counted =
        Vec::from_iter(result.stdout.lines().map(json).filter(|line| line["type"] == "counted_failure"));
    assert!(10 < counted.len(), "more than --max-failures: {}", result.stdout);
    assert!(counted.iter().all(|line| line["bug"] == "vote_not_persisted" && line["origin"] == "mutant"));
    assert_eq!(summary(&result)["violations"], counted.len());
    assert!(!directory.path("out").exists());
}

#[test]
fn with_a_time_limit_scenarios_take_turns_and_the_summary_is_the_same() {
    let directory = TestDirectory::new();
    let sweep = "sweep failing.json ./failing.json --seeds 2 --swarm-seeds 1 --format jsonl";
    let in_turns = directory.run(&format!("{sweep} --for 100h"));
    let runs = in_turns.stdout.lines().map(json).filter(|line| line["type"] == "run");
    let order = runs.map(|run| format!("{}{}", &run["scenario"].as_str().unwrap()[..3], run["seed"]));
    // A round has one seed of each file and one of the mix, whose short runs come first.
    let order = Vec::from_iter(order);
    assert_eq!(order[79..84], ["sta25", "fai0", "mes0", "fai0", "tra0"]);
    assert_eq!(order[100..], ["sto0", "rec0", "fai1", "fai1"]);
    assert_eq!(summary(&in_turns), summary(&directory.run(sweep)));
}

#[test]
fn the_shard_is_taken_from_the_index_of_a_scheduler() {
    require!(bash);
    let directory = TestDirectory::new();
    for (environment, code, part) in [
        ("SLURM_ARRAY_TASK_ID=2 SLURM_ARRAY_TASK_MIN=0", 0, "shard 3/3"),
        ("SLURM_ARRAY_TASK_ID=2 SLURM_ARRAY_TASK_MIN=1", 0, "shard 2/3"),
        ("SLURM_ARRAY_TASK_ID=2 SLURM_ARRAY_TASK_MIN=2", 0, "shard 2/3"),
        ("JOB_COMPLETION_INDEX=0", 0, "shard 1/3"),
        ("PARALLEL_SEQ=3 JOB_COMPLETION_INDEX=", 0, "shard 3/3"),
        ("JOB_COMPLETION_INDEX=3", 2, "JOB_COMPLETION_INDEX is 3, but there is no shard 4 of 3"),
        ("PARALLEL_SEQ=-1", 2, "which is not an index"),
        ("PARALLEL_SEQ=1 JOB_COMPLETION_INDEX=1", 2, "both JOB_COMPLETION_INDEX and PARALLEL_SEQ"),
        ("", 2, "none of SLURM_ARRAY_TASK_ID"),
    ] {
        directory
            .shell(&format!("{environment} seaworthy sweep calm.json --seeds 3 --shard auto/3"))
            .expect(code, part);
    }
}

/// Writes the results of all shards to `results/1.json` and so on.
fn run_shards(directory: &TestDirectory, sweep: &str, of: u32) {
    fs::create_dir_all(directory.path("results")).unwrap();
    for number in 1..=of {
        let result = directory.run(&format!("{sweep} --shard {number}/{of}"));
        fs::write(directory.path(&format!("results/{number}.json")), result.stdout).unwrap();
    }
}

/// With seeds that a scenario lists, a scenario that is named twice, and for 11 shards an empty one.
#[test]
fn merged_shards_equal_the_whole_sweep() {
    require!(bash);
    let directory = TestDirectory::new();
    let bug = r#"{"name": "bug", "claim": "It fails.", "injected": ["vote_not_persisted"], "seeds": [901, 4, 900]}"#;
    fs::write(directory.path("bug.json"), bug).unwrap();
    let sweep = "sweep failing.json calm.json bug.json failing.json message-orders --seeds 3..6 --coverage \
                 --max-failures 99 --out results/failures --format jsonl";
    let whole = summary(&directory.run(sweep));
    assert_eq!([&whole["violations"], &whole["expectations"]], [5, 6]);
    for of in [1, 2, 11] {
        run_shards(&directory, sweep, of);
        assert_eq!(summary(&directory.run("merge results --format json")), whole, "{of} shards");
    }
    directory
        .shell("cat results/*.json | gzip | seaworthy merge -")
        .expect(1, "seaworthy replay results/failures/");
    directory.run("merge results --format github").expect(1, "::error file=bug.json,title=bug seed 901");
    directory.run("merge results --format junit").expect(1, "failures=\"11\"");
    fs::remove_dir_all(directory.path("results/failures")).unwrap();
    directory.run("merge results").expect(1, "seaworthy replay bug.json --seed ");
}

#[test]
fn a_number_of_runs_is_spread_and_a_larger_one_only_adds_runs() {
    let directory = TestDirectory::new();
    let kept = r#"{"name": "kept", "claim": "It holds.", "duration": "1s", "seeds": [900, 1]}"#;
    fs::write(directory.path("kept.json"), kept).unwrap();
    let runs = |options: &str| {
        let result = directory.run(&format!("sweep {options} --format jsonl"));
        let runs = result.stdout.lines().map(json).filter(|line| line["type"] == "run");
        BTreeSet::from_iter(
            runs.map(|run| format!("{}{}", &run["scenario"].as_str().unwrap()[..3], run["seed"])),
        )
    };
    let all = "calm.json kept.json message-orders";
    let mut fewer = BTreeSet::new();
    for number in [1, 2, 3, 4, 9, 10, 11, 25] {
        let more = runs(&format!("{all} --runs {number} --jobs {}", number % 3 + 1));
        assert!(more.len() == number && more.is_superset(&fewer), "{number}: {more:?}");
        fewer = more;
    }
    assert_eq!(Vec::from_iter(runs(&format!("{all} --runs 3"))), ["cal0", "kep900", "mes0"]);
    assert_eq!(Vec::from_iter(runs("kept.json --runs 4")), ["kep0", "kep1", "kep2", "kep900"]);
    assert_eq!(
        runs(&format!("{all} --seeds 5..7 --runs {}", u64::MAX)),
        runs(&format!("{all} --seeds 5..7"))
    );
    directory.run(&format!("sweep {all} --runs 1")).expect(0, "--runs left out 2 of the scenarios");
    directory.run("sweep calm.json --runs 500 --for 0s").expect(0, "499 runs not started");
    directory.run("sweep --runs 0").expect(2, "--runs");
}

/// Checks that three shards have equal parts of a sweep, and that they merge to the whole. Returns its number of runs.
fn runs_of_even_shards(directory: &TestDirectory, sweep: &str) -> u64 {
    let whole = summary(&directory.run(sweep));
    let runs = whole["runs"].as_u64().unwrap();
    run_shards(directory, sweep, 3);
    for number in 1..=3 {
        let shard = json(&fs::read_to_string(directory.path(&format!("results/{number}.json"))).unwrap());
        assert_eq!(shard["runs"], (runs + 3 - number) / 3, "shard {number}");
    }
    let merged = summary(&directory.run("merge results --format json"));
    for key in ["runs", "planned", "fingerprint", "failures", "scenarios"] {
        assert_eq!(merged.get(key).expect(key), &whole[key]);
    }
    runs
}

#[test]
fn shards_divide_a_number_of_runs() {
    let directory = TestDirectory::new();
    for runs in [2, 13] {
        let sweep =
            format!("sweep calm.json failing.json message-orders --seeds 4..99 --runs {runs} --format json");
        assert_eq!(runs_of_even_shards(&directory, &sweep), runs);
    }
}

#[test]
fn shards_divide_crash_points() {
    require!(linux_host);
    let directory = TestDirectory::new();
    let system = "name = 'test'\nstart = 'for name in a b c; do echo 1 >/data/$name; done'";
    fs::write(directory.path("seaworthy.toml"), system).unwrap();
    let scenario = r#"{"name": "x", "claim": "It works.", "duration": "2s", "cluster": {"nodes": 1}}"#;
    fs::write(directory.path("x.json"), scenario).unwrap();
    assert!(3 < runs_of_even_shards(&directory, "sweep x.json --crash-points --format json"));
}

#[test]
fn a_long_sweep_of_a_server_names_the_budgets_before_its_first_run() {
    require!(linux_host);
    let directory = TestDirectory::new();
    fs::write(directory.path("seaworthy.toml"), "name = 'test'\nstart = 'sleep 0.1; exit 1'").unwrap();
    let notes = |options: &str| {
        directory.run(&format!("sweep --max-failures 1{options}")).expect(1, "fails: ").stderr
    };
    let plain = notes("");
    let (before, _) = plain.split_once("fails: ").unwrap();
    assert!(
        before.contains("can take days for a server: limit it with --runs 100 or --for 10min"),
        "{plain}"
    );
    for options in [" --runs 100000", " --for 1h", " --swarm-seeds 1"] {
        assert!(!notes(options).contains("can take days"), "{options}");
    }
}

#[test]
fn a_cause_is_announced_and_explained_once_by_its_smallest_run() {
    let directory = TestDirectory::new();
    let sweep = "sweep message-orders --inject votes_twice --seeds 60 --max-failures 99";
    let whole = summary(&directory.run(&format!("{sweep} --format json")));
    let failures = whole["failures"].as_array().unwrap();
    let cause = &whole["causes"][0];
    let smallest = failures.iter().min_by_key(|failure| failure["step"].as_u64()).unwrap();
    assert!(5 <= failures.len() && *smallest != failures[0], "{whole}");
    assert_eq!((&cause["name"], &cause["steps"]), (&Value::from("vote_once"), &smallest["step"]));
    assert_eq!(cause["rule"], "vote_once.granted");
    assert_eq!(cause["failures"].as_array().unwrap().len(), failures.len());

    let replay = format!("Replay:  seaworthy replay {}\n", smallest["artifact"].as_str().unwrap());
    let count = format!("Same rule in {} runs (vote_once.granted)", failures.len());
    let result = directory.run(&format!("{sweep} --all-rows")).expect(1, &replay).expect(1, &count);
    assert_eq!([&result.stdout, &result.stderr].map(|text| text.matches("VIOLATION").count()), [1, 0]);
    assert_eq!(result.stderr.matches(" fails: vote_once.granted\n").count(), 1, "{}", result.stderr);
    run_shards(&directory, &format!("{sweep} --format json"), 3);
    let merged = directory.run("merge results --all-rows").expect(1, &replay);
    let from_count =
        |text: &str| text.split_once(&count).unwrap().1.split_once("simulated").unwrap().0.to_owned();
    assert_eq!(from_count(&merged.stdout), from_count(&result.stdout));
}

/// The warning that the run cannot be saved comes after the verdict, because saving computes the explanation.
#[test]
fn the_verdict_is_printed_before_the_run_is_saved() {
    require!(bash);
    let directory = TestDirectory::new();
    for (command, word) in
        [("run", "expected"), ("run --format json", "expected"), ("sweep --seeds 1", "fails")]
    {
        let text = directory.shell(&format!("seaworthy {command} failing.json --out calm.json 2>&1")).stdout;
        assert!(text.find(word).unwrap() < text.find("could not be saved").unwrap(), "{text}");
    }
}

#[test]
fn merge_reports_shards_that_stopped_early() {
    let directory = TestDirectory::new();
    run_shards(&directory, "sweep failing.json --seeds 9 --max-failures 1 --format json", 2);
    directory
        .run("merge results")
        .expect(1, "2 FAILED: 2 runs, 0 ok, 2 distinct; stopped, 7 runs not started");
    run_shards(&directory, "sweep calm.json --for 0s --format json", 2);
    directory.run("merge results").expect(0, "ok: 2 runs, 2 distinct\n");
}

/// Starts `sweep` under `nohup`, and sends it these signals once it has printed its first run.
fn signalled(directory: &TestDirectory, sweep: &str, signals: &[Signal]) -> CommandResult {
    let mut command = shell(&directory.dir, &format!("exec nohup seaworthy {sweep}"));
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut reader = BufReader::new(child.stdout.take().unwrap());
    let mut stdout = String::new();
    reader.read_line(&mut stdout).unwrap();
    for signal in signals {
        signal.send(&child);
    }
    std::io::Read::read_to_string(&mut reader, &mut stdout).unwrap();
    CommandResult { code: child.wait().unwrap().code().unwrap(), stdout, stderr: String::new() }
}

#[test]
fn the_first_ctrl_c_ends_a_long_run_which_then_has_no_verdict() {
    require!(bash);
    let directory = TestDirectory::new();
    let long = r#"{"name": "long", "claim": "It holds.", "duration": "24h", "workload": {"clients": 3}}"#;
    fs::write(directory.path("long.json"), long).unwrap();
    let ended = signalled(&directory, "run calm.json long.json --format jsonl", &[Signal::Interrupt]);
    assert_eq!((ended.code, ended.stdout.lines().count()), (130, 1), "{}", ended.stdout);
    let ended =
        signalled(&directory, "sweep calm.json long.json --seeds 1 --format jsonl", &[Signal::Interrupt]);
    assert_eq!((ended.code, &summary(&ended)["runs"]), (130, &Value::from(1)));
}

#[test]
fn sigterm_ends_a_shard_with_a_partial_result_which_merge_does_not_take_for_a_whole_one() {
    require!(bash);
    let directory = TestDirectory::new();
    let sweep = "sweep calm.json --for 100h --shard 1/1 --jobs 1 --format jsonl";
    let ended = signalled(&directory, sweep, &[Signal::Terminate, Signal::Terminate]);
    let part = summary(&ended);
    assert_eq!((ended.code, &part["interrupted"]), (143, &Value::from(true)));
    assert_eq!(part["ok"], ended.stdout.lines().count() - 1);
    fs::write(directory.path("part.json"), ended.stdout).unwrap();
    let merged = directory.run("merge part.json").expect(130, "INTERRUPTED: ");
    merged.expect(130, "shard 1/1 in part.json was interrupted");
    directory.run("merge part.json --format junit").expect(130, "<skipped ");
    directory.run("merge part.json part.json").expect(2, "shard 1/1 appears twice");
}

#[test]
fn a_shard_that_was_run_again_replaces_its_partial_result() {
    require!(bash);
    let directory = TestDirectory::new();
    run_shards(&directory, "sweep calm.json --seeds 2 --format json", 2);
    directory.shell(r#"sed 's/"interrupted":false/"interrupted":true/' results/2.json > part.json"#);
    directory.run("merge results/1.json part.json").expect(130, "shard 2/2 in part.json was interrupted");
    assert_eq!(directory.run("merge part.json results").expect(0, "ok: 2 runs").stderr, "");
    directory.shell("seaworthy sweep calm.json --seeds 4 --shard 2/2 --format json > other.json");
    directory
        .run("merge results/1.json part.json other.json")
        .expect(2, "other.json is from a different sweep");
}

#[test]
fn a_sweep_under_nohup_ignores_sighup() {
    require!(bash);
    let ended = signalled(
        &TestDirectory::new(),
        "sweep calm.json --seeds 9 --jobs 1 --format jsonl",
        &[Signal::Hangup],
    );
    assert_eq!((ended.code, &summary(&ended)["ok"]), (0, &Value::from(9)));
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn merge_refuses_anything_but_each_shard_once() {
    require!(bash);
    let directory = TestDirectory::new();
    run_shards(&directory, "sweep calm.json --seeds 3 --format json", 3);
    directory.run("merge results/2.json").expect(2, "the shards 1,3 of 3 are missing");
    let sweep = |options: &str| format!("seaworthy sweep --format json {options}");
    let edit = |script: &str| format!("sed -E '{script}' results/1.json");
    for (first_shard, problem) in [
        ("cat results/2.json".to_owned(), "shard 2/3 appears twice"),
        ("true".to_owned(), "it has no result"),
        ("head -c 500 results/1.json".to_owned(), "it is not complete JSON"),
        (sweep("calm.json --seeds 3"), "without --shard"),
        (sweep("calm.json --seeds 3 --shard 1/2"), "it is one of 2 shards, not of 3"),
        (sweep("calm.json --seeds 4 --shard 1/3"), "its seeds are 0..4, not 0..3"),
        (sweep("calm.json --seeds 3 --shard 1/3 --verify-determinism"), "it differs in"),
        (sweep("failing.json --seeds 3 --shard 1/3"), "it runs failing.json, not calm.json"),
        (
            format!("cp failing.json calm.json; {}", sweep("calm.json --seeds 3 --shard 1/3")),
            "another content",
        ),
        (edit("s/seaworthy-core/other/"), "it tests other"),
        (edit(r#"s/"version":"/&9/"#), "its version is 9"),
        (edit(r#"s/"ok":1,/"ok":2,/g"#), "do not add up"),
        (edit(r#"s/"steps":[0-9]+/"steps":18446744073709551615/g"#), "too large"),
        (edit(r#"s/"fingerprints":\[/&null,/"#), "its fingerprint does not match its runs"),
    ] {
        let result = directory.shell(&format!("{first_shard} | seaworthy merge - results/[23].json"));
        assert_eq!(result.expect(2, problem).expect(2, "shard 1/3 is missing").stdout, "");
    }
}
