//! The lines of logs that a sweep has seen only under faults, for people.

use super::human_output::counted;
use crate::base::program::program;
use crate::base::short_text::printable;
use crate::base::time::Span;
use crate::frontend::cli::terminal::output::{FAINT, Output, is_quiet};
use crate::search::sweep::Summary;
use seaworthy_servers::features::Severity;
use seaworthy_systems::process::features::{LineUnderFaults, SweepFeatures};
use std::io;

/// The most characters of a template.
const TEMPLATE_MAX: usize = 200;

pub(super) const TITLE: &str = "logged only under faults";

pub(super) const OF_SAMPLE: &str = "the logs contain too many kinds of lines, so this is only a sample";

pub(crate) fn print(output: &mut Output, summary: &Summary) -> io::Result<()> {
    let Some(features) = SweepFeatures::of(summary) else { return Ok(()) };
    let lines = features.lines.under_faults();
    if lines.is_empty() || is_quiet() {
        return Ok(());
    }
    output.line(format_args!("{FAINT}{TITLE} (notes, not violations):{FAINT:#}"))?;
    for line in &lines {
        let (severity, runs) = (name_of(line.severity), counted(line.seen.runs, "run"));
        output.line(format_args!("  {severity}, {runs}: {}", printable(line.template, TEMPLATE_MAX)))?;
        output.line(format_args!(
            "    {FAINT}{}  # {}{FAINT:#}",
            line.command(program()),
            place_of(line, summary)
        ))?;
    }
    if features.lines.is_sample() {
        output.line(format_args!("  {OF_SAMPLE}"))?;
    }
    output.line("")
}

pub(super) fn name_of(severity: Severity) -> &'static str {
    match severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Info => "info",
    }
}

/// Where the run of its command has the line, as in `n2 at 3.5s, in /data/server.log`.
pub(super) fn place_of(line: &LineUnderFaults<'_>, summary: &Summary) -> String {
    let first = &line.seen.first;
    let file = first
        .file
        .as_ref()
        .map_or_else(String::new, |path| format!(", in {}", printable(path, TEMPLATE_MAX)));
    let node = format!("n{}", first.node);
    let name = summary.reached.activity.as_ref().map_or(&*node, |activity| activity.name_of(&node));
    format!("{name} at {}{file}", Span::millis(first.at.0 / Span::millis(1).0))
}
