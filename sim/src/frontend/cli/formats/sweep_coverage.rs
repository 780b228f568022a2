//! `seaworthy sweep --coverage`: what the runs covered, as a table and lists.

use super::human_output::{fault_rows, grouped};
use super::rows::list;
use crate::frontend::cli::terminal::output::{FAINT, Output, UNSURE, is_raft};
use crate::search::protocol_coverage::{Coverage, ROLES, SIZE_CLASSES};
use crate::search::sweep::Summary;
use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};
use seaworthy_core::role::Role;
#[cfg(feature = "process")]
use seaworthy_systems::process::features::SweepFeatures;
use std::io;

/// Prints the kinds of coverage that the user has asked for. With `--html` alone, the code is only on the page.
#[cfg_attr(
    not(feature = "process"),
    expect(unused_variables, reason = "only a system file has code coverage")
)]
pub(crate) fn print(
    output: &mut Output,
    summary: &Summary,
    has_code: bool,
    all_rows: bool,
) -> io::Result<()> {
    if let Some(coverage) = &summary.coverage {
        print_protocol(coverage, output)?;
    }
    #[cfg(feature = "process")]
    if let Some(code) = SweepFeatures::of(summary).and_then(|it| it.code.as_ref()).filter(|_| has_code) {
        super::code_output::print(output, &code.report(), all_rows)?;
    }
    Ok(())
}

fn print_protocol(coverage: &Coverage, output: &mut Output) -> io::Result<()> {
    if is_raft() {
        return print_by_role(coverage, output);
    }
    let received = coverage.deliveries.iter();
    let received = &mut received.map(|(kind, by_role)| (kind.clone(), by_role.values().flatten().sum()));
    list(output, FAINT, "  received  ", &named(received))?;
    fault_rows(output, &coverage.faults)?;
    output.line("")
}

fn named(counts: &mut dyn Iterator<Item = (String, u64)>) -> Vec<String> {
    counts.map(|(name, count)| format!("{name} {}", grouped(count))).collect()
}

/// The coverage of a Raft, and which kinds of message never arrived at which role.
fn print_by_role(coverage: &Coverage, output: &mut Output) -> io::Result<()> {
    let mut table = Table::new();
    table.load_style(NOTHING);
    let roles = ROLES.map(Role::name);
    table.set_header(["received by a".to_owned()].into_iter().chain(roles.map(str::to_owned)));
    let mut never = Vec::new();
    for (kind, by_role) in &coverage.deliveries {
        let counts = roles.map(|role| by_role.get(role).map_or(0, |counts| counts.iter().sum::<u64>()));
        table.add_row([kind.clone()].into_iter().chain(counts.map(grouped)));
        for role in roles {
            let [older, same, newer] = by_role.get(role).copied().unwrap_or_default();
            for (count, term) in [(older, "an older"), (same, "the same"), (newer, "a newer")] {
                if count == 0 {
                    never.push(format!("{kind} of {term} term at a {role}"));
                }
            }
        }
    }
    for column in table.column_iter_mut().skip(1) {
        column.set_cell_alignment(CellAlignment::Right);
    }
    output.line(table.trim_fmt())?;
    output.line("")?;
    let transitions = &mut coverage.transitions.iter().map(|(words, count)| (words.clone(), *count));
    list(output, FAINT, "  roles     ", &named(transitions))?;
    let titled = [
        ("  terms     ", coverage.terms, "skipped"),
        ("  lag       ", coverage.lag, "behind"),
        ("  entries   ", coverage.batches, "per message"),
    ];
    for (title, counts, what) in titled {
        let sizes =
            &mut SIZE_CLASSES.into_iter().zip(counts).map(|(size, count)| (format!("{size} {what}:"), count));
        list(output, FAINT, title, &named(sizes))?;
    }
    fault_rows(output, &coverage.faults)?;
    if !never.is_empty() {
        list(output, UNSURE, "  never     ", &never)?;
    }
    output.line("")
}
