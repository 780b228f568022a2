//! The fault point `short_stall`.

use super::system_files::{run, system};
use crate::test_directory::TestDirectory;
use std::collections::BTreeSet;

const RULE: &str = r#""duration": "5s", "cluster": {"nodes": 1, "election_timeout_max": "10s"},
    "fault_points": [{"name": "short_stall", "probability": 0.5}]"#;

fn race(argument: &str) -> TestDirectory {
    let directory = system(&format!("start = 'exec ./race {argument}'"));
    std::fs::write(directory.path("race.c"), include_str!("short_stalls.c")).unwrap();
    directory.shell("cc -pthread race.c -o race").expect(0, "");
    directory
}

#[test]
fn they_show_a_race_in_generated_code_and_the_run_repeats() {
    require!(linux_host);
    for between in ["atomic", "call"] {
        let directory = race(between);
        run(&directory, "", "--seed 0").expect(0, "");
        assert!((0..10).any(|seed| run(&directory, RULE, &format!("--seed {seed}")).code == 1), "{between}");
        directory.run("replay").expect(1, "same fingerprint");
    }
}

#[test]
fn they_are_many_and_short_and_spread_over_the_places() {
    require!(linux_host);
    let trace = run(&race("nothing"), RULE, "--seed 0").expect(0, "the program has finished").stdout;
    let stalls =
        trace.lines().filter_map(|line| line.split_once("a thread stalls for ")?.1.split_once(" at "));
    let (lengths, places): (Vec<&str>, BTreeSet<&str>) = stalls.unzip();
    assert!(10 < lengths.len() && 2 < places.len(), "{lengths:?} {places:?}");
    // The longest gap of the program is 4 ms.
    let is_short = |length: &&str| {
        length.strip_suffix("ms").is_some_and(|it| it.parse::<f64>().unwrap() <= 64.0)
            || length.ends_with("µs")
    };
    assert!(lengths.iter().all(is_short), "{lengths:?}");
}

#[test]
fn they_are_ruled_out_by_either_name() {
    require!(linux_host);
    for name in ["stall", "short_stall"] {
        let directory = system(&format!("start = 'true'\nunsupported_faults = ['{name}']"));
        run(&directory, RULE, "").expect(2, "there is no fault point `short_stall`");
    }
}
