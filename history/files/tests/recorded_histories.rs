//! The checker gives the known verdicts for histories that were recorded from real systems.
//!
//! The histories are test data of Porcupine and Knossos and not part of this repository. The tests look for them in
//! `shared/data/histories` next to the folder of the repository.

use seaworthy_history_files::formats::Events;
use seaworthy_history_files::report::{CheckOptions, ReportedVerdict, StandardModel, check_events};
use seaworthy_test_support::public_data;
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
    let folder = public_data::folder("histories/porcupine");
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
    let root = public_data::folder("histories/knossos");
    let mut files = Vec::new();
    for (folder, is_linearizable) in folders {
        let entries = fs::read_dir(root.join(folder)).expect("the folder is there");
        files.extend(entries.map(|entry| (entry.expect("a readable folder").path(), *is_linearizable)));
    }
    assert!(!files.is_empty(), "there is no history in {folders:?}");
    files
}

#[test]
#[ignore = "needs test data from other projects"]
fn registers_of_etcd_in_public_data() {
    assert_verdicts(StandardModel::Register, &porcupine("jepsen/"));
}

#[test]
#[ignore = "needs test data from other projects"]
fn stores_with_appends_in_public_data() {
    assert_verdicts(StandardModel::Register, &porcupine("kv/"));
}

#[test]
#[ignore = "needs test data from other projects"]
fn registers_with_compare_and_set_in_public_data() {
    let files = knossos(&[("cas-register/good", true), ("cas-register/bad", false)]);
    assert_verdicts(StandardModel::Register, &files);
}

#[test]
#[ignore = "needs test data from other projects"]
fn locks_in_public_data() {
    assert_verdicts(StandardModel::Lock, &knossos(&[("mutex/bad", false)]));
}

#[test]
#[ignore = "needs test data from other projects"]
fn several_registers_at_once_in_public_data() {
    assert_verdicts(StandardModel::Transactions, &knossos(&[("multi-register/good", true)]));
}
