//! `seaworthy check` gives each stored history the verdict that the last release gave, unless that was wrong.

use crate::program::seaworthy;
use seaworthy_test_support::test_size::plain_or_gate;
use std::path::Path;

/// Written by `.ci/record-release`.
const RELEASED: &str = include_str!("../../released/594f6168/check-verdicts.txt");

/// The files in their order, each with the exit code of the release and the right one. Each needs a line in the changelog.
const CORRECTED: &[(&str, i32, i32)] = &[];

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
