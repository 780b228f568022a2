//! Sweeps with a time limit, and on several machines.

#![cfg(unix)]

use super::*;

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
    let endless = "sweep calm.json failing.json --for 100h --shard 1/1000 --max-failures 3";
    directory.run(endless).expect(1, "3 FAILED: 6 runs, 3 ok").expect(1, "seed 2000");
}

#[test]
fn with_a_time_limit_scenarios_take_turns_and_the_summary_is_the_same() {
    let directory = TestDirectory::new();
    let sweep = "sweep failing.json ./failing.json --seeds 2 --swarm-seeds 1 --format jsonl";
    let in_turns = directory.run(&format!("{sweep} --for 100h"));
    let runs = in_turns.stdout.lines().map(json).filter(|line| line["type"] == "run");
    let order = runs.map(|run| format!("{}{}", &run["scenario"].as_str().unwrap()[..1], run["seed"]));
    assert_eq!(Vec::from_iter(order).join(" "), "f0 f0 s0 m0 m1 f1 f1 m2 m3 m4");
    assert_eq!(summary(&in_turns), summary(&directory.run(sweep)));
}

#[test]
fn the_shard_is_taken_from_the_index_of_a_scheduler() {
    let directory = TestDirectory::new();
    for (environment, code, part) in [
        ("SLURM_ARRAY_TASK_ID=2 SLURM_ARRAY_TASK_MIN=0", 0, "shard 3/3"),
        ("SLURM_ARRAY_TASK_ID=2 SLURM_ARRAY_TASK_MIN=1", 0, "shard 2/3"),
        ("SLURM_ARRAY_TASK_ID=2 SLURM_ARRAY_TASK_MIN=2", 0, "shard 2/3"),
        ("JOB_COMPLETION_INDEX=0", 0, "shard 1/3"),
        ("PARALLEL_SEQ=3 JOB_COMPLETION_INDEX=", 0, "shard 3/3"),
        ("JOB_COMPLETION_INDEX=3", 2, "JOB_COMPLETION_INDEX is 3, but there is no shard 4 of 3"),
        ("PARALLEL_SEQ=-1", 2, "which is no index"),
        ("PARALLEL_SEQ=1 JOB_COMPLETION_INDEX=1", 2, "both JOB_COMPLETION_INDEX and PARALLEL_SEQ"),
        ("", 2, "none of SLURM_ARRAY_TASK_ID"),
    ] {
        directory
            .shell(&format!("{environment} seaworthy sweep calm.json --seeds 3 --shard auto/3"))
            .expect(code, part);
    }
}
