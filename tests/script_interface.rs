//! Compares what a script sees of a program with what it saw of a release. Additions pass; removals and changes fail.
//!
//! A folder has `commands.txt`, the files that the commands read, and `results.tar.gz`, which
//! `.ci/compatibility/run-commands` wrote with the programs of the release. Its commands begin with those of the release
//! before, so that only the last folder needs to run. Each command keeps its exit code, and the
//! names and JSON keys of the files that it writes. The first word of its line says what its standard output keeps:
//!
//! | word | keeps |
//! |---|---|
//! | `json` | each key, the type of its value, and the values of [`TAGS`] |
//! | `values` | each value of a JSON object, at its place |
//! | `help` | each flag with its short form, default, variable and possible values |
//! | `text` | each line |
//! | `exit` | nothing |

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// The keys by whose values scripts select objects.
const TAGS: [&str; 5] = ["type", "schema_version", "verdict", "cause", "property"];

/// Statements such as `exit code 1` or `stdout run.seed is a number`.
type Facts = BTreeSet<String>;

/// The result of each command, by the command's number.
type Results = BTreeMap<String, CommandFacts>;

struct CommandFacts {
    command: String,
    facts: Facts,
}

/// Runs the commands of the last folder with `program` and those beside it, and compares them with the results in each
/// folder. The folders are relative to the crate. `corrected` has the ends of the lines for facts that were wrong.
pub(crate) fn assert_kept(folders: &[&str], program: &str, corrected: &[&str]) {
    let current = run_commands(folders.last().unwrap(), program, &[]);
    let lost_from = |folder: &&str| compare(&results_in(released_results(folder).path()), &current);
    let lost = BTreeSet::from_iter(folders.iter().flat_map(lost_from));
    for end in corrected {
        assert!(lost.iter().any(|line| line.ends_with(end)), "this is still true: {end}");
    }
    assert_all_corrected(lost, corrected);
}

/// A quicker [`assert_kept`] for a single folder. It leaves out the commands that contain one of the `slow` texts.
#[allow(dead_code, reason = "only the simulator has slow commands")]
pub(crate) fn assert_quick_commands_kept(folder: &str, program: &str, corrected: &[&str], slow: &[&str]) {
    let results = released_results(folder);
    for result in entries(results.path()) {
        let command = read(&result.join("command"));
        if slow.iter().any(|text| command.contains(text)) {
            fs::remove_dir_all(result).unwrap();
        }
    }
    let released = results_in(results.path());
    let current = run_commands(folder, program, &Vec::from_iter(released.keys()));
    assert_all_corrected(compare(&released, &current), corrected);
}

fn assert_all_corrected(lost: impl IntoIterator<Item = String>, corrected: &[&str]) {
    let uncorrected = lost.into_iter().filter(|line| !corrected.iter().any(|end| line.ends_with(end)));
    let lost = Vec::from_iter(uncorrected).join("\n");
    assert!(lost.is_empty(), "scripts rely on this, and it is no longer true:\n{lost}");
}

/// Runs the commands with these numbers, or all commands if there are no numbers.
fn run_commands(folder: &str, program: &str, numbers: &[&String]) -> Results {
    let results = tempfile::tempdir().unwrap();
    let mut runner = Command::new(in_crate("../.ci/compatibility/run-commands"));
    runner.arg(Path::new(program).parent().unwrap()).arg(in_crate(folder)).arg(results.path()).args(numbers);
    assert!(runner.status().unwrap().success());
    results_in(results.path())
}

/// A folder per command, with its `command`, `exit`, `stdout` and `files`.
pub(crate) fn released_results(folder: &str) -> TempDir {
    let (results, archive) = (tempfile::tempdir().unwrap(), in_crate(folder).join("results.tar.gz"));
    let mut tar = Command::new("tar");
    tar.args(["--no-same-owner", "-xzf"]).arg(archive).current_dir(&results);
    assert!(tar.status().unwrap().success());
    results
}

/// The facts that only the first results have, each after its command.
#[allow(dead_code, reason = "only the simulator's tests check the comparison itself")]
pub(crate) fn lost_facts(released: &Path, current: &Path) -> Vec<String> {
    compare(&results_in(released), &results_in(current))
}

fn compare(released: &Results, current: &Results) -> Vec<String> {
    assert!(!released.is_empty());
    let mut lost = Vec::new();
    for (number, CommandFacts { command, facts }) in released {
        let now = current.get(number).filter(|now| now.command == *command);
        let now =
            now.unwrap_or_else(|| panic!("the release ran another command as number {number}: {command}"));
        let pins_output = facts.iter().any(|fact| fact.starts_with("stdout"));
        assert!(pins_output || command.starts_with("exit "), "nothing is read from the output of: {command}");
        lost.extend(facts.difference(&now.facts).map(|fact| format!("{command}: {fact}")));
    }
    lost
}

fn results_in(folder: &Path) -> Results {
    let results = entries(folder).into_iter().map(|result| {
        let number = result.file_name().unwrap().to_str().unwrap().to_owned();
        let command = read(&result.join("command")).trim_end().to_owned();
        (number, CommandFacts { command, facts: facts(&result) })
    });
    results.collect()
}

