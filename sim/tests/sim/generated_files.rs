//! Files of the repository that tests generate. With `INSTA_UPDATE=always`, they are written instead of compared.

use std::fs;
use std::path::{Path, PathBuf};

fn in_repository(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(file)
}

/// The path begins at the top of the repository.
pub(crate) fn read(file: &str) -> String {
    fs::read_to_string(in_repository(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
}

pub(crate) fn assert_current(file: &str, expected: &str) {
    let path = in_repository(file);
    if std::env::var_os("INSTA_UPDATE").is_some_and(|value| value == "always") {
        fs::write(&path, expected).expect("the folder can be written");
    }
    assert!(
        fs::read_to_string(&path).unwrap_or_default() == expected,
        "{file} is not up to date; this command updates it:\n\
         INSTA_UPDATE=always cargo test -p seaworthy-sim --test sim -- bundled_and_schema references::"
    );
}

/// For a page that is written by hand up to the heading `title`, and generated from there on.
pub(crate) fn assert_section_current(file: &str, title: &str, expected: &str) {
    let page = read(file);
    let heading = format!("## {title}\n");
    let (handwritten, _) = page.split_once(&heading).expect("the page has the heading");
    assert_current(file, &format!("{handwritten}{heading}{expected}"));
}
