//! Parses times that are plain numbers, with or without a fraction.

use super::mistake::Mistake;
use super::parsed_value::Data;
use super::rounding::Timestamp;

/// The scale of the times in a file. They are either whole numbers, or numbers with a fraction, such as
/// Python's seconds. The first events of a file decide which.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct TimeUnit {
    /// The number of significant digits after the point, or 0 if the times are whole numbers.
    fraction_digits: u8,
}

/// The maximum number of significant digits after the point. Fewer count if the first time with a fraction is
/// too large for them.
const FRACTION_DIGITS_MAX: u32 = 9;

impl TimeUnit {
    /// Whether the times are not all whole numbers.
    #[inline(always)]
    pub(super) fn has_fractions(self) -> bool {
        self.fraction_digits != 0
    }

    /// The value of one step of time, in billionths of the numbers as they are written.
    pub(super) fn billionths(self) -> u128 {
        10_u128.pow(FRACTION_DIGITS_MAX - u32::from(self.fraction_digits))
    }

    /// Reads the time at `at`. The first fraction is a mistake, because earlier times were read at a
    /// different scale. The scale is updated, so reading the file again then succeeds.
    #[inline]
    pub(super) fn read(&mut self, time: &Data, at: u32) -> Result<Timestamp, Mistake> {
        match time {
            Data::Integer(number @ 0..) if !self.has_fractions() => Ok(Timestamp::whole(*number as u64)),
            Data::Integer(number) => self.read_text(&number.to_string(), at),
            Data::Text(text) => self.read_text(text, at),
            _ => Err(not_a_time(at)),
        }
    }

    /// Like `read`, for a time in its written form.
    pub(super) fn read_text(&mut self, text: &str, at: u32) -> Result<Timestamp, Mistake> {
        // Some locales use a comma as the decimal mark.
        if text.matches(',').count() == 1 && !text.contains('.') {
            return self.read_text(&text.replace(',', "."), at);
        }
        if text.contains(['e', 'E']) {
            let number: f64 = text.parse().map_err(|_| not_a_time(at))?;
            return self.read_text(&format!("{number:.9}"), at);
        }
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        if !fraction.bytes().all(|digit| digit.is_ascii_digit()) {
            return Err(not_a_time(at));
        }
        let whole: u64 = whole.parse().map_err(|_| not_a_time(at))?;
        if !self.has_fractions() && fraction.is_empty() {
            return Ok(Timestamp::whole(whole));
        }
        if !self.has_fractions() {
            let whole_digits = whole.max(1).ilog10() + 1;
            let room = u64::MAX.ilog10().saturating_sub(whole_digits);
            self.fraction_digits = room.clamp(1, FRACTION_DIGITS_MAX) as u8;
            let help = "write fractions starting with the first event, or use only whole numbers";
            return Err(Mistake::new(at, "the times before this one have no fraction", help));
        }
        let digits = fraction.bytes().chain(std::iter::repeat(b'0')).take(self.fraction_digits.into());
        let parts = digits.fold(0, |parts, digit| 10 * parts + u64::from(digit - b'0'));
        let unit = 10_u64.pow(self.fraction_digits.into());
        whole
            .checked_mul(unit)
            .and_then(|time| time.checked_add(parts))
            .map(|time| Timestamp::with_digits(time, unit, fraction.len()))
            .ok_or_else(|| {
                Mistake::new(
                    at,
                    "this time is too large",
                    "write seconds with a fraction, or only whole numbers",
                )
            })
    }
}

pub(super) fn not_a_time(at: u32) -> Mistake {
    let help = "write a number in any unit, or a time such as 2030-01-02T03:04:05.678Z; `--order lines` ignores times";
    Mistake::new(at, "this is not a time", help)
}
