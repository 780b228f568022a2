//! The names that `wait_until` gives to nodes, such as `$old_leader`.
//!
//! [`Target`] is released, so it cannot get a variant for them. A name is therefore stored in the number of a [`Target::Node`]: the
//! highest bit marks it, and the other bits hold its characters.

use super::Target;

const MARK: u64 = 1 << 63;
const CHARACTERS: &[u8] = b"abcdefghijklmnopqrstuvwxyz0123456789_";

/// Each character is a digit in this base. The digit 0 is unused, so that names of different lengths differ.
const BASE: u64 = CHARACTERS.len() as u64 + 1;

/// The most digits that fit below the mark.
const LENGTH_MAX: usize = 12;

pub(super) const NODE_NAME_PATTERN: &str = "^\\$[a-z0-9_]{1,12}$";
pub const NODE_NAME_RULE: &str =
    "write `$` and up to 12 lowercase letters, digits or underscores, as in \"$old_leader\"";

/// `None` if the text isn't a valid name.
pub fn named_target(text: &str) -> Option<Target> {
    let word = text.strip_prefix('$').filter(|word| (1..=LENGTH_MAX).contains(&word.len()))?;
    let digits = word.bytes().rev().try_fold(0, |number, character| {
        Some(number * BASE + 1 + CHARACTERS.iter().position(|it| *it == character)? as u64)
    })?;
    Some(Target::Node(MARK | digits))
}

/// `None` unless [`named_target`] could have made the target.
pub fn name_of_target(target: Target) -> Option<String> {
    let Target::Node(number) = target else { return None };
    let mut digits = number.checked_sub(MARK)?;
    let mut name = String::from("$");
    while 0 < digits {
        name.push(CHARACTERS[(digits % BASE).checked_sub(1)? as usize].into());
        digits /= BASE;
    }
    (named_target(&name) == Some(target)).then_some(name)
}

pub fn is_named(target: Target) -> bool {
    name_of_target(target).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_survives_the_trip_through_a_number() {
        for name in ["$a", "$aa", "$old_leader", "$n2", "$____________"] {
            assert_eq!(named_target(name).and_then(name_of_target).as_deref(), Some(name));
        }
        for text in ["a", "$", "$Old", "$a b", "$ä", "$thirteen_long"] {
            assert_eq!(named_target(text), None, "{text}");
        }
        assert!(![1, 15, MARK, u64::MAX].into_iter().any(|number| is_named(Target::Node(number))));
    }
}
