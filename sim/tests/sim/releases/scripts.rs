//! Scripts that were written for a release keep working.

#[path = "../../../../tests/script_interface.rs"]
mod script_interface;

use crate::amount::plain_or_gate;
use crate::program::{CommandResult, PROGRAM, shell};
use script_interface::{assert_kept, assert_quick_commands_kept, lost_facts, released_results};

const FOLDERS: [&str; 6] = [
    "tests/released/681aaf6e/scripts",
    "tests/released/373902bf/scripts",
    "tests/released/d74d3336/scripts",
    "tests/released/280ac651/scripts",
    "tests/released/22c8f7f2/scripts",
    "tests/released/6dab60a3/scripts",
];

/// The same for the commands that run system files.
const SYSTEM_FILES: [&str; 3] = [
    "tests/released/280ac651/system-files",
    "tests/released/22c8f7f2/system-files",
    "tests/released/6dab60a3/system-files",
];

/// The ends of the lines with which the test reports a result that was corrected. Each needs a line in the changelog.
const CORRECTED: &[&str] = &[
    // `check` accepts these flags, which have no effect on it, without listing them. Its own tests pass them.
    "seaworthy check --help: stdout --harms-only is written --harms-only",
    "seaworthy check --help: stdout --upgrade-from is written --upgrade-from VALUE",
    "seaworthy check --help: stdout --without is written --without VALUE",
    // The same for these commands. `newcomers.rs` passes the flags.
    "seaworthy completions --help: stdout --harms-only is written --harms-only",
    "seaworthy completions --help: stdout --upgrade-from is written --upgrade-from VALUE",
    "seaworthy completions --help: stdout --without is written --without VALUE",
    "seaworthy explain --help: stdout --harms-only is written --harms-only",
    "seaworthy explain --help: stdout --upgrade-from is written --upgrade-from VALUE",
    "seaworthy explain --help: stdout --without is written --without VALUE",
    "seaworthy new --help: stdout --harms-only is written --harms-only",
    "seaworthy new --help: stdout --without is written --without VALUE",
    "seaworthy schema --help: stdout --harms-only is written --harms-only",
    "seaworthy schema --help: stdout --upgrade-from is written --upgrade-from VALUE",
    "seaworthy schema --help: stdout --without is written --without VALUE",
    // `--generator` replaces these. `newcomers.rs` passes them.
    "seaworthy new --help: stdout --message-orders is written --message-orders VALUE",
    "seaworthy new --help: stdout --swarm is written --swarm VALUE",
    "seaworthy new --help: stdout --transitions is written --transitions VALUE",
    // These defaults are described in other words.
    "--model has the default recognised by its operations",
    "--initial has the default nil, or 0",
    "--order has the default time; in EDN only if times go back",
    "--nil-read has the default absent; for registers in EDN unknown",
    "--failed-timeout has the default info; fail if that is its type",
    "--on has the default that of the step or of the failure, or n1",
];

/// Commands that contain one of these texts search, compile a server, or simulate other processes.
const SLOW: &[&str] = &[
    " --budget ",
    " bugs vote",
    "planned.sh",
    "with-server.sh",
    "printed.sh",
    "program.sh",
    "role.sh",
    "--system ../in/",
];

/// A plain `cargo test` runs only the quick commands, and compares them only with the newest release.
fn check(folders: &[&str], corrected: &[&str]) {
    let is_complete = plain_or_gate(false, true);
    if is_complete {
        assert_kept(folders, PROGRAM, corrected);
    } else {
        assert_quick_commands_kept(folders.last().unwrap(), PROGRAM, corrected, SLOW);
    }
}

#[test]
fn flags_exit_codes_file_names_json_keys_and_runs_per_seed_are_those_of_the_release() {
    require!(bash);
    check(&FOLDERS, CORRECTED);
}

#[test]
fn the_keys_defaults_and_variables_of_system_files_and_the_lines_of_proc_seaworthy_keep_their_effects() {
    require!(linux_host);
    check(&SYSTEM_FILES, &[]);
}

/// The facts that are lost if these commands edit the results in a folder.
fn lost_by<'a>(folder: &str, edits: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    let [released, edited] = [folder; 2].map(released_results);
    for edit in edits {
        CommandResult::of(&mut shell(&edited, edit)).expect(0, "");
    }
    lost_facts(released.path(), edited.path())
}

