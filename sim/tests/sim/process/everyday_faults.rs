//! The first few runs of an application's sweep have the faults that every deployment meets, and say nothing once it copes.

use super::test_commands::Suite;
use std::fs;

const SYSTEM: &str = r#"
name = "quotes"
unsupported_faults = ["stall", UNSUPPORTED]
variables = { WORK = "NAME_OF_WORK", FIXED = "FIX" }

[[roles]]
name = "provider"
count = 1
restart = "always"
start = "exec /usr/bin/python3 -S service.py provider"
ready = "bash -c '</dev/tcp/127.0.0.1/80'"

[[roles]]
name = "api"
count = 1
restart = "always"
start = "exec /usr/bin/python3 -S service.py api"
ready = "bash -c '</dev/tcp/127.0.0.1/80'"

[[roles]]
name = "tests"
count = 1
suite = "bash suite.sh"
"#;

const ASK: &str = r#"ask() { exec 3<>/dev/tcp/$1/80 && printf '%s HTTP/1.0\r\n\r\n' "$2" >&3 && timeout 9 tail -n 1 <&3; }"#;

const TICK_ADVANCES: &str = r#"before=$(ask api 'GET /'); sleep 1.5; [[ $(ask api 'GET /') != "$before" ]]"#;

/// The work of the API, the suite that tests it, and further `unsupported_faults`.
struct Application(&'static str, &'static str, &'static str);

impl Application {
    /// `fix` is empty for the broken version.
    #[track_caller]
    fn expect(&self, runs: u32, fix: &str, code: i32, parts: &[&str]) {
        let Self(work, suite, unsupported) = self;
        let system = SYSTEM.replace("NAME_OF_WORK", work).replace("UNSUPPORTED", unsupported);
        let application = Suite::new(&system.replace("\"FIX\"", &format!("{fix:?}")), &[]);
        fs::write(application.0.path("service.py"), include_str!("everyday_faults.py")).unwrap();
        fs::write(application.0.path("suite.sh"), format!("{ASK}\n{suite}")).unwrap();
        application.expect(&format!("sweep --runs {runs} --jobs 1 --max-failures 1"), code, parts);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_poller_needs_a_timeout_or_keep_alive_if_its_peer_can_lose_power() {
    require!(linux_host);
    let poller = Application("poll_without_timeout", TICK_ADVANCES, "");
    poller.expect(2, "", 1, &["the reply never reaches api, and its connection stays open"]);
    poller.expect(2, "timeout", 0, &[]);
    poller.expect(2, "keep-alive", 0, &[]);
    Application("poll_without_timeout", TICK_ADVANCES, "'crash'").expect(2, "", 0, &[]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_poll_fails_many_times_in_a_row() {
    require!(linux_host);
    let poller = Application("poll_until_ten_errors", TICK_ADVANCES, "");
    poller.expect(5, "", 1, &["the request never reaches provider"]);
    poller.expect(5, "yes", 0, &[]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_read_fails_often_enough_to_drain_a_pool_that_leaks() {
    require!(linux_host);
    let pool = Application("pool", "[[ $(ask api 'GET /quote') == quoted ]]", "");
    pool.expect(4, "", 1, &["the request never reaches provider"]);
    pool.expect(4, "yes", 0, &[]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_worker_receives_sigterm_between_two_calls() {
    require!(linux_host);
    let suite = "ask provider 'POST /added'; sleep 5; [[ $(ask provider 'GET /open') == 0 ]]";
    let worker = Application("work", suite, "'kill', 'crash', 'reset_connections', 'latency'");
    worker.expect(2, "", 1, &["api receives SIGTERM together with the reply"]);
    worker.expect(2, "yes", 0, &[]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_newest_of_many_migrations_is_interrupted_first() {
    require!(linux_host);
    let migrations = Application("migrate", "ask api 'GET /'", "");
    migrations.expect(2, "", 1, &["table t20 already exists"]);
    migrations.expect(2, "yes", 0, &[]);
}
