//! What a test runner reports counts, whatever the exit code of the script that runs it.

use super::suites::{ASK, OUTAGE, with_suite};
use super::test_commands::{STORE, Suite};
use seaworthy_test_support::skip;

const SWEEP: &str = "sweep x.json --seeds 1";

/// Each runner with its file, and with the statements for a test that passes, fails and skips itself. The statement replaces `BODY`.
/// Where a runner has expected failures, the file has one.
const RUNNERS: [(&str, &str, &str, [&str; 3]); 7] = [
    ("python3 -B -m unittest", "test_a.py", PYTHON, ["pass", "self.fail()", "self.skipTest('down')"]),
    ("pytest -p no:cacheprovider", "test_a.py", PYTHON, ["pass", "self.fail()", "self.skipTest('down')"]),
    (
        "go test -v -vet=off a_test.go",
        "a_test.go",
        "package a\nimport \"testing\"\nfunc TestA(t *testing.T) {}\nfunc TestB(t *testing.T) { BODY }",
        ["", "t.Fail()", "t.Skip()"],
    ),
    // This is the program that `cargo test` runs.
    (
        "rustc --test a.rs && ./a",
        "a.rs",
        "#[test] fn a() {}\n#[test] BODY",
        ["fn b() {}", "fn b() { panic!() }", concat!("#[ig", "nore] fn b() {}")],
    ),
    ("node --test --test-reporter=tap", "a.test.js", NODE, ["", "throw 1", "t.skip()"]),
    ("node --test --test-reporter=spec", "a.test.js", NODE, ["", "throw 1", "t.skip()"]),
    (
        "prove -v a.t",
        "a.t",
        "use Test::More tests => 3; ok 1; Test::More->builder->todo_start; ok 0; Test::More->builder->todo_end; BODY",
        ["ok 1", "ok 0", "SKIP: { skip 'down', 1 }"],
    ),
];

const PYTHON: &str = "import unittest\nclass A(unittest.TestCase):\n def test_a(self): pass\n def test_b(self): BODY\n \
                      @unittest.expectedFailure\n def test_c(self): self.fail()";
const NODE: &str = "const test = require('node:test'); test('a', () => {}); test('b', t => { BODY }); test('c', {todo: true}, () => { throw 1 })";

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_suite_fails_if_a_real_runner_reports_a_failure_or_a_new_skip() {
    require!(linux_host);
    for (runner, file, source, bodies) in RUNNERS {
        let suite = with_suite(&format!("if {ASK}; then cat passed; else cat later; fi"));
        let program = runner.split(' ').next().unwrap();
        if suite.0.shell(&format!("command -v {program}")).code != 0 {
            skip::needs(program);
            continue;
        }
        for (body, result) in bodies.into_iter().zip(["passed", "failed", "skipped"]) {
            std::fs::write(suite.0.path(file), source.replace("BODY", body)).unwrap();
            suite.0.shell(&format!("{{ {runner}; }} >{result} 2>&1"));
        }
        suite.scenario(&OUTAGE);
        for (result, text) in
            [("failed", "reports a failed test"), ("skipped", "skips 1 test that passed before")]
        {
            std::fs::copy(suite.0.path(result), suite.0.path("later")).unwrap();
            suite.expect(&format!("{SWEEP} --inject forgets"), 1, &[text]);
        }
        std::fs::copy(suite.0.path("skipped"), suite.0.path("passed")).unwrap();
        suite.expect(&format!("{SWEEP} --inject forgets"), 0, &[]);
    }
}

#[test]
fn a_missing_request_shows_a_skip_that_the_runner_hides() {
    require!(linux_host);
    for summary in ["PASS", "..", "1 passed in 0.01s"] {
        let suite =
            with_suite(&format!("if {ASK}; then echo order >/dev/tcp/10.0.0.1/7000; fi; echo {summary}"));
        suite.scenario(&OUTAGE).expect(SWEEP, 0, &[]);
        suite.expect(&format!("{SWEEP} --inject forgets"), 1, &["no longer makes the request `order`"]);
    }
}

#[test]
fn a_failed_test_counts_without_a_summary_or_an_exit_code() {
    require!(linux_host);
    let suite = with_suite(&format!("{ASK} || echo 'FAILED test_a.py::test_order - assert 0'"));
    suite.scenario(&OUTAGE).expect(SWEEP, 0, &[]);
    suite.expect(&format!("{SWEEP} --inject forgets"), 1, &["test_a.py::test_order fails"]);
}

#[test]
fn two_failed_tests_of_prove_are_two_causes_that_their_older_id_still_covers() {
    require!(linux_host);
    let suite = with_suite(&format!("{ASK} || {{ cat failed; exit 1; }}"));
    if suite.0.shell("command -v prove").code != 0 {
        return skip::needs("prove");
    }
    suite.scenario(&OUTAGE);
    let ids = ["order", "stock"].map(|name| {
        std::fs::write(suite.0.path("a.t"), format!("use Test::More tests => 1; ok 0, '{name}'")).unwrap();
        suite.0.shell("prove a.t >failed 2>&1");
        let sweep = format!("{SWEEP} --inject forgets");
        let report = suite.0.run(&sweep).expect(1, &format!("a.t: {name} fails")).stdout;
        std::fs::write(suite.0.path("known.txt"), "suite-47e70b39 its id in 0.2.0").unwrap();
        suite.expect(&format!("{sweep} --known known.txt"), 0, &["known cause"]);
        report.split_once("Cause:").unwrap().1.split_whitespace().next().unwrap().to_owned()
    });
    assert_ne!(ids[0], ids[1]);
}

#[test]
fn a_command_fails_if_its_runner_does_unless_a_retry_or_a_fault_explains_that() {
    require!(linux_host);
    let failed = "echo '1 failed, 1 passed in 0.01s'";
    for (driver, check, code) in [
        ("true".to_owned(), failed.to_owned(), 1),
        ("true".to_owned(), format!("{failed}; echo '2 passed in 0.01s'"), 0),
        (format!("{ASK} || {failed}"), "true".to_owned(), 0),
        (failed.to_owned(), "true".to_owned(), 1),
    ] {
        let suite = Suite::new(STORE, &[("serial_driver_a", &driver), ("eventually_a", &check)]);
        let events = [
            (12, r#"{"kill": [1]}"#),
            (13, "serial_driver_a"),
            (14, r#"{"restart": [1]}"#),
            (25, "serial_driver_a"),
            (29, "eventually_a"),
        ];
        suite.scenario(&events).expect(SWEEP, code, &[["", "reports a failed test"][code as usize]]);
    }
}
