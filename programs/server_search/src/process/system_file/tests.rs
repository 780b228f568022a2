//! Tests what a system file declares, and the mistakes and warnings that it can get.

use super::*;
use seaworthy_wire::process_end::FINISHED;
use serde_json::json;

const REDIS: &str = r#"
name = "redis"
cluster_sizes = [1]
unsupported_faults = ["corrupt_disk"]
start = "redis-server --dir /data"

[operations]
read = "redis-cli -e -h $IP get $KEY"
write = "redis-cli -e -h $IP set $KEY $VALUE"
"#;

fn parse(text: &str) -> Result<Content, Vec<Mistake>> {
    Content::parse(text, Path::new("/seaworthy.toml"))
}

fn hello(text: &str) -> Value {
    parse(text).unwrap().hello
}

/// The mistakes in a system file. Each line has the marked text, the message and the remedy.
fn mistakes(text: &str) -> Vec<String> {
    let line = |Mistake { message, help, span }| format!("[{}] {message}; {help}", &text[span.unwrap()]);
    parse(text).err().expect("the file is wrong").into_iter().map(line).collect()
}

#[test]
fn the_stored_schema_matches_the_keys() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../linux/system.schema.json");
    let expected = format!("{:#}\n", *schema::SCHEMA);
    if std::env::var_os("INSTA_UPDATE").is_some_and(|value| value == "always") {
        std::fs::write(path, &expected).unwrap();
    }
    assert!(
        std::fs::read_to_string(path).unwrap() == expected,
        "system.schema.json is not up to date; this command updates it:\n\
         INSTA_UPDATE=always cargo test -p seaworthy-systems --lib stored_schema"
    );
}

#[test]
fn operations_declare_a_linearizable_server() {
    let mut hello = hello(REDIS);
    hello.as_object_mut().unwrap().remove("system_file");
    let expected = json!({
        "fault_points": ["stall", "short_stall"], "protocol": 1, "name": "redis", "cluster_sizes": [1], "unsupported_faults": ["corrupt_disk"],
        "guarantee": "linearizability", "clients": true,
        "commands": [{"type": "read", "key": "$key"}, {"type": "write", "key": "$key", "value": "$random"}],
        "server": {"copies": true, "shared_extents": true, "costly_operations": true, "mount": "/data", "operator_commands": [], "revision": 5},
    });
    assert_eq!(hello, expected);
}

#[test]
fn the_commands_of_a_workload_say_which_operations_it_has() {
    let more = "cas = 'x'\nappend = 'x'\ntombstone = 'x'\nsubscribe = 'x'\nput = 'x'\ntake = 'x'";
    let declared = |workloads: &str| hello(&format!("workloads = {workloads}{REDIS}{more}"));
    let hello = declared("['register', 'log', 'queue']");
    assert_eq!(
        hello["server"]["workloads"],
        json!({"register": {"without": ["delete"]}, "log": {"tombstones": true}, "queue": {"without": ["confirm"]}})
    );
    assert_eq!([&hello["guarantee"], &hello["commands"], &hello["marks"]], [&Value::Null; 3]);
    let options =
        "{ register.without = ['delete', 'cas'], log.tombstones = false, queue.repeated_deliveries = true }";
    assert_eq!(
        declared(options)["server"]["workloads"],
        json!({
            "register": {"without": ["cas", "delete"]}, "log": {"tombstones": false},
            "queue": {"repeated_deliveries": true, "without": ["confirm"]},
        })
    );
}

#[test]
fn a_client_has_all_operations_and_a_forbidden_line_is_an_assertion() {
    let hello = hello(
        "name = 'x'\ncluster_sizes = [3]\nstart = 'x'\nclient = 'x'\nworkloads = ['register']\nmax_value_size = 999999
        assertions = ['a', 'b']\nforbidden_lines = { b = 'x', c = 'y' }\nmembers.remove = 'x'",
    );
    let expected = json!({
        "operator_commands": [], "revision": 5, "workloads": {"register": {}},
        "max_value_size": 999_999, "assertions": ["a", "b", "c"], "forbidden_lines": ["b", "c"],
        "members": true, "mount": "/data",
        "copies": true, "shared_extents": true, "costly_operations": false,
    });
    assert_eq!(hello["server"], expected);
}

#[test]
fn a_file_without_operations_is_one_node_without_clients() {
    let hello = hello("name = 'test'\nstart = './test'");
    assert_eq!(
        [&hello["clients"], &hello["cluster_sizes"], &hello["marks"]],
        [&json!(false), &json!([1]), &json!([FINISHED])]
    );
}

