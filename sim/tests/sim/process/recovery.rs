//! An application must recover: its services run, their health checks pass, and none keeps failing.

use super::services::{services, timeline};
use super::system_files::{run, system};

/// A service that gives each run something to check.
const ASSERTS: (&str, &str) =
    ("probe", "start = 'echo always true it runs >/proc/seaworthy; exec sleep 100000'");

/// Kills the first of two nodes, and starts it again.
fn restart() -> String {
    timeline(2, &[(3, r#""kill": [1]"#), (4, r#""restart": [1]"#)])
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_health_check_must_pass_again_after_the_faults() {
    require!(linux_host);
    let api = |delay: u64| {
        let start =
            format!("[ ! -e /data/ran ] || sleep {delay}; : >/data/ran; : >/run/up; exec sleep 100000");
        let keys = format!(
            "start = '{start}'\nready = 'test -e /run/up || {{ echo no database; exit 7; }}; rm /run/up; : >/run/up'"
        );
        services("unsupported_faults = ['leftovers']", &[("api", &keys), ASSERTS])
    };
    run(&api(50), &restart(), "").expect(0, "");
    let stuck = api(100_000);
    run(&stuck, &restart(), "")
        .expect(1, "liveness.health")
        .expect(1, "`ready` command did not succeed on api")
        .expect(1, "exits with 7: no database");
    run(&stuck, &restart(), "--without liveness.health").expect(0, "");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_health_check_also_runs_again_on_a_node_that_has_had_no_fault() {
    require!(linux_host);
    let api = "start = ': >/run/up; sleep 5; rm /run/up; exec sleep 100000'\nready = 'test -e /run/up'";
    run(&services("", &[ASSERTS, ("api", api)]), &restart(), "").expect(1, "did not succeed on api");
}

#[test]
fn a_slow_health_check_passes_or_its_time_limit_is_named() {
    require!(linux_host);
    let check = |seconds: u64| {
        services("", &[("api", &format!("ready = 'sleep {seconds}'")), ASSERTS]).run("process check")
    };
    check(20).expect(0, "");
    check(40).expect(1, "is killed at its time limit of 30s");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_role_can_state_the_time_limit_of_its_health_check() {
    require!(linux_host);
    let api = |keys| run(&services("", &[("api", keys), ASSERTS]), &restart(), "");
    api("ready = 'sleep 80'\nready_timeout = '90s'").expect(0, "");
    api("ready = 'sleep 2'\nready_timeout = '1s'").expect(1, "is killed at its time limit of 1s");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_server_whose_ready_never_succeeds_is_told_so() {
    require!(linux_host);
    let file = "start = 'exec sleep 1000'\ncluster_sizes = [1]\nready = 'echo no such page; exit 3'\noperations.ask = 'true'";
    system(file)
        .run("process check")
        .expect(1, "`ready` command never succeeded on n1. It exits with 3: no such page");
    run(&system(file), &timeline(1, &[]), "").expect(0, "`ready` command never succeeded on n1");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_service_that_keeps_failing_is_a_violation_however_slowly() {
    require!(linux_host);
    // An exit that is no loop is still a suspect, because none of the worker's calls has failed.
    const SUSPECT: &str = "suspect.logged_exception";
    let worker = |script: &str| {
        services("", &[("worker", &format!("supervised = true\nstart = '{script}'")), ASSERTS])
    };
    let minute = restart().replace("9s", "60s");
    for seconds in [11, 50] {
        let failing = worker(&format!("sleep {seconds}; echo giving up; exit 1"));
        run(&failing, &minute, "").expect(1, "a supervisor keeps starting a node again");
        run(&failing, &minute, "--without no_panic.exit_loop").expect(3, SUSPECT);
    }
    let thrice =
        "echo >>/data/starts; [ $(wc -l </data/starts) -gt 4 ] && exec sleep 100000; sleep 12; exit 1";
    run(&worker(thrice), &minute, "").expect(3, SUSPECT);
    let fails_once = "sleep 11; [ -e /data/failed ] || { : >/data/failed; exit 1; }";
    run(&worker(fails_once), &minute, "").expect(3, SUSPECT);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_service_may_end_with_0_only_if_it_does_so_without_faults() {
    require!(linux_host);
    let worker = |keys: &str, script: &str| {
        services("", &[("worker", &format!("{keys}\nstart = '{script}'")), ASSERTS])
    };
    let gives_up = "[ -e /data/ran ] && echo already running && exit 0; : >/data/ran; exec sleep 100000";
    for keys in ["", "restart = 'on-failure'"] {
        run(&worker(keys, gives_up), &restart(), "")
            .expect(1, "liveness.services")
            .expect(1, "worker exited with 0");
        run(&worker(keys, "sleep 40"), &restart(), "").expect(0, "");
    }
    run(&worker("", gives_up), &restart(), "--without liveness.services").expect(0, "");
    run(&worker("job = true", gives_up), &restart(), "").expect(0, "");
}
