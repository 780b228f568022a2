//! Writes a sweep's line coverage in lcov format.

use crate::frontend::cli::Error;
use crate::frontend::cli::description::sections::code::missing_from_lcov;
use crate::frontend::cli::output_file::{OutputFile, OutputKind};
use seaworthy_log_parsers::printable;
use seaworthy_search::sweep::Summary;
use seaworthy_server_search::process::features::SweepFeatures;
use std::path::Path;

/// Writes the file, and returns a message for the user. A source line's count is 1 if any run reached it, or else 0.
pub(crate) fn write(path: &Path, summary: &Summary) -> Result<String, Error> {
    let cannot_write = |why: &str| Error::Input(format!("cannot write {}: {why}", path.display()));
    let features = SweepFeatures::of(summary);
    let Some(code) = features.and_then(|features| features.code.as_ref()) else {
        let why = features.and_then(|features| features.why_no_code.as_deref());
        let why = why.unwrap_or("each shard of a system file needs --coverage");
        return Err(cannot_write(&format!("no code coverage was collected; {why}")));
    };
    if let Some((program, error)) = code.errors.first() {
        return Err(cannot_write(&printable(&format!("{program} was not observed: {error}"), 1_000)));
    }
    let files = code.lines_by_file();
    let mut text = "TN:seaworthy\n".to_owned();
    for (file, lines) in &files {
        text += &format!("SF:{}\n", file.replace(['\n', '\r'], "?"));
        text.extend(lines.iter().map(|(line, is_reached)| format!("DA:{line},{}\n", u8::from(*is_reached))));
        let reached = lines.values().filter(|is_reached| **is_reached).count();
        text += &format!("LF:{}\nLH:{reached}\nend_of_record\n", lines.len());
    }
    OutputKind::Lcov.write(path, &text)?;
    let report = code.report();
    let remark = match (files.is_empty(), report.programs.is_empty()) {
        (true, true) => "it is empty, because no native program was observed",
        (true, false) => "it is empty, because no native program has debug information",
        (false, _) => "use `genhtml` to turn it into HTML pages",
    };
    let mut lines = vec![format!("wrote {}; {remark}", path.display())];
    lines.extend(missing_from_lcov(&report));
    Ok(lines.join("\n"))
}
