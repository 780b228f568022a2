//! The programs of a system file, with shell commands and the starter as the systems.

use crate::program::{CommandResult, PROGRAM};
use crate::test_directory::{TestDirectory, json};
use seaworthy_test_support::skip;
use std::fs;

/// A client keeps the values itself, so that no server is needed. That is linearizable with one client.
const OWN_VALUES: &str = r#"
cluster_sizes = [1]
start = "sleep 1000"
[operations]
read = 'cat /run/value 2>/dev/null || true'
write = 'set -- $VALUE; [ $# = 1 ] && printf %s $VALUE >/run/value'
"#;

/// A folder with a `seaworthy.toml`.
pub(super) fn system(keys: &str) -> TestDirectory {
    let directory = TestDirectory::new();
    fs::write(directory.path("seaworthy.toml"), format!("name = 'test'\n{keys}")).unwrap();
    directory
}

/// The starter with one change in one file. `None` without Python.
fn starter(file: &str, from: &str, to: &str) -> Option<TestDirectory> {
    if !fs::exists("/usr/bin/python3").unwrap() {
        skip::needs("/usr/bin/python3");
        return None;
    }
    let directory = TestDirectory::new();
    directory
        .shell("seaworthy new --system store --program && mv store/* .")
        .expect(0, "server.py has a bug");
    let text = fs::read_to_string(directory.path(file)).unwrap();
    assert!(text.contains(from), "{text}");
    fs::write(directory.path(file), text.replace(from, to)).unwrap();
    Some(directory)
}

/// Writes `x.json`: a scenario of two seconds with these further fields.
pub(super) fn write_scenario(directory: &TestDirectory, fields: &str) {
    let defaults = r#"{"name": "x", "claim": "It works.", "duration": "2s", "cluster": {"nodes": 1}}"#;
    let mut scenario = json(defaults);
    scenario.as_object_mut().unwrap().append(json(&format!("{{{fields}}}")).as_object_mut().unwrap());
    fs::write(directory.path("x.json"), scenario.to_string()).unwrap();
}

/// Runs such a scenario, and prints its trace.
pub(super) fn run(directory: &TestDirectory, fields: &str, options: &str) -> CommandResult {
    write_scenario(directory, fields);
    directory.run(format!("run x.json --trace {options}").trim_end())
}

