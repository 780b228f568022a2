//! The parts of a transaction.

use super::values::text;
use serde::{Deserialize, Serialize};

/// A single read or append within a transaction.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum Access {
    /// Returns the whole list, which is empty at first.
    Read { key: String },
    /// Adds a value to the end of the list.
    Append {
        key: String,
        #[serde(with = "text")]
        value: String,
    },
}
