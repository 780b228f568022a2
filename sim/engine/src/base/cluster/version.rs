//! The two versions of a system whose upgrade is tested.

use std::fmt;

/// The version that a node runs. A system without upgrades always runs the new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Version {
    Old,
    New,
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Old => "the old version",
            Self::New => "the new version",
        })
    }
}
