//! Provides the checks that fail a system call with one of Linux's error numbers.

use crate::outcome::{Errno, Result, Stop};

/// Fails with `error` unless the condition holds.
pub(super) fn require(holds: bool, error: Errno) -> Result<()> {
    if holds { Ok(()) } else { Err(error.into()) }
}

/// Fails with `EINVAL` if `flags` has a bit that is not in `known`.
pub(super) fn only_flags(flags: i32, known: i32) -> Result<()> {
    require(flags & !known == 0, Errno::INVAL)
}

pub(super) fn is_error<T>(result: &Result<T>, expected: Errno) -> bool {
    matches!(result, Err(Stop::Error(error)) if *error == expected)
}
