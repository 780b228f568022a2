//! The default output of a sweep fits on one screen, whatever a protocol, a server or a suite prints.

use super::suites::{OUTAGE, with_suite};
use super::suspects::server;
use super::system_files::{system, write_scenario};
use super::{Seaworthy, broken};
use crate::program::{CommandResult, seaworthy};

#[test]
fn a_long_stack_of_a_protocol_loses_its_middle() {
    let Some(Seaworthy(folder)) = Seaworthy::with_python() else { return };
    let raft = broken(
        "output['error'] = chr(10).join(['begin ' + 'x ' * 300 + 'end'] + ['    at frame%d' % n for n in range(60)]) \
         if event['type'] == 'campaign' else None",
    );
    let sweep = ["--system", &raft, "sweep", "elections/split-vote", "--max-failures", "1"];
    let result = CommandResult::of(seaworthy(&folder).args(sweep));
    let result = result.expect(1, ": begin x x").expect(1, "at frame0").expect(1, "\n  …\n");
    assert!(result.command_after_one_cause().contains(" replay seaworthy.out/"));
}

#[test]
fn a_server_that_prints_much_ends_with_its_cause() {
    require!(linux_host);
    let directory = system("start = 'for n in $(seq 200); do echo ERROR $(seq -s word 60); done; exit 3'");
    write_scenario(&directory, "");
    let result = directory.run("sweep x.json --seeds 3").expect(1, "\nVIOLATION no_panic");
    directory.shell(&result.command_after_one_cause()).expect(1, "exit code 3");
}

#[test]
fn a_suspect_is_told_like_a_failure() {
    require!(linux_host);
    let directory = server("echo fatal: cannot flush; exit 1");
    for (options, code, verdict) in [("", 3, "UNDECIDED: "), (" --fail-on-suspects", 1, "FAILED: ")] {
        let result = directory.run(&format!("sweep x.json --seeds 2{options}")).expect(code, "\nSUSPECT ");
        assert!(result.stdout.starts_with(verdict), "{}", result.stdout);
        let command = result.expect(code, "in 2 of 2 runs").command_after_one_cause();
        directory.shell(&command).expect(1, "cannot flush");
    }
}

#[test]
fn an_application_shows_the_gap_of_its_suite_and_not_its_own_settings() {
    require!(linux_host);
    let suite = with_suite(
        "read -t 1 now </dev/tcp/10.0.0.1/7000 || { seq -f 'line %g of a traceback' 200; exit 3; }",
    );
    let sweep = "sweep windows --seeds 2 --jobs 1";
    let passed = suite.0.run(sweep).expect(0, "\n  - this suite shows recovery only").fits(15).stdout;
    assert!(!passed.contains("rules out") && !passed.contains("CPU time"), "{passed}");
    let report =
        suite.0.run(&format!("{sweep} --all-rows")).expect(0, "rules out").expect(0, "CPU time").stdout;
    // With one server, no number of runs would bring a partition.
    assert!(!report.contains("partition (never"), "{report}");
    let failed = suite.scenario(&OUTAGE).0.run("sweep x.json --seeds 1 --inject forgets");
    failed.expect(1, "\nVIOLATION \"suite\"").command_after_one_cause();
}
