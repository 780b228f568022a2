//! The text of users stays text, from every field to every output.

use super::{PYTHON, Seaworthy};
use crate::program::{CommandResult, shell};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use seaworthy_test_support::test_size::part_or_whole;
use serde_json::json;

const PIECES: [&str; 12] = [
    "\u{1b}[35m",
    "\u{9b}2J",
    "\u{202e}",
    "\r",
    "\u{7}",
    "\n::forged::",
    " ::forged::",
    "##[forged]",
    "$(touch forged)",
    "`touch forged`",
    "'\"",
    "<forged>",
];

/// All pieces, in a random order.
fn odd_text(runner: &mut TestRunner) -> String {
    Just(PIECES).prop_shuffle().new_tree(runner).unwrap().current().concat()
}

/// Runs a line of bash with colours, and checks all that it prints or draws.
fn safe_output(folder: &Seaworthy, field: &str, text: &str, line: &str) -> CommandResult {
    let variables = [("FIELD", field), ("TEXT", text), ("CLICOLOR_FORCE", "1")];
    let result = CommandResult::of(shell(&folder.0, line).envs(variables));
    let output = result.text();
    let has_piece = PIECES[..5].iter().any(|piece| output.contains(piece)) || output.contains("##[");
    let has_command = output.lines().any(|line| line.trim_start().starts_with("::forged"));
    assert!(!has_piece && !has_command, "{field}: {line}\n{}", output.escape_debug());
    assert!(
        !std::fs::read_to_string(folder.0.path().join("page.html")).unwrap_or_default().contains("<forged>")
    );
    assert!(!folder.0.path().join("forged").exists(), "{line}");
    result
}

#[test]
fn the_text_of_a_system_stays_text() {
    let mut runner = TestRunner::default();
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/sim/process/odd_text.py");
    // These are names, which may be refused.
    let names = ["name", "mark", "point", "kind"];
    let values = ["key", "note", "state", "stderr", "exit", "error", "answer", "fact", "write", "message"];
    for field in names.into_iter().chain(values).step_by(part_or_whole(2, 1)) {
        let Some(folder) = Seaworthy::with_python() else { return };
        let text = odd_text(&mut runner);
        for (command, code) in [
            ("run calm.json --html page.html", 1),
            ("run calm.json --trace --format json", 1),
            ("run calm.json --format junit", 1),
            ("run calm.json --format github", 1),
            ("replay calm.json --seed 0 --trace", 1),
            ("shrink calm.json --seed 0 --candidates 2", 0),
        ] {
            let line = format!("seaworthy --system \"'{}' -S '{script}'\" {command}", *PYTHON);
            let result = safe_output(&folder, field, &text, &line);
            assert!(field != "answer" || !result.text().contains("\n\\u003a"), "{}", result.text());
            assert!(result.code == code || names.contains(&field), "{field}: {}", result.text());
        }
    }
}

#[test]
fn paths_and_files_stay_text_and_suggested_commands_work() {
    let folder = Seaworthy::new();
    let text = odd_text(&mut TestRunner::default());
    let write = |name: &str, content: String| std::fs::write(folder.0.path().join(name), content).unwrap();
    let run = |line: &str| safe_output(&folder, "", &text, line);
    let missed = json!([{"that": {"elections_at_least": 99}}]);
    write(
        &format!("{text}.json"),
        json!({"name": "t", "claim": "a\n::forged::", "duration": "1s", "expect": missed}).to_string(),
    );
    write(&format!("{text}.bad"), json!({&text: &text, "duration": &text}).to_string());
    let read = |kind| json!({"process": 1, "type": kind, "f": "read", "key": &text, "value": &text});
    write(&format!("{text}.jsonl"), format!("{}\n{}\n", read("invoke"), read("ok")));
    for (arguments, code) in [
        (r#"run "$TEXT.bad""#, 2),
        (r#"run "$TEXT""#, 2),
        (r#"run calm.json --seed "$TEXT""#, 2),
        (r#""$TEXT""#, 2),
        (r#"explain "$TEXT""#, 2),
        (r#"merge "$TEXT.bad""#, 2),
        (r#"sweep "$TEXT.json" --seeds 2"#, 1),
        (r#"sweep "$TEXT.json" --seeds 2 --format junit"#, 1),
        (r#"check "$TEXT.jsonl" --html page.html"#, 3),
        (r#"check "$TEXT.jsonl" --initial nil --format json"#, 1),
    ] {
        run(&format!("seaworthy {arguments}")).expect(code, "");
    }
    let report = run(r#"seaworthy run "$TEXT.json" --out="-$TEXT""#).stdout;
    let replay = report.lines().find_map(|line| line.strip_prefix("Replay:")).unwrap();
    run(replay).expect(1, "same fingerprint");
}
