//! What people expect of any command line.

#![cfg(unix)]

use super::*;

#[test]
fn only_a_misplaced_option_of_the_system_gets_the_tip_about_its_place() {
    let directory = TestDirectory::new();
    directory.run("sweep --system-timeout 3s").expect(2, "goes before the command");
    let result = directory.run("--system-timeout 3 sweep").expect(2, "a number and a unit");
    assert!(!result.stderr.contains("goes before"), "{}", result.stderr);
}

#[test]
fn a_terminal_without_a_width_counts_as_80_columns() {
    let directory = TestDirectory::new();
    directory.shell("COLUMNS=0 seaworthy run --help").expect(0, "Run each scenario once");
    if !directory.shell("script --version").stdout.contains("util-linux") {
        return eprintln!("skipped: this test needs `script` of util-linux");
    }
    let line = "script -qec 'stty cols 0 rows 0; seaworthy sweep calm.json --seeds 1' /dev/null";
    directory.shell(line).expect(0, "scenario  runs failed");
}

#[test]
fn a_folder_or_a_topic_stands_for_its_scenarios() {
    let directory = TestDirectory::new();
    for command in ["run .", "replay . --seed 1"] {
        directory.run(command).expect(1, "scenario calm").expect(1, "scenario failing");
    }
    directory.run("run clocks").expect(0, "scenario drift").expect(0, "scenario jump-causes-no-election");
    directory.run("run clocks --html run.html").expect(2, "--html shows a single run");
    directory.run("shrink crash-test --seed 0").expect(2, "such as crash-test/loss");
    directory.run("run swram").expect(2, "did you mean \"swarm\"?");
}
