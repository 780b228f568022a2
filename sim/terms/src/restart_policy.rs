//! After which ends a node starts again, in the words of a container engine.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::NonZeroU32;
use std::str::FromStr;

/// The value of the key `restart`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[non_exhaustive]
pub enum RestartPolicy {
    /// After none.
    No,
    /// After each. `unless-stopped` differs only for a container that its operator has stopped and does not start again.
    Always,
    /// After each but an exit with 0.
    OnFailure {
        /// The most restarts since the operator has started the node.
        limit: Option<NonZeroU32>,
    },
}

impl RestartPolicy {
    /// What [`from_str`](Self::from_str) accepts.
    pub const FORMS: &str =
        "no, always, unless-stopped, on-failure, or on-failure with a limit such as on-failure:3";

    /// `None` if the number of restarts has no limit, or if there are none.
    pub fn limit(self) -> Option<u32> {
        match self {
            Self::OnFailure { limit } => limit.map(NonZeroU32::get),
            Self::No | Self::Always => None,
        }
    }
}

impl FromStr for RestartPolicy {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match (text, text.strip_prefix("on-failure:").map(str::parse)) {
            ("no", _) => Ok(Self::No),
            ("always" | "unless-stopped", _) => Ok(Self::Always),
            ("on-failure", _) => Ok(Self::OnFailure { limit: None }),
            // For Docker, 0 means no limit.
            (_, Some(Ok(limit))) => Ok(Self::OnFailure { limit: NonZeroU32::new(limit) }),
            _ => Err(Self::FORMS),
        }
    }
}

impl fmt::Display for RestartPolicy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::No => formatter.write_str("no"),
            Self::Always => formatter.write_str("always"),
            Self::OnFailure { limit: None } => formatter.write_str("on-failure"),
            Self::OnFailure { limit: Some(limit) } => write!(formatter, "on-failure:{limit}"),
        }
    }
}

impl TryFrom<String> for RestartPolicy {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl From<RestartPolicy> for String {
    fn from(policy: RestartPolicy) -> Self {
        policy.to_string()
    }
}
