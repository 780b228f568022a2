//! Parses the seeds in options and environment variables. Each error message says what a valid value looks like.

use std::ops::Range;

/// A seed: decimal, or hexadecimal after `0x`.
pub(crate) fn seed(text: &str) -> Result<u64, String> {
    let number = match text.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16),
        None => text.parse(),
    };
    number.map_err(|_| format!("a seed is a whole number from 0 to {}", u64::MAX))
}

/// Parses a range of seeds: `A..B` excludes B, `A..=B` includes it, and `N` means the first N seeds.
pub(crate) fn seeds(text: &str) -> Result<Range<u64>, String> {
    const HELP: &str =
        "a range of seeds is written A..B, such as 0..100 for the seeds 0 to 99, or N for the first N";
    let wrong = |_| HELP.to_owned();
    let (start, end) = match text.split_once("..") {
        Some((start, end)) => match end.strip_prefix('=') {
            Some(last) => (seed(start).map_err(wrong)?, after(seed(last).map_err(wrong)?)?),
            None => (seed(start).map_err(wrong)?, seed(end).map_err(wrong)?),
        },
        None => (0, seed(text).map_err(wrong)?),
    };
    if start <= end {
        Ok(start..end)
    } else {
        Err(format!("{start} is greater than {end}; did you mean {end}..{start}?"))
    }
}

fn after(last: u64) -> Result<u64, String> {
    last.checked_add(1).ok_or_else(|| "the last seed of a range is at most 18446744073709551614".to_owned())
}
