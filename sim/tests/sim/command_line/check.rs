//! `seaworthy check` judges recorded histories.

use crate::program::seaworthy;
use crate::test_directory::TestDirectory;
use seaworthy_test_support::public_data;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::{Output, Stdio};

/// Exit code, stdout and stderr.
pub(super) fn as_text(output: &Output) -> String {
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("the output is text");
    format!("exit {}\n{}{}", output.status.code().unwrap(), text(&output.stdout), text(&output.stderr))
}

const VIOLATION: &str = "\
process,type,operation,key,value,time
1,invoke,write,x,a,10
1,ok,write,x,,20
1,invoke,write,x,b,30
2,invoke,read,y,,35
1,ok,write,x,,40
2,ok,read,y,,45
3,invoke,read,x,,50
3,ok,read,x,a,60
";

/// A folder with one file of each kind.
fn folder() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    let files = [
        ("bad.csv", VIOLATION),
        ("broken.csv", "1,invoke,write,a\n1,ok,writ,\n1,invoke,read,\n"),
        ("cut.edn", "{:process 1, :type :invoke, :f :read}\n{:process 1, :type :ok, :f :re"),
        ("empty.log", ""),
        (
            "good.jsonl",
            r#"{"process":1,"type":"invoke","f":"add","value":3}{"process":1,"type":"ok","f":"add"}"#,
        ),
        ("notes/README.md", "These histories were recorded on a Friday.\n"),
    ];
    for (name, text) in files {
        let path = folder.path().join("all").join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    folder
}

