//! The report section on protocol coverage: which messages were received and, for a Raft, in which roles and terms.

use super::faults;
use crate::frontend::cli::description::{Block, Cell, Description, Medium, Notation, Section, Table};
use seaworthy_core::role::Role;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_search::protocol_coverage::{Coverage, ROLES, SIZE_CLASSES};
use std::collections::BTreeMap;

/// For each role, the messages of one kind with an older, the same and a newer term than the receiver's.
type ByRole = BTreeMap<String, [u64; 3]>;

pub(crate) fn of_sweep(&Description { summary, is_raft, .. }: &Description<'_>) -> Section {
    let Some(coverage) = &summary.coverage else { return Section::default() };
    let mut blocks = if is_raft { of_raft(coverage) } else { vec![received(coverage)] };
    blocks.extend(faults::injected(&coverage.faults, is_raft).map(|block| block.only_in(Medium::Terminal)));
    if is_raft {
        blocks.push(never_received(coverage));
    }
    Section::new("coverage", "Protocol coverage", blocks)
}

fn received(coverage: &Coverage) -> Block {
    let counts = coverage.deliveries.iter().map(|(kind, by_role)| (kind, by_role.values().flatten().sum()));
    let block = if coverage.deliveries.is_empty() {
        Block::names(["nothing"])
    } else {
        Block::counts(Notation::Plain, counts)
    };
    block.label("received").title("Messages received")
}

fn of_raft(coverage: &Coverage) -> Vec<Block> {
    let by_size = |what: &str, counts: [u64; 5]| {
        let names = SIZE_CLASSES.map(|size| format!("{size} {what}"));
        Block::counts(Notation::Parenthesized, names.into_iter().zip(counts))
    };
    vec![
        received_by_role(coverage),
        Block::counts(Notation::Plain, coverage.transitions.clone()).label("roles").title("Changes of roles"),
        by_size("skipped", coverage.terms)
            .label("terms")
            .title("Elections, by the terms without a leader before them"),
        by_size("behind", coverage.lag)
            .label("lag")
            .title("Elections, by the lag of the lowest commit index"),
        by_size("per message", coverage.batches).label("entries").title("Messages, by their entries"),
    ]
}

fn received_by_role(coverage: &Coverage) -> Block {
    let cell = |counts: [u64; 3]| Cell {
        note: counts.map(grouped).join(" · "),
        ..Cell::count(counts.iter().sum())
    };
    let cells = |by_role| ROLES.map(|role| cell(by_term(by_role, role))).into();
    let rows = coverage.deliveries.iter().map(|(kind, by_role)| (kind.as_str(), cells(by_role)));
    Block::table(Table::of_figures("received by a", ROLES.map(Role::name), rows)).legend(
        "Below each total are the messages of an older, the same and a newer term than the receiver's.",
    )
}

fn never_received(coverage: &Coverage) -> Block {
    let mut cases = Vec::new();
    for (kind, by_role) in &coverage.deliveries {
        for role in ROLES {
            let terms = ["an older", "the same", "a newer"].into_iter().zip(by_term(by_role, role));
            let missed = terms.filter(|(_, count)| *count == 0);
            cases.extend(missed.map(|(term, _)| format!("{kind} of {term} term at a {}", role.name())));
        }
    }
    Block::names(cases).id("never-received").label("never").title("Never received").unsure()
}

fn by_term(by_role: &ByRole, role: Role) -> [u64; 3] {
    by_role.get(role.name()).copied().unwrap_or_default()
}
