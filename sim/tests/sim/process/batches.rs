//! A process that serves several runs at once gives the same results as one that does not.

use super::{PYTHON, Seaworthy};
use crate::program::{CommandResult, shell};
use seaworthy_test_support::test_size::short_or_full;
use serde_json::Value;

pub(super) fn batched(statement: &str, run_key: &str) -> String {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/sim/process/batched_raft.py");
    format!("'{}' -S '{script}' \"{statement}\" '{run_key}'", *PYTHON)
}

/// The runs of a sweep, and whether a batch had more inputs than those of the check of determinism.
fn runs(system: &str, jobs: u32, code: i32) -> (Vec<Value>, bool) {
    let seaworthy = Seaworthy::new();
    let seeds = short_or_full(6, 12);
    let command =
        format!("sweep calm.json --seeds {seeds} --jobs {jobs} --max-failures 12 --format jsonl -q");
    let text = seaworthy.expect(system, &command, code, &[]);
    let lines = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let result =
        |run: Value| Value::from_iter(["seed", "fingerprint", "violation"].map(|key| run[key].clone()));
    let runs = Vec::from_iter(lines.filter(|line| line["type"] == "run").map(result));
    assert_eq!(runs.len(), seeds, "{text}");
    (runs, seaworthy.read("batches").lines().any(|size| 3 < size.parse().unwrap()))
}

#[test]
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
fn results_depend_neither_on_batches_nor_on_threads() {
    let Some(_) = Seaworthy::with_python() else { return };
    let (alone, has_batches) = runs(&batched("", ""), 1, 0);
    assert!(!has_batches);
    assert_eq!(runs(&batched("", "run"), 1, 0), (alone.clone(), true));
    assert_eq!(runs(&batched("", "run"), 2, 0).0, alone);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_failure_in_a_batch_is_blamed_on_its_own_run() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let inputs = seaworthy.expect(&batched("", ""), "process transcript calm.json --seed 5", 0, &[]);
    let start: Value = serde_json::from_str(inputs.lines().nth(2).unwrap()).unwrap();
    for mistake in [
        "os._exit(3)",
        "print('{}')",
        "output = {'error': 'x'}",
        "output['term'] = 'x'",
        "output['vote'] = 9",
    ] {
        let statement = format!("if event.get('seed') == {}: {mistake}", start["seed"]);
        let (in_batches, _) = runs(&batched(&statement, "run"), 1, 1);
        let failed = in_batches.iter().filter(|run| !run[2].is_null()).map(|run| &run[0]);
        assert_eq!(Vec::from_iter(failed), [5], "{mistake}");
        assert_eq!(in_batches, runs(&batched(&statement, ""), 1, 1).0, "{mistake}");
    }
}

#[test]
fn a_process_that_mixes_up_its_runs_is_refused() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    seaworthy.expect(&batched("", "wrong key"), "sweep calm.json", 5, &["different output in a batch"]);
}

#[test]
fn a_process_that_ends_in_the_check_of_determinism_is_reported_as_that() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    for (statement, part) in [
        ("assert 'run' not in event, 'no room'", "batches"),
        ("assert os.environ.setdefault('FIRST_NODE', str(node.id)) == '1', 'no room'", "each node alone"),
    ] {
        let headline = format!("while checking {part}, the process ended (exit status: 1)");
        let text = seaworthy.expect(
            &batched(statement, "run"),
            "sweep calm.json",
            1,
            &[&headline, "stderr: AssertionError: no room"],
        );
        assert!(!text.contains("not deterministic"), "{text}");
    }
}

/// Seed 1 lasts until stderr tells of the failure of seed 2, and then fails too.
#[test]
fn a_failure_beyond_the_limit_is_not_named() {
    require!(bash);
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let [slow, fast] = [1, 2].map(|seed| {
        let inputs = seaworthy.expect(
            &batched("", ""),
            &format!("process transcript calm.json --seed {seed}"),
            0,
            &[],
        );
        serde_json::from_str::<Value>(inputs.lines().nth(2).unwrap()).unwrap()["seed"].clone()
    });
    let statement = format!(
        "while event.get('seed') == {slow} and 'has failed' not in open('stderr').read(): os.sched_yield()\n\
         if event.get('seed') in ({slow}, {fast}): output = {{'error': 'x'}}"
    );
    let sweep = "exec seaworthy --system \"$SYSTEM\" --system-timeout 1h \
                 sweep calm.json --seeds 5 --jobs 2 --max-failures 1 2>stderr";
    let result = CommandResult::of(shell(&seaworthy.0, sweep).env("SYSTEM", batched(&statement, "")));
    result.expect(1, "seed 1 · scenario calm").expect(1, "1 FAILED: 2 runs, 1 ok");
    let stderr = seaworthy.read("stderr");
    assert!(stderr.contains("calm.json seed 1 fails: no_panic\n") && !stderr.contains("seed 2"), "{stderr}");
}
