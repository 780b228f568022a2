//! Crashes that a server survives, exceptions that it only logs, and exceptions that hide the real reason for an exit.

use super::system_files::{system, write_scenario};
use crate::test_directory::{TestDirectory, json};
use serde_json::Value;
use std::fs;

const GROUP: &str = r#"  + Exception Group Traceback (most recent call last):
  |   File "/app/worker.py", line 18, in <module>
  |     asyncio.run(main())
  | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "/app/worker.py", line 7, in price
    |     return {}["price"]
    | KeyError: 'price'
    +------------------------------------
"#;

const IGNORED: &str = r#"Traceback (most recent call last):
  File "/app/node.py", line 13, in <module>
    Store()
EOFError: the index is empty
Exception ignored in: <function Store.__del__ at 0x7f9c40fdc680>
Traceback (most recent call last):
  File "/app/node.py", line 11, in __del__
    self.file.close()
AttributeError: 'Store' object has no attribute 'file'
"#;

/// The ids that 0.1.6 gave to a process that prints these, and exits with 1.
const RELEASED_IDS: [(&str, &str); 2] = [(GROUP, "no_panic-a07d9c22"), (IGNORED, "no_panic-7e202ff7")];

const EXITS: &str = r#"printf '%s\n' "$(cat output)"; exit 1"#;

/// Prints the output one line at a time, with pauses in between.
const SURVIVES: &str =
    r#"sleep 1; while IFS= read -r line; do printf '%s\n' "$line"; sleep 0.01; done < output; sleep 0.5"#;

/// What `net/http` logs when a handler dereferences nil.
fn recovered(function: &str, place: &str) -> String {
    format!(
        "2030/01/02 10:11:12 http: panic serving 10.0.0.2:4711: runtime error: invalid memory address or nil pointer dereference\n\
         goroutine 18 [running]:\nnet/http.(*conn).serve.func1()\n\t/go/src/net/http/server.go:1947 +0xbe\n\
         panic({{0x6, 0x8}})\n\t/go/src/runtime/panic.go:787 +0x132\nmain.{function}(0x1)\n\t/app/{place}\n"
    )
}

