//! The checker gives the known verdicts for histories that were recorded from real systems.
//!
//! The histories are test data of Porcupine and Knossos and not part of this repository. The tests look for them in
//! `shared/data/histories` next to the folder of the repository. Without that folder they are skipped.

#[path = "../../../tests/skip.rs"]
mod skip;

use seaworthy_history_files::formats::Events;
use seaworthy_history_files::report::{CheckOptions, ReportedVerdict, StandardModel, check_events};
use std::fs::{self, File};
use std::path::PathBuf;

/// Asserts that these histories have the right verdicts, with the model that is recognised.
fn assert_verdicts(model: StandardModel, files: &[(PathBuf, bool)]) {
    for (path, is_linearizable) in files {
        let name = path.display();
        let file = File::open(path).unwrap_or_else(|error| panic!("{name}: {error}"));
        let mut events = Events::new(file, None).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(StandardModel::recognise(&events), model, "{name}");
        // The transactions of Knossos start from 0.
        let initial = (model == StandardModel::Transactions).then_some(0.into());
        let report = check_events(&mut events, model, CheckOptions { initial, ..CheckOptions::default() });
        let report = report.unwrap_or_else(|error| panic!("{name}: {error}"));
        assert!(report.cut_off.is_none(), "{name} is complete");
        match report.verdict {
            ReportedVerdict::Linearizable => assert!(is_linearizable, "{name} is not linearizable"),
            ReportedVerdict::NotLinearizable(counterexample) => {
                assert!(!is_linearizable, "{name} is linearizable");
                assert!(counterexample.involved().len() <= 6, "{name}: {}", counterexample.reason);
            }
            ReportedVerdict::Undecided(_) | ReportedVerdict::NeedsWholeHistory => {
                panic!("{name} is undecided")
            }
        }
    }
}

/// The histories of Porcupine in this folder. `VERDICTS.csv` has the path and the verdict of each.
fn porcupine(part: &str) -> Vec<(PathBuf, bool)> {
    let Some(folder) = skip::shared_data("histories/porcupine") else { return Vec::new() };
    let verdicts = fs::read_to_string(folder.join("VERDICTS.csv")).expect("the verdicts are there");
    let lines = verdicts.lines().filter(|line| line.starts_with(part));
    let verdict = |line: &str| {
        let (file, is_linearizable) = line.split_once(',').expect("a file and its verdict");
        (folder.join(file), is_linearizable == "true")
    };
    let files: Vec<_> = lines.map(verdict).collect();
    assert!(!files.is_empty(), "VERDICTS.csv has no history in {part}");
    files
}

/// The histories of Knossos in these folders.
fn knossos(folders: &[(&str, bool)]) -> Vec<(PathBuf, bool)> {
    let Some(root) = skip::shared_data("histories/knossos") else { return Vec::new() };
    let mut files = Vec::new();
    for (folder, is_linearizable) in folders {
        let entries = fs::read_dir(root.join(folder)).expect("the folder is there");
        files.extend(entries.map(|entry| (entry.expect("a readable folder").path(), *is_linearizable)));
    }
    assert!(!files.is_empty(), "there is no history in {folders:?}");
    files
}

#[test]
fn registers_of_etcd() {
    assert_verdicts(StandardModel::Register, &porcupine("jepsen/"));
}

#[test]
fn stores_with_appends() {
    assert_verdicts(StandardModel::Register, &porcupine("kv/"));
}

#[test]
fn registers_with_compare_and_set() {
    let files = knossos(&[("cas-register/good", true), ("cas-register/bad", false)]);
    assert_verdicts(StandardModel::Register, &files);
}

#[test]
fn locks() {
    assert_verdicts(StandardModel::Lock, &knossos(&[("mutex/bad", false)]));
}

#[test]
fn several_registers_at_once() {
    assert_verdicts(StandardModel::Transactions, &knossos(&[("multi-register/good", true)]));
}
