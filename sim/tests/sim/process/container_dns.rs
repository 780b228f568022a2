//! The host fault `container_dns`: the names of a service resolve only while it runs.

use super::machine::results;
use super::services::{services, timeline};
use super::system_files::{run, system};

/// A run must check something.
const END: &str = "echo always 1 asked >/proc/seaworthy; sleep 99";

fn without_dns(nodes: u64, actions: &[(u64, &str)]) -> String {
    format!(r#"{}, "without_host_faults": ["container_dns"]"#, timeline(nodes, actions))
}

/// The key of a role that prints what these names or addresses resolve to, in the middle of each of its first seconds.
fn looks_up(names: &str, seconds: u32) -> String {
    let answer = "$(getent hosts $name | sort | tr -s ' \\n' ' ' | grep . || echo none)";
    let line = format!("echo = $(for name in {names}; do echo {answer}; done)");
    format!("start = '''sleep 0.5; for i in $(seq {seconds}); do {line}; sleep 1; done; {END}'''")
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_name_resolves_while_its_node_runs_even_if_that_is_paused_or_cut_off() {
    require!(linux_host);
    let db = "aliases = ['pg']\nready = 'false'";
    let tests = looks_up("pg 10.0.0.1 n1", 8);
    let directory = services("", &[("db", db), ("tests", &tests)]);
    let actions = [
        (1, r#""kill": [1]"#),
        (2, r#""restart": [1]"#),
        (3, r#""isolate": 1"#),
        (3, r#""pause": 1"#),
        (4, r#""crash": [1]"#),
        (5, r#""restart": [1]"#),
        (6, r#""stop": 1"#),
        (7, r#""restart": [1]"#),
    ];
    let up = "10.0.0.1 pg 10.0.0.1 test-db-1.test_default 10.0.0.1 n1";
    let down = "none none 10.0.0.1 n1";
    let printed = results(run(&directory, &timeline(2, &actions), "--without liveness.health"));
    assert_eq!(printed, [up, down, up, up, down, up, down, up]);
    let without_fault = results(run(&directory, &without_dns(2, &actions), "--without liveness.health"));
    assert_eq!(without_fault, [["10.0.0.1 n1 db pg"; 3].join(" ").as_str(); 8]);
}

#[test]
fn a_shared_name_has_the_replicas_that_run_also_for_a_node_that_was_paused() {
    require!(linux_host);
    let roles = "[[roles]]\nname = 'web'\ncount = 2\n[[roles]]\nname = 'tests'\ncount = 1";
    let directory = system(&format!("start = 'exec sleep 99'\n{roles}\n{}", looks_up("web test-web-1", 3)));
    let actions = [(1, r#""pause": 3"#), (1, r#""kill": [1]"#), (2, r#""resume": 3"#), (3, r#""kill": [2]"#)];
    assert_eq!(
        results(run(&directory, &timeline(3, &actions), "")),
        ["10.0.0.1 web 10.0.0.2 web 10.0.0.1 test-web-1", "10.0.0.2 web none", "none none"]
    );
}

#[test]
fn a_name_is_unknown_before_the_first_start_and_after_the_end() {
    require!(linux_host);
    let job = "job = true\nstart = 'sleep 1'";
    let once = "restart = 'no'\nafter = { job = 'finished' }\nstart = 'sleep 1'";
    let directory = services("", &[("job", job), ("once", once), ("tests", &looks_up("job once", 3))]);
    assert_eq!(
        results(run(&directory, &timeline(3, &[]), "")),
        ["10.0.0.1 job none", "none 10.0.0.2 once", "none none"]
    );
}

#[test]
fn nodes_that_start_at_one_instant_find_each_other() {
    require!(linux_host);
    let needs =
        |name: &str| format!("start = 'getent hosts {name}; echo always 1 found >/proc/seaworthy; sleep 99'");
    let later = |name: &str| format!("after = {{ a = 'ready' }}\n{}", needs(name));
    let first = format!("ready = 'true'\n{}", needs("b"));
    let directory =
        services("", &[("a", &first), ("b", &needs("a")), ("c", &later("d")), ("d", &later("c"))]);
    let actions = [(3, r#""kill": ["all"]"#), (4, r#""restart": ["all"]"#), (5, r#""crash": ["all"]"#)];
    run(&directory, &timeline(4, &actions), "").expect(0, "");
}

#[test]
fn a_client_gets_the_same_answers() {
    require!(linux_host);
    let ask =
        "operations.ask = 'echo = $(getent hosts db || echo none) >&2; echo always 1 asked >/proc/seaworthy'";
    let directory = services(ask, &[("db", "clients = false"), ("api", "")]);
    let workload = r#""workload": {"clients": 1, "think_time": "1s"}"#;
    let fields = format!("{}, {workload}", timeline(2, &[(4, r#""kill": [1]"#)]));
    let mut printed = results(run(&directory, &fields, ""));
    printed.dedup();
    assert_eq!(printed[..2], ["10.0.0.1 db", "none"]);
}

#[test]
fn a_failed_lookup_excuses_an_exception_only_if_a_service_has_that_name() {
    require!(linux_host);
    for (name, code) in [("late", 0), ("misspelled", 1)] {
        let start =
            format!("getent hosts {name} || kill -ABRT $$; echo always 1 up >/proc/seaworthy; sleep 99");
        let app = format!("restart = 'always'\nstart = '{start}'");
        let roles = [
            ("job", "job = true\nstart = 'sleep 1'"),
            ("late", "after = { job = 'finished' }"),
            ("app", &app),
        ];
        run(&services("", &roles), &timeline(3, &[]), "").expect(code, "SIGABRT");
    }
}

#[test]
fn only_an_application_gets_the_fault_and_can_rule_it_out() {
    require!(linux_host);
    let proxy = "start = 'getent hosts api; sleep 99'";
    let roles =
        [("job", "job = true\nstart = 'sleep 1'"), ("api", "after = { job = 'finished' }"), ("proxy", proxy)];
    let application = services("", &roles);
    application.run("process check").expect(1, "proxy has ended: exit code 2");
    application.run("sweep --runs 1 --jobs 1").expect(1, "Without the fault `container_dns`");
    services("unsupported_faults = ['container_dns']", &roles).run("process check").expect(0, "");
    run(&application, &timeline(3, &[]), "").expect(1, "proxy has ended: exit code 2");
}
