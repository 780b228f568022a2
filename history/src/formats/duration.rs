//! Parses the durations in options and settings.

use std::time::Duration;

/// Enough for any `u64` of nanoseconds. `humantime` panics on some longer texts that add up to exactly 2^64 seconds.
const BYTES_MAX: usize = 24;

/// Reads a duration such as `150ms`, `2.5s` or `1m30s`. Returns `None` unless it is a whole number of
/// nanoseconds.
pub fn parse_duration(text: &str) -> Option<Duration> {
    if BYTES_MAX < text.len() {
        return None;
    }
    // Without lowercasing, `humantime` would read `10M` as ten months.
    humantime::parse_duration(&text.to_ascii_lowercase()).ok()
}
