//! The documents show what the program prints.

use crate::generated_files::read;
use crate::program::{CommandResult, seaworthy};
use seaworthy_test_support::test_size::is_full;
use serde_json::Value;
use std::fs;
use std::path::Path;

/// The top of the repository.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the crate lies in the workspace")
}

/// The README, the tour and the pages at the top of `docs` and `findings`, each with its text.
fn documents() -> Vec<(String, String)> {
    // It needs Python. `examples/check-documents` follows it.
    const TESTED_ELSEWHERE: &str = "docs/tutorial.md";
    fs::read_dir(root().join("docs"))
        .expect("the folder exists")
        .map(|entry| format!("docs/{}", entry.expect("it can be listed").file_name().display()))
        .filter(|path| path.ends_with(".md") && path != TESTED_ELSEWHERE)
        .chain(["README.md", "TOUR.md", "findings/crash-test.md", "findings/reports.md"].map(str::to_owned))
        .map(|path| (path.clone(), fs::read_to_string(root().join(path)).expect("documents are text")))
        .collect()
}

/// The language and the content of each block of code.
fn blocks(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let blocks = text.split("```").skip(1).step_by(2);
    blocks.map(|block| block.split_once('\n').expect("a block begins on a line of its own"))
}

/// The text after the name of the program, if it begins with a call of it.
fn after_prompt(text: &str) -> Option<&str> {
    let prompts = ["$ seaworthy ", "$ cargo sim ", "$ cargo run --release -- ", "$ cargo run -- "];
    prompts.iter().find_map(|prompt| text.strip_prefix(prompt))
}

/// Runs the commands of a document, from top to bottom, in a folder with the scenarios that it shows. In the output that it
/// shows, a line `...` stands for any lines.
#[test]
fn commands_print_what_the_documents_show() {
    let mut commands = 0;
    for (document, text) in documents() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let example = "docs/stale-read.json";
        fs::create_dir(folder.path().join("docs")).expect("the folder is new");
        fs::copy(root().join(example), folder.path().join(example)).expect("the example exists");
        for (language, block) in blocks(&text) {
            if let Some(name) = serde_json::from_str::<Value>(block).unwrap_or_default()["name"].as_str() {
                fs::write(folder.path().join(name).with_extension("json"), block)
                    .expect("the folder is writable");
            }
            let Some(command) = after_prompt(block).filter(|_| language == "text") else { continue };
            let (command, shown) = command.split_once('\n').expect("its output follows");
            let mut program = seaworthy(&folder);
            program.args(command.split(' '));
            if block.starts_with("$ cargo sim ") {
                program.env("SEAWORTHY_COMMAND", "cargo sim");
            }
            if command.starts_with("shrink") {
                // On a busy machine, the default time limit would change the result.
                program.arg("--budget=1h");
                // The result that is shown takes thousands of runs, so only the full test compares it.
                if !is_full() {
                    CommandResult::of(program.arg("--candidates=3")).expect(0, "shrunk to");
                    continue;
                }
            }
            let output = CommandResult::of(&mut program).text();
            assert!(
                shows(&output, shown),
                "{document} shows something else than {command} prints:\n{output}"
            );
            commands += 1;
        }
    }
    assert!(10 <= commands, "only {commands} commands were found");
}

fn shows(output: &str, shown: &str) -> bool {
    let mut rest = output;
    shown.split("...\n").all(|part| {
        let found = rest.split_once(part);
        rest = found.map_or("", |(_, after)| after);
        found.is_some()
    })
}

/// The cells of each row of the first table after this text, without its header.
fn table_after<'a>(page: &'a str, text: &str) -> Vec<Vec<&'a str>> {
    let (_, rest) = page.split_once(text).unwrap_or_else(|| panic!("the page lacks {text:?}"));
    let lines =
        rest.lines().skip_while(|line| !line.starts_with('|')).take_while(|line| line.starts_with('|'));
    lines.skip(2).map(|line| line.trim_matches('|').split('|').map(str::trim).collect()).collect()
}

/// The first row of the bugs found sums up the yardstick's searches, and the README sums up the next two.
#[test]
fn the_readme_and_the_measurements_sum_up_the_searches_for_unseen_bugs() {
    let measurements = read("docs/measurements.md");
    let yardstick = read("examples/yardstick/README.md");
    let seeds = table_after(&yardstick, "### Unseen bugs of a server");
    let sum =
        |column: usize| seeds.iter().map(|row| row[column].parse::<u32>().expect("a count")).sum::<u32>();
    let bugs = table_after(&measurements, "## Bugs found");
    let [_, tuned_on, _, found, _] = bugs[0][..] else { panic!("{:?} needs five cells", bugs[0]) };
    assert_eq!((tuned_on, found), ("no", format!("{} of {}", sum(2), sum(1)).as_str()));
    let mut found_in_rafts = 0;
    for row in &bugs[1..3] {
        assert_eq!(row[1..3], ["no", "10 CPU-seconds"]);
        found_in_rafts += row[3].strip_suffix(" of 10").expect("ten bugs").parse::<u32>().expect("a count");
    }
    let claim = format!("With ten CPU-seconds for each, a sweep [found {found_in_rafts} of the 20]");
    assert!(read("README.md").contains(&claim), "the README lacks {claim:?}");
}

#[test]
fn the_readme_has_the_measured_build_time_and_the_numbers_of_the_crash_test() {
    let readme = read("README.md");
    let measurements = read("docs/measurements.md");
    let crash_test = read("findings/crash-test.md");
    let builds = table_after(&measurements, "## Build times");
    let command = builds[0][0].trim_matches('`');
    let minutes = (builds[0][1].parse::<u32>().expect("CPU-seconds") + 30) / 60;
    let line = format!("$ {command}   # {minutes} CPU-minutes");
    assert!(readme.contains(&line), "the README lacks {line:?}");
    let findings = table_after(&crash_test, "# The crash test").concat().concat();
    let defects = findings.matches('✗').count();
    let new_defects = findings.matches("**✗").count();
    for claim in [format!("[{defects} defects "), format!(" {new_defects} of them new")] {
        assert!(readme.contains(&claim), "the README lacks {claim:?}");
    }
}
