//! Parses a line that a process printed, and builds the violation for a line that is invalid or reports an error.

use super::opaque::without_payloads;
use memchr::memmem::Finder;
use seaworthy_engine::base::property::{About, Property, Quoted, Violation};
use seaworthy_log_parsers::cause::templates_of_text;
use seaworthy_log_parsers::log_template::template;
use seaworthy_log_parsers::panic_signature::signature_of_text;
use seaworthy_log_parsers::stack::place_of_panic;
use seaworthy_log_parsers::{printable, python};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;
use std::sync::LazyLock;

/// How many characters of a line a report quotes.
pub(super) const QUOTED_MAX: usize = 300;

/// How many characters it shows of the mistake in a line.
const MISTAKE_MAX: usize = 1_000;

/// How many lines a report shows at each end of a stack trace. Languages differ in which end has the cause.
const STACK_END_LINES: usize = 30;

/// Reads a line. The error names the field.
pub fn parse<T: DeserializeOwned>(line: &str) -> Result<T, String> {
    if serde_json::from_str::<IgnoredAny>(line).is_err() {
        return Err("it is not one JSON value on one line; print debugging text to stderr".into());
    }
    serde_path_to_error::deserialize(&mut serde_json::Deserializer::from_str(line)).map_err(|error| {
        let text = error.to_string();
        text.split(" at line 1 column ").next().unwrap_or(&text).to_owned()
    })
}

/// Like `parse`, for the lines of every step. This runs faster, at the cost of compiling a second deserializer for `T`.
pub(super) fn parse_fast<T: DeserializeOwned>(line: &str) -> Result<T, String> {
    serde_json::from_str(line).or_else(|_| parse(line))
}

/// The violation for a `line` that reports an error, or else for the `mistake` that makes it invalid.
pub(super) fn error_or_invalid(mistake: &str, input: &str, line: &str) -> Violation {
    match serde_json::from_str::<Value>(line).unwrap_or_default()["error"].as_str() {
        Some(error) => {
            let error = message_and_stack(error);
            let input = quote_line("input", input);
            let detail = format!("the process reported an error: {error}{input}")
                .about(&[&Quoted(&error), &Quoted(&input)]);
            Violation::new(Property::NoPanic, detail)
                .quoting_input()
                .at_place(place_of_panic(&error))
                .with_signature(signature_of_text(&error))
                .with_dual_templates(templates_of_text(&error))
                .with_message(template(error.lines().next().unwrap_or_default()))
        }
        None => invalid(mistake, input, line),
    }
}

/// The text of the field `internal_error`, if a line has it.
pub fn internal_error_in(line: &str) -> Option<String> {
    static KEY: LazyLock<Finder<'_>> = LazyLock::new(|| Finder::new("\"internal_error\""));
    KEY.find(line.as_bytes())?;
    serde_json::from_str::<Value>(line).ok()?["internal_error"].as_str().map(message_and_stack)
}

/// Formats an error as its message, followed by its stack trace with the relative indentation preserved.
pub(super) fn message_and_stack(error: &str) -> String {
    let lines = error.lines().map(|line| printable(&line.replace('\t', "  "), QUOTED_MAX));
    let mut stack = Vec::from_iter(lines.filter(|line| !line.is_empty()));
    let indentation = |line: &String| line.len() - line.trim_start_matches(' ').len();
    if stack.is_empty() {
        return String::new();
    }
    let message = stack.remove(python::message_position(&stack).unwrap_or(0));
    let common = stack.iter().map(indentation).min().unwrap_or(0);
    // Replace the middle of a long stack with a note, if that saves at least one line.
    if 2 * STACK_END_LINES + 1 < stack.len() {
        let middle = STACK_END_LINES..stack.len() - STACK_END_LINES;
        let note = format!("{:common$}… {} more lines", "", middle.len());
        stack.splice(middle, [note]);
    }
    stack.iter().fold(message, |text, line| text + "\n    " + &line[common..])
}

/// The violation for a `line` that is not a valid answer to `input`.
pub(super) fn invalid(mistake: &str, input: &str, line: &str) -> Violation {
    let mistake = printable(mistake, MISTAKE_MAX);
    let input = quote_line("input", input);
    let line = quote_line("output", line);
    Violation::new(
        Property::ProcessProtocol,
        format!("the output of the process is not valid: {mistake}{input}{line}")
            .about(&[&Quoted(&input), &Quoted(&line)]),
    )
    .quoting_input()
}

/// Formats a labelled line to append to a violation's detail.
pub fn quote(label: &str, line: &str) -> String {
    format!("\n  {:7} {}", format!("{label}:"), printable(line, QUOTED_MAX))
}

/// Like `quote`, for an input or output line.
pub fn quote_line(label: &str, line: &str) -> String {
    quote(label, &without_keeps_log(&without_payloads(line)))
}

/// Formats an input and its output as two lines to append. They get more room than usual, because any field may be the
/// one that matters.
pub fn quote_exchange(input: &str, output: &str) -> String {
    let [input, output] = [input, output].map(|line| printable(&without_keeps_log(line), 4 * QUOTED_MAX));
    format!("\n  input:  {input}\n  output: {output}")
}

/// Removes the one field in which a server's recorded run differs, so that a violation has the same text with and
/// without recording.
fn without_keeps_log(line: &str) -> String {
    line.replacen(r#""keeps_log":true,"#, "", 1).replacen(r#""keeps_log":false,"#, "", 1)
}
