//! When a node that has exited is restarted, in the terms that container engines use.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::NonZeroU32;
use std::str::FromStr;

/// The value of the key `restart`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[non_exhaustive]
pub enum RestartPolicy {
    /// The node is never restarted.
    No,
    /// The node is always restarted. `unless-stopped` differs only for a container that its operator stops
    /// and never starts again.
    Always,
    /// The node is restarted unless it exits with 0.
    OnFailure {
        /// The maximum number of restarts since the operator last started the node.
        limit: Option<NonZeroU32>,
    },
}

impl RestartPolicy {
    /// What [`from_str`](Self::from_str) accepts.
    pub const FORMS: &str =
        "no, always, unless-stopped, on-failure, or on-failure with a limit such as on-failure:3";

    /// The maximum number of restarts, or `None` if there is no limit or the node is never restarted.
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
        match text {
            "no" => Ok(Self::No),
            "always" | "unless-stopped" => Ok(Self::Always),
            "on-failure" => Ok(Self::OnFailure { limit: None }),
            _ => {
                let limit = text
                    .strip_prefix("on-failure:")
                    .and_then(|limit| limit.parse().ok())
                    .ok_or(Self::FORMS)?;
                // For Docker, 0 means no limit.
                Ok(Self::OnFailure { limit: NonZeroU32::new(limit) })
            }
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