#[test]
fn times_become_microseconds_and_roles_lose_their_commands() {
    let hello = hello(&format!(
        "timeouts = {{ heartbeat_interval = '1500us', election_timeout_min = '30ms', election_timeout_max = '1min' }}
        roles = [{{ name = 'store', start = 'x', disk = false }}]\n{REDIS}"
    ));
    let timeouts = json!({"heartbeat_interval": 1500, "election_timeout_min": 30_000, "election_timeout_max": 60_000_000});
    assert_eq!(
        (&hello["timeouts"], &hello["roles"]),
        (&timeouts, &json!([{"name": "store", "disk": false}]))
    );
}

/// The example of a key is shown as the remedy for a mistake, so it must be valid.
#[test]
fn each_key_has_a_description_and_a_valid_example() {
    for (key, described) in schema::SCHEMA["properties"].as_object().unwrap() {
        let text = format!("{}\n{}", if key == "name" { "" } else { "name = 'x'" }, schema::example(key));
        assert!(
            Document::parse(&text, Path::new("/")).unwrap().has(key) && described["description"].is_string(),
            "{key}"
        );
    }
}

#[test]
fn a_queue_declares_when_it_delivers_again() {
    let file = "name = 'x'\ncluster_sizes = [1]\nstart = 'x'\nclient = 'x'\nworkloads.queue.redelivers_within = '2min'";
    assert_eq!(hello(file)["server"]["workloads"], json!({"queue": {"redelivers_within": 120_000_000}}));
}

/// The `start` command contains each line too, and the mark must not land there.
#[test]
fn a_declaration_that_the_simulator_refuses_is_marked_at_its_key_or_its_item() {
    for (line, expected) in [
        (
            "unsupported_faults = ['stall', 'crash', 'reboot']",
            "['reboot'] unknown fault `reboot`; write one of",
        ),
        ("unchecked = ['liveness', 'reboot']", "['reboot'] "),
        ("unchecked = ['liveness.reboot']", "['liveness.reboot'] there is no rule"),
        ("unchecked = ['no_panic']", "['no_panic'] `no_panic` cannot be unchecked"),
        ("marks = ['a', 'a']", "[marks] "),
        ("fault_points = ['a', 'a']", "[fault_points] "),
        ("operator_commands.'' = 'x'", "[operator_commands] "),
        ("unique_versions = true", "[unique_versions] "),
        (
            "commands = [{ type = 'write' }]",
            "[commands] in `commands`, a command of type `write` needs `key`",
        ),
        ("roles = [{ name = 'leader' }]", "[roles] in `roles`, a role cannot be named `leader`"),
        (
            "roles = [{ name = 'a', count = 3 }, { name = 'b' }]",
            "[cluster_sizes] `cluster_sizes` must be at least 4",
        ),
        ("roles = [{ name = 'a' }]\nmembers.remove = 'x'", "[members] a server with `roles` cannot change"),
        (
            "workloads.queue = { redelivers = true, without = ['confirm'] }",
            "[workloads] a queue that `redelivers`",
        ),
        (
            "timeouts = { heartbeat_interval = '1s', election_timeout_min = '1s', election_timeout_max = '1s' }",
            "[timeouts] `timeouts` need",
        ),
    ] {
        let before = format!("name = 'x'\nclient = 'x'\nstart = \'\'\'\n{line}\n\'\'\'\n");
        let text = format!("{before}cluster_sizes = [3]\n{line}");
        let found = mistakes(&text);
        assert!(found.len() == 1 && found[0].starts_with(expected), "{expected}\n{found:#?}");
        assert!(before.len() <= parse(&text).err().unwrap()[0].span.clone().unwrap().start, "{line}");
    }
}

