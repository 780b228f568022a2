//! The faults, from the table that `list` and `explain` print.

#[path = "../../../src/frontend/cli/commands/fault_table.rs"]
mod fault_table;

use super::{NOTICE, table};
use crate::generated_files::assert_section_current;
use fault_table::{FaultRow, STALLS, rows};
use seaworthy_shared_types::STALL_POINTS;

#[test]
fn each_fault_is_listed() {
    let cells = |row: FaultRow| {
        [
            format!("`{}`", row.kind.name()),
            row.effect,
            row.state_machines,
            row.servers,
            row.in_default_sweep.into(),
        ]
    };
    let faults = table(["name", "effect", "state machines", "servers", "default sweep"], rows().map(cells));
    assert_eq!(STALLS.map(|(name, _)| name), STALL_POINTS);
    let stalls = table(["name", "effect"], STALLS.map(|(name, effect)| [format!("`{name}`"), effect.into()]));
    assert_section_current(
        "docs/faults.md",
        "All faults",
        &format!("{NOTICE}{faults}\n### Thread stalls\n{stalls}"),
    );
}

#[test]
fn each_fault_applies_to_some_system() {
    for row in rows() {
        assert!(row.state_machines != "none" || row.servers != "none", "{}", row.kind.name());
    }
}
