//! What the end of a service means.

use super::services::{services, timeline};
use super::system_files::run;

/// A role that makes each run one that has checked something.
const WITNESS: (&str, &str) = ("witness", "start = 'echo always true up >/proc/seaworthy; exec sleep 1000'");

/// These services exit with an error although none of their calls has failed.
const ANY_REASON: &str = "--without suspect.logged_exception";

/// The keys of a role whose first three starts end in this way.
fn ends_thrice(keys: &str, end: &str) -> String {
    format!(
        "{keys}\nstart = ['sh', '-c', 'echo = start; echo >>/data/n; [ $(wc -l </data/n) = 4 ] && sleep 1000; {end}']"
    )
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_policy_restarts_after_the_same_ends_as_a_container_engine() {
    require!(linux_host);
    for (keys, end, starts, code) in [
        ("restart = 'always'", "exit 0", 4, 0),
        ("restart = 'unless-stopped'", "exit 3", 4, 0),
        ("supervised = true", "exit 0", 4, 0),
        ("restart = 'on-failure'", "exit 0", 1, 0),
        ("restart = 'on-failure'", "kill -KILL $$", 4, 0),
        ("restart = 'on-failure:3'", "exit 3", 4, 0),
        ("restart = 'on-failure:2'", "exit 3", 3, 1),
        ("restart = 'no'", "(sleep 1; echo = orphan) & exit 0", 1, 0),
        ("restart = 'no'", "exit 3", 1, 1),
    ] {
        let directory = services("", &[("app", &ends_thrice(keys, end)), WITNESS]);
        let result = run(&directory, &timeline(2, &[]), ANY_REASON).expect(code, "");
        let trace = result.stdout.split("VIOLATION").next().unwrap();
        assert_eq!(trace.matches("prints: = ").count(), starts, "{keys}, {end}: {trace}");
    }
}

#[test]
fn the_start_by_an_operator_renews_the_restarts_of_a_node() {
    require!(linux_host);
    let app = "restart = 'on-failure:1'\nstart = 'sleep 2; echo >>/data/n; [ $(wc -l </data/n) = 3 ] && sleep 1000; exit 3'";
    let directory = services("", &[("app", app), WITNESS]);
    run(&directory, &timeline(2, &[]), "").expect(1, "app has used up the restarts of `on-failure:1`");
    run(&directory, &timeline(2, &[(3, r#""kill": [1]"#), (4, r#""restart": [1]"#)]), ANY_REASON)
        .expect(0, "");
}

#[test]
fn a_service_that_has_ended_with_0_gets_no_fault_and_is_not_ready() {
    require!(linux_host);
    let once = "restart = 'on-failure'\nstart = 'echo = once'";
    let faults = [(1, r#""crash": [1]"#), (2, r#""restart": [1]"#)];
    let spared = run(&services("", &[("app", once), WITNESS]), &timeline(2, &faults), "");
    assert_eq!(
        spared.expect(4, "the fault at timeline[0] never happened").stdout.matches(" = once").count(),
        1
    );
    let awaited = services("", &[("db", &format!("{once}\nready = 'false'")), ("app", "after.db = 'ready'")]);
    run(&awaited, &timeline(2, &[]), "").expect(1, "db has not become ready");
}

#[test]
fn a_worker_may_exit_with_0_again_and_again_but_not_fail() {
    require!(linux_host);
    for (exit, code) in [(0, 0), (1, 1)] {
        let worker = format!("restart = 'always'\nstart = 'sleep 1; exit {exit}'");
        run(&services("", &[("worker", &worker), WITNESS]), &timeline(2, &[]), "").expect(code, "");
    }
}

#[test]
fn the_end_of_one_service_is_no_verdict_on_the_others() {
    require!(linux_host);
    let ends = "start = 'true'";
    for (first, second, code) in [
        ("", ends, 4),
        ("", "start = 'true'\njob = true", 0),
        (ends, ends, 0),
        ("start = 'true'\nrestart = 'no'", "start = 'true'\nrestart = 'no'", 4),
    ] {
        run(&services("", &[("a", first), ("b", second)]), &timeline(2, &[]), "").expect(code, "");
    }
}