#[test]
fn a_mistake_has_its_place_and_a_remedy() {
    for (from, to, expected) in [
        ("start", "strat", "[strat] unknown key `strat`; write `start`"),
        ("name", "nmae", "[nmae] unknown key `nmae`; write `name`"),
        (
            "[1]",
            "3",
            "[3] `cluster_sizes` expects a list here, not a whole number; for example: cluster_sizes = [3]",
        ),
        ("[1]", "[0]", "[0] `cluster_sizes` takes numbers from 1 to 15"),
        ("[1]", "[99999999999999999999]", "[99999999999999999999] `cluster_sizes` takes numbers"),
        ("cluster_sizes = [1]", "", "[] `cluster_sizes` is missing"),
        ("\"redis-server --dir /data\"", "' '", "[' '] `start` is empty"),
        ("\"redis-server --dir /data\"", "\"a\\u0000\"", "[\"a\\u0000\"] `start` contains a null character"),
        ("\"redis-server --dir /data\"", "redis-server", "[redis-server] string values must be quoted"),
        ("write =", "wirte =", "[wirte] unknown operation `wirte`; write `write`"),
        (
            "write =",
            "leads =",
            "[leads] unknown operation `leads`; move `leads` above the first table header",
        ),
        (
            "write =",
            "supervised = true\nwrite =",
            "[supervised] unknown key `operations.supervised`; move `supervised`",
        ),
        ("[operations]", "[variables]\nleads = 'x'\n[operations]", "[leads] `leads` is a top-level key"),
        ("start", "client = 'x'\nstart", "[client] the file has both `client` and `operations`; remove one"),
        ("start", "client_timeout = '5'\nstart", "['5'] `client_timeout` needs a duration"),
        ("start", "commands = ['read', 'cas']\nstart", "['cas'] no command performs `cas`"),
        ("start", "guarantee = 'convergence'\nstart", "[] `value` is missing"),
        (
            "start",
            "guarantee = 'some'\nstart",
            "['some'] `guarantee` cannot be \"some\"; write one of: linearizability,",
        ),
        (
            "write =",
            "delete = 'x'\nwrite =",
            "[delete] unknown operation `delete`; declare its workload, for example: workloads =",
        ),
        ("start", "max_value_size = 0\nstart", "[max_value_size] `max_value_size` needs `workloads`"),
        ("start", "members.add = 'x'\nstart", "[members] `members.remove` is missing"),
        ("start", "assertions = ['']\nstart", "[''] this is not a valid assertion name; a name is one line"),
        ("start", "forbidden_lines.a = \"a\\nb\"\nstart", "[a] this text contains a line break"),
        ("start", "log_files = ['log']\nstart", "['log'] this path is not absolute; write \"/data/log\""),
        ("start", "root = 'no such folder'\nstart", "[root] /no such folder is not a file or folder"),
        (
            "start = \"redis-server --dir /data\"",
            "roles = [{ name = 'a' }]",
            "[{ name = 'a' }] the role \"a\" has no command",
        ),
    ] {
        let found = mistakes(&REDIS.replacen(from, to, 1));
        assert!(found.len() == 1 && found[0].starts_with(expected), "{expected}\n{found:#?}");
    }
}

#[test]
fn a_mistake_in_the_workloads_has_its_place_and_a_remedy() {
    let file = format!("workloads = ['register']{REDIS}");
    for (from, to, expected) in [
        (
            "'register'",
            "'registers'",
            "['registers'] `workloads` cannot be \"registers\"; write one of: register,",
        ),
        ("['register']", "{ register.stale = true }", "[stale] unknown key `workloads.register.stale`"),
        (
            "write =",
            "delete =",
            "[operations] the workload `register` needs a command for `write`; add it to `operations`, for example: write = 'my",
        ),
        ("write =", "wirte =", "[wirte] unknown operation `wirte`; write `write`"),
        (
            "write =",
            "add = 'x'\nwrite =",
            "[add] `add` belongs to the workload `counter`, which the file does not",
        ),
        ("write =", "receive = 'x'\nwrite =", "[receive] `receive` does not take a command; remove it"),
        ("start", "commands = ['read']\nstart", "[commands] the file has both `workloads` and `commands`"),
        (
            "start",
            "max_value_size = 200000\nstart",
            "[max_value_size] a value this long does not fit in a variable",
        ),
        (&REDIS[REDIS.find("[operations]").unwrap()..], "", "[workloads] this `workloads` needs clients"),
    ] {
        let found = mistakes(&file.replacen(from, to, 1));
        assert!(found.len() == 1 && found[0].starts_with(expected), "{expected}\n{found:#?}");
    }
}

/// The warnings about a system file. Each line has the marked text, the message and the remedy.
fn warnings(text: &str, folder: &Path) -> Vec<String> {
    let line = |Mistake { message, help, span }| format!("[{}] {message}; {help}", &text[span.unwrap()]);
    Content::parse(text, &folder.join("x.toml")).unwrap().warnings.into_iter().map(line).collect()
}

#[test]
fn a_regular_expression_is_warned_of_and_the_line_of_a_log_is_not() {
    let warnings_with = |keys: String| warnings(&format!("name = 'x'\nstart = 'x'\n{keys}"), Path::new("/"));
    let warnings_for_line = |text| warnings_with(format!("forbidden_lines.a = '{text}'"));
    for text in [
        "ERROR|FATAL",
        "(lost|bad) page",
        "^panic",
        "failed$",
        "a.*b",
        r"page \d+",
        "n[0-9]",
        "[Ee]rror",
        "(?i)x",
    ] {
        let found = warnings_for_line(text);
        assert!(
            found.len() == 1 && found[0].starts_with(&format!("['{text}'] this is not a regular")),
            "{found:?}"
        );
    }
    for text in ["[ERROR]", "| ERROR |", "page * is damaged.", "what? (really)", "[E]", "costs $5", "[éé]"]
    {
        assert_eq!(warnings_for_line(text), [""; 0]);
    }
    let count_for_path = |path| warnings_with(format!("log_files = ['{path}']")).len();
    assert_eq!(
        ["*.{log,txt}", "/data/$ID.log", r"/data/a\.log", "/data/log.*"].map(count_for_path),
        [1, 1, 1, 0]
    );
}

