//! The `settings` of a system file, which vary between runs.

use super::system_files::{run, system};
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
        .expect(1, "Settings of this run: LIMIT=1, MODE=");
    let needed = "the failure needs LIMIT=1; it also happens with the default of MODE";
    directory.run("shrink --output small.json --jobs 1").expect(0, needed);
    let shrunk = json(&fs::read_to_string(directory.path("small.json")).unwrap());
    assert_eq!(shrunk["settings"], json(r#"{"LIMIT": "1"}"#));
}

#[test]
fn each_mistake_in_them_is_named() {
    require!(linux_host);
    for (keys, message) in [
        ("settings.A = []", "`settings.A` is empty"),
        ("settings.A = 1", "where it needs a list"),
        ("settings.A = [1.5]", "has a fraction"),
        ("settings.'a-b' = [1]", "is no name for a variable"),
        ("settings.IP = [1]", "that Seaworthy or the shell sets"),
        ("settings.A = [1]\nvariables.A = '1'", "both in `variables` and in `settings`"),
        ("[settings]\ncluster_sizes = [1]", "is a key of the whole file"),
    ] {
        run(&system(&format!("start = 'true'\n{keys}")), "", "").expect(2, message);
    }
}
