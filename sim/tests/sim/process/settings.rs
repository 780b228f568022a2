//! The `settings` of a system file, which vary between runs.

use super::system_files::{run, system, write_scenario};
use crate::program::CommandResult;
use crate::test_directory::json;
use std::fs;

const SERVER: &str = r#"
start = 'echo "has $LIMIT and $OPTION"; test $LIMIT != 1'
variables.OPTION = '--mode=$MODE'
[settings]
LIMIT = [100, 1]
MODE = ["a b", true]
"#;

#[test]
fn a_scenario_sets_them_and_else_they_have_their_first_values() {
    require!(linux_host);
    let directory = system(SERVER);
    run(&directory, "", "").expect(0, "has 100 and --mode=a b");
    run(&directory, r#""settings": {"LIMIT": "7", "MODE": "true"}"#, "").expect(0, "has 7 and --mode=true");
    run(&directory, r#""settings": {"LIMITS": "7"}"#, "").expect(2, "the system has no setting `LIMITS`");
}

#[test]
fn a_sweep_varies_them_its_report_names_them_and_shrinking_keeps_those_that_matter() {
    require!(linux_host);
    let directory = system(SERVER);
    directory
        .run("sweep --runs 40 --max-failures 1 --jobs 1")
        .expect(1, "Settings for this run: LIMIT=1, MODE=");
    let needed = "the failure needs LIMIT=1; it also happens with the default for MODE";
    directory.run("shrink --output small.json --jobs 1").expect(0, needed);
    let shrunk = json(&fs::read_to_string(directory.path("small.json")).unwrap());
    assert_eq!(shrunk["settings"], json(r#"{"LIMIT": "1"}"#));
}

#[test]
fn each_mistake_in_them_is_named() {
    require!(linux_host);
    for (keys, message) in [
        ("settings.A = []", "`settings.A` is empty"),
        ("settings.A = 1", "expects a list here"),
        ("settings.A = [1.5]", "not a fraction"),
        ("settings.'a-b' = [1]", "is not a valid variable name"),
        ("settings.IP = [1]", "that Seaworthy or the shell sets"),
        ("settings.A = [1]\nvariables.A = '1'", "both in `variables` and in `settings`"),
        ("[settings]\ncluster_sizes = [1]", "is a top-level key"),
    ] {
        run(&system(&format!("start = 'true'\n{keys}")), "", "").expect(2, message);
    }
}

const PAIR: &str = r#"
start = 'test $CACHE$BATCH != on1'
[settings]
CACHE = ["off", "on"]
BATCH = [100, 1]
COLOR = ["red", "blue"]
"#;

/// The output without the line breaks of wrapping.
fn unwrapped(result: &CommandResult) -> String {
    Vec::from_iter(result.text().split_whitespace()).join(" ")
}

#[test]
fn a_short_sweep_tries_each_pair_and_names_the_settings_that_a_failure_needs() {
    require!(linux_host);
    let result = system(PAIR).run("sweep --runs 20 --max-failures 1 --jobs 1").expect(1, "");
    let needed =
        "seems to need BATCH=1 and CACHE=on: this seed does not fail with BATCH=100, or with CACHE=off.";
    assert!(unwrapped(&result).contains(needed), "{}", result.text());
}

#[test]
fn values_and_pairs_that_no_shard_has_tried_are_listed() {
    require!(linux_host);
    let directory = system(PAIR);
    write_scenario(&directory, r#""settings": {"CACHE": "on"}"#);
    fs::rename(directory.path("x.json"), directory.path("y.json")).unwrap();
    write_scenario(&directory, r#""name": "other", "settings": {"BATCH": "1"}"#);
    let sweep = "seaworthy sweep x.json y.json --seeds 2";
    let merged = format!("for k in 1 2; do {sweep} --format json --shard $k/2; done | seaworthy merge -");
    for command in [sweep, &merged] {
        let text = unwrapped(&directory.shell(command).expect(0, ""));
        assert!(text.contains("setting COLOR never had the value `blue`"), "{text}");
        assert!(text.contains("2 pairs of settings were never used together: BATCH=1 with CACHE=on, BATCH=100 with CACHE=off"), "{text}");
    }
}

#[test]
fn a_setting_that_a_role_overrides_is_reported() {
    require!(linux_host);
    for (keys, place) in [
        ("start = 'true'\nvariables.BATCH = '7'", Some("the `variables` of the role `db`")),
        ("start = 'true'\nunset_variables = ['BATCH']", Some("the `unset_variables` of the role `db`")),
        ("start = 'BATCH=7 true'", Some("the `start` of the role `db`")),
        ("start = 'true'\nvariables.BATCH = '${BATCH}0'", None),
    ] {
        let directory =
            system(&format!("settings.BATCH = [1]\n[[roles]]\nname = 'db'\ncount = 1\njob = true\n{keys}"));
        write_scenario(&directory, "");
        let text = unwrapped(&directory.run("sweep x.json --seeds 1").expect(0, ""));
        match place {
            Some(place) => {
                assert!(text.contains(&format!("setting BATCH is overridden by {place}")), "{text}")
            }
            None => assert!(!text.contains("overridden"), "{text}"),
        }
    }
}

#[test]
fn the_settings_of_an_undecided_run_are_named() {
    require!(linux_host);
    let directory = system(
        "settings = { A = [1, 2], B = [1] }\n[[roles]]\nname = 'db'\ncount = 1\nstart = 'exec sleep 9999'\nready = 'true'\n\
         [[roles]]\nname = 'tests'\ncount = 1\nsuite = 'test $A = 1'",
    );
    let text = unwrapped(&directory.run("sweep walk --seeds 2 --jobs 1"));
    assert!(text.contains("were undecided with A=2 and B=1"), "{text}");
}
