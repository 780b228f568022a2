//! The report sections for a single run: its statistics, and the features of its generated scenario.

use super::faults;
use crate::frontend::cli::description::{Block, Notation, Section, counted, short_duration};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::generators::language::claim::describe_for;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::sweep::fault_name_for;

pub(crate) fn figures(report: &RunReport, is_raft: bool) -> Section {
    let RunReport { messages, operations, .. } = report;
    let steps = counted(report.steps, "step");
    let time = short_duration(report.virtual_time.into());
    let elections =
        if is_raft { format!(", {}", counted(report.elections, "election")) } else { String::new() };
    let mut blocks = vec![Block::text(format!("{steps} in {time} of virtual time{elections}"))];
    // Only messages between nodes count, so a single node has none.
    if 0 < messages.sent {
        let counts = [
            ("sent", messages.sent),
            ("delivered", messages.delivered),
            ("dropped", messages.dropped),
            ("duplicated", messages.duplicated),
        ];
        blocks.push(Block::counts(Notation::Plain, counts).label("messages"));
    }
    let outcomes = [("ok", operations.ok), ("failed", operations.fail), ("unknown", operations.info)];
    blocks.push(Block::counts(Notation::Plain, outcomes).label("operations"));
    blocks.extend(faults::injected(&report.faults, is_raft));
    Section::new("figures", "Figures", blocks)
}

/// The features that a generator put into a scenario.
pub(crate) fn features(system: &SystemDescription, scenario: &Scenario, is_raft: bool) -> Section {
    let features = describe_for(system, scenario);
    let names = features.split(", ").map(|name| fault_name_for(name, is_raft));
    Section::new("features", "Features", [Block::names(names).label("features")])
}
