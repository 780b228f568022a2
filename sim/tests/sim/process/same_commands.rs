//! A system in another process gets the same search and the same options as our Raft.

use super::{PYTHON, Seaworthy};
use seaworthy_test_support::test_size::is_full;
use serde_json::Value;

fn mistakes() -> String {
    format!("'{}' -B '{}/../examples/python/mistakes.py'", *PYTHON, env!("CARGO_MANIFEST_DIR"))
}

fn json_lines(text: &str) -> Vec<Value> {
    text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
}

#[test]
fn bugs_prints_the_table_and_obeys_its_options() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let parts =
        ["found votes_twice at seed", "found by", "median", "monotonicity", "shrunk", "ok: 1 bug tested"];
    seaworthy.expect(&mistakes(), "bugs votes_twice --searches 1 --shrink --budget 1s", 0, &parts);
    // The other options take hundreds of runs.
    if !is_full() {
        return;
    }
    let study = "bugs votes_twice --searches 1 --seeds 1 --study";
    seaworthy.expect(&mistakes(), study, 0, &["83 runs", "| votes_twice |"]);

    let lines =
        json_lines(&seaworthy.expect(&mistakes(), "bugs votes_twice --searches 2 --format json", 0, &[]));
    let [run, report] = &lines[..] else { panic!("not two objects: {lines:?}") };
    assert_eq!((&run["type"], &report["type"]), (&"run".into(), &"bugs".into()));
    let bug = &report["bugs"][0];
    assert_eq!((&bug["found"], &bug["first_seed"]), (&2.into(), &run["seed"]));
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_sweep_has_all_kinds_of_random_scenarios() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let command = "sweep calm.json --seeds 1 --swarm-seeds 1 --all-rows";
    seaworthy.expect(
        &mistakes(),
        command,
        0,
        &[
            "swarm",
            "message-orders",
            "transitions",
            "staged",
            "leader-changes",
            "aftermaths",
            "storms",
            "ok: 84 runs",
        ],
    );
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_bug_is_injected_and_a_property_is_switched_off() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let sweep = "sweep message-orders --inject votes_twice --max-failures 1 --verify-determinism";
    seaworthy.expect(&mistakes(), sweep, 1, &["VIOLATION monotonicity"]);
    seaworthy.expect(&mistakes(), "replay", 1, &["same violation, same fingerprint"]);
    seaworthy.expect(&mistakes(), "replay --without monotonicity", 2, &["which is switched off"]);
    seaworthy.expect(&mistakes(), &format!("{sweep} --without monotonicity"), 1, &["VIOLATION vote_once"]);
}
