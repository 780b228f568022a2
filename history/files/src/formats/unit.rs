//! Units of time, as they are written in the names of fields and after numbers.

use super::rounding::Timestamp;
use seaworthy_history::internal::billionths;

/// The unit of the numbers in a field that holds times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Unit {
    pub(super) nanoseconds: u64,
}

/// Each unit with its spellings, the usual one first.
const UNITS: [(u64, &str); 6] = [
    (1, "ns nsec nsecs nano nanos nanosec nanosecs nanosecond nanoseconds"),
    (1_000, "us µs μs usec usecs µsec μsec micro micros microsec microsecs microsecond microseconds"),
    (1_000_000, "ms msec msecs milli millis millisec millisecs millisecond milliseconds"),
    (1_000_000_000, "s sec secs second seconds"),
    (60_000_000_000, "min mins minutes"),
    (3_600_000_000_000, "h hours"),
];

/// The first rows of [`UNITS`] are the units up to a second, which differ by factors of 1,000.
const DECIMAL_UNITS: usize = 4;

/// A number counts as a date if it is in this range of seconds since 1970, which is from 2008 to 2096.
const DATES: std::ops::Range<u64> = 1_200_000_000..4_000_000_000;

impl Unit {
    pub(super) const NANOSECOND: Self = Self { nanoseconds: 1 };
    pub(super) const SECOND: Self = Self { nanoseconds: 1_000_000_000 };
    pub(super) const MINUTE: Self = Self { nanoseconds: 60_000_000_000 };

    /// The unit with a name such as `ms` or `Seconds`.
    pub fn of_name(name: &str) -> Option<Self> {
        let row =
            UNITS.iter().find(|(_, names)| names.split(' ').any(|known| known.eq_ignore_ascii_case(name)));
        row.map(|(nanoseconds, _)| Self { nanoseconds: *nanoseconds })
    }

    pub(crate) fn name(self) -> &'static str {
        let row = UNITS.iter().find(|(nanoseconds, _)| *nanoseconds == self.nanoseconds);
        row.and_then(|(_, names)| names.split(' ').next()).expect("each unit has a name")
    }

    /// The spellings of the units up to a second.
    pub(super) fn spellings() -> impl Iterator<Item = &'static str> {
        UNITS[..DECIMAL_UNITS].iter().flat_map(|(_, names)| names.split(' '))
    }

    /// The units up to a second, the finest first.
    pub(super) fn decimal() -> [Self; DECIMAL_UNITS] {
        std::array::from_fn(|row| Self { nanoseconds: UNITS[row].0 })
    }

    /// Finds a unit among the words of a name such as `sent_ms`, `sentMilliSeconds` or `Sent (s)`.
    pub(super) fn among_words(name: &str) -> Option<Self> {
        let mut spaced = String::new();
        for letter in name.chars() {
            if letter.is_uppercase() && spaced.ends_with(char::is_lowercase) {
                spaced.push(' ');
            }
            spaced.push(letter);
        }
        spaced
            .split(|letter: char| !letter.is_alphabetic())
            .filter_map(Self::of_name)
            .min_by_key(|unit| unit.nanoseconds)
    }

    /// The unit in which this number is a date.
    pub(super) fn of_date(number: u64) -> Option<Self> {
        Self::decimal()
            .into_iter()
            .find(|unit| DATES.contains(&(number / (Self::SECOND.nanoseconds / unit.nanoseconds))))
    }

    /// Converts a number in this unit to nanoseconds. The number may have a fraction or an exponent.
    pub(super) fn convert(self, number: &str) -> Option<Timestamp> {
        if number.contains(['e', 'E']) {
            return self.convert(&format!("{:.9}", number.parse::<f64>().ok()?));
        }
        let (whole, fraction) = number.split_once(['.', ',']).unwrap_or((number, ""));
        let whole = whole.parse::<u64>().ok()?.checked_mul(self.nanoseconds)?;
        let part = u128::from(billionths(fraction)?) * u128::from(self.nanoseconds) / 1_000_000_000;
        Some(Timestamp::with_digits(whole.checked_add(part as u64)?, self.nanoseconds, fraction.len()))
    }
}

/// Converts a text such as `12 ms`, or Go's `1m0.5s`, to nanoseconds. We can't use
/// [`parse_duration`](seaworthy_history::formats::parse_duration), because programs print times such as
/// `0.30000000000000004s`.
pub(super) fn with_units(mut text: &str) -> Option<Timestamp> {
    let mut sum: Option<Timestamp> = None;
    while !text.is_empty() {
        let (number, rest) = text.split_at(text.find(char::is_alphabetic)?);
        let (name, rest) =
            rest.split_at(rest.find(|letter: char| !letter.is_alphabetic()).unwrap_or(rest.len()));
        let part = Unit::of_name(if name == "m" { "min" } else { name })?.convert(number.trim())?;
        sum = Some(Timestamp { time: part.time.checked_add(sum.map_or(0, |sum| sum.time))?, ..part });
        text = rest;
    }
    sum
}

/// If two numbers are dates within a day of each other, but in different units, returns the first one in
/// nanoseconds.
#[cold]
pub(super) fn same_date(one: u64, other: u64) -> Option<u64> {
    let unit = Unit::of_date(one)?;
    let other_unit = Unit::of_date(other)?;
    let date = one * unit.nanoseconds;
    (unit != other_unit && date.abs_diff(other * other_unit.nanoseconds) < DAY).then_some(date)
}

/// A day in nanoseconds.
pub(super) const DAY: u64 = 86_400 * Unit::SECOND.nanoseconds;
