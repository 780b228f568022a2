//! The report section that lists the faults that were injected, and those that never happened.

use crate::frontend::cli::description::{Block, Description, Notation, Section};
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::fault::counted_faults::CountedAs;
use seaworthy_search::sweep::fault_name_for;
use std::collections::BTreeMap;

pub(crate) fn of_sweep(&Description { summary, is_raft, .. }: &Description<'_>) -> Section {
    let tally = &summary.tally;
    let mut blocks = Vec::new();
    if CountedAs::Fault.among(&tally.faults).next().is_none() {
        blocks.push(Block::prose("No faults occurred.").unsure());
    }
    let untested = counts(tally.never_fired.clone(), is_raft).id("faults-untested");
    blocks.push(untested.title("Never happened, and how many runs enabled each").unsure());
    blocks.extend(injected(&tally.faults, is_raft));
    let settings = counts(CountedAs::Setting.among(&tally.faults), is_raft);
    blocks.push(settings.title("Host settings, and how often each took effect"));
    Section::new("faults", "Faults", blocks)
}

/// Separate blocks for the injected faults, their effects, and their repairs.
pub(super) fn injected(all: &BTreeMap<&'static str, u64>, is_raft: bool) -> [Block; 3] {
    [
        (CountedAs::Fault, "faults", "Injected, and how often"),
        (CountedAs::Effect, "effects", "Their effects"),
        (CountedAs::Repair, "repairs", "Repairs"),
    ]
    .map(|(sort, label, title)| counts(sort.among(all), is_raft).label(label).title(title))
}

fn counts(faults: impl IntoIterator<Item = (&'static str, u64)>, is_raft: bool) -> Block {
    // `LostName` appears in no key or option, so its name would mean nothing to the user.
    let shown = |name| {
        if name == FaultKind::LostName.name() {
            "undone changes of file names"
        } else {
            fault_name_for(name, is_raft)
        }
    };
    let named = faults.into_iter().map(|(name, count)| (shown(name), count));
    Block::counts(Notation::Plain, named)
}
