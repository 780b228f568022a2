//! Parses the timestamps in histories and system files.

use std::time::UNIX_EPOCH;

/// Reads a date with a time as in RFC 3339: `2030-01-02T03:04:05.678+01:00`. Without an offset it counts as UTC.
pub fn nanoseconds_since_1970(text: &str) -> Option<u64> {
    // `humantime` handles the calendar, but not offsets. It also loses digits of the fraction on Windows.
    let (whole_seconds, rest) = text.split_at_checked("2030-01-02T03:04:05".len())?;
    let date = humantime::parse_rfc3339_weak(&whole_seconds.to_ascii_uppercase()).ok()?;
    let (fraction, zone) = rest.split_at(rest.find(['Z', 'z', '+', '-', ' ']).unwrap_or(rest.len()));
    let fraction = if fraction.is_empty() { "" } else { fraction.strip_prefix(['.', ','])? };
    let local_seconds = date.duration_since(UNIX_EPOCH).ok()?.as_secs();
    let seconds = local_seconds.checked_add_signed(-offset(zone.trim())?)?;
    seconds.checked_mul(1_000_000_000)?.checked_add(billionths(fraction)?)
}

/// The seconds by which a zone such as `+01:30`, `-0500` or `Z` is ahead of UTC.
fn offset(zone: &str) -> Option<i64> {
    if matches!(zone, "" | "Z" | "z" | "UTC") {
        return Some(0);
    }
    let (hours, minutes) = zone.strip_prefix(['+', '-'])?.split_at_checked(2)?;
    let minutes = if minutes.is_empty() { "00" } else { minutes.trim_start_matches(':') };
    let two_digits = |text: &str| if text.len() == 2 { text.parse::<u8>().ok().map(i64::from) } else { None };
    let seconds = 3_600 * two_digits(hours)? + 60 * two_digits(minutes)?;
    Some(if zone.starts_with('-') { -seconds } else { seconds })
}

/// Converts the digits after a decimal point to billionths, rounding down.
pub fn billionths(fraction: &str) -> Option<u64> {
    let digits = fraction.bytes().chain(std::iter::repeat(b'0')).take(9);
    let is_number = fraction.bytes().all(|digit| digit.is_ascii_digit());
    is_number.then(|| digits.fold(0, |sum, digit| 10 * sum + u64::from(digit - b'0')))
}

#[test]
fn dates_count_from_1970() {
    let seconds =
        |text| nanoseconds_since_1970(text).map(|time| (time / 1_000_000_000, time % 1_000_000_000));
    assert_eq!(seconds("1970-01-01T00:00:00Z"), Some((0, 0)));
    assert_eq!(seconds("2000-02-29 23:59:59.25"), Some((951_868_799, 250_000_000)));
    assert_eq!(seconds("2030-01-02T04:34:05.1234567891+01:30"), Some((1_893_553_445, 123_456_789)));
    assert_eq!(seconds("2030-01-01t22:04:05-05"), Some((1_893_553_445, 0)));
    assert_eq!(seconds("2030-01-02T03:04:05.678Z"), Some((1_893_553_445, 678_000_000)));
    assert_eq!(seconds("2030-01-02 04:04:05,678 +0100"), Some((1_893_553_445, 678_000_000)));
    assert_eq!(seconds("2030-01-02 03:04:05 UTC"), Some((1_893_553_445, 0)));
    for wrong in [
        "12:30:00",
        "01/02/2030 03:04:05",
        "2030-13-02T03:04:05Z",
        "2030-02-31T03:04:05Z",
        "2030-01-02T03:04:05 CET",
        "2030-01-02T03:04:051",
        "2030-01-02T03:04:05.123456789x",
        "2030-01-02T03:04:05+1",
    ] {
        assert_eq!(seconds(wrong), None, "{wrong}");
    }
}
