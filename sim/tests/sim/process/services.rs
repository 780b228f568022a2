//! Roles as the services of an application, with shell commands as the programs.

use super::machine::results;
use super::system_files::{run, system, write_scenario};
use crate::test_directory::TestDirectory;
use std::collections::BTreeSet;

/// A system with one node for each pair of a name and further keys.
pub(super) fn services(keys: &str, roles: &[(&str, &str)]) -> TestDirectory {
    let roles = roles.iter().map(|(name, keys)| format!("[[roles]]\nname = '{name}'\ncount = 1\n{keys}\n"));
    system(&format!("start = 'exec sleep 1000'\n{keys}\n{}", String::from_iter(roles)))
}

/// The fields of a scenario of 9 s with these actions, each at its second.
pub(super) fn timeline(nodes: u64, actions: &[(u64, &str)]) -> String {
    let events = Vec::from_iter(
        actions.iter().map(|(at, action)| format!(r#"{{"at": "{at}s", "do": {{{action}}}}}"#)),
    );
    format!(r#""cluster": {{"nodes": {nodes}}}, "duration": "9s", "timeline": [{}]"#, events.join(","))
}

#[test]
fn fifteen_roles_fit_and_sixteen_do_not() {
    require!(linux_host);
    let names = Vec::from_iter((1..=16).map(|number| format!("s{number}")));
    let roles = Vec::from_iter(names.iter().map(|name| (name.as_str(), "start = 'echo = $ROLE'")));
    assert_eq!(results(run(&services("", &roles[..15]), &timeline(15, &[]), "")), names[..15]);
    services("", &roles).run("process check").expect(2, "the roles have 16 nodes");
}

#[test]
fn the_variables_of_a_role_are_over_those_of_the_file() {
    require!(linux_host);
    let start = "start = 'echo = $A $B'";
    let own = format!("{start}\nvariables = {{ A = 'own:$A', B = '$$ID-$ID' }}");
    let directory = services("variables = { A = 'file', B = '$$' }", &[("a", &own), ("b", start)]);
    assert_eq!(results(run(&directory, &timeline(2, &[]), "")), ["own:file $ID-1", "file $$"]);
}

#[test]
fn only_the_first_start_waits_and_a_finished_job_never_starts_again() {
    require!(linux_host);
    let directory = services(
        "",
        &[
            ("app", "after = { migrate = 'finished' }\nstart = 'echo = app; sleep 1000'"),
            ("migrate", "job = true\nafter = { db = 'ready' }\nstart = 'echo = begun; sleep 2; echo = done'"),
            ("db", "ready = 'test -e /run/up'\nstart = 'sleep 1; echo = db; : >/run/up; sleep 1000'"),
            ("logs", "after = { db = 'started' }\nstart = 'echo = logs; echo always 1 up >/proc/seaworthy'"),
        ],
    );
    let actions = [
        (2, r#""kill": [2]"#),
        (3, r#""restart": [1, 2]"#),
        (6, r#""crash": [1, 2, 3]"#),
        (7, r#""restart": [1, 2, 3]"#),
    ];
    assert_eq!(
        results(run(&directory, &timeline(4, &actions), "")),
        ["logs", "db", "begun", "begun", "done", "app", "app", "db"]
    );
}

#[test]
fn a_service_that_never_starts_or_a_job_that_fails_is_a_violation() {
    require!(linux_host);
    let stuck = services("", &[("db", "ready = 'sleep 1000'"), ("app", "after = { db = 'ready' }")]);
    stuck
        .run("process check")
        .expect(1, "FAILED   start")
        .expect(1, "app could not start, because db has not become ready");
    let failing = services("", &[("db", ""), ("migrate", "job = true\nstart = 'exit 3'")]);
    run(&failing, &timeline(2, &[]), "").expect(1, "migrate has ended: exit code 3");
}

#[test]
fn a_role_gets_no_fault_that_it_rules_out() {
    require!(linux_host);
    let start = "start = 'echo = $ROLE'";
    let directory = services("", &[("a", &format!("{start}\nunsupported_faults = ['kill']")), ("b", start)]);
    let actions = [
        (1, r#""kill": ["all"]"#),
        (2, r#""restart": ["all"]"#),
        (3, r#""kill": [1]"#),
        (4, r#""crash": [1]"#),
    ];
    let result =
        run(&directory, &timeline(2, &actions), "").expect(0, "their role lists it in `unsupported_faults`");
    assert_eq!(results(result), ["a", "b", "b", "a"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_role_without_faults_of_the_network_reaches_all_others() {
    require!(linux_host);
    // A connection that arrives is refused, with the exit code 1. Any other runs into the timeout.
    let probe = "start = 'sleep 2; timeout 1 bash -c \": </dev/tcp/db/1\" || echo = $ROLE $?'";
    let spared = format!("{probe}\nunsupported_faults = ['network']");
    let db = "address = '172.20.0.9'\nstart = 'true'";
    let directory = services("", &[("db", db), ("spared", &spared), ("other", probe)]);
    let faults = [
        r#""isolate": 1"#,
        r#""partition": {"groups": [[1]]}"#,
        r#""clog": 1"#,
        r#""loss": 1"#,
        r#""latency": {"constant": "2s"}"#,
    ];
    for fault in faults {
        assert_eq!(
            results(run(&directory, &timeline(3, &[(1, fault)]), "")),
            ["spared 1", "other 124"],
            "{fault}"
        );
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn only_a_supervised_role_may_panic_and_only_during_a_fault() {
    require!(linux_host);
    let dies_of = |signal| {
        let again = "echo always true again >/proc/seaworthy; sleep 1000";
        format!(
            "start = '[ -e /data/ran ] || {{ : >/data/ran; sleep 3; echo fatal: timeout; kill -{signal} $$; }}; {again}'"
        )
    };
    let supervised = "supervised = true";
    let pause = &[(2, r#""pause": 1"#)][..];
    for (of_file, of_role, signal, actions, code) in [
        ("", supervised, "ABRT", pause, 0),
        ("", supervised, "ABRT", &[], 1),
        ("", supervised, "SEGV", pause, 1),
        (supervised, "", "ABRT", pause, 1),
        ("", supervised, "TERM", &[], 0),
        (supervised, "supervised = false", "TERM", pause, 1),
    ] {
        let directory = services(of_file, &[("db", ""), ("app", &format!("{of_role}\n{}", dies_of(signal)))]);
        run(&directory, &timeline(2, actions), "--without suspect.logged_exception")
            .expect(code, if code == 0 { "under its supervisor" } else { "no_panic" });
        if (signal, code) == ("ABRT", 0) {
            directory.run("run x.json").expect(3, "no fault was seen to make one of its calls fail");
        }
    }
}

#[test]
fn names_resolve_through_the_c_library_and_through_dns() {
    require!(linux_host);
    let directory = system(
        r#"start = "true"
        [[roles]]
        name = "db"
        count = 1
        hostname = "db1"
        aliases = ["pg.local"]
        address = "10.20.20.2"
        start = """echo = $(uname -n) $IPS; echo = $(getent hosts pg.local)
        for question in 'DB 1' 'test-web-1 1' 'web-2.test_default 1' 'db 28' 'other 1' '2.20.20.10.in-addr.arpa 12'; do echo = $(./resolver $question); done"""
        [[roles]]
        name = "web"
        count = 2"#,
    );
    std::fs::write(directory.path("resolver.c"), include_str!("resolver.c")).unwrap();
    directory.shell("cc resolver.c -o resolver -lresolv").expect(0, "");
    let fields = format!(r#"{}, "without_host_faults": ["container_dns"]"#, timeline(3, &[]));
    let printed = results(run(&directory, &fields, ""));
    assert_eq!(printed[..2], ["db1 10.20.20.2 10.0.0.2 10.0.0.3", "10.20.20.2 db1 n1 db pg.local"]);
    assert_eq!(printed[2..], ["10.20.20.2", "10.0.0.2", "10.0.0.3", "none", "unknown", "db1"]);
}

#[test]
fn each_lookup_of_a_service_shuffles_its_replicas() {
    require!(linux_host);
    let directory = system(
        r#"start = "true"
        [[roles]]
        name = "web"
        count = 2
        [[roles]]
        name = "tests"
        count = 1
        start = "for i in $(seq 20); do echo = $(getent ahostsv4 web | grep STREAM | cut -d' ' -f1); done""#,
    );
    let orders = BTreeSet::from_iter(results(run(&directory, &timeline(3, &[]), "")));
    assert_eq!(Vec::from_iter(orders), ["10.0.0.1 10.0.0.2", "10.0.0.2 10.0.0.1"]);
}

#[test]
fn a_role_can_take_the_usual_address_of_another_node_or_of_a_client() {
    require!(linux_host);
    let ask = r#"operations.ask = 'bash -c ": </dev/tcp/$IP/1" 2>&1 | grep -q refused; echo always 1 asked >/proc/seaworthy'"#;
    let roles = [
        ("a", "address = '10.0.0.3'"),
        ("b", "address = '10.0.1.1'"),
        ("c", "start = 'echo = $IPS $(getent hosts c1); sleep 99'"),
    ];
    let fields = format!(r#"{}, "workload": {{"clients": 1, "think_time": "1s"}}"#, timeline(3, &[]));
    let result = run(&services(ask, &roles), &fields, "").expect(0, "n2 client packet: Reset to c1");
    assert_eq!(results(result), ["10.0.0.3 10.0.1.1 10.1.0.3 10.1.1.1 c1"]);
}

#[test]
fn a_power_loss_keeps_all_files_of_a_role_that_rules_out_lost_writes() {
    require!(linux_host);
    let start = "start = 'if [ -e /data/ran ]; then cmp /bin/sh /data/cache; else : >/data/ran; sync; cp /bin/sh /data/cache; fi'";
    let sweep = |keys: &str| {
        let directory = services("", &[("app", &format!("{start}\n{keys}"))]);
        write_scenario(&directory, &timeline(1, &[(1, r#""crash": [1]"#), (2, r#""restart": [1]"#)]));
        directory.run("sweep x.json --seeds 8 --jobs 1 --max-failures 1")
    };
    sweep("").expect(1, "`lost_writes`");
    sweep("unsupported_faults = ['lost_writes']").expect(0, "");
}

#[test]
fn the_notes_and_the_warnings_of_a_sweep_use_the_names_of_services() {
    require!(linux_host);
    let db = "start = '[ ! -e /data/ran ] || echo ERROR recovers; : >/data/ran; exec sleep 1000'";
    let directory = services("", &[("api", "ready = 'false'"), ("db", db)]);
    write_scenario(&directory, &timeline(2, &[(1, r#""kill": [2]"#), (2, r#""restart": 2"#)]));
    directory
        .run("sweep x.json --seeds 1 --jobs 1 --without liveness.health --all-rows")
        .expect(4, "--node 2  # db at 2")
        .expect(4, "`ready` command never succeeded on api");
}

#[test]
fn a_report_and_its_tools_use_the_names_of_services() {
    require!(linux_host);
    let directory = services(
        "",
        &[("db", ""), ("api", "start = 'echo bye; sleep 1; echo always false sound >/proc/seaworthy'")],
    );
    write_scenario(&directory, &timeline(2, &[]));
    directory
        .run("run x.json")
        .expect(1, "api finds the assertion false")
        .expect(1, "db is n1, api is n2.")
        .expect(1, "  api prints: bye");
    directory.shell("seaworthy replay --at 0.5s --on db --exec 'echo on $ROLE'").expect(0, "on db");
    directory.run("replay --on web --shell").expect(2, "or one of db, api");
    directory.run("replay --at 0.5s --on db --process absent --gdb").expect(2, "db has no process");
}

#[test]
fn the_check_of_a_file_uses_the_names_of_services() {
    require!(linux_host);
    let keys =
        "workloads = ['register']\n[operations]\nread.redis = 'GET $KEY'\nwrite.redis = 'SET $KEY $VALUE'";
    services(keys, &[("db", "start = 'echo idle; exec sleep 1000'")])
        .run("process check")
        .expect(1, "of db, where nothing listens. db listens on no port");
}

#[test]
fn without_operations_no_role_needs_clients() {
    require!(linux_host);
    let idle = "clients = false\nstart = 'echo = $ROLE'";
    assert_eq!(results(run(&services("", &[("a", idle), ("b", idle)]), &timeline(2, &[]), "")), ["a", "b"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn an_operation_may_have_any_name() {
    require!(linux_host);
    let operation = "operations.submit = 'echo always $((ID == 2)) no job is asked >/proc/seaworthy'";
    let directory =
        services(operation, &[("init", "job = true\nstart = 'sleep 5'"), ("api", "after.init = 'finished'")]);
    directory.run("sweep --runs 2 --jobs 1").expect(0, "");
    let failing = services(operation, &[("api", "")]);
    failing.run("sweep --runs 1").expect(1, "no job is asked");
    run(&services("operations.add = 'true'", &[("api", "")]), &timeline(1, &[]), "")
        .expect(4, "nothing checks the answers to `add`");
}

#[test]
fn a_service_that_cannot_work_is_refused() {
    require!(linux_host);
    for (keys, mistake) in [
        ("after.bd = 'started'", "write `db`"),
        ("after.db = 'ready'", "no way to tell when"),
        ("after.db = 'finished'", "never finishes"),
        ("after.last = 'started'", "waits for itself"),
        ("address = '10.0.9.9'", "the role \"db\" already has the address"),
        ("mounts = [{target = '/a', tmpfs = true, per_node = true}]", "only to a `volume`"),
        ("address = '127.0.0.2'", "no host can have"),
        ("address = '10.1'", "needs an IPv4 address"),
        ("restart = 'on-failure:x'", "takes no, always, unless-stopped"),
        ("restart = 'no'\nsupervised = true", "both `restart` and `supervised`"),
        ("aliases = ['a b']", "is not a valid host name"),
        ("unsupported_faults = ['kil']", "unknown fault"),
        ("unsupported_faults = ['time_wait']", "cannot be ruled out for a single role"),
    ] {
        services("", &[("db", "address = '10.0.9.9'"), ("app", keys), ("last", "after.app = 'started'")])
            .run("process check")
            .expect(2, mistake);
    }
    services("cluster_sizes = [3]", &[("db", "")]).run("process check").expect(2, "add up to 1");
}
