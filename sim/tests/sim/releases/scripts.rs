//! Scripts that were written for a release keep working.

#![cfg(unix)]

#[path = "../../script_interface/mod.rs"]
mod script_interface;

use crate::program::{CommandResult, PROGRAM, shell};
use script_interface::{assert_kept, lost_facts, released_results};

const FOLDERS: [&str; 3] =
    ["tests/released/681aaf6e/scripts", "tests/released/373902bf/scripts", "tests/released/d74d3336/scripts"];

/// The ends of the lines with which the test reports a result that was corrected. Each needs a line in the changelog.
const CORRECTED: &[&str] = &[
    // `check` accepts these flags, which have no effect on it, without listing them. Its own tests pass them.
    "seaworthy check --help: stdout --harms-only is written --harms-only",
    "seaworthy check --help: stdout --upgrade-from is written --upgrade-from VALUE",
    "seaworthy check --help: stdout --without is written --without VALUE",
];

#[test]
fn flags_exit_codes_file_names_json_keys_and_runs_per_seed_are_those_of_the_release() {
    assert_kept(&FOLDERS, PROGRAM, CORRECTED);
}

/// The facts that are lost if these commands edit the results of 0.1.3.
fn lost_by<'a>(edits: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    let [released, edited] = [FOLDERS[2]; 2].map(released_results);
    for edit in edits {
        CommandResult::of(&mut shell(&edited, edit)).expect(0, "");
    }
    lost_facts(released.path(), edited.path())
}

#[test]
fn each_kind_of_change_is_noticed() {
    let changes = [
        ("sed -i.old s/4/0/ */exit", "exit code 4"),
        ("sed -i.old 's/^83$/84/' */stdout", "stdout has the line 83"),
        ("sed -i.old s/--no-swarm/--fixed/ */stdout", "--no-swarm is written --no-swarm"),
        ("sed -i.old 's/-o, /    /' */stdout", "--output is written -o VALUE"),
        ("sed -i.old 's/20000]/30000]/' */stdout", "--candidates has the default 20000"),
        ("sed -i.old s/SEAWORTHY_JOBS/JOBS/ */stdout", "--jobs has the env SEAWORTHY_JOBS"),
        ("sed -i.old 's/ junit,//' */stdout", "--format takes junit"),
        ("sed -i.old s/dropped/lost/g */stdout", "sweep.scenarios[].messages.dropped exists"),
        ("sed -i.old s/:false/:0/g */stdout", "sweep.interrupted is a boolean"),
        (r#"sed -i.old 's/:"ok"/:"passed"/' */stdout"#, r#"run.verdict is "ok""#),
        ("sed -i.old s/program/binary/ */files/*/*/result.json", "result.json .program exists"),
        ("sed -i.old /monotonicity.vote/d */stdout", "stdout has the line monotonicity.vote"),
        ("sed -i.old s/any_seed/seeds/ */stdout", "shrink.any_seed exists"),
        ("sed -i.old s/not_judged/excuses/g */stdout", "run.not_judged.*.* is a number"),
        ("sed -i.old s/no_answer/silence/ */stdout", r#"stdout has the line "no_answer""#),
        ("sed -i.old s/unsupported/lacks/g */stdout", "run.unsupported is a text"),
        ("sed -i.old s/broken/first/ */stdout", "harm.broken exists"),
        ("sed -i.old s/confirming_flags/same/ */stdout", "history.guesses[].confirming_flags exists"),
        ("rm */files/*/*/repro.txt", "./seaworthy.out/HASH/repro.txt exists"),
        ("rm */files/scenarios/regressions/*", "./scenarios/regressions/votes-twice.json exists"),
    ];
    let lost = lost_by(changes.map(|(edit, _)| edit));
    for (edit, fact) in changes {
        assert!(lost.iter().any(|line| line.ends_with(fact)), "{edit}: {lost:#?}");
    }
}

#[test]
fn additions_pass() {
    let lost = lost_by([
        r#"sed -i.old 's/^{"/{"added":1,"/; s/ junit,/ junit, tap,/' */stdout"#,
        "echo '      --added  A flag' | tee -a $(grep -l ^Usage: */stdout)",
        "for folder in */files; do touch $folder/added; done",
    ]);
    assert!(lost.is_empty(), "{lost:#?}");
}
