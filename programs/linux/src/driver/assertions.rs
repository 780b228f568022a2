//! Parses the assertions and marks that programs write as lines to `/proc/seaworthy`, a file that exists only on a
//! host.

use crate::kernel::Kernel;
use crate::simulator::output::Ending;
use seaworthy_shared_types::{NAME_RULE, is_name};
use seaworthy_wire::host::Call;
use serde::Deserialize;

/// How many bytes of an assertion's text reach the report.
const TEXT_MAX: usize = 1_000;

#[derive(Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Assertion {
    pub(super) name: String,
    pub(super) holds: bool,
    #[serde(default)]
    pub(super) text: String,
}

#[derive(Debug, PartialEq)]
enum Statement<'a> {
    Always(Assertion),
    Mark(&'a str),
}

impl Assertion {
    /// Reports the result to the simulator, but only the first time, because a disabled assertion may keep failing
    /// forever.
    pub(super) fn state(&self, kernel: &mut Kernel) {
        let Self { name, holds, text } = self;
        if kernel.output.note_result(name, *holds) {
            let text = text[..text.floor_char_boundary(TEXT_MAX)].to_owned();
            kernel.output.call(&Call::Assert { name: name.clone(), holds: *holds, text });
        }
    }
}

/// Handles a line that was written to `/proc/seaworthy`. An invalid line without a line break is ignored, because a
/// kill may have cut it short.
pub(super) fn on_statement(kernel: &mut Kernel, line: &[u8]) {
    let text = String::from_utf8_lossy(line.trim_ascii());
    if super::test_commands::take_line(kernel, &text) {
        return;
    }
    match parse(&text) {
        Ok(Statement::Always(assertion)) => assertion.state(kernel),
        Ok(Statement::Mark(name)) => kernel.output.push("marks", &name),
        Err(_) if text.is_empty() || !line.ends_with(b"\n") => {}
        Err(mistake) => {
            let text = &text[..text.floor_char_boundary(TEXT_MAX)];
            kernel.output.end(Ending::Error(format!(
                "a program has written {text:?} to /proc/seaworthy, which is not valid: {mistake}"
            )));
        }
    }
}

fn parse(line: &str) -> Result<Statement<'_>, &'static str> {
    const FORMS: &str = "a line is `always true NAME`, `always false NAME: TEXT` or `mark NAME`";
    let (name, statement) = match line.split_once(' ').ok_or(FORMS)? {
        ("mark", name) => (name.trim(), Statement::Mark(name.trim())),
        ("always", rest) => {
            let (holds, rest) = rest.trim_start().split_once(' ').ok_or(FORMS)?;
            // If the text is empty, trimming has removed the space after the colon.
            let (name, text) = rest.split_once(": ").unwrap_or((rest.trim_end_matches(':'), ""));
            let name = name.trim();
            let holds = truth(holds).ok_or(FORMS)?;
            (name, Statement::Always(Assertion { name: name.into(), holds, text: text.into() }))
        }
        _ => return Err(FORMS),
    };
    if is_name(name) { Ok(statement) } else { Err(NAME_RULE) }
}

/// Parses a boolean as the common languages print it.
pub(super) fn truth(text: &str) -> Option<bool> {
    match text {
        "true" | "True" | "1" => Some(true),
        "false" | "False" | "0" => Some(false),
        _ => None,
    }
}