/// A timeline in which client 1 gives these commands, 200 ms apart.
fn invocations(commands: &[&str]) -> String {
    let event = |(position, command)| {
        format!(
            r#"{{"at": "{}ms", "do": {{"invoke": {{"client": 1, "command": {command}}}}}}}"#,
            200 * position + 200
        )
    };
    let events = Vec::from_iter(commands.iter().enumerate().map(event));
    format!(r#""liveness": {{"check": false}}, "timeline": [{}]"#, events.join(","))
}

const WRITE: &str = r#"{"type": "write", "key": "a", "value": 7}"#;
const READ: &str = r#"{"type": "read", "key": "a"}"#;

#[test]
fn a_mistake_in_the_file_has_a_caret_and_a_remedy() {
    require!(linux_host);
    system("strat = 'true'")
        .run("sweep")
        .expect(2, "2 | strat = 'true'\n  | ^^^^^\n")
        .expect(2, "write `start`");
    let directory = system("start = 'true'\nunsupported_faults = ['crush']");
    directory.run("sweep").expect(2, "seaworthy.toml:3:23").expect(2, "write one of partition, ");
    directory.run("explain E0401").expect(0, "a system file is not valid");
    directory.run("--system other.toml sweep").expect(2, "the file cannot be read");
}

#[test]
fn power_loss_rules_out_the_fault_crash() {
    require!(linux_host);
    let faults = |keys: &str| {
        system(&format!("start = 'true'\n{keys}")).run("list faults -q").expect(0, "kill\n").stdout
    };
    let has_crash = |faults: &str| faults.lines().any(|name| name == "crash");
    let all_faults = faults("");
    let fewer_faults = faults("unsupported_faults = ['power_loss', 'short_stall']");
    assert!(has_crash(&all_faults) && all_faults.ends_with("\nstall\nshort_stall\n"), "{all_faults}");
    assert!(!has_crash(&fewer_faults) && fewer_faults.ends_with("\nstall\n"), "{fewer_faults}");
    assert_eq!(fewer_faults, faults("unsupported_faults = ['crash', 'short_stall']"));
    assert!(!has_crash(&faults("[[roles]]\nname = 'db'\nunsupported_faults = ['power_loss']")));
}

#[test]
fn a_probable_mistake_is_a_warning_and_the_file_runs() {
    require!(linux_host);
    let result = run(&system("start = 'echo at $IPP.'"), "", "");
    result.expect(0, "warning[W0401]: nothing sets `$IPP`").expect(0, "prints: at .");
    let result = run(&system("start = 'echo $ANTITHESIS_OUTPUT_DIR $ANTITHESIS_SDK_LOCAL_OUTPUT'"), "", "");
    assert!(!result.expect(0, "sdk.jsonl").stderr.contains("W0401"));
}

#[test]
fn a_script_with_crlf_is_named_as_the_cause_and_a_system_file_with_it_runs() {
    require!(linux_host);
    for (start, first_line) in
        [("./script", "#!/bin/sh"), ("./script", "#!/usr/bin/env python3"), ("sh -e script", "")]
    {
        let directory = system(&format!("start = '{start}'"));
        fs::write(directory.path("script"), format!("{first_line}\r\ntrue\r\n")).unwrap();
        directory.shell("chmod +x script").expect(0, "");
        let result = run(&directory, "", "").expect(1, "script has the line ends of Windows, CRLF");
        assert!(!result.stdout.contains("PATH"), "{}", result.stdout);
    }
    run(&system("start = \'\'\'\r\ntrue\r\n\r\necho done.\r\n\'\'\'\r\n"), "", "")
        .expect(0, "prints: done.\n");
}

#[test]
fn a_scenario_without_a_size_gets_the_nearest_one_of_the_system() {
    require!(linux_host);
    for (sizes, cluster, last) in [("[1]", "", 1), ("[1, 4]", r#", "cluster": {}"#, 4), ("[1, 3]", "", 3)] {
        let directory = system(&format!("cluster_sizes = {sizes}\nstart = 'echo $IDS.'"));
        let scenario = format!(r#"{{"name": "x", "claim": "It works.", "duration": "100ms"{cluster}}}"#);
        fs::write(directory.path("x.json"), scenario).unwrap();
        directory.run("run x.json --trace").expect(0, &format!(" {last}.\n"));
    }
    run(&system("start = 'true'"), r#""cluster": {"nodes": 3}"#, "").expect(2, "does not support 3 voters");
}

/// After a restart, the server listens only once it has been told to on a second port.
#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_operator_does_what_the_file_says_once_the_faults_have_ended() {
    require!(linux_host);
    const SERVER: &str = "import os, socket, time
if os.path.exists('/data/started'):
    time.sleep(0.5)
    socket.create_server(('', 7001)).accept()
open('/data/started', 'w')
server = socket.create_server(('', 7000))
while True:
    server.accept()[0].close()";
    if !fs::exists("/usr/bin/python3").unwrap() {
        return skip::needs("/usr/bin/python3");
    }
    let with = |key: &str| {
        let operations = OWN_VALUES
            .replace("/run/value", "/run/$KEY")
            .replace(" = '", " = 'bash -c \": </dev/tcp/$IP/7000\"; ");
        let directory =
            system(&format!("{key}{}", operations.replace("sleep 1000", "python3 -IS server.py")));
        fs::write(directory.path("server.py"), SERVER).unwrap();
        let fields = r#""duration": "1s", "workload": {"clients": 1, "think_time": "300ms"},
            "liveness": {"within": "2s"}, "timeline": [{"at": "900ms", "do": {"kill": 1}}]"#;
        run(&directory, fields, "")
    };
    let rejoin = "bash -c \": </dev/tcp/$IP/7001\"";
    with("").expect(1, "liveness");
    with(&format!("after_faults = '{rejoin}'"))
        .expect(0, "`after_faults` for n1 has failed")
        .expect(0, "`after_faults` for n1 has succeeded");
    with(&format!("after_faults = '{rejoin}; false'"))
        .expect(1, "`after_faults` command did not succeed for n1");
}

#[test]
fn the_exit_code_of_a_program_without_operations_is_its_result() {
    require!(linux_host);
    run(&system("start = 'sleep 1'"), "", "").expect(0, "using the system file seaworthy.toml");
    run(&system("start = 'sleep 1; echo wrong sum; exit 3'"), "", "").expect(1, "exit code 3: wrong sum");
    run(&system("start = 'sleep 100'"), "", "").expect(4, "no fact or property of its own was checked");
    run(&system("start = 'kill -SEGV $$'"), "", "").expect(1, "SIGSEGV");
    run(&system("start = 'no-such-server'"), "", "")
        .expect(1, "no-such-server: not found (PATH is /usr/local/sbin:");
}

#[test]
fn the_trace_has_the_system_calls_on_request() {
    require!(linux_host);
    let directory = system("start = 'mkdir /data/x'");
    assert!(!run(&directory, "", "").stdout.contains("mkdir("));
    run(&directory, "", "--calls").expect(0, "mkdir(path=\"/data/x\"");
}

#[test]
fn a_file_that_grows_in_many_steps_takes_one_line_of_the_trace() {
    require!(linux_host);
    let directory = system("start = 'echo x >/data/x; dd if=/dev/zero of=/data/x bs=4096 count=50'");
    let trace = run(&directory, "", "").stdout;
    let sizes = trace.lines().filter_map(|line| Some(line.split_once("sets the size of /data/x to ")?.1));
    assert_eq!(Vec::from_iter(sizes), ["0", "204800"], "{trace}");
}

#[test]
fn an_install_happens_once_and_as_a_whole() {
    require!(linux_host);
    let directory = system(
        "install = 'sleep 0.3; echo a >>/data/a; sleep 0.3; echo b >>/data/b'\nstart = 'test \"$(cat /data/*|xargs)\" = \"a b\"; echo started'",
    );
    for fault in
        [r#"{"crash": 1}"#, r#"{"stop": 1}"#, r#"{"crash_at": {"node": 1, "point": "after_append"}}"#]
    {
        let timeline = format!(
            r#""timeline": [{{"at": "400ms", "do": {fault}}}, {{"at": "700ms", "do": {{"restart": 1}}}},
            {{"at": "1500ms", "do": {{"crash": 1}}}}, {{"at": "1600ms", "do": {{"restart": 1}}}}]"#
        );
        assert_eq!(
            run(&directory, &timeline, "").expect(0, "").stdout.matches("prints: started").count(),
            2,
            "{fault}"
        );
    }
}

#[test]
fn each_role_has_its_commands_and_variables() {
    require!(linux_host);
    let directory = system(
        r#"cluster_sizes = [3]
        start = 'echo $ROLE $ID $PLACE of $IPS'
        roles = [{ name = "proxy", count = 1, start = 'echo own $ROLE' }, { name = "store" }]
        variables = { PLACE = "$HOSTNAME/${IP}" }"#,
    );
    let result = run(&directory, r#""cluster": {"nodes": 3}"#, "").expect(0, "own proxy");
    result.expect(0, "store 3 n3/10.0.0.3 of 10.0.0.1 10.0.0.2 10.0.0.3");
}

#[test]
fn a_daemon_lives_until_its_last_process_ends_and_gets_sigterm() {
    require!(linux_host);
    let daemon = |script: &str| {
        system(&OWN_VALUES.replace("\"sleep 1000\"", &format!("'''setsid sh -c '{script}' &'''")))
    };
    run(&daemon("sleep 1; echo last words"), "", "").expect(1, "exit code 0: last words");
    let stop = r#""timeline": [{"at": "1s", "do": {"stop": 1}}]"#;
    run(&daemon("trap \"sleep 0.1; echo tidy; exit\" TERM; sleep 100 & wait"), stop, "")
        .expect(0, "exit code 0: tidy");
}

#[test]
fn a_value_reaches_a_command_as_data() {
    require!(linux_host);
    for value in [r#""$(exit 3); `false` 'a'  \"b\"""#, r#""/*""#, r#""two\nlines""#, "-7"] {
        let write = WRITE.replace('7', value);
        let result = run(&system(OWN_VALUES), &invocations(&[&write, READ]), "--format json").expect(0, "");
        assert_eq!(json(result.stdout.lines().last().unwrap())["operations"]["ok"], 2, "{value}");
    }
}

/// The write has an effect in each case, so a refusal is a violation, and an unknown outcome is none.
#[test]
fn a_failed_command_is_refused_only_if_it_says_so_or_has_sent_nothing() {
    require!(linux_host);
    const SEND: &str = "bash -c \"echo >/dev/udp/$IP/1\";";
    for (end, code) in
        [(&*format!("{SEND} exit 1"), 0), (&format!("{SEND} exit 111"), 1), ("exit 1", 1), ("sleep 9", 0)]
    {
        let file = OWN_VALUES.replace(">/run/value'", &format!(">/run/value; {end}'"));
        let directory = system(&format!("client_timeout = '50ms'{file}"));
        let commands = [WRITE, READ].into_iter().chain([READ; 7]).collect::<Vec<_>>();
        run(&directory, &format!(r#""duration": "5s", {}"#, invocations(&commands)), "")
            .expect(code, "the write at n1 has failed");
    }
}

/// Each operation takes eight seconds, which is longer than any timeout of a scenario or a short run.
#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_late_answer_is_judged_and_waiting_for_it_is_no_standstill() {
    require!(linux_host);
    let slow = |value: &str| {
        let operations = format!("read = 'sleep 8; : $KEY; echo {value}', write = 'sleep 8; : $KEY $VALUE'");
        system(&format!(
            "cluster_sizes = [1]\nstart = 'sleep 1000'\nclient_timeout = '10s'\noperations = {{ {operations} }}"
        ))
    };
    let fields =
        format!(r#"{}, "liveness": {{"within": "1s"}}, "read_back": false"#, invocations(&[WRITE, READ]));
    run(&slow("7"), &fields, "").expect(0, "operations ok 2, failed 0, unknown 0");
    run(&slow("8"), &fields, "").expect(1, "linearizability");
    slow("8").run("run windows --seed 0").expect(1, "linearizability");
}

#[test]
fn a_client_is_started_again_after_an_exit_and_after_its_timeout() {
    require!(linux_host);
    for end in ["exit 1", "sleep 100"] {
        let client = format!(r#"echo a banner; read line; echo '{{"answer":null}}'; read line; {end}"#);
        let directory = system(&format!(
            "cluster_sizes = [1]\nstart = 'sleep 100'\nclient_timeout = '50ms'\nclient = '''{client} '''"
        ));
        let result = run(&directory, &invocations(&[READ; 3]), "--format json").expect(0, "a banner");
        assert_eq!(json(result.stdout.lines().last().unwrap())["operations"]["ok"], 3, "{end}");
    }
}

#[test]
fn a_client_states_facts_and_is_told_of_a_wrong_line() {
    require!(linux_host);
    let client = |line: &str| {
        let script = format!(r#"n=0; while read line; do n=$((n+1)); echo '{line}'; done"#);
        system(&format!("cluster_sizes = [1]\nstart = 'sleep 100'\nclient = '''{script}'''"))
    };
    let reads = invocations(&[READ; 2]);
    run(&client(r#"{"answer":null,"facts":[{"key":"count","value":'$n'}]}"#), &reads, "")
        .expect(1, "facts_agree");
    run(&client(r#"{"value":1}"#), &reads, "").expect(1, "unknown field `value`");
}

#[test]
fn faults_hit_the_node_that_leads_and_the_operator_gets_its_address() {
    require!(linux_host);
    let keys = "cluster_sizes = [3]\nstart = 'true'\nleads = '[ $ID = 2 ]'\noperator_commands.greet = 'echo hello $IP'";
    let fields = r#""cluster": {"nodes": 3}, "timeline": [{"at": "1s", "do": {"operate": {"node": "leader", "command": "greet"}}}]"#;
    run(&system(keys), fields, "").expect(0, "hello 10.0.0.2");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn values_must_converge_and_properties_must_hold() {
    require!(linux_host);
    let three = r#""cluster": {"nodes": 3}"#;
    let with_value = |value| {
        system(&format!(
            "cluster_sizes = [3]\nguarantee = 'convergence'\nstart = 'sleep 1000'\nvalue = '{value}'"
        ))
    };
    run(&with_value("echo same"), three, "").expect(0, "");
    run(&with_value("echo $ID"), three, "").expect(1, "convergence");
    let with_property = |start| {
        system(&format!(
            "start = '{start}'\nproperties = [{{ name = 'ready', holds = 'eventually', check = 'test -e /run/x' }}]"
        ))
    };
    run(&with_property("sleep 3; touch /run/x"), "", "").expect(0, "");
    run(&with_property("sleep 1000"), "", "").expect(1, "its check exits with 1");
}

#[test]
fn a_check_that_gives_no_result_is_undecided() {
    require!(linux_host);
    let directory = system(
        "start = 'sleep 1000'\nproperties = [{ name = 'broken', holds = 'always', check = 'exit 2' },
        { name = 'sound', holds = 'always', check = 'true' }]",
    );
    run(&directory, "", "").expect(3, "\"broken\" was neither true nor false");
    run(&directory, r#""liveness": {"check": false}"#, "").expect(0, "\"broken\" was never checked");
}

#[test]
fn the_new_version_of_an_upgrade_starts_on_the_old_disk() {
    require!(linux_host);
    let directory = system("cluster_sizes = [3]\nstart = 'echo new reads $(cat /data/file)'");
    fs::write(
        directory.path("old.toml"),
        "name = 'test'\ncluster_sizes = [3]\nstart = 'echo old data >/data/file'",
    )
    .unwrap();
    let fields =
        r#""cluster": {"nodes": 3}, "old_nodes": "all", "timeline": [{"at": "1s", "do": {"upgrade": 1}}]"#;
    run(&directory, fields, "--upgrade-from old.toml").expect(0, "new reads old data");
}

#[test]
fn a_root_hides_the_other_files_of_the_machine() {
    require!(linux_host);
    let directory = system(
        "root = 'image'\nstart = 'read text </etc/image; read own <own; echo $text $own; ! test -e /bin/cat'",
    );
    let make = "mkdir -p image/etc && echo inside >image/etc/image && echo beside >own && cp --parents /bin/sh $(ldd /bin/sh | grep -o '/[^ ]*') image";
    directory.shell(make).expect(0, "");
    run(&directory, "", "").expect(0, "inside beside");
}

#[test]
fn replay_names_the_files_that_have_changed() {
    require!(linux_host);
    let directory = system("start = 'cat input; exit 1'");
    fs::write(directory.path("input"), "one").unwrap();
    run(&directory, "", "").expect(1, "exit code 1: one");
    assert!(!directory.replay().expect(1, "same fingerprint").stderr.contains("warning"));
    fs::write(directory.path("input"), "two").unwrap();
    directory.edit_artifact("inputs.json", r#""processor": ""#, r#""processor": "old "#);
    let input = directory.path("input").canonicalize().unwrap();
    let result =
        directory.replay().expect(1, &format!("changed since the run was saved: {}\n", input.display()));
    result.expect(1, "the processor was old ");
}

#[test]
fn the_first_check_names_a_mistake_in_the_terms_of_the_user() {
    require!(linux_host);
    for (file, from, to, text) in [
        ("server.py", "import json", "import jsno", "No module named 'jsno'"),
        (
            "server.py",
            "7000",
            "7001",
            "c1 connects to port 7000 of n1, where nothing listens. n1 listens on 7001",
        ),
        ("server.py", "0.0.0.0", "127.0.0.1", "make it listen on $IP or 0.0.0.0"),
        ("client.py", "answer.strip()", "'value: ' + answer.strip()", "answer: \"value: "),
    ] {
        let Some(directory) = starter(file, from, to) else { return };
        directory.run("process check").expect(1, text);
    }
}

/// The host does not search generated code for `rdrand`.
#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_first_check_names_the_first_call_at_which_two_runs_differ() {
    require!(linux_host);
    const CHANCE: &str = "import ctypes, mmap, os
code = mmap.mmap(-1, 4096, prot=7)
code.write(bytes.fromhex('0fc7f0c3'))
rdrand = ctypes.CFUNCTYPE(ctypes.c_uint)(ctypes.addressof(ctypes.c_char.from_buffer(code)))
os.path.exists(f'/data/chance-{rdrand()}')
import json";
    let Some(directory) = starter("server.py", "import json", CHANCE) else { return };
    directory.run("process check").expect(1, "differ on n1").expect(1, "path=\"/data/chance-");
}

/// The variable cannot be set in a process with threads, so the test runs itself again.
#[test]
fn a_sweep_in_a_test_runs_a_system_file() {
    require!(linux_host);
    if std::env::var_os("SEAWORTHY").is_none() {
        let name = std::thread::current().name().unwrap().to_owned();
        let mut again = std::process::Command::new(std::env::current_exe().unwrap());
        CommandResult::of(again.args(["--exact", &name]).env("SEAWORTHY", PROGRAM)).expect(0, "1 passed");
        return;
    }
    let sweep = |directory: &TestDirectory| {
        seaworthy_sim::Sweep::generator("servers").seeds(0..2).system_file(directory.path("seaworthy.toml"))
    };
    sweep(&system("start = 'true'")).assert_holds();
    let found = sweep(&system("start = 'exit 3'")).assert_violates(seaworthy_sim::Property::NoPanic);
    assert!(found.detail.contains("exit code 3"), "{found}");
}

#[test]
fn a_standstill_quotes_the_error_of_a_client_that_always_fails() {
    require!(linux_host);
    let directory =
        system(&OWN_VALUES.replace("cat /run/value 2>/dev/null || true", "echo no such flag >&2; exit 2"));
    let scenario = r#"{"name": "x", "claim": "It works.", "duration": "100ms", "cluster": {"nodes": 1}, "workload": {"clients": 1},
        "liveness": {"within": "500ms"}, "timeline": [{"at": "1ms", "do": {"wall_clock_back": {"node": 1, "by": "1s"}}}]}"#;
    fs::write(directory.path("x.json"), scenario).unwrap();
    let result = directory.run("replay x.json --seed 0");
    let text = Vec::from_iter(result.stdout.split_whitespace()).join(" ");
    let note = r#"The last error from c1 was "no such flag", then "the read at n1 has failed: exit code 2". No `read` was ever answered"#;
    assert!(text.contains(note), "{text}");
    assert!(result.stderr.contains("the run violates liveness at 600ms; repeating it"), "{}", result.stderr);
}

#[test]
fn a_waiting_update_does_not_hide_a_loss_from_the_final_reads() {
    require!(linux_host);
    let directory = system(
        "cluster_sizes = [1]\nworkloads = ['register']\nstart = 'sleep 1000'\noperations = { read = 'echo 5', write = 'sleep 0.2' }",
    );
    let invoke = |at: &str, client: u32, command| serde_json::json!({"at": at, "do": {"invoke": {"client": client, "command": command}}});
    let write = |key: &str, value: u32| serde_json::json!({"type": "write", "key": key, "value": value});
    let timeline = [
        invoke("100ms", 1, write("b", 5)),
        invoke("400ms", 1, write("b", 7)),
        invoke("700ms", 1, write("a", 5)),
        invoke("710ms", 1, write("b", 5)),
        invoke("750ms", 2, serde_json::json!({"type": "read", "key": "b"})),
    ];
    let scenario = serde_json::json!({
        "name": "x", "claim": "It holds.", "duration": "2s", "cluster": {"nodes": 1}, "read_back": true, "timeline": timeline,
    });
    fs::write(directory.path("x.json"), scenario.to_string()).unwrap();
    directory.run("run x.json").expect(1, "[register.lost]");
}
