//! How reports show the opaque messages and the errors of a process.

use super::other_systems::server;
use super::{Seaworthy, after_start, broken};
use serde_json::{Value, json};

const FAIL: &str =
    "output.update({'error': 'late'} if 'message' in event and 400_000 < event['now'] else {})";

fn with_fields(fields: &str) -> String {
    format!("[sent.update({fields}) for sent in output.get('sends', [])]; {FAIL}")
}

#[test]
fn an_opaque_message_shows_its_text_and_never_its_payload() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let other: fn(&str) -> String = |statement| server("", statement);
    for (system, shown) in [(other, "Forward round 7"), (broken, ": round 7")] {
        let opaque = system(&with_fields("payload=3 * 'QUJD', text='round ' + '7'"));
        let trace = seaworthy.expect(&opaque, "run calm.json --trace", 1, &[]);
        let report = seaworthy.expect(&opaque, "replay --html run.html", 1, &[r#""payload": "…""#]);
        for text in [&trace, &report, &seaworthy.read("run.html")] {
            assert!(text.contains(shown) && !text.contains("QUJDQUJD"), "{text}");
        }
        seaworthy.expect(&system(FAIL), "replay", 1, &["same fingerprint"]);
    }
}

#[test]
fn a_message_is_opaque_only_with_both_strings() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    for (fields, shown) in [
        ("payload='a'", r#""payload": "a"}"#),
        ("payload=[1], text='b'", r#""payload": [1], "text": "b"}"#),
        ("payload='a', text=2", r#""payload": "a", "text": 2}"#),
        ("payload='a', text=''", " Forward"),
        ("payload='a', text='Forward(1)'", "n1 Forward(1)"),
    ] {
        let trace =
            seaworthy.expect(&server("", &with_fields(fields)), "replay calm.json --seed 0 --trace", 1, &[]);
        assert!(trace.lines().any(|line| line.contains('←') && line.ends_with(shown)), "{fields}: {trace}");
    }
}

#[test]
fn an_error_is_shown_as_its_message_above_its_frames() {
    let deep = String::from_iter((1..=100).map(|frame| format!("\n\tat f{frame}")));
    for (error, shown) in [
        ("no log\r\n\tat a\r\n\r\n\tat b\n", "error: no log\n      at a\n      at b\n    input:"),
        ("no log\nmain.f()\n\tf.go:7", "error: no log\n      main.f()\n        f.go:7\n"),
        ("Traceback (most recent call last):\n  File a\n    f()\nKeyError: 3\n", "error: KeyError: 3\n"),
        (&format!("deep{deep}"), "at f30\n      … 40 more lines\n      at f71\n"),
    ] {
        let system = after_start(&format!("printf '%s\\n' '{}'", json!({ "error": error })));
        Seaworthy::new().expect(&system, "replay calm.json --seed 0", 1, &[shown]);
    }
}

#[test]
fn equal_errors_are_one_cause_whoever_has_called() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = server("", r"output = {'error': 'no log\n at read\n at ' + chr(97 + event['seed'] % 26)}");
    let text = seaworthy.expect(&system, "sweep calm.json --seeds 4 --jobs 1 --format json", 1, &[]);
    let summary: Value = text.lines().find_map(|line| serde_json::from_str(line).ok()).unwrap();
    assert_eq!(summary["causes"][0]["failures"], json!([0, 1, 2, 3]));
}
