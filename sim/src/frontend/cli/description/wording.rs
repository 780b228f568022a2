//! Formats the counts, rates and durations that appear in every kind of report.

use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::base::time::Span;
use std::time::Duration;

/// Text from a file is cut after this number of characters.
pub(crate) const LINE_MAX: usize = 1_000;

/// A number with its noun in the right form, such as `1 run`, `1,247 runs` or `3 searches`.
pub(crate) fn counted(number: u64, noun: &str) -> String {
    let ending = match number {
        1 => "",
        _ if noun.ends_with("ch") => "es",
        _ if noun == "history" => return format!("{} histories", grouped(number)),
        _ => "s",
    };
    format!("{} {noun}{ending}", grouped(number))
}

/// Formats a rate. One below 10 gets about two significant digits, and any other is formatted by `whole`.
pub(crate) fn rate(rate: f64, whole: fn(u64) -> String) -> String {
    match rate {
        0.0 | 10.0.. => whole(rate as u64),
        1.0.. => format!("{rate:.1}"),
        0.1.. => format!("{rate:.2}"),
        0.001.. => format!("{rate:.3}"),
        _ => "under 0.001".to_owned(),
    }
}

/// Formats a number with at most four digits, such as `999`, `9,999`, `12.3k` or `4.56M`.
pub(crate) fn short_number(number: u64) -> String {
    const UNITS: [(u64, &str); 4] =
        [(1_000_000_000_000, "T"), (1_000_000_000, "G"), (1_000_000, "M"), (1_000, "k")];
    let Some((unit, name)) = UNITS.into_iter().find(|(unit, _)| number >= *unit) else {
        return number.to_string();
    };
    if number < 10_000 {
        return grouped(number);
    }
    let whole = number / unit;
    let rest = number % unit;
    match whole {
        0..10 => format!("{whole}.{:02}{name}", rest / (unit / 100)),
        10..100 => format!("{whole}.{}{name}", rest / (unit / 10)),
        _ => format!("{whole}{name}"),
    }
}

/// Formats a duration with at most two units, such as `950ms`, `42.5s`, `12m 5s`, `3h 20m` or `5d 3h`.
pub(crate) fn short_duration(time: Duration) -> String {
    let seconds = time.as_secs();
    match seconds {
        0 => Span::millis(u64::from(time.subsec_millis())).to_string(),
        1..60 => format!("{seconds}.{}s", time.subsec_millis() / 100),
        60..3_600 => format!("{}m {}s", seconds / 60, seconds % 60),
        3_600..86_400 => format!("{}h {}m", seconds / 3_600, seconds / 60 % 60),
        _ => format!("{}d {}h", seconds / 86_400, seconds / 3_600 % 24),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_low_rate_is_not_shown_as_zero() {
        let rates = [0.0, 0.0002, 0.043, 0.4, 2.86, 3_086.5].map(|number| rate(number, grouped));
        assert_eq!(rates, ["0", "under 0.001", "0.043", "0.40", "2.9", "3,086"]);
    }

    #[test]
    fn numbers_are_short_and_rounded_down() {
        let numbers = [0, 999, 9_999, 12_399, 99_999, 1_239_999, 999_999_999, 1_500_000_000, u64::MAX];
        let shown = numbers.map(short_number).join(" ");
        insta::assert_snapshot!(shown, @"0 999 9,999 12.3k 99.9k 1.23M 999M 1.50G 18446744T");
        let times = [0, 950, 42_590, 725_000, 12_000_000, 270_000_000].map(Duration::from_millis);
        insta::assert_snapshot!(times.map(short_duration).join(", "), @"0s, 950ms, 42.5s, 12m 5s, 3h 20m, 3d 3h");
        assert_eq!([0, 1, 1_234].map(|n| counted(n, "run")), ["0 runs", "1 run", "1,234 runs"]);
        assert_eq!([0, 12, 1_234, 1_234_567].map(grouped), ["0", "12", "1,234", "1,234,567"]);
    }
}
