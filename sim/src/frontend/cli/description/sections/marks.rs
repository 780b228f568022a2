//! The report section that lists the marks, fault points and assertions that runs reached.

use crate::frontend::cli::description::{Block, Medium, Notation, Section};
use seaworthy_engine::engine::report::RunStatistics;
use seaworthy_search::sweep::MARK_OF_HOST;
use std::collections::BTreeMap;

const TITLE: &str = "Marks and fault points";

pub(crate) fn of_sweep(
    RunStatistics { marks, fault_points_fired: points, sdk, .. }: &RunStatistics,
) -> Section {
    let mut blocks = Vec::new();
    if marks.is_empty() {
        let text = "The system declares no marks. Marks count how often rare code paths are reached.";
        blocks.push(Block::prose(text).only_in(Medium::Page));
    }
    blocks.extend([
        missed(marks).id("marks-missed").title("Marks that were never reached"),
        reached(marks).id("marks-reached").label("marks:").title("Marks, and how often each was reached"),
        missed(points).title("Fault points that never fired"),
        reached(points).label("fault points fired:").title("Fault points that fired, and how often"),
    ]);
    if let Some(sdk) = sdk {
        let assertions = reached(&sdk.assertions);
        blocks
            .push(assertions.label("assertions checked:").title("Assertions checked, and in how many runs"));
    }
    Section::new("marks", TITLE, blocks)
}

pub(crate) fn of_run(RunStatistics { marks, fault_points_fired: points, .. }: &RunStatistics) -> Section {
    let mut blocks = vec![reached(points).label("fired"), reached(marks).label("marks")];
    // These marks come from the simulated host rather than from the user's code, so they need an explanation.
    if marks.keys().any(|name| name.starts_with(MARK_OF_HOST)) {
        blocks.push(Block::prose("\"did without\": a part of Linux is not simulated; the run continued"));
    }
    Section::new("marks", TITLE, blocks)
}

fn reached(counts: &BTreeMap<String, u64>) -> Block {
    let reached = counts.iter().filter(|(_, count)| 0 < **count);
    Block::counts(Notation::Parenthesized, reached.map(|(name, count)| (name, *count)))
}

/// The names that were never reached. Only a page shows them here, because a terminal lists them under "Not tested".
fn missed(counts: &BTreeMap<String, u64>) -> Block {
    let missed = counts.iter().filter(|(_, count)| **count == 0);
    Block::names(missed.map(|(name, _)| name)).unsure().only_in(Medium::Page)
}
