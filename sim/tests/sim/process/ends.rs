//! Each excuse for the end of a process has a correct server that needs it, and a broken one that it does not hide.

use crate::program::CommandResult;
use crate::test_directory::{TestDirectory, json};
use seaworthy_test_support::skip;
use serde_json::json;
use std::fs;

const FULL_DISK: &str = r#"{"at": "1s", "do": {"fill_disk": 1}}, {"at": "3s", "do": {"free_disk": 1}}"#;
const FAILED_SYNC: &str = r#"{"at": "1s", "do": {"fail_sync": 1}}"#;
const DAMAGE: &str = r#"{"at": "1s", "do": {"corrupt_disk": 1}}"#;
const STOP: &str = r#"{"at": "1s", "do": {"stop": 1}}"#;

const MEET_FULL_DISK: &str = "sleep 2; echo x >/data/file || true";

/// What runtimes print before they exit with 2, 101 and 1.
const NIL_POINTER: &str =
    r"printf 'panic: runtime error: nil pointer dereference\n\ngoroutine 1:\nmain.f()\n\t/a/db.go:4\n' >&2";
const PANIC: &str = r"printf 'thread \047main\047 panicked at src/log.rs:3:5:\nno sync\n' >&2";
const EXCEPTION: &str = r"printf 'Traceback (most recent call last):\n  File \042a.py\042, line 1, in <module>\nOSError: no\n' >&2";

/// Runs a server that meets a fault, and then ends by this command.
type RunWithEnd<'a> = &'a dyn Fn(&str) -> CommandResult;

/// A folder with the program `ends`.
struct Server(TestDirectory);

impl Server {
    /// `None` without a compiler.
    fn new() -> Option<Self> {
        let directory = TestDirectory::new();
        if directory.shell("command -v cc").code != 0 {
            skip::needs("cc");
            return None;
        }
        fs::write(directory.path("ends.c"), include_str!("ends.c")).unwrap();
        directory.shell("cc -g -pthread ends.c -o ends").expect(0, "");
        Some(Self(directory))
    }

    /// Only the first start runs `script`. Later ones pass.
    fn run(&self, script: &str, timeline: &str, options: &str) -> CommandResult {
        self.run_file(&format!("start = {}", once(script)), timeline, options)
    }

    fn run_supervised(&self, script: &str, options: &str) -> CommandResult {
        self.run_file(&format!("supervised = true\nstart = {}", once(script)), "", options)
    }

    fn run_file(&self, keys: &str, timeline: &str, options: &str) -> CommandResult {
        fs::write(self.0.path("seaworthy.toml"), format!("name = 'test'\n{keys}")).unwrap();
        run(&self.0, timeline, options)
    }
}

fn once(script: &str) -> serde_json::Value {
    json!(format!("mkdir /data/started 2>/dev/null || exit 0\n{script}"))
}

fn run(directory: &TestDirectory, timeline: &str, options: &str) -> CommandResult {
    write_scenario(directory, timeline);
    directory.run(format!("run x.json {options}").trim_end())
}

fn write_scenario(directory: &TestDirectory, timeline: &str) {
    let scenario = format!(
        r#"{{"name": "x", "claim": "It works.", "duration": "30s", "cluster": {{"nodes": 1}}, "timeline": [{timeline}]}}"#
    );
    fs::write(directory.path("x.json"), scenario).unwrap();
}