#[test]
fn each_file_has_a_verdict_and_the_most_severe_one_is_the_exit_code() {
    let folder = folder();
    let text = as_text(&seaworthy(folder.path()).args(["check", "all"]).output().unwrap());
    insta::assert_snapshot!(text, @r#"
        exit 2
        VIOLATION all/bad.csv: not linearizable after 4 of 4 operations (register)
          read as process=process type=type operation=operation value=value time=time key=key; ignored nothing
          "x": read "a" of process 3 is impossible: "x": write "a" of process 1 came
          first, then "x": write "b" of process 1, and nothing since then leads to this
          answer

          process 1  "x": write "a"  ├───────┤
          process 1  "x": write "b"                  ├───────┤
          process 3  "x": read "a"                                   ├───────┤

        UNCHECKED all/cut.edn: 1 operation without an answer, so nothing was checked
          read as process=process type=type operation=f; ignored nothing
        warning: all/cut.edn:2: the last event is cut off and was left out
        UNCHECKED all/empty.log: no operations
        UNCHECKED all/good.jsonl: 1 operation (set); no read was answered, so any system would pass; record some reads
          read as process=process type=type operation=f value=value; ignored nothing
        1 VIOLATION: 5 histories: 1 not linearizable, 1 unreadable, 3 unchecked; 1 other file skipped
        error[E0301]: unknown operation: its workload is not supported
         --> all/broken.csv:2:6
          |
        2 | 1,ok,writ,
          |      ^^^^
          |
          = help: these workloads are: register (read, write, cas, append, delete), lock (acquire, release), set (add, remove, contains, read), counter (add, read), hash (hset, hget, hdel, hgetall), queue (enqueue, dequeue), transactions and list-append (txn); --operation NAME=WORD explains another name
        skipped all/notes/README.md: not a history in a known format
    "#);
    for (file, code) in
        [("bad.csv", 1), ("broken.csv", 2), ("cut.edn", 4), ("empty.log", 4), ("good.jsonl", 4)]
    {
        let output = seaworthy(folder.path().join("all")).args(["check", file]).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{file}");
    }
    let output = seaworthy(folder.path()).args(["check", "all/notes/README.md"]).output().unwrap();
    insta::assert_snapshot!(as_text(&output), @r#"
        exit 2
        error: all/notes/README.md is not a history in a known format: see `seaworthy check --help` for the formats, or use --column if its fields have other names
    "#);
}

#[test]
fn a_workload_is_judged_by_its_rules_and_options() {
    let folder = tempfile::tempdir().unwrap();
    let history = r#"{"process":1,"type":"invoke","command":{"type":"append","value":7}}
{"process":1,"type":"ok","answer":3}
{"process":2,"type":"invoke","command":{"type":"subscribe","from":3}}
{"process":2,"type":"ok","answer":{"trimmed":4}}
"#;
    fs::write(folder.path().join("log.jsonl"), history).unwrap();
    let check = |flags: &str| {
        seaworthy(folder.path()).args(["check", "log.jsonl"]).args(flags.split(' ')).output().unwrap()
    };
    let text = as_text(&check("--workload log --html page.html"));
    assert!(
        text.starts_with("exit 1\nVIOLATION log.jsonl: log.lost after 2 of 2 operations (log)"),
        "{text}"
    );
    assert!(text.contains("┤  line 3\n"), "{text}");
    assert!(fs::read_to_string(folder.path().join("page.html")).unwrap().contains(": log.lost after "));
    let report: Value = serde_json::from_slice(&check("--workload log --format json").stdout).unwrap();
    assert_eq!(report["workloads"][0], "log");
    assert_eq!(report["violation"]["rule"], "log.lost");
    assert_eq!(report["violation"]["operations"][1]["line"], 3);
    for (flags, code) in [
        ("--workload log --allow trims", 4),
        ("--workload log --without log.lost", 4),
        ("--workload log --allow stale_reads", 2),
        ("--workload log --model set", 2),
        ("--allow trims", 2),
        ("--isolation serializable", 4),
    ] {
        assert_eq!(check(flags).status.code(), Some(code), "{flags}");
    }
}

#[test]
fn a_skipped_file_leaves_the_result_undecided_if_it_is_named_like_a_history() {
    let directory = TestDirectory::new();
    fs::create_dir(directory.path("all")).unwrap();
    fs::write(directory.path("all/good.csv"), VIOLATION.replace("x,a,60", "x,b,60")).unwrap();
    for (names, code) in [
        (&["b.csv", "run.edn.xz", "run.json.bz2", "history.json", "histories.tar.gz", "run.jsonl.1"][..], 3),
        (&["notes.md", "history.html", "server.log", "settings.json", "logs.zip"], 0),
    ] {
        for name in names {
            let path = directory.path(&format!("all/{name}"));
            fs::write(&path, "client,event\n").unwrap();
            for flags in ["--separate", "--join", "--format json"] {
                let result = directory.run(&format!("check all {flags}")).expect(code, name);
                assert_eq!(
                    result.stdout.to_lowercase().contains("undecided"),
                    code == 3,
                    "{}",
                    result.stdout
                );
            }
            fs::remove_file(path).unwrap();
        }
    }
    fs::write(directory.path("all/writes.csv"), "1,invoke,write,a\n1,ok,write,\n").unwrap();
    directory.run("check all").expect(4, "UNCHECKED: 2 histories: 1 ok, 1 unchecked");
    directory.run("check all --format json").expect(4, r#""verdict":"unchecked""#);
}

#[test]
fn one_run_without_answers_leaves_a_folder_of_histories_ok() {
    let directory = TestDirectory::new();
    let event = |kind: &str, name: &str| format!("{{:process 0, :type :{kind}, :f :{name}, :value 1}}\n");
    let answered = ["write", "read"].map(|name| event("invoke", name) + &event("ok", name)).concat();
    fs::create_dir(directory.path("runs")).unwrap();
    fs::write(directory.path("runs/a.edn"), answered).unwrap();
    fs::write(directory.path("runs/b.edn"), event("invoke", "write")).unwrap();
    directory.run("check runs --separate").expect(0, "\nok: 2 histories: 1 ok, 1 unchecked");
}

/// The files in `saved-files`, each with its exit code and a part of its output.
const SAVED_FILES: [(&str, i32, &str); 43] = [
    ("edn-initial.edn", 3, "`--initial 0` would make it pass"),
    ("txn-nil.edn", 1, "read 4 nil of process 1 is impossible"),
    ("set-nil.csv", 1, "read [] of process 1 is impossible"),
    ("no-header.csv", 2, "write a header"),
    ("time-ignored.csv", 1, "read nil of process 1 is impossible"),
    ("key-ignored.csv", 0, "3 operations (register)"),
    ("own-field.jsonl", 1, "read 1 of process 1 is impossible"),
    ("nothing-answered.edn", 4, "nothing was checked"),
    ("text-for-number.edn", 3, "`--digits text` would make it fail"),
    ("lock-digits.csv", 2, "a lock has no such answer"),
    ("initial-hint.txt", 3, "`--initial 0` would make it pass"),
    ("log-lines.log", 0, "2 operations (register)"),
    ("store-folder", 0, "1 history: 1 ok; 1 other file skipped"),
    ("list-append.edn", 0, "strictly serializable"),
    ("counter.edn", 0, "3 operations (counter)"),
    ("txn-spelling.edn", 0, "2 operations (transactions)"),
    ("map-value.edn", 0, "2 operations (register)"),
    ("one-row-per-op.json", 0, "2 operations (register)"),
    ("utf16.csv", 1, "read 1 of process 1 is impossible"),
    ("upper-case.csv", 1, "read 1 of process 1 is impossible"),
    ("iso-time.csv", 1, "read 1 of process 1 is impossible"),
    ("line-before-header.csv", 1, "read 1 of process 1 is impossible"),
    ("table-form.tsv", 1, "read 1 of process 1 is impossible"),
    ("csv-cells.csv", 4, "1 operation (register)"),
    ("wrong-cause.csv", 2, "line 2 is not valid UTF-8; save the file as UTF-8"),
    ("event-size.jsonl.zst", 2, "32 MiB"),
    ("workflow-command.csv", 3, "a ::error::forged"),
    ("failed-cas.txt", 4, "2 operations (register)"),
    ("nemesis-vector.edn", 4, "1 operation (register)"),
    ("edn-syntax.edn", 0, "2 operations (register)"),
    ("csv-quoting.csv", 1, "\"k\": read 2"),
    ("nil-read.edn", 3, "`--nil-read absent` would make it fail"),
    ("outcome-ignored.csv", 3, "in the field \"success\""),
    ("folder-hides", 1, "2 histories: 1 ok, 1 not linearizable"),
    ("error-text-lines.txt", 0, "3 operations (register)"),
    ("nothing-constrains.edn", 4, "any system would pass"),
    ("same-time.csv", 3, "`--same-time lines` would make it fail"),
    ("log-without-operations.log", 4, "no operations"),
    ("unconnected-explanation.edn", 1, "\n  T2 is append \"x\" 1"),
    ("returned-values.jsonl", 0, "6 operations (register)\n"),
    ("swapped-word.csv", 2, "--value true=ok or --value false=ok"),
    ("time-minus-one.jsonl", 0, "2 operations (register)\n"),
    ("no-values.csv", 4, "no written value was recorded"),
];

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn files_as_people_save_them_have_the_right_result() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/saved-files");
    for (file, code, part) in SAVED_FILES {
        let text = as_text(&seaworthy(&folder).args(["check", file]).output().unwrap());
        assert!(text.starts_with(&format!("exit {code}\n")) && text.contains(part), "{file}\n{text}");
        assert!(text.lines().all(|line| !line.trim_start().starts_with("::")), "{file}\n{text}");
    }
    let scenario = folder.join("scenario-encoding.json");
    let elsewhere = tempfile::tempdir().unwrap();
    let output = seaworthy(elsewhere.path()).args(["run", scenario.to_str().unwrap()]).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{output:?}");
}

#[test]
fn each_flag_changes_the_verdict_that_depends_on_it() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/saved-files");
    let cases = [
        ("edn-initial.edn --initial 0", 4),
        ("edn-initial.edn --value nil=0", 4),
        ("nil-read.edn --nil-read absent", 1),
        ("txn-nil.edn --nil-read unknown", 4),
        ("text-for-number.edn --digits text", 1),
        ("time-ignored.csv --order lines", 4),
        ("key-ignored.csv --column key=", 1),
        ("failed-cas.txt --failed-cas compared", 1),
        ("outcome-ignored.csv --outcome info=false", 0),
        ("outcome-ignored.csv --operation write=get", 4),
        ("same-time.csv --same-time lines", 1),
        ("counter.edn --model set", 2),
        ("swapped-word.csv --value true=ok", 0),
        ("swapped-word.csv --value false=ok", 1),
    ];
    for (arguments, code) in cases {
        let output = seaworthy(&folder).arg("check").args(arguments.split(' ')).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{arguments}: {output:?}");
    }
}

#[test]
fn the_options_for_simulated_runs_are_rejected() {
    let folder = folder();
    let run =
        |line: String| crate::program::CommandResult::of(seaworthy(folder.path()).args(line.split(' ')));
    for (option, error) in [
        ("--without linearizability", "--without linearizability needs --workload"),
        ("--harms-only", "--harms-only does not apply to `check`"),
        ("--upgrade-from ./old", "--upgrade-from does not apply to `check`"),
    ] {
        run(format!("check all/bad.csv {option}")).expect(2, error);
        run(format!("{option} check all/bad.csv")).expect(2, error);
    }
    run("check all/bad.csv --workload log --without vote_once".into()).expect(2, "no workload has this rule");
    let help = run("check --help".into()).expect(0, "--without <RULE>").stdout;
    assert!(!help.contains("--harms-only") && !help.contains("--upgrade-from"), "{help}");
}

#[test]
fn no_name_begins_a_workflow_command_or_controls_the_terminal() {
    require!(unix);
    let folder = tempfile::tempdir().unwrap();
    let process = "\"p\n::error::a\u{1b}[2J\u{9b}\"";
    let history = format!("process,type,f,value\n{process},invoke,read,\n{process},ok,read,{process}\n");
    for (ending, text) in [("csv", &*history), ("edn", "{:process 1 :f \u{1b}}\n"), ("md", "Notes\n")] {
        fs::write(folder.path().join(format!("\n::error::\u{1b}[2J.{ending}")), text).unwrap();
    }
    let text = as_text(&seaworthy(folder.path()).args(["check", "."]).output().unwrap());
    assert!(text.contains("1 undecided, 1 unreadable; 1 other file skipped"), "{text}");
    assert!(
        text.lines().all(|line| !line.trim_start().starts_with("::") && !line.contains(char::is_control)),
        "{text}"
    );
}

#[test]
fn a_folder_with_links_to_itself_is_read_once() {
    require!(bash);
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("history.csv"), "1,invoke,read\n1,ok,read,\n").unwrap();
    for name in ["a", "b"] {
        let link = crate::program::shell(&folder, &format!("ln -s . {name}")).status();
        assert!(link.unwrap().success());
    }
    let text = as_text(&seaworthy(folder.path()).args(["check", "--quiet", "."]).output().unwrap());
    assert_eq!(text, "exit 0\nok ./history.csv: 1 operation (register)\n");
}

