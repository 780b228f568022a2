//! `seaworthy check` gives each stored history the verdict that the last release gave, unless that was wrong.

use crate::amount::plain_or_gate;
use crate::program::seaworthy;
use std::path::Path;

/// Written by `.ci/record-release`.
const RELEASED: &str = include_str!("../../released/cb7c272c/check-verdicts.txt");

/// The files in their order, each with the exit code of the release and the right one. Each needs a line in the changelog.
const CORRECTED: &[(&str, i32, i32)] = &[
    ("csv-cells.csv", 0, 4),
    ("edn-initial.edn", 1, 3),
    ("failed-cas.txt", 0, 4),
    ("failed-timeout.csv", 0, 3),
    ("guess-passes.csv", 0, 3),
    ("initial-hint.txt", 1, 3),
    ("layouts/01.edn", 1, 3),
    ("layouts/10.json", 1, 3),
    ("layouts/11.csv", 0, 3),
    ("layouts/12.csv", 1, 3),
    ("layouts/13.json", 1, 3),
    ("layouts/15.csv", 1, 3),
    ("layouts/18.edn", 0, 3),
    ("layouts/19.csv", 0, 3),
    ("layouts/20.csv", 1, 3),
    ("layouts/28.jsonl", 1, 3),
    ("layouts/32.csv", 0, 3),
    ("layouts/33.csv", 1, 3),
    ("layouts/34.jsonl", 1, 3),
    ("lost-write-in-a-log.log", 0, 3),
    ("nemesis-vector.edn", 0, 4),
    ("nil-read.edn", 0, 3),
    ("no-values.csv", 0, 4),
    ("nothing-constrains.edn", 0, 4),
    ("old-values.csv", 1, 3),
    ("outcome-ignored.csv", 1, 3),
    ("same-time.csv", 0, 3),
    ("text-for-number.edn", 0, 3),
    ("two-doubts-cas-and-result.jsonl", 1, 3),
    ("word-for-nil.csv", 0, 3),
    ("workflow-command.csv", 1, 3),
    ("wrong-cause.csv", 1, 2),
];

#[test]
fn no_verdict_of_the_last_release_changes_unnoticed() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/saved-files");
    let codes = RELEASED.lines().step_by(plain_or_gate(4, 1)).map(|line| {
        let (released, file) = line.split_once(' ').unwrap();
        assert!(folder.join(file).is_file(), "{file} is gone");
        let output = seaworthy(&folder).args(["check", file]).output().unwrap();
        (file, released.parse().unwrap(), output.status.code().unwrap())
    });
    let checked = Vec::from_iter(codes);
    let corrected = CORRECTED.iter().filter(|(file, ..)| checked.iter().any(|it| it.0 == *file));
    assert_eq!(
        Vec::from_iter(checked.iter().filter(|(_, released, code)| released != code)),
        Vec::from_iter(corrected)
    );
}
