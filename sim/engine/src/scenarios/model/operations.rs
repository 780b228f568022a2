//! The settings for the operations of a server's workloads.

use crate::base::workloads::Kind;
use crate::scenarios::scalar::Ppm;
use serde::{Deserialize, Serialize};

/// The operations that clients send to a server that declares workloads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Operations {
    /// The workloads to generate operations from. The default is every workload that the server declares.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub workloads: Vec<Kind>,
    /// How many keys, counters and lists the clients compete for at any time.
    #[cfg_attr(test, schemars(range(min = 1, max = 26)))]
    pub keys: u32,
    /// The probability that a register or log operation uses a write-once key, which is created for a single value, instead of a
    /// shared key. For a transaction, this is the probability that it uses new lists.
    pub fresh_keys: Ppm,
    /// Whether to name write-once keys with letters. Otherwise, a key contains the digits of its value, so searching for the value
    /// also finds the key.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub letter_keys: bool,
    /// Keeps the operations in the timeline on schedule. While a client waits for an answer, more of its operations can come due.
    /// If it then gives up, it sends the newest one and skips the rest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub skips_backlog: bool,
    /// The maximum size of a value in a register, log or queue, in bytes. With 0, all values are numbers.
    pub value_size: u64,
    /// Whether clients only put messages into the queue, and leave it to the final reads to take them. An interrupted take may
    /// have removed a message, so Seaworthy cannot report that message as lost. With this option, no fault can interrupt a take.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub only_puts: bool,
}

impl Default for Operations {
    fn default() -> Self {
        Self {
            workloads: Vec::new(),
            keys: 3,
            skips_backlog: false,
            fresh_keys: Ppm::ZERO,
            value_size: 0,
            only_puts: false,
            letter_keys: false,
        }
    }
}

impl Operations {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}
