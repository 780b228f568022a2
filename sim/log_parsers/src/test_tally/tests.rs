use super::TestTally;

#[test]
fn each_runner_says_how_many_tests_passed_were_skipped_or_were_cached() {
    for (output, expected) in [
        ("===== 2 passed, 1 skipped, 3 warnings in 0.12s =====", [2, 1, 0]),
        ("\x1b[33m3 skipped\x1b[0m in 0.01s", [0, 3, 0]),
        ("1 passed in 65.20s (0:01:05)", [1, 0, 0]),
        ("==== no tests ran in 0.00s ====", [0, 0, 0]),
        ("4 deselected in 0.01s", [0, 0, 0]),
        ("Ran 2 tests in 0.001s\n\nOK (skipped=2)", [0, 2, 0]),
        ("Ran 1 test in 0.001s\n\nOK", [1, 0, 0]),
        (".s\n------\nRan 1 test in 0.001s\n\nOK (skipped=1)", [1, 1, 0]),
        (
            "a (t.A.a) ... ok\nsetUpClass (t.B) ... skipped 'x'\nRan 1 test in 0.001s\nOK (skipped=1)",
            [1, 1, 0],
        ),
        ("...\nss\nRan 2 tests in 0.001s\n\nOK (skipped=2)", [0, 2, 0]),
        ("Ran 0 tests in 0.000s\n\nOK", [0, 0, 0]),
        ("ok  \tshop\t(cached)\n?   \tshop/cmd\t[no test files]", [0, 0, 1]),
        ("--- PASS: TestA (0.00s)\nPASS\nok  \tshop\t(cached)\nok  \tshop/db\t0.01s", [1, 0, 1]),
        ("--- SKIP: TestA (0.00s)\nPASS\nok  \tshop\t0.002s", [0, 1, 0]),
        ("--- SKIP: TestA (0.00s)\nPASS", [0, 1, 0]),
        ("ok  \tshop\t0.002s [no tests to run]", [0, 0, 0]),
        (r#"{"Action":"output","Package":"shop","Output":"ok  \tshop\t(cached)\n"}"#, [0, 0, 1]),
        ("test result: ok. 0 passed; 0 failed; 2 ignored; 0 measured; 0 filtered out", [0, 2, 0]),
        ("1..2\nok 1 - order # SKIP no host\nok 2 stock", [1, 1, 0]),
        ("TAP version 13\n    ok 1 - a # SKIP\nok 1 - shop\n# tests 1\n# pass 0\n# skipped 1", [0, 1, 0]),
        ("ok 1 order\nTAP version 13\n    ok 1 - a\nok 1 - shop\n# pass 1", [2, 0, 0]),
        ("Running 3 tests using 1 worker\n  1 skipped\n  2 passed (3s)", [2, 1, 0]),
        ("> Task :test UP-TO-DATE\n> Task :e2e", [1, 0, 1]),
        ("1..0 # Skipped: no host", [0, 1, 0]),
        ("ℹ tests 2\nℹ pass 0\nℹ fail 0\nℹ skipped 2", [0, 2, 0]),
        ("Test Suites: 1 passed, 1 total\nTests:       1 skipped, 2 passed, 3 total", [2, 1, 0]),
        ("No tests found, exiting with code 0", [0, 0, 0]),
        (" Test Files  1 skipped (1)\n      Tests  2 skipped (2)", [0, 2, 0]),
        ("  0 passing (2ms)\n  1 pending", [0, 1, 0]),
        ("3 examples, 0 failures, 3 pending", [0, 3, 0]),
        ("2 runs, 1 assertions, 0 failures, 0 errors, 1 skips", [1, 1, 0]),
        ("3 tests, 0 failures, 3 excluded", [0, 0, 0]),
        ("[WARNING] Tests run: 2, Failures: 0, Errors: 0, Skipped: 2", [0, 2, 0]),
        ("> Task :compileTestJava\n> Task :testClasses UP-TO-DATE\n> Task :api:test UP-TO-DATE", [0, 0, 1]),
        ("> Task :test NO-SOURCE\n> Task :integrationTest", [1, 0, 0]),
        ("//shop:order_test    (cached) PASSED in 0.1s", [0, 0, 1]),
        ("Passed!  - Failed:     0, Passed:     2, Skipped:     1, Total:     3, Duration: 9 ms", [2, 1, 0]),
        ("Tests: 2, Assertions: 0, Skipped: 2.", [0, 2, 0]),
        ("OK (3 tests, 5 assertions)", [3, 0, 0]),
    ] {
        let TestTally { passed, skipped, cached, has_summary, failed, .. } = TestTally::in_output(output);
        assert_eq!(([passed, skipped, cached], has_summary, failed), (expected, true, 0), "{output}");
    }
}

#[test]
fn the_lines_of_a_log_count_no_test() {
    let output = "ok\nOK\n200 OK\n3 pending orders\n0 pending\n0 pending, 5 done\n0 pending in queue\n5 total, 5 ok\n 12 total\nskipped 2 rows\n0 failed\n3 failed\n2 errors\n95 passed, 5 failed\n1 error in the log\nnot ok\nFAIL\nFAILED (twice)\n10 runs, 2 failures\nthe page was (cached)\n{\"ok\":1}";
    assert_eq!(TestTally::in_output(output), TestTally::default());
}

#[test]
fn each_runner_reports_its_failures() {
    for output in [
        "=== 1 failed, 2 passed, 1 warning in 0.12s ===",
        "1 passed, 2 errors in 65.20s (0:01:05)",
        "==== 1 error in 0.10s ====",
        "Ran 2 tests in 0.001s\n\nFAILED (errors=1, skipped=1, expected failures=1)",
        "Ran 1 test in 0.001s\n\nFAILED (unexpected successes=1)",
        "--- FAIL: TestA (0.00s)\nFAIL",
        "FAIL\tshop [build failed]\nok  \tshop/db\t0.01s",
        r#"{"Action":"output","Package":"shop","Output":"FAIL\tshop\t0.1s\n"}"#,
        "test result: FAILED. 1 passed; 1 failed; 1 ignored; 0 measured; 0 filtered out; finished in 0.11s",
        "     Summary [   0.1s] 3 tests run: 2 passed, 1 failed, 0 skipped",
        "1..2\nok 1\nnot ok 2 - order",
        "not ok - order\nok - stock\n1..2",
        "not ok 1 - a \\# todo list",
        "1..2\nok 1\nBail out! no database",
        "1..3\nok 1\nok 2",
        "    not ok 1 - order",
        "TAP version 13\nok 1\n1..1\n# pass 1\n# fail 0\n# cancelled 1",
        "ℹ tests 2\nℹ pass 1\nℹ fail 1",
        "Files=1, Tests=1,  0 wallclock secs\nResult: FAIL",
        "Tests:       1 failed, 2 passed, 3 total",
        "Test Suites: 1 failed, 1 passed, 2 total\nTests:       2 passed, 2 total",
        " Test Files  1 failed (1)\n      Tests  1 failed | 2 passed (3)",
        "  2 passing (2ms)\n  1 failing",
        "Running 3 tests using 1 worker\n  1 failed\n    a.spec.ts:3 › order\n  2 passed (3s)",
        "3 examples, 1 failure",
        "0 examples, 0 failures, 1 error occurred outside of examples",
        "2 runs, 1 assertions, 0 failures, 1 errors, 0 skips",
        "1 doctest, 3 tests, 1 failure",
        "[ERROR] Tests run: 2, Failures: 0, Errors: 1, Skipped: 0",
        "Failed!  - Failed:     1, Passed:     2, Skipped:     0, Total:     3, Duration: 9 ms",
        "Tests: 2, Assertions: 2, Failures: 1.",
        "> Task :api:test FAILED",
        "//shop:order_test    FAILED in 0.1s",
        "//shop:order_test    TIMEOUT in 60.0s",
    ] {
        assert!(0 < TestTally::in_output(output).failed, "{output}");
        assert!(0 < TestTally::of_last_tries(output).failed, "{output}");
    }
}

#[test]
fn an_expected_failure_is_none() {
    for output in [
        "1 passed, 1 xfailed, 1 rerun in 0.1s",
        "Ran 1 test in 0.000s\n\nOK (expected failures=1)",
        concat!("1..1\nnot ok 1 - refund # TO", "DO later"),
        "1..2\nok 1\nnot ok 2 # skip no disk",
        "    not ok 1 - part\n    1..1\nnot ok 1 - refund # todo\n1..1",
        "Running 2 tests using 1 worker\n  1 flaky\n  1 passed (3s)",
        "[ERROR] Tests run: 1, Failures: 1, Errors: 0, Skipped: 0, Time elapsed: 1 s\n[WARNING] Tests run: 1, Failures: 0, Errors: 0, Skipped: 0, Flakes: 1",
        "//shop:order_test    FLAKY, failed in 1 out of 2 in 0.1s\n//shop:db_test PASSED in 0.1s",
        "    --- FAIL: TestOfAnotherProgram (0.00s)\n--- PASS: TestA (0.00s)\nPASS\nok  \tshop\t0.1s",
    ] {
        let tally = TestTally::in_output(output);
        assert!(tally.failed == 0 && 0 < tally.passed, "{output}: {tally:?}");
    }
}

#[test]
fn a_later_pass_replaces_a_failure_only_if_it_is_of_the_same_tests() {
    for (output, is_replaced) in [
        ("1 failed, 1 passed in 0.1s\n2 passed in 0.1s", true),
        ("1 failed, 1 passed in 0.1s\n3 passed in 0.1s", false),
        ("2 passed in 0.1s\n1 failed, 1 passed in 0.1s", false),
        ("!!! stopping after 1 failures !!!\n1 failed in 0.1s\n3 passed in 0.1s", true),
        ("Ran 0 tests in 0.1s\nFAILED (errors=1)\nRan 2 tests in 0.1s\nOK", true),
        ("Ran 1 test in 0.1s\nFAILED (errors=1)\n1 passed in 0.1s", false),
        ("--- FAIL: TestA (0.00s)\nFAIL\nFAIL\tshop\t0.1s\nFAIL\nok  \tshop\t0.1s", true),
        ("FAIL\tshop\t0.1s\nok  \tshop/db\t0.1s", false),
        ("--- FAIL: TestA (0.00s)\nFAIL\nPASS", true),
        ("1..2\nok 1\nnot ok 2\n1..2\nok 1\nok 2", true),
        ("not ok 1\n1..1\nok 1\n1..1", true),
        ("ℹ tests 1\nℹ pass 0\nℹ fail 1\nℹ tests 1\nℹ pass 1\nℹ fail 0", true),
        ("  1 passing (2ms)\n  1 failing\n  2 passing (2ms)", true),
    ] {
        assert_eq!(TestTally::of_last_tries(output).failed == 0, is_replaced, "{output}");
        assert!(0 < TestTally::in_output(output).failed, "{output}");
    }
}
