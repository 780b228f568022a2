//! `seaworthy check` says when a verdict rests on a guess, and `--strict` then gives none.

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
    insta::assert_snapshot!(check("guess-passes.csv --column outcome=akced").1, @r#"
        ok guess-passes.csv: 2 operations (register); this rests on a guess
          read as process=client operation=op value=value key=key start=start end=end; ignored acked
        warning: guess-passes.csv: "acked" is ignored; `--column outcome=acked` would make it fail
        warning: guess-passes.csv: `--column outcome=akced` matches no field
    "#);
    let report = check_as_json("guess-passes.csv");
    assert_eq!((&report["verdict"], &report["rests_on_guess"]), (&json!("ok"), &json!(true)));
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
fn strict_leaves_a_history_undecided_until_its_guesses_are_confirmed() {
    for file in [
        "guess-passes.csv",
        "two-doubts-cas-and-result.jsonl",
        "old-values.csv",
        "lost-write-in-a-log.log",
        "word-for-nil.csv",
        "failed-timeout.csv",
        "text-for-number.edn",
        "same-time.csv",
    ] {
        let (usual, mut arguments) = (check(file).0, format!("{file} --strict"));
        let report = check_as_json(&arguments);
        assert_eq!((check(&arguments).0, &report["verdict"]), (3, &json!("undecided")), "{file}");
        for guess in report["guesses"].as_array().unwrap() {
            assert_eq!(check(&format!("{file} {}", guess["flags"].as_str().unwrap())).0, 1 - usual, "{file}");
            arguments += &format!(" {}", guess["confirming_flags"].as_str().unwrap());
        }
        assert_eq!(check(&arguments).0, usual, "{arguments}");
    }
}

#[test]
fn strict_decides_a_file_that_leaves_no_doubt_or_is_described() {
    for (arguments, code) in [
        ("fail-overruled.csv", 1),
        ("hint-hides-lost-write.jsonl", 1),
        ("all-inside-input.json", 0),
        ("cas-from-to.jsonl --column expected=from --column new=to", 0),
        ("old-values.csv --unknown-initial", 0),
        ("guess-passes.csv --column outcome=akced", 2),
    ] {
        let (actual, text) = check(&format!("{arguments} --strict"));
        assert!(actual == code && !text.contains("warning"), "{arguments}\n{text}");
    }
}
