//! The two versions of a system whose upgrade is tested.

use std::fmt;

/// A system with one version has only the new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Version {
    Old,
    New,
}

impl fmt::Display for Version {
    /// `the old version`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Old => "the old version",
            Self::New => "the new version",
        })
    }
}
