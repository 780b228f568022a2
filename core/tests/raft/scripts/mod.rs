//! Golden scripts: the protocol step by step, one claim per file.
//!
//! A script in `tests/scripts/*.txt` begins with a comment that states its claim. Blocks follow, separated by empty
//! lines: one to three commands, `---`, and their output, which is compared exactly. `runner.rs` lists the commands,
//! and `cluster/trace.rs` defines the output.
//!
//! `INSTA_UPDATE=always cargo test -p seaworthy-core --test raft scripts` writes the actual output into the scripts. Read the
//! changes: a script states what Raft demands, not what the code happens to do.

mod arguments;
mod runner;

use std::fs;
use std::path::{Path, PathBuf};

fn scripts() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts");
    let files = fs::read_dir(folder).expect("the scripts are beside this file");
    let mut scripts: Vec<_> = files.map(|file| file.expect("a folder can be listed").path()).collect();
    scripts.retain(|path| path.extension().is_some_and(|extension| extension == "txt"));
    scripts.sort();
    scripts
}

#[test]
fn every_script_has_a_claim_and_the_expected_output() {
    let update = std::env::var_os("INSTA_UPDATE").is_some_and(|value| value == "always");
    let mut wrong = Vec::new();
    for path in scripts() {
        let name = path.file_name().expect("a script has a name").to_string_lossy().into_owned();
        let script = fs::read_to_string(&path).expect("a script is text");
        let claim = script.lines().next().unwrap_or_default();
        assert!(
            claim.starts_with("# ") && claim.ends_with('.'),
            "{name} must begin with a claim, one sentence in a comment, not with `{claim}`"
        );
        let actual = runner::run_script(&name, &script);
        if actual == script {
            continue;
        }
        if update {
            fs::write(&path, actual).expect("the script can be rewritten");
        } else {
            wrong.push(format!("{name}:{}", first_difference(&script, &actual)));
        }
    }
    let hint = "INSTA_UPDATE=always cargo test -p seaworthy-core --test raft scripts, then read the change";
    assert!(wrong.is_empty(), "{}\nto accept the actual output: {hint}", wrong.join("\n"));
}

/// With more commands it is unclear which of them causes a line of the output.
#[test]
fn every_block_has_at_most_three_commands() {
    for path in scripts() {
        let script = fs::read_to_string(&path).expect("a script is text");
        for block in script.split("\n\n") {
            let input = block.lines().take_while(|line| *line != "---");
            let commands = input.filter(|line| !line.starts_with('#')).count();
            assert!(commands <= 3, "{}: {commands} commands in one block:\n{block}", path.display());
        }
    }
}

fn first_difference(script: &str, actual: &str) -> String {
    let mut expected = script.lines();
    let mut actual = actual.lines();
    for number in 1.. {
        match (expected.next(), actual.next()) {
            (None, None) => break,
            (one, other) if one == other => {}
            (one, other) => {
                let line = |line: Option<&str>| line.unwrap_or("(the end)").to_string();
                return format!("{number}:\n  expected: {}\n  actual:   {}", line(one), line(other));
            }
        }
    }
    "the files differ in their last line break".to_string()
}
