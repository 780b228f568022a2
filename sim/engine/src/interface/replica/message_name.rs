//! The name of a kind of message that Raft does not have.

use crate::base::text::interned_text::interned;
use seaworthy_log_parsers::printable;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;
use std::fmt::{self, Write};

/// Names of up to this many bytes are stored inline. A higher limit would make every record of a message larger.
const INLINE_MAX: usize = 23;

/// The maximum length of a [stem](MessageName::stem), in bytes.
const STEM_MAX: usize = 26;

/// The name of a kind of message as traces print it, such as `Prepare`, or `Message(Append)` for an `Append` inside a `Message`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(from = "String", into = "String")]
#[cfg_attr(test, schemars(inline))]
pub struct MessageName(Text);

/// The storage of a name. A name that fits is always stored inline, so the derived comparison is correct.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Text {
    /// A short name, padded with zeros.
    Inline([u8; INLINE_MAX]),
    Interned(&'static str),
}

impl MessageName {
    /// Creates a name from the first word of `text`, without formatting the rest. To use a longer name, convert it from
    /// a `String`.
    pub fn new(text: impl fmt::Display) -> Self {
        let mut word = FirstWord(Builder::default());
        // An error only means that the word has ended.
        let _ = write!(word, "{text}");
        word.0.finish()
    }

    /// The name as text.
    pub fn as_str(&self) -> &str {
        str::from_utf8(self.as_bytes()).expect("a name has whole characters")
    }

    /// The name of a message of this kind that wraps one of the kind `inner`.
    pub(super) fn wrapping(self, inner: Self) -> Self {
        Self::from(format!("{self:?}({inner:?})"))
    }

    /// Whether `other` is this name, alone or with the kind that it wraps.
    pub(super) fn includes(&self, other: &Self) -> bool {
        matches!(other.as_bytes().strip_prefix(self.as_bytes()), Some([] | [b'(', ..]))
    }

    /// Returns the ASCII letters, digits and underscores at the start of the name, up to [`STEM_MAX`] of them. Only this
    /// part goes into fingerprints. It is also all that versions up to 0.1.5 wrote into their scenarios.
    pub(super) fn stem(&self) -> &[u8] {
        let bytes = self.as_bytes();
        let is_in_stem = |byte: &&u8| byte.is_ascii_alphanumeric() || **byte == b'_';
        &bytes[..bytes.iter().take(STEM_MAX).take_while(is_in_stem).count()]
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        match &self.0 {
            Text::Inline(bytes) => &bytes[..bytes.partition_point(|byte| *byte != 0)],
            Text::Interned(text) => text.as_bytes(),
        }
    }
}

/// Collects a name, and allocates only for a long one.
#[derive(Default)]
struct Builder {
    inline: [u8; INLINE_MAX],
    length: usize,
    /// All that follows the inline part.
    rest: String,
}

impl Builder {
    fn push(&mut self, text: &str) {
        match self.inline.get_mut(self.length..self.length + text.len()) {
            Some(free) if self.rest.is_empty() => {
                free.copy_from_slice(text.as_bytes());
                self.length += text.len();
            }
            _ => self.rest += text,
        }
    }

    fn finish(mut self) -> MessageName {
        let beginning = MessageName(Text::Inline(self.inline));
        if self.rest.is_empty() {
            return beginning;
        }
        self.rest.insert_str(0, beginning.as_str());
        MessageName(Text::Interned(interned(&self.rest)))
    }
}

/// A writer that keeps the first word, and then fails so that formatting stops.
struct FirstWord(Builder);

impl Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let end = text.find(|character: char| !character.is_alphanumeric() && character != '_');
        self.0.push(&text[..end.unwrap_or(text.len())]);
        end.map_or(Ok(()), |_| Err(fmt::Error))
    }
}

/// Uses the whole text as the name, replacing control characters as a trace would.
impl From<String> for MessageName {
    fn from(text: String) -> Self {
        let mut name = Builder::default();
        name.push(&printable(&text, usize::MAX));
        name.finish()
    }
}

impl From<MessageName> for String {
    fn from(name: MessageName) -> Self {
        name.as_str().to_owned()
    }
}

impl Ord for MessageName {
    fn cmp(&self, other: &Self) -> Ordering {
        self.as_bytes().cmp(other.as_bytes())
    }
}

impl PartialOrd for MessageName {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Debug for MessageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_of_any_length_and_script_is_kept_however_it_is_written() {
        for length in 0..60 {
            for letter in ["a", "ß"] {
                let word = letter.repeat(length);
                let whole = MessageName::from(word.clone());
                assert_eq!(whole.as_str(), word);
                for split in 0..=length {
                    let (first, second) = word.split_at(split * letter.len());
                    assert_eq!(MessageName::new(format_args!("{first}{second} {{ term: 1 }}")), whole);
                }
            }
        }
    }

    #[test]
    fn json_keeps_the_whole_name_and_fingerprints_get_its_stem() {
        for (text, stem) in [
            ("Message(Append)", "Message"),
            ("append-entries", "append"),
            ("InstallSnapshotChunkResponse", "InstallSnapshotChunkRespon"),
            ("Größe", "Gr"),
        ] {
            let name: MessageName = serde_json::from_value(text.into()).unwrap();
            assert_eq!(serde_json::to_value(name).unwrap(), text);
            assert_eq!(name.stem(), stem.as_bytes());
        }
        assert_eq!(MessageName::from("a\0b\n".to_owned()).as_str(), "a b");
    }
}
