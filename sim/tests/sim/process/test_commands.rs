//! The user's own tests: the rules of the kinds, the verdicts, and the search with them.

use crate::test_directory::TestDirectory;
use seaworthy_test_support::test_size::plain_or_gate;
use std::fs;
use std::os::unix::fs::PermissionsExt;

/// The store says at each connection how often it was asked. With the bug, a restart forgets that.
pub(super) const STORE: &str = r#"
name = "test"
cluster_sizes = [2]
bugs = ["forgets"]
unsupported_faults = ["crash", "corrupt_disk", "fill_disk", "fail_sync"]

[[roles]]
name = "store"
count = 1
start = '''
[ -z "$BUGS" ] || rm -f /data/count
exec perl -MSocket -e '$SIG{PIPE} = "IGNORE"; socket S, PF_INET, SOCK_STREAM, 0; setsockopt S, SOL_SOCKET, SO_REUSEADDR, 1;
    bind S, sockaddr_in(7000, INADDR_ANY); listen S, 9; open F, ">>/data/count";
    while (1) { accept C, S or next; syswrite F, "x"; print C -s F, "\n"; close C }'
'''

[[roles]]
name = "tester"
tests = "tests"
start = "sleep 9; touch /data/setup; echo ready >/proc/seaworthy"
"#;

const COUNT: &str = r#"last=$(</data/last)
read -t 1 now </dev/tcp/10.0.0.1/7000 || exit 0
echo $now >/data/last; echo "$now after $last"; [ $now -gt $last ]"#;

const COUNTING: [(&str, &str); 3] = [
    ("first_prepare", "[ -e /data/setup ]; sleep 1; echo 0 >/data/last"),
    ("serial_driver_count", COUNT),
    ("eventually_answers", "until read -t 1 now </dev/tcp/10.0.0.1/7000; do sleep 1; done"),
];

pub(super) struct Suite(pub(super) TestDirectory);

impl Suite {
    pub(super) fn new(file: &str, commands: &[(&str, &str)]) -> Self {
        let directory = TestDirectory::new();
        fs::write(directory.path("seaworthy.toml"), file).unwrap();
        for (name, script) in commands {
            let path = directory.path(&format!("tests/{name}"));
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, format!("#!/bin/bash -e\n{script}\n")).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
        }
        Self(directory)
    }

    /// For a sweep, looks for the parts in its full report.
    #[track_caller]
    pub(super) fn expect(&self, command: &str, code: i32, parts: &[&str]) {
        let is_short = command.starts_with("sweep ") && !command.contains("--all-rows");
        let options = if is_short && !parts.is_empty() { " --all-rows" } else { "" };
        let result = self.0.run(&format!("{command}{options}")).expect(code, "");
        let text = Vec::from_iter((result.stdout + &result.stderr).split_whitespace()).join(" ");
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
    }

    /// Writes `x.json`. Each event has its second, and an action or the name of a command.
    pub(super) fn scenario(&self, events: &[(u32, &str)]) -> &Self {
        let events = events.iter().map(|(at, what)| match what.starts_with('{') {
            true => format!(r#"{{"at": "{at}s", "do": {what}}}"#),
            false => format!(r#"{{"at": "{at}s", "do": {{"test": {{"command": "{what}"}}}}}}"#),
        });
        let scenario = format!(
            r#"{{"name": "x", "claim": "It works.", "cluster": {{"nodes": 2}}, "duration": "30s", "liveness": {{"within": "20s"}},
                "setup": {{"ready_line": true}}, "timeline": [{}]}}"#,
            Vec::from_iter(events).join(", ")
        );
        fs::write(self.0.path("x.json"), scenario).unwrap();
        self
    }

    /// What happens to these commands if all are started at once. The last word of a name is the time that it takes.
    fn course(names: &[&str], started: &[usize]) -> String {
        let suite = Self::new(STORE, &Vec::from_iter(names.iter().map(|name| (*name, "sleep ${0##*_}"))));
        suite.scenario(&Vec::from_iter(started.iter().map(|number| (0, names[*number]))));
        let trace = suite.0.run("replay x.json --seed 1 --trace").stdout;
        let events = trace.lines().filter_map(|line| Some(line.split_once("test: #")?.1.split_once(' ')?.1));
        let short = Vec::from_iter(events).join(" ").replace("_driver", "");
        short.replace(" begins", "(").replace(" exits with 0", ")").replace(" is killed", "!")
    }
}

