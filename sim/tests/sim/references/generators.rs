//! The generators, from the table that `list` prints.

use super::{NOTICE, table};
use crate::generated_files::assert_section_current;
use seaworthy_search::generators::{GENERATORS, SINGLE_WINDOWS};

#[test]
fn each_generator_is_listed() {
    let generators = GENERATORS.iter().chain(&SINGLE_WINDOWS);
    let rows = generators.map(|generator| [format!("`{}`", generator.name), generator.description.into()]);
    let table = table(["generator", "what it produces"], rows);
    assert_section_current("docs/generators.md", "All generators", &format!("{NOTICE}{table}"));
}
