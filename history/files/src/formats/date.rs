//! Dates as programs print them, with their precision and their time zone.

use super::rounding::Timestamp;
use super::unit::Unit;
use seaworthy_history::formats::nanoseconds_since_1970;

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// What a date says about its time zone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Zone {
    /// The date states its offset from UTC.
    Known,
    /// The date has only this name, which may be empty. A name such as `CST` or `IST` belongs to several
    /// zones.
    Named(String),
}

/// A date in nanoseconds since 1970. Unless its zone is [known](Zone::Known), it counts as UTC.
pub(super) struct Date {
    pub(super) timestamp: Timestamp,
    pub(super) zone: Zone,
}

impl Date {
    /// Reads RFC 3339, and what Go and Java print by default.
    pub(super) fn parse(text: &str) -> Option<Self> {
        if text.starts_with(|first: char| first.is_ascii_alphabetic()) {
            return Self::with_name_of_month(text);
        }
        let (day, rest) = text.split_at_checked("2030-01-02T".len()).filter(|(day, _)| day.contains('-'))?;
        let is_in_time = |letter: char| letter.is_ascii_digit() || matches!(letter, ':' | '.' | ',');
        let (time, zone) = rest.split_at(rest.find(|letter| !is_in_time(letter)).unwrap_or(rest.len()));
        Self::of_parts(day, time, zone)
    }

    /// Reads `Wed Jan 02 03:04:05 CET 2030`.
    fn with_name_of_month(text: &str) -> Option<Self> {
        let [_, month, day, time, zone, year] = Vec::from_iter(text.split_whitespace())[..] else {
            return None;
        };
        let month = MONTHS.iter().position(|name| *name == month)? + 1;
        Self::of_parts(&format!("{year}-{month:02}-{day:0>2}T"), time, zone)
    }

    fn of_parts(day: &str, time: &str, zone: &str) -> Option<Self> {
        // Go appends the reading of its monotonic clock.
        let zone = zone.split_once(" m=").map_or(zone, |(zone, _)| zone).trim();
        let (offset, name) = zone.split_at(zone.find([' ', '[']).unwrap_or(zone.len()));
        let (offset, name) = match offset {
            "UTC" | "GMT" | "Z" | "z" => ("Z", name),
            _ if offset.starts_with(['+', '-']) => (offset, name),
            _ => ("", zone),
        };
        let name = name.trim().trim_start_matches('[').trim_end_matches(']');
        let is_abbreviation = 3 <= name.len() && name.bytes().all(|byte| byte.is_ascii_uppercase());
        // Reject a word that isn't the name of a zone, such as `PM`, because it could change the time.
        let is_zone_or_empty = name.is_empty() || is_abbreviation || name.contains('/');
        if name.contains(' ') || (offset.is_empty() && !is_zone_or_empty) {
            return None;
        }
        // Java leaves out the seconds if they are zero.
        let (seconds, unit) =
            if time.len() == "03:04".len() { (":00", Unit::MINUTE) } else { ("", Unit::SECOND) };
        let nanoseconds = nanoseconds_since_1970(&[day, time, seconds, offset].concat())?;
        let digits = time.split_once(['.', ',']).map_or(0, |(_, fraction)| fraction.len());
        Some(Self {
            timestamp: Timestamp::with_digits(nanoseconds, unit.nanoseconds, digits),
            zone: if offset.is_empty() { Zone::Named(name.to_owned()) } else { Zone::Known },
        })
    }
}

#[test]
fn a_date_has_the_precision_and_the_zone_that_it_is_written_with() {
    const MS: u64 = 1_000_000;
    let named = |name: &str| Zone::Named(name.to_owned());
    for (text, milliseconds, step, zone) in [
        ("2030-01-02T03:04:05Z", 5_000, 1_000, Zone::Known),
        ("2030-01-02 04:04:05,25 +0100", 5_250, 10, Zone::Known),
        ("2030-01-02 04:04:05.678 +0100 CET m=+0.000012", 5_678, 1, Zone::Known),
        ("2030-01-02 06:04:05.6 +0300 +03", 5_600, 100, Zone::Known),
        ("2030-01-02T04:04:05.678+01:00[Europe/Paris]", 5_678, 1, Zone::Known),
        ("2030-01-02T03:04Z[UTC]", 0, 60_000, Zone::Known),
        ("Wed Jan  2 03:04:05 UTC 2030", 5_000, 1_000, Zone::Known),
        ("Wed Jan 02 03:04:05 CET 2030", 5_000, 1_000, named("CET")),
        ("2030-01-02 03:04:05 CST", 5_000, 1_000, named("CST")),
        ("2030-01-02T03:04:05.1", 5_100, 100, named("")),
    ] {
        let date = Date::parse(text).expect(text);
        let timestamp = Timestamp { time: (1_893_553_440_000 + milliseconds) * MS, step: step * MS };
        assert_eq!((date.timestamp, date.zone), (timestamp, zone), "{text}");
    }
    for wrong in [
        "noon",
        "2030-01-02 03:04:05 PM",
        "2030-01-02 03:04:05 PM UTC",
        "2030-01-02T03:04:05.1x",
        "2030-01-02T03",
    ] {
        assert!(Date::parse(wrong).is_none(), "{wrong}");
    }
}
