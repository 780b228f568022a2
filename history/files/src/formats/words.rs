//! The words with which recorders name operations, and say how they ended.

use super::event::{EventKind, Function};
use super::parsed_value::Data;
use seaworthy_history::safe_text::shell_quoted;

/// What a word means when it appears as a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ValueMeaning {
    /// There is no value.
    Nil,
    /// The word is an ordinary value.
    Text,
    /// The word indicates an error, so the operation's outcome is unknown.
    Unknown,
    /// The word means yes, either in a field such as `swapped` or as the answer to a compare-and-set, lock or set
    /// operation.
    True,
    /// The word means no, in the same places as `True`.
    False,
}

impl ValueMeaning {
    /// All meanings, with the names that a user writes.
    pub fn named() -> impl Iterator<Item = (Self, &'static str)> {
        let values = [(Self::Nil, "nil"), (Self::Text, "text"), (Self::Unknown, "unknown")];
        values.into_iter().chain([(Self::True, "true"), (Self::False, "false")])
    }

    /// Converts `True` and `False` to a boolean.
    pub(crate) fn to_flag(self) -> Option<bool> {
        match self {
            Self::True => Some(true),
            Self::False => Some(false),
            Self::Nil | Self::Text | Self::Unknown => None,
        }
    }
}

/// What a word says about an operation. If the fields of a record say several things, the greatest one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Meaning {
    /// The operation has ended.
    Return,
    Ok,
    /// The operation's key has no value.
    Absent,
    /// The operation ended with an error that doesn't say whether it took effect.
    Error,
    /// The operation didn't succeed. Some recorders also say this after a timeout.
    Refused,
    Fail,
    Info,
    Invoke,
}

/// The meanings of whole words, besides those in [`EventKind::of_name`].
const WORDS: [(Meaning, &str); 7] = [
    (Meaning::Invoke, "invoked invocation inv start request"),
    (Meaning::Return, "returned ret response reply complete completed completion end finish finished"),
    (Meaning::Ok, "true yes success succeeded successful done committed applied ack acked accepted found"),
    (Meaning::Absent, "missing absent miss"),
    (Meaning::Error, "err"),
    (Meaning::Refused, "false no failed failure nack nok notok"),
    (Meaning::Info, "pending maybe errmaybe incomplete crashed lost eof"),
];

/// The meanings of substrings in the text of an error. The first row that matches wins.
const PARTS: [(Meaning, &str); 5] = [
    (Meaning::Info, NO_ANSWER),
    (Meaning::Info, VAGUE),
    (Meaning::Absent, "keynotfound nokey nosuchkey keydoesnotexist"),
    (Meaning::Refused, "refused rejected aborted denied conflict mismatch precondition"),
    (Meaning::Error, "error exception fail notleader noleader wrongleader"),
];

/// The parts of an error's text that leave the outcome unknown, unless the record also states a failure.
const VAGUE: &str = "unknown unavailable cancel";

/// The parts of an error's text that mean that no answer arrived, so the recorder can't know that the operation failed.
const NO_ANSWER: &str = "timeout timedout deadline indeterminate ambiguous uncertain connectionreset connectionlost \
                         connectionclosed connectionaborted brokenpipe";

impl Meaning {
    /// The usual meaning of a word in any spelling.
    pub(super) fn of(word: &str) -> Option<Self> {
        if let Some(kind) = EventKind::of_name(word) {
            return Some(if word.eq_ignore_ascii_case("return") { Self::Return } else { kind.into() });
        }
        let word = normalized(word);
        if word.trim_start_matches("err") == "notfound" {
            return Some(Self::Absent);
        }
        let mut rows = WORDS.iter().chain(&PARTS);
        let is_listed = |words: &str| words.contains(&word) && words.split(' ').any(|known| known == word);
        rows.find(|(_, words)| is_listed(words)).map(|(meaning, _)| *meaning)
    }

    /// Like `of`, for text that isn't a value, and so may also be a message or an HTTP status.
    pub(super) fn of_status(text: &str) -> Option<Self> {
        Self::of(text).or_else(|| match text.parse::<u16>() {
            Ok(200 | 201 | 204) => Some(Self::Ok),
            _ if text.eq_ignore_ascii_case("value") => Some(Self::Ok),
            _ if text.eq_ignore_ascii_case("nil") => Some(Self::Absent),
            Ok(404) => Some(Self::Absent),
            Ok(408 | 504) => Some(Self::Info),
            Ok(400..430) => Some(Self::Refused),
            Ok(500..504) => Some(Self::Error),
            _ => {
                let text = normalized(text);
                let row = PARTS.iter().find(|(_, parts)| parts.split(' ').any(|part| text.contains(part)));
                match row {
                    Some((meaning, _)) => Some(*meaning),
                    None if text.starts_with("err") => Some(Self::Error),
                    None => None,
                }
            }
        })
    }
}

impl From<EventKind> for Meaning {
    fn from(kind: EventKind) -> Self {
        match kind {
            EventKind::Invoke => Self::Invoke,
            EventKind::Ok => Self::Ok,
            EventKind::Fail => Self::Fail,
            EventKind::Info => Self::Info,
        }
    }
}

/// The wildcard in options. It matches all words whose meaning is unknown or doubtful, and all lists of
/// operations.
pub(crate) const ANY: &str = "*";

/// The words that a user has explained.
#[derive(Clone, Debug, Default)]
pub(super) struct Words {
    pub(super) outcomes: Vec<(EventKind, String)>,
    pub(super) operations: Vec<(Function, String)>,
    pub(super) values: Vec<(ValueMeaning, String)>,
}

impl Words {
    pub(super) fn is_empty(&self) -> bool {
        self.outcomes.is_empty() && self.operations.is_empty()
    }

