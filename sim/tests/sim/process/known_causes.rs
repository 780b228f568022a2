//! A sweep repeats only the first and the smallest run of a cause, and only the first in a new process.

use super::Seaworthy;
use super::batches::batched;
use serde_json::Value;

/// Each run fails at its first proposal, and adds a byte to the file `errors`.
const FAIL: &str = "if event['type'] == 'propose' and len(nodes) > 3: \
    print(file=open('errors', 'a')); output = {'error': 'no room at %d' % event['now']}";

/// Unlike the sample of the check of determinism, it has four nodes.
const FOUR: &str =
    r#"{"name": "four", "claim": "It holds.", "cluster": {"nodes": 4}, "workload": {"clients": 1}}"#;

fn system(statement: &str, run_key: &str) -> String {
    format!("echo >> starts; {}", batched(statement, run_key))
}

fn sweep(seaworthy: &Seaworthy, system: &str, options: &str, code: i32) -> Value {
    std::fs::write(seaworthy.0.path().join("four.json"), FOUR).unwrap();
    let text =
        seaworthy.expect(system, &format!("sweep four.json --jobs 1 --format json {options}"), code, &[]);
    text.lines().find_map(|line| serde_json::from_str(line).ok()).unwrap()
}

/// The seeds of the saved failures that have a trace and a history.
fn recorded(seaworthy: &Seaworthy, summary: &Value) -> Vec<u64> {
    let is_recorded = |failure: &&Value| {
        let has = |file| seaworthy.0.path().join(failure["artifact"].as_str().unwrap()).join(file).exists();
        assert!(has("scenario.json") && has("result.json") && has("repro.txt"));
        has("trace.jsonl.zst") && has("history.jsonl")
    };
    summary["failures"]
        .as_array()
        .unwrap()
        .iter()
        .filter(is_recorded)
        .map(|run| run["seed"].as_u64().unwrap())
        .collect()
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_failure_with_a_known_cause_is_saved_without_another_run_or_process() {
    for run_key in ["", "run"] {
        let Some(seaworthy) = Seaworthy::with_python() else { return };
        let system = system(FAIL, run_key);
        let summary = sweep(&seaworthy, &system, "--seeds 8", 1);
        let by_size = Vec::from_iter(
            summary["causes"][0]["failures"].as_array().unwrap().iter().filter_map(Value::as_u64),
        );
        assert_eq!(recorded(&seaworthy, &summary), Vec::from_iter(0..8));
        assert_eq!((seaworthy.read("starts").len(), seaworthy.read("errors").len()), (1 + 1, 8 + 2));
        let other = *by_size.iter().rfind(|seed| **seed != 0).unwrap() as usize;
        let saved = summary["failures"][other]["artifact"].as_str().unwrap();
        seaworthy.expect(&system, &format!("replay {saved}"), 1, &["same violation, same fingerprint"]);
        if run_key.is_empty() {
            seaworthy.expect(&system, &format!("keep {saved} --candidates 3 -o kept.json"), 0, &[]);
            seaworthy.expect(&system, "run kept.json", 1, &["no room"]);
        }
    }
}

#[test]
fn the_kept_outputs_give_the_same_files_as_a_repetition() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = system(FAIL, "run");
    let summary = sweep(&seaworthy, &system, "--seeds 3", 1);
    for seed in 1..3 {
        seaworthy.expect(&system, &format!("run four.json --seed {seed} --out alone/seaworthy.out"), 1, &[]);
        let saved = summary["failures"][seed]["artifact"].as_str().unwrap();
        for file in ["trace.jsonl.zst", "history.jsonl"] {
            let read =
                |folder| std::fs::read(seaworthy.0.path().join(folder).join(saved).join(file)).unwrap();
            assert_eq!(read("."), read("alone"), "{file} of seed {seed}");
        }
    }
}

#[test]
fn a_smallest_run_that_differs_from_its_repetition_is_not_deterministic() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = system(&FAIL.replace("event['now']", "(os.path.getsize('errors') == 10)"), "");
    let summary = sweep(&seaworthy, &system, "--seeds 8 --shard 1/1", 5);
    assert_eq!([&summary["violations"], &summary["not_deterministic"]], [7, 1]);
    std::fs::write(seaworthy.0.path().join("shard.json"), summary.to_string()).unwrap();
    seaworthy.expect(&system, "merge shard.json", 5, &["NOT DETERMINISTIC"]);
}
