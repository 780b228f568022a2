//! The key `suite`: ordinary tests, which must pass before and after the faults.

use super::test_commands::{STORE, Suite};

pub(super) const ASK: &str = "read -t 1 now </dev/tcp/10.0.0.1/7000";

/// A trial, a kill of the store, load while it is down, and load after its restart.
pub(super) const OUTAGE: [(u32, &str); 5] =
    [(1, "suite"), (12, r#"{"kill": [1]}"#), (13, "suite"), (14, r#"{"restart": [1]}"#), (16, "suite")];

/// With the bug, the store says nothing after a restart.
fn application(keys: &str, script: &str, commands: &[(&str, &str)]) -> Suite {
    let store =
        STORE.replace("while (1)", "sleep 9999 if -s F and $ENV{BUGS}; while (1)").replace("rm -f", ":");
    let file = store.replace("tests = \"tests\"", &format!("count = 1\n{keys}"));
    Suite::new(&file, &[&[("helper_suite", script)], commands].concat())
}

pub(super) fn with_suite(script: &str) -> Suite {
    application("suite = 'tests/helper_suite'", script, &[])
}

#[test]
fn a_suite_is_load_during_the_faults_and_a_verdict_after_them() {
    require!(linux_host);
    let suite =
        with_suite(&format!("{ASK} || {{ echo 'FAILED test_store.py::test_count - no answer'; exit 3; }}"));
    suite.scenario(&OUTAGE).expect(
        "sweep x.json --seeds 1",
        0,
        &["passed after the faults in 1 of 1 run;", "failed 1 of 2 times during the faults"],
    );
    let parts = ["VIOLATION \"suite\"", "It exits with 3", "test_store.py::test_count fails"];
    suite.expect("sweep x.json --seeds 1 --inject forgets", 1, &parts);
    suite.expect("sweep x.json --seeds 1 --inject forgets --without suite", 4, &["never reached a verdict"]);
    suite.expect("process check", 0, &["ok suite"]);
    suite.expect("sweep windows walk --seeds 1 --jobs 1", 0, &["passed after the faults in 2 of 2 runs"]);
}

#[test]
fn the_headline_of_a_suite_has_the_assertion_and_its_traceback_stays_in_lines() {
    require!(linux_host);
    let output = r#"printf '%s\n' 'Traceback (most recent call last):' '  File "/t/test_store.py", line 7, in test_count' \
        'AssertionError: 1 != 2' 'FAILED test_store.py::test_count'"#;
    let suite = with_suite(&format!("{ASK} || {{ {output}; exit 1; }}"));
    let report = suite.scenario(&OUTAGE).0.run("run x.json --inject forgets").expect(1, "").stdout;
    let headline = report.lines().next().unwrap();
    assert!(
        headline.ends_with(": test_store.py::test_count fails: AssertionError: 1 != 2 (test_store.py:7)"),
        "{report}"
    );
    assert!(
        report.contains("\n  > Traceback (most recent call last):\n  >   File \"/t/test_store.py\""),
        "{report}"
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_suite_that_fails_without_faults_is_no_finding() {
    require!(linux_host);
    for (script, reason) in [
        (
            "echo no such table; exit 2",
            "fails without any fault, so it cannot judge the application. It exits with 2: no such table",
        ),
        ("mkdir /data/alice", "passes once, and then fails without any fault"),
        ("sleep 9999", "It did not finish within 600s"),
    ] {
        let suite = with_suite(script);
        suite.scenario(&OUTAGE).expect("sweep x.json --seeds 1", 3, &[reason]);
        suite.expect("process check", 1, &[reason]);
    }
}

#[test]
fn a_suite_gets_further_attempts_and_must_end() {
    require!(linux_host);
    let after_four =
        |then: &str| format!("echo >>/data/runs; runs=$(wc -l </data/runs); [ $runs -le 4 ] || {then}");
    with_suite(&after_four(&format!("{{ [ $runs -ge 9 ] && {ASK}; }}"))).scenario(&OUTAGE).expect(
        "sweep x.json --seeds 1",
        3,
        &["also fails without any fault once it has run 4 times"],
    );
    with_suite("read now </dev/tcp/10.0.0.1/7000").scenario(&OUTAGE).expect(
        "sweep x.json --seeds 1 --inject forgets",
        1,
        &["`suite` did not finish within"],
    );
}

#[test]
fn a_suite_joins_the_commands_of_any_template() {
    require!(linux_host);
    let commands = [("t/first_a", "touch /data/a"), ("t/eventually_b", "true")];
    let suite = application(
        "suite = ['tests/helper_suite']\ntests = 'tests'",
        &format!("[ -e /data/a ]; {ASK}"),
        &commands,
    );
    suite.expect("sweep windows --seeds 2 --jobs 1", 0, &["in 2 of 2 runs", "t/eventually_b 2 of 2"]);
}

#[test]
fn the_command_of_a_role_can_be_its_suite() {
    require!(linux_host);
    let (store, _) = STORE.split_once("tests = ").unwrap();
    let with = |keys: &str| Suite::new(&format!("{store}{keys}"), &[("helper_suite", ASK)]);
    let role = "count = 1\nsuite = true\nstart = 'tests/helper_suite'\n";
    with(role).expect("sweep windows --seeds 2 --jobs 1", 0, &["in 2 of 2 runs"]);
    with("count = 1\nsuite = 'tests/helper_suite'").expect("process check", 0, &["ok suite"]);
    for (keys, mistake) in [
        ("count = 1\nsuite = true".to_owned(), "has no command"),
        ("count = 1\nsuite = []".to_owned(), "is empty"),
        (format!("{role}job = true"), "a job exits"),
        (format!("{role}[[roles]]\nname = 'more'\n{role}"), "already has a `suite`"),
    ] {
        with(&keys).expect("process check", 2, &[mistake]);
    }
}

#[test]
fn reports_and_pages_speak_of_services() {
    require!(linux_host);
    let request = "a-long-request-".repeat(30);
    let suite = with_suite(&format!("echo {request}end >/dev/tcp/10.0.0.1/7000; {ASK}"));
    let parts = ["exits with 142 on tester", "store crashed", "store is n1, tester is n2"];
    suite.scenario(&OUTAGE).expect("sweep x.json --seeds 1 --inject forgets --html s.html", 1, &parts);
    let page = std::fs::read_to_string(suite.0.path("s.html")).unwrap();
    for part in [
        r#"<span class="name">suite</span></th><td class="bad">failed</td>"#,
        r#"<th class="number">store</th><th class="number">tester</th>"#,
        r#"kill</span></th><td class="number">1</td><td class="number faint">0</td>"#,
    ] {
        assert!(
            page.contains(part) && !page.contains("unknown</td>") && !page.contains("0 answers"),
            "{part}"
        );
    }
    let report = suite.0.run("replay --html r.html").stdout;
    assert!(!report.contains("suite begins"), "{report}");
    let page = std::fs::read_to_string(suite.0.path("r.html")).unwrap();
    let data = page.split_once("id=\"run\">").unwrap().1.split_once("</script>").unwrap().0;
    let data: serde_json::Value = serde_json::from_str(data).unwrap();
    let fault = &data["lines"][data["fault"].as_u64().unwrap() as usize];
    assert!(fault[0] == 12_000_000_000_u64 && fault[4].as_str().unwrap().starts_with("store "), "{fault}");
    assert_eq!(data["packets"][0][1], format!("{request}end"));
}

#[test]
fn without_faults_a_suite_has_the_links_of_one_machine() {
    require!(linux_host);
    let suite = with_suite(
        "before=${EPOCHREALTIME/./}; exec 3<>/dev/tcp/10.0.0.1/7000; ((${EPOCHREALTIME/./} - before < 600))",
    );
    suite.expect("process check", 0, &["ok suite"]);
    suite.expect("sweep windows --seeds 2 --jobs 1", 0, &["in 2 of 2 runs"]);
}
