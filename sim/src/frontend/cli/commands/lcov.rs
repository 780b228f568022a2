//! Writes the lines that a sweep has reached in the format of lcov.

use crate::frontend::cli::Error;
use crate::frontend::cli::output_file::{LCOV_START, OutputKind};
use crate::search::sweep::Summary;
use std::path::Path;

/// Returns the line for the user. A line of the source has the count 1 if any run has reached it.
pub(super) fn write(path: &Path, summary: &Summary) -> Result<String, Error> {
    let Some(code) = summary.features.as_ref().and_then(|features| features.code.as_ref()) else {
        let why = "the code of the programs was not observed; each shard of a system file needs --coverage";
        return Err(Error::Input(format!("cannot write {}: {why}", path.display())));
    };
    let (files, mut text) = (code.lines_by_file(), LCOV_START.to_owned());
    for (file, lines) in &files {
        text += &format!("SF:{}\n", file.replace(['\n', '\r'], "?"));
        text.extend(lines.iter().map(|(line, is_reached)| format!("DA:{line},{}\n", u8::from(*is_reached))));
        let reached = lines.values().filter(|is_reached| **is_reached).count();
        text += &format!("LF:{}\nLH:{reached}\nend_of_record\n", lines.len());
    }
    OutputKind::Lcov.write(path, &text)?;
    let remark = if files.is_empty() {
        "it is empty, because no native program has debug information"
    } else {
        "`genhtml` makes pages of it"
    };
    Ok(format!("wrote {}; {remark}", path.display()))
}
