//! Parses and formats amounts of memory, as system files and compose files write them.

/// Each unit is 1,024 times the one before it.
const UNITS: [&str; 5] = ["B", "KiB", "MiB", "GiB", "TiB"];

const BITS_PER_UNIT: usize = 10;

/// The smallest `memory_limit`. A lower one is almost certainly a number whose unit was forgotten.
pub const LIMIT_MIN: u64 = 1 << 20;

/// Parses a size such as `512MiB` or `1.5g` into bytes. As in Docker, `m` and `MB` also mean MiB.
pub fn parse(text: &str) -> Option<u64> {
    let (number, unit) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len()));
    let unit = unit.trim_start();
    // `MiB` may also be written as `MB` or `M`.
    let is_named = |name: &&str| {
        [*name, &name.replace('i', ""), &name[..1]].iter().any(|form| form.eq_ignore_ascii_case(unit))
    };
    let power = if unit.is_empty() { 0 } else { UNITS.iter().position(is_named)? };
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits = [whole, fraction].concat().parse::<u64>().ok()?;
    let bytes =
        (u128::from(digits) << (BITS_PER_UNIT * power)) / 10_u128.checked_pow(fraction.len() as u32)?;
    // A larger number would not survive JSON.
    (bytes < 1 << 53).then_some(bytes as u64)
}

/// Formats a size with the largest unit that gives a whole number.
pub fn text(bytes: u64) -> String {
    let power = (bytes.trailing_zeros() as usize / BITS_PER_UNIT).min(UNITS.len() - 1);
    format!("{}{}", bytes >> (BITS_PER_UNIT * power), UNITS[power])
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_size_has_the_units_of_docker() {
        for (written, shown) in [
            ("52428800", "50MiB"),
            ("50m", "50MiB"),
            ("50 MB", "50MiB"),
            ("1.5GiB", "1536MiB"),
            ("2048k", "2MiB"),
            ("50000001b", "50000001B"),
        ] {
            assert_eq!(super::parse(written).map(super::text).as_deref(), Some(shown));
        }
        for wrong in ["", "m", "-1", "5x", "1.2.3g", "1e9", "99999999999TiB"] {
            assert_eq!(super::parse(wrong), None, "{wrong}");
        }
    }
}
