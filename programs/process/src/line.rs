//! Reads a line that a process has printed, and makes the violation for one that is not valid.

use super::opaque::without_payloads;
use memchr::memmem::Finder;
use seaworthy_engine::base::property::{About, Property, Quoted, Violation};
use seaworthy_printed::cause::templates_of_text;
use seaworthy_printed::log_template::template;
use seaworthy_printed::panic_signature::signature_of_text;
use seaworthy_printed::stack::place_of_panic;
use seaworthy_printed::{printable, python};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;
use std::sync::LazyLock;

/// The most characters of a line that a report quotes.
pub(super) const QUOTED_MAX: usize = 300;

/// The most lines of a stack that a report shows at each of its ends. Languages differ in the end at which the cause is.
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

/// The violation for a `line` that reports an error, or else has this `mistake`.
pub(super) fn error_or_invalid(mistake: &str, input: &str, line: &str) -> Violation {
    match serde_json::from_str::<Value>(line).unwrap_or_default()["error"].as_str() {
        Some(error) => {
            let (error, input) = (message_and_stack(error), quote_line("input", input));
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

/// The message of an error, and below it the lines of its stack, with their relative indentation.
pub(super) fn message_and_stack(error: &str) -> String {
    let lines = error.lines().map(|line| printable(&line.replace('\t', "  "), QUOTED_MAX));
    let mut stack = Vec::from_iter(lines.filter(|line| !line.is_empty()));
    let indentation = |line: &String| line.len() - line.trim_start_matches(' ').len();
    if stack.is_empty() {
        return String::new();
    }
    let message = stack.remove(python::message_position(&stack).unwrap_or(0));
    let common = stack.iter().map(indentation).min().unwrap_or(0);
    if 2 * STACK_END_LINES + 1 < stack.len() {
        let middle = STACK_END_LINES..stack.len() - STACK_END_LINES;
        let note = format!("{:common$}… {} more lines", "", middle.len());
        stack.splice(middle, [note]);
    }
    stack.iter().fold(message, |text, line| text + "\n    " + &line[common..])
}

/// The violation for a `line` that is no valid answer to `input`.
pub(super) fn invalid(mistake: &str, input: &str, line: &str) -> Violation {
    let (mistake, input, line) =
        (printable(mistake, 1_000), quote_line("input", input), quote_line("output", line));
    Violation::new(
        Property::ProcessProtocol,
        format!("the output of the process is not valid: {mistake}{input}{line}")
            .about(&[&Quoted(&input), &Quoted(&line)]),
    )
    .quoting_input()
}

/// A further line for the detail of a violation.
pub fn quote(label: &str, line: &str) -> String {
    format!("\n  {:7} {}", format!("{label}:"), printable(line, QUOTED_MAX))
}

/// Like `quote`, for an input or output line.
pub fn quote_line(label: &str, line: &str) -> String {
    quote(label, &as_in_any_run(&without_payloads(line)))
}

/// Two further lines with an input and its output. They are cut late, because any field may be the one that was judged.
pub fn quote_exchange(input: &str, output: &str) -> String {
    let [input, output] = [input, output].map(|line| printable(&as_in_any_run(line), 4 * QUOTED_MAX));
    format!("\n  input:  {input}\n  output: {output}")
}

/// A line without the field by which a recorded run of a server differs. Its violation must have the same text in both.
fn as_in_any_run(line: &str) -> String {
    line.replacen(r#""keeps_log":true,"#, "", 1).replacen(r#""keeps_log":false,"#, "", 1)
}