#[test]
fn no_scenario_breaks_the_rules_of_the_kinds() {
    require!(linux_host);
    let names = [
        "first_1",
        "first_2",
        "parallel_driver_1",
        "serial_driver_1",
        "singleton_driver_1",
        "anytime_9",
        "eventually_1",
        "finally_1",
        "parallel_driver_999",
    ];
    for (started, course) in [
        (
            &[7, 5, 2, 2, 3, 4, 3, 1, 0][..],
            "first_2( first_2) parallel_1( anytime_9( parallel_1( parallel_1) parallel_1) serial_1( serial_1) serial_1( serial_1) \
             anytime_9) finally_1( finally_1)",
        ),
        (&[4, 4, 2], "first_1( first_1) singleton_1( singleton_1)"),
        (&[8, 3, 6, 7], "first_1( first_1) parallel_999( parallel_999! eventually_1( eventually_1)"),
        (&[8, 7], "first_1( first_1) parallel_999( parallel_999!"),
        (&[5, 6], "first_1( first_1)"),
    ] {
        assert_eq!(Suite::course(&names, started), course);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_sweep_finds_a_bug_and_its_shrunk_run_passes_without_it() {
    require!(linux_host);
    let suite = Suite::new(STORE, &COUNTING);
    suite.expect(
        "sweep windows --seeds 5 --jobs 1",
        0,
        &["test commands that exited with 0:", "first_prepare 5 of 5"],
    );
    suite.expect("sweep servers --seeds 1 --jobs 1", 0, &[]);
    let parts = ["serial_driver_count", "the test command exits with 1", "1 after", "make it a `suite`"];
    suite.expect("sweep windows/service-outage --seeds 3 --jobs 1 --inject forgets", 1, &parts);
    suite.expect("keep -o kept.json --jobs 1", 0, &[]);
    let kept = fs::read_to_string(suite.0.path("kept.json")).unwrap();
    assert!(kept.contains("first_prepare") && kept.matches("\"test\"").count() <= 5, "{kept}");
    suite.expect("sweep kept.json --seeds 2 --inject forgets", 1, &parts);
    fs::write(suite.0.path("seaworthy.toml"), STORE.replace("rm -f", ":")).unwrap();
    suite.expect("sweep kept.json --seeds 2", 0, &[]);
}

#[test]
fn faults_spare_the_setup_the_first_command_and_the_host_of_the_tests() {
    require!(linux_host);
    let once = "read now </dev/tcp/10.0.0.1/7000";
    let suite = Suite::new(STORE, &[("first_a", "sleep 2"), ("serial_driver_a", once)]);
    let kill = r#"{"kill": ["all"]}"#;
    let driver = "serial_driver_a";
    suite.scenario(&[(0, driver), (5, kill), (10, kill), (20, driver)]);
    suite.expect("sweep x.json --seeds 1", 4, &["no test command was exposed to a fault"]);
    suite.scenario(&[(0, driver), (15, kill), (20, driver)]).expect(
        "sweep x.json --seeds 1",
        1,
        &["Connection refused"],
    );
}

#[test]
fn a_command_can_stop_the_faults_for_a_while() {
    require!(linux_host);
    let ask = "read -t 1 now </dev/tcp/10.0.0.1/7000";
    let script =
        format!("$ANTITHESIS_STOP_FAULTS 5; $ANTITHESIS_STOP_FAULTS 0.5; sleep 4; {ask}; sleep 4; ! {ask}");
    let kill = r#"{"kill": [1]}"#;
    Suite::new(STORE, &[("serial_driver_a", &script)])
        .scenario(&[(10, kill), (10, r#"{"isolate": 1}"#), (11, "serial_driver_a"), (13, kill), (17, kill)])
        .expect("sweep x.json --seeds 1 --without liveness.drivers", 0, &[]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn commands_that_never_end_are_no_success() {
    require!(linux_host);
    let suite = Suite::new(STORE, &[("parallel_driver_a", "sleep 9999")]);
    suite.expect(
        "sweep windows --seeds 2",
        4,
        &["no test command finished", "`parallel_driver_a` never exited with 0"],
    );
    let suite =
        Suite::new(STORE, &[("anytime_a", "true"), ("eventually_a", "echo job 7 is open; sleep 9999")]);
    let parts = ["`eventually_a` did not finish within 600s on tester: job 7 is open"];
    suite.expect("sweep windows --seeds 1", 1, &["liveness.checks", parts[0], "Replay:"]);
    suite.expect("replay", 1, &parts);
    suite.expect("sweep windows --seeds 1 --without liveness.checks", 3, &parts);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_last_command_that_never_begins_leaves_the_sweep_unchecked() {
    require!(linux_host);
    let commands = [("parallel_driver_a", "true"), ("anytime_a", "sleep 9999"), ("finally_a", "exit 1")];
    let suite = Suite::new(STORE, &commands);
    suite.scenario(&[(10, "parallel_driver_a"), (10, "anytime_a"), (29, "finally_a")]);
    suite.expect(
        "sweep x.json --seeds 1",
        4,
        &["`finally_` command never started", "`finally_a` never started"],
    );
    suite.expect("sweep x.json --seeds 1 --without finally_a", 0, &[]);
    suite.expect("sweep windows --seeds 6 --max-failures 1 --jobs 1", 1, &["finally_a"]);
}

#[test]
fn a_driver_must_end_again_after_the_faults() {
    require!(linux_host);
    // After a restart, the store accepts connections and says nothing.
    let hangs =
        STORE.replace("while (1)", r#"sleep 9999 if -s F and $ENV{BUGS}; while (1)"#).replace("rm -f", ":");
    let ask = "echo asking; read now </dev/tcp/10.0.0.1/7000 || true";
    let suite = Suite::new(&hangs, &[("parallel_driver_a", ask)]);
    suite.scenario(&[(10, "parallel_driver_a"), (12, r#"{"kill": [1]}"#)]);
    suite.expect("sweep x.json --seeds 1", 0, &["parallel_driver_a 2 of 2"]);
    let parts = ["liveness.drivers", "although it began after the last fault: asking"];
    suite.expect("sweep x.json --seeds 1 --inject forgets", 1, &parts);
    suite.expect(
        "sweep x.json --seeds 1 --inject forgets --without liveness.drivers",
        4,
        &["was exposed to a fault"],
    );
}

#[test]
fn a_driver_may_hang_on_a_lost_answer_or_wait_for_another() {
    require!(linux_host);
    let takes_three = "for n in 1 2 3; do until rm /data/job 2>/dev/null; do sleep 1; done; done";
    let commands = [
        ("parallel_driver_put", "touch /data/job"),
        ("parallel_driver_take", takes_three),
        (
            "parallel_driver_stuck",
            "[ ! -e /data/once ] || mkdir /data/twice || exit 0; [ -e /data/once ] && sleep 9999; touch /data/once",
        ),
    ];
    let [put, take, stuck] = commands.map(|(name, _)| name);
    let events =
        [(10, take), (10, put), (10, stuck), (13, put), (16, put), (20, stuck), (21, r#"{"pause": 1}"#)];
    Suite::new(STORE, &commands).scenario(&events).expect(
        "sweep x.json --seeds 1",
        0,
        &["parallel_driver_take 2 of 2"],
    );
}

#[test]
fn a_driver_may_wait_for_one_that_has_not_run() {
    require!(linux_host);
    let put = ("parallel_driver_put", "until mkdir /data/job 2>/dev/null; do sleep 1; done");
    let commands = [put, ("parallel_driver_take", "rmdir /data/job"), ("serial_driver_rest", "true")];
    Suite::new(STORE, &commands).scenario(&[(10, "serial_driver_rest"), (11, put.0)]).expect(
        "sweep x.json --seeds 1",
        0,
        &["parallel_driver_put 2 of 2", "serial_driver_rest 2 of 2"],
    );
}

#[test]
fn a_sweep_says_that_a_process_of_a_command_has_crashed() {
    require!(linux_host);
    let crash = "perl -e 'unpack \"p\", pack \"Q\", 8' || exit $CODE";
    for (code, verdict) in [("0", "suspect.crash_in_test"), ("7", "exits with 7")] {
        let suite = Suite::new(STORE, &[("serial_driver_a", &crash.replace("$CODE", code))]);
        suite.scenario(&[(10, "serial_driver_a")]).expect(
            "sweep x.json --seeds 1 --fail-on-suspects",
            1,
            &["perl was killed by SIGSEGV", verdict],
        );
    }
}

#[test]
fn a_file_that_is_meant_as_a_command_must_be_able_to_run() {
    require!(linux_host);
    let with_files = |files: &[(&str, u32)]| {
        let commands =
            Vec::from_iter(files.iter().map(|(name, _)| (*name, "false")).chain([("a/anytime_x", "true")]));
        let suite = Suite::new(STORE, &commands);
        for (name, mode) in files {
            fs::set_permissions(suite.0.path(&format!("tests/{name}")), fs::Permissions::from_mode(*mode))
                .unwrap();
        }
        suite
    };
    for (name, mode, fix) in [
        ("a/eventually_y", 0o644, "chmod +x"),
        ("a/finally_y.py", 0o644, "chmod +x"),
        ("a/paralel_driver_y", 0o755, "Rename it"),
        ("b/Eventually-y.sh", 0o755, "Rename it"),
        ("check_total", 0o755, "Rename it"),
        ("a/checks/eventually_y", 0o755, "Move it"),
    ] {
        with_files(&[(name, mode)]).expect("sweep windows --seeds 1", 2, &[&format!("tests/{name}"), fix]);
    }
    let programs = [
        "a/helper_y",
        "a/README",
        "a/notes.md",
        "a/anytime_x~",
        "a/anytime_x.orig",
        "a/__pycache__/first_y",
        "bin/tool",
    ];
    let others = ["a/first_names.txt", "a/anytime_x.py", "a/client.py", "a/.anytime_x.swp", "a/data/first_y"];
    let files = Vec::from_iter(
        programs.map(|name| (name, 0o755)).into_iter().chain(others.map(|name| (name, 0o644))),
    );
    with_files(&files).expect("process check", 0, &["ok a/anytime_x"]);
}

#[test]
fn the_default_folder_runs_beside_a_suite() {
    require!(linux_host);
    let keys =
        "count = 1\nsuite = 'true'\nmounts = [{ target = '/opt/antithesis/test/v1/t', source = 'tests' }]";
    let suite = Suite::new(&STORE.replace("tests = \"tests\"", keys), &[("eventually_a", "false")]);
    suite.expect("process check", 1, &["FAILED t/eventually_a"]);
}

#[test]
fn a_killed_command_excuses_a_later_failure_only_if_it_may_have_left_work() {
    require!(linux_host);
    for (endless, code, text) in
        [("anytime_watch", 1, "exits with 1"), ("parallel_driver_work", 0, "which was ignored")]
    {
        let suite =
            Suite::new(STORE, &[("parallel_driver_once", "mkdir /data/once"), (endless, "sleep 9999")]);
        suite.scenario(&[(10, "parallel_driver_once"), (11, endless), (12, r#"{"kill": [1]}"#)]);
        suite.expect("sweep x.json --seeds 1", code, &[text]);
    }
}

#[test]
fn a_main_process_can_stop_the_faults() {
    require!(linux_host);
    let file = STORE.replace("touch /data/setup;", "$ANTITHESIS_STOP_FAULTS 10;");
    let kill = r#"{"kill": [1]}"#;
    Suite::new(&file, &[("serial_driver_a", "read -t 1 now </dev/tcp/10.0.0.1/7000")])
        .scenario(&[(12, kill), (13, "serial_driver_a"), (25, kill)])
        .expect("sweep x.json --seeds 1", 0, &[]);
}

#[test]
fn the_first_check_tries_each_command_of_each_template() {
    require!(linux_host);
    let commands = [
        ("a/first_x", "touch /data/a"),
        ("a/singleton_driver_x", "[ -e /data/a ]"),
        ("a/finally_x", "echo early; echo it is wrong >&2; exit 3"),
        ("a/helper_x", "false"),
        ("b/anytime_x", "[ ! -e /data/a ]"),
        ("c/eventually_x", "true"),
    ];
    let parts = [
        "FAILED a/finally_x:",
        "early | it is wrong",
        "ok a/first_x ok a/singleton_driver_x ok b/anytime_x",
        "FAILED c/eventually_x: it never runs",
    ];
    Suite::new(STORE, &commands).expect("process check", 1, &parts);
    Suite::new(STORE, &[]).expect("process check", 1, &["tests, which is no folder"]);
}

/// A tester whose main process runs `before`, and then asks the store for a minute.
fn with_main_process(before: &str) -> String {
    let (store, _) = STORE.split_once("tests = ").unwrap();
    let store = store.replace("[\"crash\"", "[\"pause\", \"isolate\", \"crash\"");
    format!(
        "{store}start = '''{before} echo 0 >/data/last
        for round in $(seq 20); do tests/helper_count && ok=1 || ok=0; echo always $ok it grows >/proc/seaworthy; sleep 3; done'''\n"
    )
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn faults_wait_for_a_main_process_that_begins_late() {
    require!(linux_host);
    let starts =
        ["sleep 70; echo ready >/proc/seaworthy;", "echo ready >/proc/seaworthy; sleep 70;", "sleep 70;"];
    for before in starts.into_iter().take(plain_or_gate(1, 3)) {
        let suite = Suite::new(&with_main_process(before), &[("helper_count", COUNT)]);
        suite.expect("sweep windows --seeds 2 --jobs 1 --max-failures 1 --inject forgets", 1, &["it grows"]);
    }
    Suite::new(
        &with_main_process("perl -e 'socket S, 2, 1, 0; listen S, 1'; sleep 70;"),
        &[("helper_count", COUNT)],
    )
    .expect("sweep servers --seeds 2 --inject forgets", 0, &["no assertion was checked during a fault"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_first_command_may_release_a_main_process_that_drives() {
    require!(linux_host);
    let file = with_main_process("echo ready >/proc/seaworthy; until [ -e /data/go ]; do sleep 1; done;");
    let suite = |first| {
        Suite::new(&format!("{file}tests = 'tests'"), &[("helper_count", COUNT), ("first_go", first)])
    };
    let releasing = suite("sleep 5; touch /data/go");
    releasing.expect("process check", 0, &["ok first_go"]);
    releasing.expect("sweep windows --seeds 2 --jobs 1", 0, &["first_go 2 of 2"]);
    releasing.expect("sweep windows --seeds 2 --jobs 1 --max-failures 1 --inject forgets", 1, &["it grows"]);
    suite("true").scenario(&[(0, "first_go"), (5, r#"{"kill": [1]}"#)]).expect(
        "sweep x.json --seeds 1",
        4,
        &[],
    );
}