/// A system that runs `start`, which can read `output` from the file of that name.
fn printing(start: &str, output: &str) -> TestDirectory {
    let directory = system(&format!("start = '''{start}'''"));
    fs::write(directory.path("output"), output).unwrap();
    write_scenario(&directory, r#""timeline": []"#);
    directory
}

fn run(directory: &TestDirectory, code: i32) -> Value {
    let stdout = directory.run("sweep x.json --seeds 1 --format jsonl").expect(code, "").stdout;
    json(stdout.lines().next().unwrap())
}

/// The suspects of a run that passes.
fn suspects(start: &str, output: &str) -> Vec<Value> {
    let run = printing(start, output).run("run x.json --format json");
    let suspects = json(&run.stdout)["suspects"].as_array().cloned().unwrap_or_default();
    run.expect(if suspects.is_empty() { 0 } else { 3 }, "");
    suspects
}

#[test]
fn a_crash_that_the_server_survives_fails_the_run_at_the_time_of_the_crash() {
    require!(linux_host);
    let directory = printing(SURVIVES, &recovered("status", "main.go:33 +0x47"));
    let violation = run(&directory, 1)["violation"].take();
    assert_eq!(violation["rule"], "no_panic.survived_crash");
    assert_eq!(violation["place"], "main.go:33");
    assert!(violation["at"].as_str().unwrap().starts_with('1'), "{violation}");
    directory.run("run x.json --without no_panic.survived_crash").expect(0, "");
}

#[test]
fn a_survived_crash_is_found_in_the_files_that_log_files_names() {
    require!(linux_host);
    let start = format!("{{ {SURVIVES}; }} >/data/errors.txt");
    for (key, code) in [("", 0), ("log_files = ['/data/*.txt']", 1)] {
        let directory = system(&format!("start = '''{start}'''\n{key}"));
        fs::write(directory.path("output"), recovered("status", "main.go:33 +0x47")).unwrap();
        write_scenario(&directory, r#""timeline": []"#);
        assert_eq!(run(&directory, code)["violation"]["rule"] == "no_panic.survived_crash", code == 1);
    }
}

#[test]
fn the_id_of_a_survived_crash_tells_sites_apart_and_survives_edits_elsewhere() {
    require!(linux_host);
    let id = |function, place| run(&printing(SURVIVES, &recovered(function, place)), 1)["cause_id"].take();
    let first = id("status", "main.go:33 +0x47");
    assert_eq!(first, id("status", "main.go:50 +0x47"));
    assert_ne!(first, id("status", "main.go:34 +0x60"));
    assert_ne!(first, id("metrics", "main.go:33 +0x47"));
}

#[test]
fn a_crash_that_ends_its_process_is_judged_only_as_an_end() {
    require!(linux_host);
    let panic = "panic: assignment to entry in nil map\n\ngoroutine 1 [running]:\nmain.put()\n\t/app/main.go:4 +0x1\n";
    let directory = printing(r#"(printf '%s\n' "$(cat output)"; exit 2) || true; sleep 0.5"#, panic);
    assert_eq!(run(&directory, 1)["violation"]["rule"], "no_panic.child");
    directory.run("run x.json --without no_panic.child").expect(0, "");
}

#[test]
fn what_a_health_check_prints_is_no_crash_of_the_server() {
    require!(linux_host);
    let directory = system("start = 'sleep 0.5'\nready = 'cat output; cat output >> /data/check.log'");
    fs::write(directory.path("output"), recovered("check", "check.go:3 +0x1")).unwrap();
    write_scenario(&directory, r#""timeline": []"#);
    directory.run("run x.json").expect(0, "");
}

#[test]
fn a_logged_exception_is_one_suspect_however_often_and_wherever_it_is_logged() {
    require!(linux_host);
    let slowly = suspects(SURVIVES, &GROUP.repeat(2));
    assert_eq!(slowly.len(), 1, "{slowly:?}");
    assert_eq!(slowly[0]["headline"], "n1 logged an exception: KeyError: 'price' (worker.py:7)");
    let after_flood = suspects("(seq 30000; cat output) >> /data/app.log; sleep 0.5", GROUP);
    assert_eq!(after_flood[0]["id"], slowly[0]["id"]);
    assert_ne!(suspects(SURVIVES, &GROUP.replace("in price", "in tax"))[0]["id"], slowly[0]["id"]);
    assert!(suspects(SURVIVES, &GROUP.replace("KeyError", "TimeoutError")).is_empty());
}

#[test]
fn an_exit_is_named_after_the_real_exception_and_its_released_id_still_matches() {
    require!(linux_host);
    let headlines = ["KeyError: 'price' (worker.py:7)", "EOFError: the index is empty (node.py:13)"];
    for ((output, id), headline) in RELEASED_IDS.into_iter().zip(headlines) {
        let directory = printing(EXITS, output);
        directory.run("run x.json").expect(1, &format!("n1 has ended: exit code 1: {headline}"));
        fs::write(directory.path("known.txt"), format!("{id} a bug\n")).unwrap();
        directory
            .run("sweep x.json --seeds 1 --known known.txt --without suspect")
            .expect(0, "no new failure");
    }
}

#[test]
fn a_child_that_crashes_inside_a_group_or_a_chain_fails_the_run() {
    require!(linux_host);
    let suppressed = "Exception in thread \"main\" java.io.IOException: full\n\tat a.B.save(B.java:4)\n\
        \tSuppressed: java.lang.NullPointerException\n\t\tat a.B.close(B.java:2)\n\t\t... 2 more\n";
    let aggregate = "[AggregateError: All promises were rejected] {\n  [errors]: [\n    TypeError: no price\n        \
        at price (/app/a.js:1:36)\n  ]\n}\n\nNode.js v20.20.2\n";
    for (output, headline) in [
        (GROUP, "KeyError: 'price' (worker.py:7)"),
        (suppressed, "java.lang.NullPointerException (B.java:2)"),
        (aggregate, "TypeError: no price (a.js:1)"),
    ] {
        let directory = printing(&format!("({EXITS}) || true; sleep 0.5"), output);
        directory.run("run x.json").expect(1, &format!("with exit code 1: {headline}"));
    }
    let of_connection = GROUP.replace("KeyError: 'price'", "ConnectionRefusedError: [Errno 111]");
    printing(&format!("({EXITS}) || true; sleep 0.5"), &of_connection).run("run x.json").expect(0, "");
}