#[test]
fn a_fault_excuses_an_exit_and_a_panic_but_no_crash() {
    require!(linux_host);
    let Some(server) = Server::new() else { return };
    let on_damage = |end: &str| {
        let script = format!("[ -e /data/file ] || {{ seq 999 >/data/file; sync; exit 0; }}; {end}");
        server.run_file(&format!("start = {}", json!(script)), DAMAGE, "")
    };
    let faults: [(&str, RunWithEnd<'_>); 4] = [
        ("after a full disk", &|end| server.run(&format!("{MEET_FULL_DISK}; {end}"), FULL_DISK, "")),
        ("after a failed sync", &|end| server.run(&format!("sleep 2; sync /data || {end}"), FAILED_SYNC, "")),
        ("after SIGTERM", &|end| {
            let timeline = format!(r#"{STOP}, {{"at": "2s", "do": {{"restart": [1]}}}}"#);
            server.run(&format!("trap '{end}' TERM; sleep 9 & wait"), &timeline, "")
        }),
        ("on a damaged disk", &on_damage),
    ];
    for (words, run) in faults {
        // An abort is no clean stop.
        let code = if words == "after SIGTERM" { 3 } else { 0 };
        run("./ends abort").expect(code, &format!("1 {words}: "));
        run("./ends fault")
            .expect(1, &format!("n1 has crashed {words}: "))
            .expect(1, "[no_panic.crash_after_fault]");
    }
    let result = server.run(&format!("{MEET_FULL_DISK}; {PANIC}; exit 101"), FULL_DISK, "--format json");
    let ends = &json(&result.expect(0, "").stdout)["excused_ends"];
    assert_eq!(*ends, json!({"full_disk": {"no sync (src/log.rs:3)": 1}}));
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn no_handler_or_parent_hides_a_crash() {
    require!(linux_host);
    let Some(server) = Server::new() else { return };
    let after_fault =
        |end: &str, options| server.run(&format!("{MEET_FULL_DISK}; {end}"), FULL_DISK, options);
    for (end, text) in [
        ("exec ./ends reraise", "killed by SIGSEGV"),
        ("exec ./ends exit-in-handler", "exited with code 1 in the handler of SIGSEGV"),
        ("exec ./ends abort-in-handler", "killed by SIGABRT in the handler of SIGSEGV"),
        ("./ends fault || exit 1", "at fault (ends.c:"),
        (&format!("({NIL_POINTER}; exit 2) 2>/dev/null || exit 1"), "nil pointer dereference (db.go:4)"),
    ] {
        after_fault(end, "").expect(1, "n1 has crashed after a full disk").expect(1, text);
    }
    after_fault("./ends fault", "--without no_panic.crash_after_fault").expect(0, "killed by SIGSEGV");
    after_fault("exec ./ends recover", "").expect(0, "1 after a full disk: exit code #");
    after_fault(&format!("{NIL_POINTER}; echo recovered; exit 1"), "").expect(0, "exit code #: recovered");
    after_fault(&format!("{NIL_POINTER}; sleep 2; exit 1"), "").expect(0, "");
}

#[test]
fn a_fault_of_the_disk_excuses_only_an_end_that_follows_from_it() {
    require!(linux_host);
    let Some(server) = Server::new() else { return };
    let late = format!("{MEET_FULL_DISK}; sleep 20; exit 1");
    server.run(&late, FULL_DISK, "").expect(1, "more than 10s after the fault of its disk");
    server.run(&late, FULL_DISK, "--without no_panic.unrelated_exit").expect(0, "");
    server.run(&late, r#"{"at": "1s", "do": {"fill_disk": 1}}"#, "").expect(0, "");
    let paused = format!(
        r#"{FULL_DISK}, {{"at": "4s", "do": {{"pause": 1}}}}, {{"at": "20s", "do": {{"resume": 1}}}}"#
    );
    server.run(&late, &paused, "").expect(0, "");
    let after_sync = |seconds| format!("sleep 2; sync /data || sleep {seconds}; exit 1");
    server.run(&after_sync(9), FAILED_SYNC, "").expect(0, "");
    server.run(&after_sync(11), FAILED_SYNC, "").expect(1, "[no_panic.unrelated_exit]");
    server.run("sleep 2; exit 1", FULL_DISK, "").expect(1, "although no call had met its full disk");
    server.run("sleep 2; stat -f /data; exit 1", FULL_DISK, "").expect(0, "");
    let mistake = format!("{MEET_FULL_DISK}; echo nonsense >/proc/seaworthy");
    server.run(&mistake, FULL_DISK, "").expect(1, "which is not valid");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_supervisor_excuses_an_exit_but_no_panic_and_no_loop() {
    require!(linux_host);
    let Some(server) = Server::new() else { return };
    let panics = format!("({PANIC}; exit 101)");
    server.run_supervised("echo no peer; exit 1", "").expect(0, "1 under a supervisor: exit code #: no peer");
    server.run_supervised(&format!("{EXCEPTION}; echo giving up; exit 1"), "").expect(0, "");
    server.run_supervised(&format!("{EXCEPTION}; exit 1"), "").expect(1, "exit code 1: OSError: no (a.py:1)");
    server.run_supervised(&panics, "").expect(1, "exit code 101: no sync (src/log.rs:3)");
    server.run_supervised(&panics, "--without no_panic.supervised").expect(0, "");
    server.run("exit 1", "", "--without no_panic.exit").expect(0, "");
    let loops = "supervised = true\nstart = 'echo mark started >/proc/seaworthy; exit 1'";
    server.run_file(loops, "", "").expect(1, "keeps starting a node again");
    server.run_file(loops, "", "--without no_panic.exit_loop").expect(4, "");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_child_may_be_killed_and_may_fail_but_must_not_crash() {
    require!(linux_host);
    let Some(server) = Server::new() else { return };
    let run =
        |child: &str, timeline, options| server.run(&format!("{child} || true; sleep 1"), timeline, options);
    let killed =
        "for name in KILL TERM PIPE USR1 ABRT; do sleep 9 & sleep 0.1; kill -$name $!; done; yes | false";
    run(killed, "", "").expect(0, "");
    run(&format!("({EXCEPTION}; exit 1)"), "", "").expect(0, "");
    run(&format!("{MEET_FULL_DISK}; ./ends abort"), FULL_DISK, "").expect(0, "1 after a full disk: ");
    for child in ["./ends fault", "./ends abort", &format!("({PANIC}; exit 101)")] {
        run(child, "", "").expect(1, "a process of n1 has ended: ").expect(1, "[no_panic.child]");
    }
    run(&format!("{MEET_FULL_DISK}; ./ends fault"), FULL_DISK, "").expect(1, "[no_panic.child]");
    run("./ends fault", "", "--without no_panic.child").expect(0, "");
}

#[test]
fn a_deadlock_is_a_violation_with_its_stacks_but_an_idle_program_is_none() {
    require!(linux_host);
    let Some(server) = Server::new() else { return };
    let result = server.run("./ends deadlock; true", "", "").expect(1, "[no_panic.deadlock]");
    result.expect(1, "at take_lock (ends.c:").expect(1, "at main (ends.c:").expect(1, "waits in `wait4`");
    server.run("mkfifo /run/pipe; cat /run/pipe", "", "").expect(1, "n1 is deadlocked");
    server.run("./ends deadlock", "", "--without no_panic.deadlock").expect(4, "");
    for script in
        ["./ends await-client", "./ends await-signal", "./ends pause", "./ends deadlock & sleep 999"]
    {
        server.run(script, "", "").expect(4, "");
    }
    server.run("sync /data", "", "").expect(0, "");
}

#[test]
fn a_run_counts_as_finished_once() {
    require!(linux_host);
    let directory = TestDirectory::new();
    fs::write(directory.path("seaworthy.toml"), "name = 'test'\nstart = 'true'").unwrap();
    let restart = r#"{"at": "1s", "do": {"kill": [1]}}, {"at": "2s", "do": {"restart": [1]}}"#;
    run(&directory, restart, "").expect(0, "the program has finished (1)");
}

/// The kernels for Go and asyncio report the end of a process in these fields.
#[test]
fn sigterm_excuses_no_crash_that_an_sdk_reports() {
    require!(linux_host);
    let directory = TestDirectory::new();
    for (field, code) in [
        (r#""error":"panic: context canceled""#, 3),
        (r#""exit":{"code":134}"#, 3),
        (r#""error":"panic: close of closed channel""#, 1),
        (r#""error":"AttributeError: no log""#, 1),
        (r#""exit":{"code":139}"#, 1),
    ] {
        let script = format!(
            r#"while read -r line; do case $line in
                *hello*) echo '{{"protocol":1,"name":"test","min_voters":1,"clients":false,"server":{{}}}}' ;;
                *reset*) echo '{{}}' ;;
                *terminate*) echo '{{"deadline":null,{field}}}' ;;
                *) echo '{{"deadline":null,"facts":[{{"key":"a","value":1}}]}}' ;;
            esac; done"#
        );
        fs::write(directory.path("server"), script).unwrap();
        directory.shell("chmod +x server");
        write_scenario(&directory, STOP);
        directory.run("--system ./server run x.json").expect(code, "after SIGTERM");
    }
}

#[test]
fn the_steps_of_a_report_have_the_log_but_no_frame_of_a_stack() {
    require!(linux_host);
    let Some(server) = Server::new() else { return };
    for (end, frame) in [("exec ./ends fault", "at main"), (NIL_POINTER, "main.f()"), (EXCEPTION, "a.py")] {
        let result = server.run(&format!("echo at work; {end}; exit 2"), "", "");
        let text = result.expect(1, "n1 prints: at work").expect(1, frame).stdout;
        assert!(!text.lines().any(|line| line.contains("prints:") && line.contains(frame)), "{text}");
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn only_a_node_that_is_down_for_good_excuses_the_exit_loop_of_another() {
    require!(linux_host);
    let directory = TestDirectory::new();
    // Node 1 refuses a damaged disk. Node 2 gives up again and again.
    let run = |fault: &str, end: &str| {
        let script = format!(
            "echo mark started >/proc/seaworthy; [ $ID != 2 ] || {{ sleep 2; {end}; }}
            [ -e /data/file ] || {{ seq 999 >/data/file; sync; }}; seq 999 | cmp -s - /data/file"
        );
        let keys =
            format!("name = 'test'\ncluster_sizes = [3]\nsupervised = true\nstart = {}", json!(script));
        fs::write(directory.path("seaworthy.toml"), keys).unwrap();
        let scenario =
            format!(r#"{{"name": "x", "claim": "It works.", "duration": "30s", "timeline": [{fault}]}}"#);
        fs::write(directory.path("x.json"), scenario).unwrap();
        directory.run("run x.json")
    };
    let gives_up = "echo no peer; exit 1";
    run(DAMAGE, gives_up).expect(0, "under a supervisor: exit code #: no peer");
    run(DAMAGE, &format!("{PANIC}; exit 101")).expect(1, "n2 has ended: exit code 101");
    run(r#"{"at": "1s", "do": {"kill": 1}}"#, gives_up).expect(1, "keeps starting a node again, and n2");
}

#[test]
fn only_a_process_that_has_met_a_full_disk_is_restarted() {
    require!(linux_host);
    let server = Server(TestDirectory::new());
    // Only a restart ends the wait.
    server.run(&format!("{MEET_FULL_DISK}; sleep 999"), FULL_DISK, "").expect(0, "the program has finished");
    server.run("sleep 4; echo x >/data/file; sleep 30; exit 1", FULL_DISK, "").expect(1, "n1 has ended");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_supervisor_skips_only_starts_that_would_have_failed() {
    require!(linux_host);
    let directory = TestDirectory::new();
    let scenario = r#"{"name": "x", "claim": "It works.", "duration": "1s", "cluster": {"nodes": 1},
        "liveness": {"within": "60s"}, "workload": {"clients": 1}}"#;
    fs::write(directory.path("x.json"), scenario).unwrap();
    let run = |script: &str, operations: &str, code| {
        let keys = format!(
            "name = 'test'\ncluster_sizes = [1]\nsupervised = true\nstart = '{script}'\n{operations}"
        );
        fs::write(directory.path("seaworthy.toml"), keys).unwrap();
        let result = directory.run("run x.json --format json --verify-determinism").expect(code, "");
        json(&result.stdout)
    };
    let never =
        run("exit 1", "workloads = ['register']\noperations = { read = 'exit 1', write = 'exit 1' }", 1);
    assert!(never["violation"]["detail"].as_str().unwrap().contains("keeps starting"), "{never}");
    assert!(
        never["faults"]["restart"].as_u64().unwrap() < 14 && never["steps"].as_u64().unwrap() < 400,
        "{never}"
    );
    fs::write(directory.path("x.json"), scenario.replace(r#", "workload": {"clients": 1}"#, "")).unwrap();
    // These wait for the clock, and count their starts.
    for script in [
        "IFS=. read now rest </proc/uptime; [ $now -ge 1054 ]",
        "printf x >>/data/n; read n </data/n || [ ${#n} = 25 ]",
    ] {
        assert!(22 < run(script, "", 0)["faults"]["restart"].as_u64().unwrap());
    }
}