    /// The meaning that the user has given to a word.
    pub(super) fn chosen(&self, word: &str) -> Option<Meaning> {
        self.chosen_kind(word).map(Meaning::from)
    }

    /// The event type that the user has assigned to a word.
    pub(super) fn chosen_kind(&self, word: &str) -> Option<EventKind> {
        self.outcomes.iter().find(|(_, chosen)| chosen.eq_ignore_ascii_case(word)).map(|(kind, _)| *kind)
    }

    /// Whether the user has said that a word is a value like any other.
    pub(super) fn is_text(&self, word: &str) -> bool {
        self.values.iter().any(|(meaning, chosen)| *meaning == ValueMeaning::Text && chosen == word)
    }

    /// Returns yes or no, if the user has given the word one of these meanings.
    pub(super) fn chosen_flag(&self, word: &str) -> Option<bool> {
        self.values.iter().filter(|(_, chosen)| chosen == word).find_map(|(meaning, _)| meaning.to_flag())
    }

    /// Returns yes or no, according to the user's words or else the common ones.
    pub(super) fn flag(&self, data: &Data<'_>) -> Option<bool> {
        self.chosen_flag(&data.word()).or_else(|| data.to_flag())
    }

    /// Whether the user has said that a word in the place of an answer is an error.
    pub(super) fn is_error(&self, word: &str) -> bool {
        self.values.iter().any(|(meaning, chosen)| *meaning == ValueMeaning::Unknown && chosen == word)
    }

    /// Finds the operation with this name, according to the user's words or else the common ones.
    pub(super) fn function(&self, word: &str) -> Option<Function> {
        let chosen = self.operations.iter().find(|(_, chosen)| chosen.eq_ignore_ascii_case(word));
        if let Some(function) = chosen.map(|(function, _)| *function).or_else(|| Function::of_name(word)) {
            return Some(function);
        }
        match normalized(word).trim_start_matches("op") {
            "compareandset" | "compareandswap" => Some(Function::CompareAndSet),
            "transaction" => Some(Function::Transaction),
            // With a space it is a command and its argument, such as `HGET all`.
            _ if word.contains(' ') => None,
            name => Function::of_name(name),
        }
    }
}

/// The help text for an unknown word where yes or no is expected.
pub(super) fn help_for_flag(word: &str) -> String {
    let word = shell_quoted(word);
    format!("write true or false, or say what it means with --value true={word} or --value false={word}")
}

/// Reduces a name to its letters and digits in lower case, so that `Client ID` and `client_id` are the same
/// name.
pub(super) fn normalized(name: &str) -> String {
    name.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// What languages print for no value.
const NULL_WORDS: [&str; 12] = [
    "nil",
    "null",
    "none",
    "undefined",
    "undef",
    "nullptr",
    "nullopt",
    "nothing",
    "novalue",
    "optionalempty",
    "oknone",
    "dbnull",
];

/// What clients print for a key that has no value.
const ABSENT_WORDS: [&str; 14] = [
    "notfound",
    "errnotfound",
    "keynotfound",
    "errkeynotfound",
    "nokey",
    "errnokey",
    "nosuchkey",
    "keydoesnotexist",
    "enoent",
    "redisnil",
    "absent",
    "missing",
    "empty",
    "unset",
];

/// Whether the letters of a text spell one of these words. This runs for every value, so it does not
/// allocate.
fn is_among(text: &str, words: &[&str]) -> bool {
    const TEXT_MAX: usize = 24;
    let mut letters = [0; TEXT_MAX];
    let mut length = 0;
    if letters.len() < text.len() {
        return false;
    }
    for byte in text.bytes().filter(|byte| !byte.is_ascii_punctuation() && *byte != b' ') {
        if !byte.is_ascii_alphabetic() {
            return false;
        }
        letters[length] = byte.to_ascii_lowercase();
        length += 1;
    }
    words.iter().any(|word| word.as_bytes() == &letters[..length])
}

/// Whether clients print this text for a read that found nothing.
pub(crate) fn means_no_value(text: &str) -> bool {
    text == r"\N" || is_among(text, &NULL_WORDS) || is_among(text, &ABSENT_WORDS)
}

impl Data<'_> {
    /// Returns true or false if the value is that word in quotes. In a table, quotes make no difference.
    pub(super) fn quoted_flag(&self) -> Option<bool> {
        let Self::Text(text) = self else { return None };
        if let Data::Boolean(flag) = Data::of_word(text) { Some(flag) } else { None }
    }

    /// Whether the value is a non-empty string other than a usual word for success.
    pub(super) fn is_other_text_than_ok(&self) -> bool {
        matches!(self, Self::Text(text) if !text.is_empty() && Meaning::of(text) != Some(Meaning::Ok))
    }

    /// Whether programs print this text in a field that they do not use.
    pub(crate) fn is_placeholder(&self) -> bool {
        let Self::Text(text) = self else { return false };
        matches!(&**text, r"\N" | "-") || is_among(text, &NULL_WORDS) || is_among(text, &["na", "nan", "nat"])
    }
}

/// Whether the text of an error leaves the outcome unknown only if nothing else is stated, as `server unavailable` does.
pub(super) fn is_vague(text: &str) -> bool {
    let text = normalized(text);
    let has_any = |parts: &str| parts.split(' ').any(|part| text.contains(part));
    let is_outcome_unknown = text.contains("unknown") && has_any("outcome result stat");
    has_any(VAGUE) && !has_any(NO_ANSWER) && !is_outcome_unknown
}

/// Whether a text says that an operation did not succeed.
pub(crate) fn is_error_text(text: &str) -> bool {
    text.contains(char::is_alphabetic)
        && Meaning::of_status(text).is_some_and(|meaning| (Meaning::Error..=Meaning::Info).contains(&meaning))
}