fn facts(result: &Path) -> Facts {
    let mut facts = Facts::from([format!("exit code {}", read(&result.join("exit")).trim_end())]);
    let stdout = read(&result.join("stdout"));
    match read(&result.join("command")).split(' ').next().unwrap() {
        "json" => add_json(&mut facts, "stdout", &stdout),
        "values" => add_leaves(&mut facts, "stdout ", &serde_json::from_str(&stdout).unwrap_or_default()),
        "help" => add_flags(&mut facts, &stdout),
        "text" => facts.extend(stdout.lines().map(|line| format!("stdout has the line {line}"))),
        other => assert_eq!(other, "exit"),
    }
    add_files(&mut facts, ".", &result.join("files"));
    // A shrunk scenario lists seeds only if the search has not got as far as a failure with any seed.
    // The scenario that `harm` finds has whichever actions its search has tried.
    // The system calls that a program tries depend on the machine's libc.
    let varying = [
        "shrink.scenario.seeds",
        "scenario-HASH.json .seeds",
        "harm.harm.scenario.",
        "marks.a program did without",
    ];
    facts.retain(|fact| !varying.iter().any(|place| fact.contains(place)));
    facts
}

fn add_files(facts: &mut Facts, place: &str, folder: &Path) {
    for path in entries(folder) {
        let name = path.file_name().unwrap().to_str().unwrap();
        // Each version may give a run another fingerprint, and shrink it to a scenario with another hash.
        let is_hash = |word: &&str| word.len() == 16 && u64::from_str_radix(word, 16).is_ok();
        let hash = name.split(['-', '.']).find(is_hash);
        let place = format!("{place}/{}", hash.map_or(name.to_owned(), |hash| name.replace(hash, "HASH")));
        facts.insert(format!("{place} exists"));
        if path.is_dir() {
            add_files(facts, &place, &path);
        } else if name.ends_with(".json") || name.ends_with(".jsonl") {
            add_json(facts, &place, &read(&path));
        } else if name.ends_with(".jsonl.zst") {
            let bytes = zstd::decode_all(fs::File::open(&path).unwrap()).unwrap();
            add_json(facts, &place, std::str::from_utf8(&bytes).unwrap());
        }
    }
}

fn add_json(facts: &mut Facts, place: &str, text: &str) {
    let values: Result<Vec<Value>, _> = serde_json::Deserializer::from_str(text).into_iter().collect();
    let values = values.unwrap_or_else(|error| panic!("{place}: {error} in {text}"));
    if !values.is_empty() && values.len() == text.lines().count() {
        facts.insert(format!("{place} has one value per line"));
    }
    for value in &values {
        add_value(facts, &format!("{place} {}", value["type"].as_str().unwrap_or_default()), value);
    }
}

fn add_value(facts: &mut Facts, place: &str, value: &Value) {
    facts.insert(format!("{place} exists"));
    let description = match value {
        Value::Null => return,
        Value::Array(elements) => {
            elements.iter().for_each(|element| add_value(facts, &format!("{place}[]"), element));
            "a list"
        }
        Value::Object(fields) => {
            // Which property has which excuse is a result, and no part of the format. So are the paths of real files.
            let has_results = place.trim_end_matches(".*").ends_with(".not_judged")
                || place.ends_with("inputs.json .files");
            for (key, field) in fields {
                add_value(facts, &format!("{place}.{}", if has_results { "*" } else { key }), field);
            }
            "an object"
        }
        _ if place.rsplit_once('.').is_some_and(|(_, key)| TAGS.contains(&key)) => &value.to_string(),
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a text",
    };
    facts.insert(format!("{place} is {description}"));
}

fn add_leaves(facts: &mut Facts, place: &str, value: &Value) {
    match value {
        Value::Null => {}
        Value::Array(elements) => {
            for (position, element) in elements.iter().enumerate() {
                add_leaves(facts, &format!("{place}[{position}]"), element);
            }
        }
        Value::Object(fields) => {
            facts.insert(format!("{place} is an object"));
            fields.iter().for_each(|(key, field)| add_leaves(facts, &format!("{place}.{key}"), field));
        }
        _ => drop(facts.insert(format!("{place} is {value}"))),
    }
}

/// Reads lines such as `  -o, --output <FILE>  File to create [default: a.json]`.
fn add_flags(facts: &mut Facts, help: &str) {
    // A line that is indented more than a long flag continues the line before it.
    let unwrapped = Vec::from_iter(help.split("\n       ").map(str::trim_start)).join(" ");
    let is_flag = |line: &&str| line.starts_with("  ") && line.trim_start().starts_with(['-', '<', '[']);
    for line in unwrapped.lines().filter(is_flag).map(str::trim_start) {
        let words = line.split_whitespace().map(|word| word.trim_end_matches(','));
        let usage = Vec::from_iter(words.take_while(|word| word.starts_with(['-', '<'])));
        let spellings = Vec::from_iter(usage.iter().copied().filter(|word| word.starts_with('-')));
        let name = spellings.last().unwrap_or(&"an argument");
        let value = if spellings.len() < usage.len() { " VALUE" } else { "" };
        facts.extend(spellings.iter().map(|spelling| format!("stdout {name} is written {spelling}{value}")));
        if spellings.is_empty() {
            facts.insert("stdout names an argument".to_owned());
        }
        let notes = line.split('[').skip(1).filter_map(|note| note.split_once(']')?.0.split_once(": "));
        for (kind, text) in notes {
            if kind == "possible values" {
                facts.extend(text.split(", ").map(|value| format!("stdout {name} takes {value}")));
            } else {
                facts.insert(format!("stdout {name} has the {kind} {text}"));
            }
        }
    }
}

fn in_crate(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

fn entries(folder: &Path) -> BTreeSet<PathBuf> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect()
}

fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}
