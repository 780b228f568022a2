//! Some walks let the processes grow old before their first fault, and a sweep says which timers it did not wait for.

use super::system_files::system;
use super::test_commands::Suite;
use crate::test_directory::TestDirectory;
use std::fs;

/// The walks of the first round that may grow old.
const OLD_WALKS: &str = "sweep walk --seeds 15..23 --jobs 1 --max-failures 1 --all-rows";

/// The server in `old_age.c`, with these variables.
fn store(variables: &str) -> TestDirectory {
    let directory = system(&format!(
        r#"cluster_sizes = [1]
unsupported_faults = ["crash", "corrupt_disk", "fail_sync", "fill_disk"]
workloads = ["register"]
max_value_size = 0
start = "{variables} exec ./server"
operations.read.http = "GET /$KEY"
operations.write.http = "PUT /$KEY/$VALUE"
"#
    ));
    fs::write(directory.path("server.c"), include_str!("old_age.c")).unwrap();
    directory.shell("cc -w -static server.c -o server").expect(0, "");
    directory
}

#[test]
fn a_loss_behind_a_timer_is_found_even_if_the_program_only_checks_the_clock() {
    require!(linux_host);
    for variables in ["CLOCK=timer PERIOD=7200", "CLOCK=tick PERIOD=300"] {
        store(&format!("BUG=old_file {variables}")).run(OLD_WALKS).expect(1, "register.lost");
    }
}

#[test]
fn a_fault_meets_the_work_that_a_timer_sets_off() {
    require!(linux_host);
    store("BUG=in_place CLOCK=tick PERIOD=100").run(OLD_WALKS).expect(1, "register.lost");
    store("BUG=none CLOCK=tick PERIOD=100").run(OLD_WALKS).expect(0, "");
}

#[test]
fn a_sweep_says_how_long_it_waited_if_there_may_be_later_work() {
    require!(linux_host);
    let directory = store("BUG=old_file CLOCK=timer PERIOD=60");
    directory
        .run("sweep walk --seeds 2 --all-rows")
        .expect(0, "a program set a timer of 1m, but no run waited more than")
        .expect(0, "Sweep with at least 100 runs");
    directory.replace("seaworthy.toml", "old_file", "none");
    assert!(!directory.run(OLD_WALKS).expect(0, "").stdout.contains("no run waited"));
    directory.replace("seaworthy.toml", "timer PERIOD=60", "tick PERIOD=86400");
    directory.run(OLD_WALKS).expect(0, "work that is due after a long uptime: no run waited more than");
}

/// The store counts its connections, and loses its file after two minutes. The tester's main process ends by itself.
const APPLICATION: &str = r#"
name = "test"
cluster_sizes = [2]
bugs = ["expires"]
unsupported_faults = ["crash", "corrupt_disk", "fill_disk", "fail_sync"]

[[roles]]
name = "store"
count = 1
start = '''
[ -z "$BUGS" ] || { sleep 120; rm /data/count; } &
exec perl -MSocket -e '$SIG{PIPE} = "IGNORE"; socket S, PF_INET, SOCK_STREAM, 0; setsockopt S, SOL_SOCKET, SO_REUSEADDR, 1;
    bind S, sockaddr_in(7000, INADDR_ANY); listen S, 9; open F, ">>/data/count";
    while (1) { accept C, S or next; syswrite F, "x"; print C -s F, "\n"; close C }'
'''

[[roles]]
name = "tester"
tests = "tests"
start = "echo 0 >/data/last; echo ready >/proc/seaworthy; sleep 1000"
"#;

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn an_application_grows_old_but_not_until_one_of_its_programs_is_done() {
    require!(linux_host);
    let count =
        "read -t 1 now </dev/tcp/10.0.0.1/7000 || exit 0\n[ $now -gt $(</data/last) ]; echo $now >/data/last";
    let suite = Suite::new(APPLICATION, &[("serial_driver_count", count)]);
    suite.expect(&format!("{OLD_WALKS} --inject expires"), 1, &["serial_driver_count"]);
    suite.expect(OLD_WALKS, 0, &["a program set a timer of 16m 40s, but no run waited more than 14m"]);
}
