//! What the SDKs of Antithesis tell the simulator through a Linux host, besides the results of assertions.

use crate::commands::is_name;
use serde::{Deserialize, Serialize};

/// A part of [`Call::Sdk`](super::Call::Sdk). Each text keeps the [`NAME_RULE`](crate::commands::NAME_RULE).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SdkNotice {
    /// A process has an SDK of this language and version.
    Language(String),
    /// The program has this assertion, which no run needs to reach.
    OptionalAssertion(String),
    /// The program has this assertion, which some run should reach.
    Assertion(String),
    /// The program has this mark.
    Mark(String),
    /// The program has reached this mark.
    MarkReached(String),
}

/// The name for a message of an SDK. One that is no valid name is cut, and ends with a hash of the whole.
pub fn name_of_message(message: &str) -> String {
    if is_name(message) {
        return message.to_owned();
    }
    // FNV-1a. Users commit these names, so it must not change.
    let hash =
        message.bytes().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    format!("{}... {hash:08x}", message[..message.floor_char_boundary(88)].replace(char::is_control, " "))
}