#[test]
fn a_variable_that_is_not_set_or_not_used_is_warned_of() {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [("a.sh", "exec ./b.py"), ("b.py", "os.environ['VALUE']"), ("typo.sh", "put $VAL")] {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let with = |from: &str, to: &str| warnings(&REDIS.replacen(from, to, 1), folder.path());
    let write = "redis-cli -e -h $IP set $KEY $VALUE";
    for (from, to, expected) in [
        ("$VALUE", "$VAL", "nothing sets `$VAL` for this command, so it is empty; write `$VALUE`"),
        ("$VALUE", "${value}", "`$value` for this command, so it is empty; write `$VALUE`"),
        ("$IP get", "$IPP get", "write `$IP`"),
        ("get $KEY", "get $KEY $VALUE", "nothing sets `$VALUE`"),
        ("--dir /data", "$JAVA_HOME", "set it in `variables`, or write `${JAVA_HOME-}`"),
        ("--dir /data", "$MEMBER_IPS", "nothing sets `$MEMBER_IPS`"),
        ("start", "after_faults = 'x $ROLE'\nstart", "['x $ROLE'] nothing sets `$ROLE`"),
        ("start", "roles = [{ name = 'a', install = 'x $KEY' }]\nstart", "['x $KEY'] nothing sets `$KEY`"),
        ("write =", "cas = 'x $KEY $FROM $VALUE'\nwrite =", "write `$TO`"),
        (" $VALUE", "", "this operation does not use `$VALUE`"),
        ("get $KEY", "get a", "this operation does not use `$KEY`"),
        (write, "sh typo.sh $KEY", "this operation does not use `$VALUE`"),
    ] {
        let found = with(from, to);
        assert!(found.len() == 1 && found[0].contains(expected), "{expected}\n{found:#?}");
    }
    for right in [write, "$PWD/a.sh $KEY", "put $KEY # reads VALUE", "VAL=$VALUE; put $KEY $VAL"] {
        assert_eq!(with(write, right), [""; 0]);
    }
    assert_eq!(with("$VALUE\"", "$VAL\"\n[variables]\nVAL = '$VALUE'"), [""; 0]);
}

#[test]
fn a_shell_script_with_crlf_is_warned_of() {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in
        [("outer.sh", "./inner"), ("inner", "#!/usr/bin/env bash\r\nx"), ("a.sh", "x\r\n"), ("a.py", "x\r\n")]
    {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let warning_for =
        |start: &str| warnings(&format!("name = 'x'\nstart = '{start}'"), folder.path()).concat();
    assert!(warning_for("sh outer.sh").starts_with("['sh outer.sh'] inner has Windows line endings"));
    assert!(warning_for(". ./a.sh; x").contains("a.sh has Windows line endings"));
    assert_eq!(warning_for("python3 a.py"), "");
}

/// A false warning would teach users to ignore all warnings.
#[test]
fn the_examples_have_no_warning() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let below =
        |folder: &str| std::fs::read_dir(root.join(folder)).unwrap().map(|entry| entry.unwrap().path());
    let folders =
        below("examples/programs").chain(below("examples/programs/published")).chain(below("programs/linux"));
    let files =
        Vec::from_iter(folders.map(|folder| folder.join("seaworthy.toml")).filter(|file| file.is_file()));
    assert!(10 < files.len());
    let warnings_in =
        |file: &PathBuf| warnings(&std::fs::read_to_string(file).unwrap(), file.parent().unwrap());
    assert_eq!(Vec::from_iter(files.iter().flat_map(warnings_in)), [""; 0]);
}

#[test]
fn a_file_is_the_same_however_it_was_saved() {
    let windows = format!("\u{feff}{}", REDIS.replace('\n', "\r\n"));
    let utf16 = |text: &str, bytes: fn(u16) -> [u8; 2]| Vec::from_iter(text.encode_utf16().flat_map(bytes));
    for bytes in
        [windows.clone().into_bytes(), utf16(&windows, u16::to_le_bytes), utf16(&windows, u16::to_be_bytes)]
    {
        assert_eq!(text::decode(&bytes).unwrap(), REDIS);
    }
    let error = text::decode(b"\n# caf\xe9").unwrap_err().to_string();
    assert_eq!(error, "line 2 is not valid UTF-8; save the file as UTF-8");
}
