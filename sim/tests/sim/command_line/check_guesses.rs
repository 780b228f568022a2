//! `seaworthy check` gives no verdict that rests on a guess.

use crate::program::seaworthy;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/saved-files")
}

/// The exit code, and stdout with stderr.
fn check(arguments: &str) -> (i32, String) {
    let output = seaworthy(folder()).arg("check").args(arguments.split_whitespace()).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

fn check_as_json(arguments: &str) -> Value {
    serde_json::from_str(&check(&format!("{arguments} --format json")).1).unwrap()
}

#[test]
fn a_guess_is_named_in_the_line_of_the_verdict_and_in_json() {
    insta::assert_snapshot!(check("guess-passes.csv").1, @r#"
        UNDECIDED guess-passes.csv: 2 operations (register); its pass rests on a guess
          read as process=client operation=op value=value key=key start=start end=end; ignored acked
        warning: guess-passes.csv: "acked" is ignored; `--column outcome=acked` would make it fail, and `--column ignored=acked` confirms the guess
    "#);
    let report = check_as_json("guess-passes.csv");
    assert_eq!((&report["verdict"], &report["rests_on_guess"]), (&json!("undecided"), &json!(true)));
    assert_eq!(
        (&report["fields"]["process"], &report["ignored_fields"]),
        (&json!(["client"]), &json!(["acked"]))
    );
    let guess = json!({
        "assumption": "\"acked\" is ignored",
        "flags": "--column outcome=acked",
        "confirming_flags": "--column ignored=acked",
        "certain": true,
    });
    assert_eq!(report["guesses"], json!([guess]));
}

#[test]
fn a_history_is_undecided_until_its_guesses_are_confirmed() {
    // Each file has its exit codes with the guess corrected, and confirmed. The other reading may need a guess of its own.
    for (file, corrected, confirmed) in [
        ("guess-passes.csv", 3, 0),
        ("two-doubts-cas-and-result.jsonl", 0, 1),
        ("old-values.csv", 0, 1),
        ("lost-write-in-a-log.log", 1, 4),
        ("word-for-nil.csv", 3, 0),
        ("failed-timeout.csv", 1, 0),
        ("text-for-number.edn", 1, 0),
        ("same-time.csv", 1, 0),
    ] {
        let mut arguments = file.to_owned();
        let report = check_as_json(&arguments);
        assert_eq!((check(&arguments).0, &report["verdict"]), (3, &json!("undecided")), "{file}");
        for guess in report["guesses"].as_array().unwrap() {
            assert_eq!(check(&format!("{file} {}", guess["flags"].as_str().unwrap())).0, corrected, "{file}");
            arguments += &format!(" {}", guess["confirming_flags"].as_str().unwrap());
        }
        assert_eq!(check(&arguments).0, confirmed, "{arguments}");
    }
}

#[test]
fn a_file_that_leaves_no_doubt_or_is_described_is_decided() {
    for (arguments, code) in [
        ("fail-overruled.csv", 1),
        ("hint-hides-lost-write.jsonl", 1),
        ("all-inside-input.json", 0),
        ("cas-from-to.jsonl --column expected=from --column new=to", 0),
        ("old-values.csv --unknown-initial", 0),
        ("guess-passes.csv --column outcome=akced", 2),
    ] {
        let (actual, text) = check(arguments);
        assert!(actual == code && !text.contains("warning"), "{arguments}\n{text}");
    }
}

#[test]
fn the_files_of_one_run_get_no_ok_until_they_are_joined_or_said_to_be_separate() {
    insta::assert_snapshot!(check("file-per-client --quiet").1, @r"
        UNDECIDED file-per-client/client-1.json: 3 operations (register); its pass may rest on a guess
        warning: file-per-client/client-1.json: it is checked alone, but seems to be from the same run as file-per-client/client-2.json; `--join` might make it fail, and `--separate` confirms the guess
        UNDECIDED file-per-client/client-2.json: 2 operations (register); its pass may rest on a guess
        warning: file-per-client/client-2.json: it is checked alone, but seems to be from the same run as file-per-client/client-1.json; `--join` might make it fail, and `--separate` confirms the guess
        2 UNDECIDED: 2 histories: 2 undecided
    ");
    for (flags, code, has_warning) in [
        ("", 3, true),
        ("--strict", 3, true),
        ("--separate", 0, false),
        ("--join", 1, false),
        ("--join --order lines", 2, false),
    ] {
        let (actual, text) = check(&format!("file-per-client {flags}"));
        assert_eq!((actual, text.contains("warning")), (code, has_warning), "{flags}\n{text}");
    }
}

#[test]
fn the_report_about_joined_files_names_each_file_and_line() {
    insta::assert_snapshot!(check("file-per-client --join").1, @r#"
        VIOLATION file-per-client: not linearizable after 5 of 5 operations in 2 files (register)
          read as process=client_id operation=input.type key=input.key start=call end=return_time input=input.value output=output.value outcome=output.status; ignored nothing
          "k": read "a" of process 1 (file-per-client/client-1.json:3) is impossible:
          "k": write "a" of process 1 (file-per-client/client-1.json:1) came first, then
          "k": read "b" of process 2 (file-per-client/client-2.json:2), and nothing
          since then leads to this answer

          process 1  "k": write "a"  ├──┤                    file-per-client/client-1.json:1
          process 2  "k": write "b"        ├──┤              file-per-client/client-2.json:1
          process 2  "k": read "b"               ├──┤        file-per-client/client-2.json:2
          process 1  "k": read "a"                     ├──┤  file-per-client/client-1.json:3
    "#);
    let report = check_as_json("file-per-client ./file-per-client/client-1.json --join");
    let files = json!(["file-per-client/client-1.json", "file-per-client/client-2.json"]);
    assert_eq!((&report["joined_files"], &report["operations"]), (&files, &json!(5)));
    let last = report["violation"]["operations"].as_array().unwrap().last().unwrap();
    assert_eq!([&last["process"], &last["file"], &last["line"]], [&json!("1"), &files[0], &json!(3)]);
    let (code, text) = check("file-per-client set-nil.csv --join");
    assert!(
        code == 2 && text.contains("this event has no time") && text.contains("set-nil.csv:2:"),
        "{text}"
    );
}
