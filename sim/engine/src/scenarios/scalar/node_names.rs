//! The names that `wait_until` gives to nodes, such as `$old_leader`.

use std::fmt;
use std::str::FromStr;

/// The maximum number of characters after the `$`.
const LENGTH_MAX: usize = 12;

#[cfg(test)]
pub(super) const NODE_NAME_PATTERN: &str = "^\\$[a-z0-9_]{1,12}$";

/// The name of a node that a [`Wait`](crate::scenarios::model::Wait) has found. Create one with `"$old_leader".parse()`.
// The characters are padded with zeros and stored in place, so that a target stays `Copy`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeName([u8; LENGTH_MAX]);

impl NodeName {
    /// Tells the user how to write a valid name.
    #[doc(hidden)]
    pub const RULE: &str =
        "write `$` and up to 12 lowercase letters, digits or underscores, as in \"$old_leader\"";
}

impl FromStr for NodeName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let word = text.strip_prefix('$').ok_or(Self::RULE)?;
        let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_');
        if !(1..=LENGTH_MAX).contains(&word.len()) || !word.bytes().all(is_allowed) {
            return Err(Self::RULE);
        }
        let mut characters = [0; LENGTH_MAX];
        characters[..word.len()].copy_from_slice(word.as_bytes());
        Ok(Self(characters))
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "${}", String::from_utf8_lossy(&self.0).trim_end_matches('\0'))
    }
}

impl fmt::Debug for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_printed_as_it_was_written() {
        for name in ["$a", "$aa", "$old_leader", "$n2", "$____________"] {
            assert_eq!(name.parse::<NodeName>().unwrap().to_string(), name);
        }
        for text in ["a", "$", "$Old", "$a b", "$ä", "$thirteen_long"] {
            assert_eq!(text.parse::<NodeName>(), Err(NodeName::RULE), "{text}");
        }
    }
}
