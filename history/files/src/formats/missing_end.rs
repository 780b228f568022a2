//! What a file may lack if its last line is cut off.

use super::role::Role;

/// What could be missing from a last line that has no line break.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Missing {
    Nothing,
    /// The last digits of the time at which the operation ended.
    DigitsOfEnd,
    /// The end of the last value.
    EndOfValue,
    /// Some of the columns that the header names.
    Cells,
}

impl Missing {
    /// What could be missing after the text in a row's last cell, given the role of its column.
    pub(super) fn after(role: Option<Role>, is_known_outcome: bool) -> Self {
        match role {
            None | Some(Role::Ignored) => Self::Nothing,
            Some(Role::Kind | Role::Outcome) if is_known_outcome => Self::Nothing,
            Some(Role::Time | Role::End | Role::Duration) => Self::DigitsOfEnd,
            Some(_) => Self::EndOfValue,
        }
    }
}

/// What the intact part of a skipped line says about its operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LostOperation {
    /// Whether it is a read, or the line only ends an operation that the history already contains.
    pub(super) is_harmless: bool,
    /// The earliest time at which it can have started.
    pub(super) start: Option<u64>,
}

impl LostOperation {
    /// Whether the lost operation could have changed the answer of an operation that ended at this time.
    pub(crate) fn may_matter(self, end: u64) -> bool {
        !self.is_harmless && self.start.is_none_or(|start| start <= end)
    }
}
