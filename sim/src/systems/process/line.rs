//! Reads a line that a process has printed, and makes the violation for one that is not valid.

use crate::base::property::{Property, Violation};
use crate::base::short_text::printable;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;

/// The most characters of a line that a report quotes.
pub(super) const QUOTED_MAX: usize = 300;

/// Reads a line. The error names the field.
pub(super) fn parse<T: DeserializeOwned>(line: &str) -> Result<T, String> {
    // Tracking the path costs time, so that it is done only for a line with a mistake.
    serde_json::from_str(line).map_err(|_| {
        let is_json = serde_json::from_str::<IgnoredAny>(line).is_ok();
        match serde_path_to_error::deserialize::<_, T>(&mut serde_json::Deserializer::from_str(line)) {
            Err(error) if is_json => {
                let text = error.to_string();
                text.split(" at line 1 column ").next().unwrap_or(&text).to_owned()
            }
            _ => "it is not one JSON value on one line; print debugging text to stderr".into(),
        }
    })
}

/// The violation for a `line` that reports an error, or else has this `mistake`.
pub(super) fn error_or_invalid(mistake: &str, input: &str, line: &str) -> Violation {
    match serde_json::from_str::<Value>(line).unwrap_or_default()["error"].as_str() {
        Some(error) => {
            let error = printable(error, QUOTED_MAX);
            Violation::new(
                Property::NoPanic,
                format!("the process reported an error: {error}{}", quote("input", input)),
            )
        }
        None => invalid(mistake, input, line),
    }
}

/// The violation for a `line` that is no valid answer to `input`.
pub(super) fn invalid(mistake: &str, input: &str, line: &str) -> Violation {
    let (mistake, input, line) = (printable(mistake, 1_000), quote("input", input), quote("output", line));
    Violation::new(
        Property::ProcessProtocol,
        format!("the output of the process is not valid: {mistake}{input}{line}"),
    )
}

/// A further line for the detail of a violation.
pub(super) fn quote(label: &str, line: &str) -> String {
    format!("\n  {:8}{}", format!("{label}:"), printable(line, QUOTED_MAX))
}

/// Two further lines with an input and its output. They are cut late, because any field may be the one that was judged.
pub(super) fn quote_exchange(input: &str, output: &str) -> String {
    let [input, output] = [input, output].map(|line| printable(line, 4 * QUOTED_MAX));
    format!("\n  input:  {input}\n  output: {output}")
}