#[test]
fn each_kind_of_change_is_noticed() {
    require!(bash);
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
        ("sed -i.old s/stopped_undecided/stopped/ */stdout", "sweep.stopped_undecided exists"),
        ("sed -i.old s/joined_files/parts/ */stdout", "history.joined_files exists"),
        ("rm */files/sweep-causes/*", "./sweep-causes/1.html exists"),
        ("rm */files/*/*/repro.txt", "./seaworthy.out/HASH/repro.txt exists"),
        ("rm */files/scenarios/regressions/*", "./scenarios/regressions/votes-twice.json exists"),
    ];
    assert_noticed(FOLDERS[3], &changes);
}

#[test]
fn each_kind_of_change_to_system_files_is_noticed() {
    require!(bash);
    let changes = [
        ("sed -i.old '/promote.*NODE_IP/d' */stdout", "<<promote at 1 has NODE_IP=10.0.0.2>>"),
        ("sed -i.old s/JOINS=true/JOINS=1/ */stdout", "<<start at 2 has JOINS=true>>"),
        ("sed -i.old s/WAIT_MS/WAIT/ */stdout", "<<take at 2 has WAIT_MS=50>>"),
        ("sed -i.old '/^.seen/d' */stdout", r#""seen":2"#),
        ("sed -i.old 's/judged: /&assertion c /' */stdout", "never judged: assertion unreached"),
        ("sed -i.old '/two nodes/d' */stdout", "the line the text: two nodes"),
        ("sed -i.old s/posix_names/names/ */stdout", ".server.posix_names is true"),
        ("sed -i.old s/at_end/always/ */stdout", r#".properties[3].holds is "at_end""#),
        ("sed -i.old s/:1500/:1/ */stdout", ".timeouts.heartbeat_interval is 1500"),
        ("sed -i.old 's/ name:/& supervised:/' */stdout", "guarantee: name: value:"),
        ("sed -i.old s/8589934592/4096/ */stdout", r#""disk_size":8589934592"#),
        ("sed -i.old 's/^100$/101/' */stdout", "stdout has the line 100"),
        ("rm */files/*/*/inputs.json", "inputs.json .files.* is a text"),
    ];
    assert_noticed(SYSTEM_FILES[0], &changes);
}

#[test]
fn a_known_cause_that_stops_matching_and_a_change_to_services_are_noticed() {
    require!(bash);
    let unknown = (r#"sed -i.old 's/^"known":1/"known":0/' */stdout"#, r#"stdout has the line "known":1"#);
    let evidence = ("sed -i.old s/evidence/proof/ */files/*/*/result.json", ".evidence.rule exists");
    assert_noticed(FOLDERS[4], &[unknown, evidence]);
    let changes = [
        unknown,
        ("sed -i.old s/SIGINT/SIGTERM/ */stdout", "<<db gets SIGINT>>"),
        ("sed -i.old /first_a/d */stdout", "<<first_a runs at 1>>"),
        ("rm */files/*/*.pack", "./seaworthy.out/HASH.pack exists"),
    ];
    assert_noticed(SYSTEM_FILES[1], &changes);
}

#[test]
fn a_change_to_settings_volumes_exchanges_or_coverage_is_noticed() {
    require!(bash);
    let changes = [
        ("sed -i.old s/MODE=fast/MODE=safe/ */stdout", "MODE=fast KEPT=file DROPPED=>>"),
        ("sed -i.old '/lock taken/d' */stdout", "<<worker finds the lock taken>>"),
        ("sed -i.old '/^.window/d' */stdout", r#""window":"windows/exchanges""#),
        ("sed -i.old s/unreached/missed/g */stdout", "sweep.code.programs[].unreached exists"),
        ("sed -i.old s/severity/level/g */stdout", "sweep.lines_under_faults[].severity exists"),
    ];
    assert_noticed(SYSTEM_FILES[2], &changes);
}

/// Each change is a command that edits the results, and the end of a fact that is then lost.
fn assert_noticed(folder: &str, changes: &[(&str, &str)]) {
    let lost = lost_by(folder, changes.iter().map(|(edit, _)| *edit));
    for (edit, fact) in changes {
        assert!(lost.iter().any(|line| line.ends_with(fact)), "{edit}: {lost:#?}");
    }
}

#[test]
fn additions_pass() {
    require!(bash);
    let lost = lost_by(
        FOLDERS[3],
        [
            r#"sed -i.old 's/^{"/{"added":1,"/; s/ junit,/ junit, tap,/' */stdout"#,
            "echo '      --added  A flag' | tee -a $(grep -l ^Usage: */stdout)",
            "for folder in */files; do touch $folder/added; done",
        ],
    );
    assert!(lost.is_empty(), "{lost:#?}");
}
