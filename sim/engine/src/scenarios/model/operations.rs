//! The settings for the operations of a server's workloads.

use crate::base::workloads::Kind;
use crate::scenarios::scalar::Ppm;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What clients ask of a server that declares workloads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Operations {
    /// The workloads from which operations are generated. By default, all that the server declares.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub workloads: Vec<Kind>,
    /// The number of keys, counters and lists for which clients compete at a time.
    #[schemars(range(min = 1, max = 26))]
    pub keys: u32,
    /// The probability that an operation on a register or a log uses a key that is written only once, or that transactions
    /// use new lists.
    pub fresh_keys: Ppm,
    /// Whether a key that is written only once is named with letters. Otherwise it has the digits of its value, so that a search for
    /// the value also finds the key.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub letter_keys: bool,
    /// Whether a client of the timeline that has had no answer skips the operations that have become due meanwhile, but for the
    /// newest. Its later ones then keep their times.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub skips_backlog: bool,
    /// The most bytes of a value in a register, a log or a queue. 0: all values are numbers.
    pub value_size: u64,
    /// Whether clients only put messages into a queue, and leave them to the final reads. Then no fault interrupts a take, which
    /// would excuse the loss of a message.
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
