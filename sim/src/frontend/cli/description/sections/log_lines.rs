//! The report section that lists the log lines which a sweep saw only under faults.

use crate::frontend::cli::description::{Block, Description, Item, Section, counted};
use seaworthy_engine::base::time::Span;
use seaworthy_log_parsers::printable;
use seaworthy_search::sweep::Summary;
use seaworthy_server_run::features::Severity;
use seaworthy_server_search::process::features::{LineUnderFaults, SweepFeatures};

/// The maximum length of a log's path, in characters.
const PATH_MAX: usize = 200;

pub(crate) fn of_sweep(&Description { summary, program, .. }: &Description<'_>) -> Section {
    let Some(features) = SweepFeatures::of(summary) else { return Section::default() };
    let lines = features.lines.under_faults();
    let item = |line: &LineUnderFaults<'_>| Item {
        label: format!("{}, {}:", name_of(line.severity), counted(line.seen.runs, "run")),
        headline: line.template.to_owned(),
        command: line.command(program),
        place: place_of(line, summary),
        example: line.seen.first.line.clone(),
        ..Item::default()
    };
    let list = Block::list(lines.iter().map(item))
        .label("logged only under faults (notes, not violations):")
        .legend("These are notes, not violations.");
    let mut blocks = vec![list];
    if features.lines.is_sample() && !lines.is_empty() {
        blocks.push(Block::prose("The logs contain too many kinds of lines, so this is only a sample."));
    }
    Section::new("log-lines", "Lines logged only under faults", blocks)
}

fn name_of(severity: Severity) -> &'static str {
    match severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Info => "info",
    }
}

/// Where the line first appeared, as in `n2 at 3.5s, in /data/server.log`.
fn place_of(line: &LineUnderFaults<'_>, summary: &Summary) -> String {
    let first = &line.seen.first;
    let file =
        first.file.as_ref().map_or_else(String::new, |path| format!(", in {}", printable(path, PATH_MAX)));
    let node = format!("n{}", first.node);
    let name = summary.reached.activity.as_ref().map_or(&*node, |activity| activity.name_of(&node));
    format!("{name} at {}{file}", Span::millis(first.at.0 / Span::millis(1).0))
}
