//! The name of a kind of message that Raft does not have.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt::{self, Write};

/// The most characters of a name.
const LENGTH_MAX: usize = 26;

/// The name of a kind of message: up to 26 ASCII letters, digits and underscores, such as `Prepare`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(from = "String", into = "String")]
#[schemars(inline)]
pub struct MessageName([u8; LENGTH_MAX]);

impl MessageName {
    /// The first word of a text. The rest of the text is not formatted.
    pub fn new(text: impl fmt::Display) -> Self {
        let mut word = FirstWord { bytes: [0; LENGTH_MAX], length: 0 };
        // An error only means that the word has ended.
        let _ = write!(word, "{text}");
        Self(word.bytes)
    }

    /// The name as text.
    pub fn as_str(&self) -> &str {
        str::from_utf8(self.as_bytes()).expect("a name is ASCII")
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.0[..self.0.partition_point(|byte| *byte != 0)]
    }
}

struct FirstWord {
    bytes: [u8; LENGTH_MAX],
    length: usize,
}

impl Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for byte in text.bytes() {
            if self.length == LENGTH_MAX || !(byte.is_ascii_alphanumeric() || byte == b'_') {
                return Err(fmt::Error);
            }
            self.bytes[self.length] = byte;
            self.length += 1;
        }
        Ok(())
    }
}

impl From<String> for MessageName {
    fn from(text: String) -> Self {
        Self::new(text)
    }
}

impl From<MessageName> for String {
    fn from(name: MessageName) -> Self {
        name.as_str().to_owned()
    }
}

impl fmt::Debug for MessageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