#[test]
fn too_few_steps_are_no_pass() {
    let folder = tempfile::tempdir().unwrap();
    let mut history = String::new();
    for process in 0..12 {
        history += &format!("{process},invoke,cas,{} {}\n", process % 3, (process + 1) % 3);
    }
    for process in 0..12 {
        history += &format!("{process},ok,cas,\n");
    }
    fs::write(folder.path().join("hard.csv"), history).unwrap();
    let arguments = ["check", "hard.csv", "--initial", "0", "--steps", "1"];
    let text = as_text(&seaworthy(folder.path()).args(arguments).output().unwrap());
    insta::assert_snapshot!(text, @r#"
        exit 3
        UNDECIDED hard.csv: 12 operations (register); 1 key would need more --steps
          read as process=process type=type operation=operation value=value; ignored nothing
    "#);
    let output = seaworthy(folder.path()).args(&arguments[..4]).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{output:?}");
}

#[test]
fn a_compressed_history_is_read_from_standard_input_and_reported_as_json() {
    let folder = tempfile::tempdir().unwrap();
    let mut process = seaworthy(folder.path())
        .args(["check", "-", "--format", "json", "--html", "page.html"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let compressed = zstd::encode_all(VIOLATION.as_bytes(), 0).unwrap();
    process.stdin.take().unwrap().write_all(&compressed).unwrap();
    let output = process.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    let report: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
    insta::assert_snapshot!(serde_json::to_string_pretty(&report).unwrap(), @r#"
        {
          "abandoned": 0,
          "answered": 4,
          "assumptions": [],
          "cut_off": false,
          "fields": {
            "key": [
              "key"
            ],
            "operation": [
              "operation"
            ],
            "process": [
              "process"
            ],
            "time": [
              "time"
            ],
            "type": [
              "type"
            ],
            "value": [
              "value"
            ]
          },
          "file": "standard input",
          "guesses": [],
          "ignored_fields": [],
          "input": "csv",
          "model": "register",
          "operations": 4,
          "rests_on_guess": false,
          "schema_version": 1,
          "type": "history",
          "verdict": "violation",
          "violation": {
            "operations": [
              {
                "end": 20,
                "process": "1",
                "start": 10,
                "text": "\"x\": write \"a\""
              },
              {
                "end": 40,
                "process": "1",
                "start": 30,
                "text": "\"x\": write \"b\""
              },
              {
                "end": 60,
                "process": "3",
                "start": 50,
                "text": "\"x\": read \"a\""
              }
            ],
            "reason": "\"x\": read \"a\" of process 3 is impossible: \"x\": write \"a\" of process 1 came first, then \"x\": write \"b\" of process 1, and nothing since then leads to this answer",
            "started": 4
          }
        }
    "#);
    let page = fs::read_to_string(folder.path().join("page.html")).unwrap();
    assert!(page.contains("read \\\"a\\\""), "the page shows the operations");
}

/// The page reads a cycle from the text of the violation, which a model and a rule word differently.
#[test]
fn the_page_of_a_cycle_has_its_transactions_and_their_lines() {
    let folder = tempfile::tempdir().unwrap();
    let history = r#"{"process":0,"f":"txn","value":[["r","x",[]],["append","y",1]],"start":1.5,"end":4.5}
{"process":1,"f":"txn","value":[["r","y",[]],["append","x",2]],"start":2.5,"end":5.5}
"#;
    fs::write(folder.path().join("skew.jsonl"), history).unwrap();
    for flags in [&[][..], &["--workload", "transactions"]] {
        let arguments = ["check", "skew.jsonl", "--html", "page.html"];
        let output = seaworthy(folder.path()).args(arguments).args(flags).output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        let page = fs::read_to_string(folder.path().join("page.html")).unwrap();
        let data = page.split_once(r#"id="run">"#).unwrap().1.split_once("</script>").unwrap().0;
        let data: Value = serde_json::from_str(data).unwrap();
        let members = data["cycle"].as_array().unwrap();
        assert_eq!(
            Vec::from_iter(members.iter().map(|member| member["operation"].as_u64())),
            [Some(1), Some(0)]
        );
        assert!(members[1]["reason"].as_str().unwrap().starts_with("T2 read the list "), "{members:?}");
        let last = &data["sources"][3];
        assert_eq!(
            [&last["place"], &last["time"], &last["text"]],
            ["line 2", "5.5", history.lines().nth(1).unwrap()]
        );
    }
}

/// The verdicts of Porcupine and Knossos, whose histories may lie in `shared/data/histories` next to this repository.
#[test]
#[ignore = "needs test data from other projects"]
fn histories_in_public_data_have_the_known_verdicts() {
    let folder = public_data::folder("histories");
    let check = |arguments: &[&str]| {
        seaworthy(&folder).args(["check", "--format", "json"]).args(arguments).output().unwrap()
    };
    // Knossos is given the first value of these registers too. The later verdict about a file counts.
    let outputs = [check(&["."]), check(&["knossos/multi-register", "--initial", "0"])];
    let lines = String::from_utf8(outputs.map(|output| output.stdout).concat()).unwrap();
    let verdicts: BTreeMap<String, Value> = lines
        .lines()
        .map(|line| {
            let report: Value = serde_json::from_str(line).unwrap();
            let file = report["file"].as_str().unwrap().trim_start_matches("./").to_owned();
            (file, report)
        })
        .collect();
    let porcupine = fs::read_to_string(folder.join("porcupine/VERDICTS.csv")).unwrap();
    for line in porcupine.lines().filter(|line| line.starts_with("jepsen/") || line.starts_with("kv/")) {
        let (file, verdict) = line.split_once(',').unwrap();
        let expected = if verdict == "true" { "ok" } else { "violation" };
        assert_eq!(verdicts[&format!("porcupine/{file}")]["verdict"], expected, "{file}");
    }
    let knossos: Vec<_> = verdicts.iter().filter(|(file, _)| file.starts_with("knossos/")).collect();
    assert!(knossos.iter().any(|(file, _)| file.contains("/bad/")));
    for (file, report) in knossos {
        let expected = match file.contains("/good/") {
            true if report["answered"] == 0 => "unchecked",
            true => "ok",
            false => "violation",
        };
        assert_eq!(report["verdict"], expected, "{file}");
    }
}

#[test]
fn a_folder_skips_a_picture_but_not_a_history_in_the_wrong_encoding() {
    let directory = TestDirectory::new();
    let history = "1,invoke,write,é\n1,ok,write,\n1,invoke,read,\n1,ok,read,é\n";
    fs::create_dir(directory.path("all")).unwrap();
    fs::write(directory.path("all/good.csv"), history).unwrap();
    fs::write(directory.path("all/latency.png"), b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR").unwrap();
    fs::write(directory.path("all/zeros"), [0; 100]).unwrap();
    directory.run("check all").expect(0, "ok");
    for (bytes, error) in [
        (Vec::from_iter(history.chars().map(|character| character as u8)), "line 1 is not valid UTF-8"),
        (history.encode_utf16().flat_map(u16::to_le_bytes).collect(), "without a byte order mark"),
    ] {
        fs::write(directory.path("all/other.csv"), bytes).unwrap();
        directory.run("check all").expect(2, error);
    }
}
