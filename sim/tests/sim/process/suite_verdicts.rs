//! When the passes and failures of a suite count: retries, replicas, control runs, and passes that test nothing.

use super::suites::{ASK, OUTAGE, with_suite};
use super::test_commands::Suite;

const SWEEP: &str = "sweep x.json --seeds 1";

/// Counts the executions in `$runs`.
const COUNT: &str = "echo >>/data/runs; runs=$(wc -l </data/runs)";

/// A suite that runs this `check` once it has found the store down. `$later` counts the executions since then.
fn after_outage(check: &str) -> Suite {
    let suite = with_suite(&format!(
        "{ASK} || {{ echo $EPOCHSECONDS >/data/outage; exit 1; }}
         [ -e /data/outage ] || exit 0
         read since </data/outage; echo >>/data/later; later=$(wc -l </data/later); {check}"
    ));
    suite.scenario(&OUTAGE);
    suite
}

/// The suite connects to `host`, which can depend on `$runs`. With the bug, a replica answers wrongly after its restart.
fn replicas(count: u32, host: &str) -> Suite {
    let file = format!(
        r#"
name = "test"
bugs = ["breaks"]

[[roles]]
name = "api"
count = {count}
start = '''
export ANSWER=good; [ -e /data/started ] && [ -n "$BUGS" ] && ANSWER=bad; touch /data/started
exec perl -MSocket -e 'socket S, PF_INET, SOCK_STREAM, 0; setsockopt S, SOL_SOCKET, SO_REUSEADDR, 1;
    bind S, sockaddr_in(7000, INADDR_ANY); listen S, 9; while (1) {{ accept C, S or next; print C "$ENV{{ANSWER}}\n"; close C }}'
'''

[[roles]]
name = "tester"
count = 1
start = "sleep 1; echo ready >/proc/seaworthy"
suite = "tests/helper_suite"
"#
    );
    let script = format!("{COUNT}; read answer </dev/tcp/{host}/7000; [ $answer = good ]");
    let suite = Suite::new(&file, &[("helper_suite", &script)]);
    suite.scenario(&[(1, "suite"), (12, r#"{"kill": [1]}"#), (14, r#"{"restart": [1]}"#)]);
    suite.0.replace("x.json", r#""nodes": 2"#, &format!(r#""nodes": {}"#, count + 1));
    suite
}

fn cause_id(suite: &Suite) -> String {
    let output = suite.0.run(SWEEP).expect(1, "").stdout;
    output.split_once("Cause:").unwrap().1.split_whitespace().next().unwrap().to_owned()
}

#[test]
fn a_scenario_with_a_shared_start_is_thorough_if_it_says_so() {
    require!(linux_host);
    let starts = |keys: &str| {
        let suite = after_outage("true");
        suite.0.replace("x.json", r#""setup""#, &format!(r#"{keys} "setup""#));
        suite.0.run("replay x.json --seed 1 --trace").expect(0, "").stdout.matches("suite begins").count()
    };
    let shared = r#""shared_start": {"seed": 1, "until": "500ms"},"#;
    let thorough = starts("");
    assert_eq!(starts(shared), thorough);
    assert_eq!(starts(&format!(r#"{shared} "thorough_suite": false,"#)), thorough - 3);
}

#[test]
fn a_generated_file_checks_the_suite_thoroughly() {
    require!(linux_host);
    with_suite(ASK).expect(
        "new - --generator windows --seed 1",
        0,
        &["shared_start", r#""thorough_suite": true"#],
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_pass_at_another_replica_does_not_hide_a_broken_one() {
    require!(linux_host);
    for count in [2, 5] {
        let suite = replicas(count, &format!("10.0.0.$((runs % {count} + 1))"));
        let with_bug = format!("{SWEEP} --inject breaks");
        suite.expect(SWEEP, 0, &["shows recovery only"]);
        suite.expect(&with_bug, 1, &[&format!("fails 1 in {count} after them"), "involved api-1"]);
        let parts = ["did not reach every replica of `api`"];
        suite.expect(&format!("{with_bug} --without liveness.suite_streak"), 0, &parts);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_name_server_leads_the_suite_to_each_replica() {
    require!(linux_host);
    let suite = replicas(5, "api");
    let trace = suite.0.run("replay x.json --seed 1 --trace").expect(0, "").stdout;
    assert_eq!(trace.matches("suite begins").count(), 2 + 5, "two trials, and one attempt per replica");
    suite.expect(&format!("{SWEEP} --inject breaks"), 1, &["fails 1 in", "involved api-1"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_lasting_error_is_reported_with_its_rate() {
    require!(linux_host);
    let broken_worker = after_outage("[ $((later % 4)) != 0 ]");
    broken_worker.expect(SWEEP, 1, &["fails 1 in 4 after them"]);
    let report = broken_worker.0.run("replay").stdout;
    assert!(!report.contains("suite begins") && report.contains("store crashed"), "{report}");
}

#[test]
fn a_suite_that_wears_itself_out_does_not_blame_the_application() {
    require!(linux_host);
    let suite = with_suite(&format!("{COUNT}; [ $runs -le 4 ]; {ASK}"));
    suite.scenario(&OUTAGE);
    let output = suite.0.run(SWEEP).expect(3, "also fails without any fault once it has run 4 times").stdout;
    let id = output.split_whitespace().skip_while(|word| *word != "Cause:").nth(1).unwrap();
    std::fs::write(suite.0.path("known.txt"), format!("{id} the suite leaves data behind")).unwrap();
    suite.expect(&format!("{SWEEP} --known known.txt"), 0, &["no new failure", "leaves data behind"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_late_recovery_is_measured_and_is_another_cause() {
    require!(linux_host);
    let lease = after_outage("[ $((EPOCHSECONDS - since)) -gt 300 ]");
    lease.expect(SWEEP, 1, &["recovers after about 300s", "`election_timeout_max = "]);
    let lock = after_outage("false");
    let report = lock.0.run(SWEEP).expect(1, "").stdout;
    assert!(
        report.contains("with a longer wait, it still fails") && !report.contains("make it a `suite`"),
        "{report}"
    );
    assert_ne!(cause_id(&lease), cause_id(&lock));
    lease.0.replace("x.json", r#""within": "20s""#, r#""within": "380s""#);
    lease.expect(SWEEP, 0, &[]);
}

#[test]
fn a_pass_that_tests_nothing_is_unchecked() {
    require!(linux_host);
    for (script, reason) in [
        (format!(r"{ASK}; printf 'ok  \tshop\t(cached)\n'"), "reported cached results"),
        (format!("{ASK}; echo 'ok 1 - order # SKIP no host'"), "skipped all its tests"),
        (format!("{ASK}; echo 'no tests ran in 0.01s'"), "ran no tests"),
        ("echo '2 passed in 0.01s'".to_owned(), "sent nothing to any service"),
    ] {
        let suite = with_suite(&script);
        suite.scenario(&OUTAGE).expect(SWEEP, 4, &["UNCHECKED", reason, "--without liveness.suite_tests"]);
        suite.expect(&format!("{SWEEP} --without liveness.suite_tests"), 0, &[]);
    }
    with_suite("true").expect("process check", 0, &["sent nothing to any service"]);
    let partly = with_suite(&format!("{ASK}; echo '1 passed, 2 skipped in 0.01s'"));
    partly.scenario(&OUTAGE).expect(SWEEP, 0, &["the suite skipped 2 of its tests"]);
}

#[test]
fn a_service_gets_the_time_of_its_first_start_again() {
    require!(linux_host);
    let with_restart_of = |seconds: u32| {
        let file = format!(
            r#"
name = "shop"

[[roles]]
name = "db"
count = 1
start = "rm -f /data/up; [ -e /data/old ] && sleep {seconds} || sleep 100; touch /data/up /data/old; exec sleep 1d"
ready = "test -e /data/up"

[[roles]]
name = "tester"
count = 1
tests = "tests"
start = "echo ready >/proc/seaworthy; exec sleep 1d"
"#
        );
        let suite = Suite::new(&file, &[("serial_driver_wait", "true")]);
        suite.scenario(&[(120, r#"{"kill": [1]}"#), (121, "serial_driver_wait")]);
        suite.0.replace("x.json", r#""30s""#, r#""130s""#);
        suite
    };
    with_restart_of(100).expect(SWEEP, 0, &[]);
    with_restart_of(900).expect(SWEEP, 1, &["liveness.health"]);
}
