//! The documents show what the program prints.

use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::Command;

/// The top of the repository.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the crate lies in the workspace")
}

/// Runs the commands of a document, from top to bottom, in a folder with the scenarios that it shows. In the output that it
/// shows, a line `...` stands for any lines.
#[test]
fn commands_print_what_the_documents_show() {
    for document in ["README.md", "docs/guide.md"] {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let example = "docs/stale-read.json";
        fs::create_dir(folder.path().join("docs")).expect("the folder is new");
        fs::copy(root().join(example), folder.path().join(example)).expect("the example exists");
        let text = fs::read_to_string(root().join(document)).expect("the document exists");
        let mut commands = 0;
        for block in text.split("```").skip(1).step_by(2) {
            let (language, block) = block.split_once('\n').expect("a block begins on a line of its own");
            if let Ok(Value::Object(scenario)) = serde_json::from_str(block) {
                let name = scenario["name"].as_str().expect("scenarios have names");
                fs::write(folder.path().join(name).with_extension("json"), block)
                    .expect("the folder is writable");
            }
            let prompts = ["$ seaworthy ", "$ cargo run --release -- "];
            let command = prompts.iter().find_map(|prompt| block.strip_prefix(prompt));
            let Some(command) = command.filter(|_| language == "text") else { continue };
            let (command, shown) = command.split_once('\n').expect("its output follows");
            let mut program = Command::new(env!("CARGO_BIN_EXE_seaworthy"));
            let output = program.args(command.split(' ')).current_dir(&folder).output().expect("it runs");
            let output = [output.stderr, output.stdout].concat();
            let output = String::from_utf8(output).expect("it prints text");
            assert!(
                shows(&output, shown),
                "{document} shows something else than {command} prints:\n{output}"
            );
            commands += 1;
        }
        assert!(1 < commands, "{document} shows some commands");
    }
}

fn shows(output: &str, shown: &str) -> bool {
    let mut rest = output;
    shown.split("...\n").all(|part| {
        let found = rest.split_once(part);
        rest = found.map_or("", |(_, after)| after);
        found.is_some()
    })
}

#[test]
fn the_bugs_in_the_readme_can_be_injected() {
    let readme = fs::read_to_string(root().join("README.md")).expect("the document exists");
    // | bug | reported for | `NAME` | runs until found |
    let names =
        readme.lines().filter_map(|row| row.split(" | ").nth(2)?.strip_prefix('`')?.strip_suffix('`'));
    let names: Vec<&str> = names.filter(|name| *name != "NAME").collect();
    assert!(5 < names.len(), "the README has a table of bugs");
    for name in names {
        assert!(seaworthy_sim::bug_catalogue::find(name).is_some(), "there is no injected bug {name}");
    }
}

#[test]
fn the_readme_shows_the_code_that_the_documentation_runs() {
    let code = include_str!("../src/cargo_test.rs").split("//! ```\n").nth(1).unwrap();
    let shown = code.lines().map(|line| line.trim_start_matches("//!").trim_start_matches(' '));
    let readme = include_str!("../../README.md");
    for line in shown.filter(|line| !line.starts_with("# ")) {
        assert!(readme.contains(line), "the README lacks {line:?}");
    }
}
