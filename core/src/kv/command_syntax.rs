//! The text form of commands, as typed at the prompt and printed in traces and reports.

use super::command::{Command, TooLong};
use super::quoted_words::{self, QuoteError, Word};
use crate::types::Bytes;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

/// A command's name and arguments, for usage, help and completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Synopsis {
    /// The command word, in upper case.
    pub name: &'static str,
    /// The arguments, as usage messages show them.
    pub arguments: &'static str,
    /// A short description, in lower case.
    pub summary: &'static str,
}

impl fmt::Display for Synopsis {
    /// `SET key value`
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.name, self.arguments)
    }
}

const fn synopsis(name: &'static str, arguments: &'static str, summary: &'static str) -> Synopsis {
    Synopsis { name, arguments, summary }
}

/// All commands, in the order in which help lists them.
pub const SYNOPSES: [Synopsis; 16] = [
    synopsis("SET", "key value", "sets a key of any type to a STRING"),
    synopsis("GET", "key", "reads a STRING"),
    synopsis("DEL", "key", "removes a key of any type"),
    synopsis("CAS", "key expected new", "sets a key if it holds the expected value; nil: if it is missing"),
    synopsis("APPEND", "key value", "appends to a STRING"),
    synopsis("HSET", "hash f:v [f:v …]", "sets fields of a HASH"),
    synopsis("HGET", "hash field", "reads a field of a HASH"),
    synopsis("HDEL", "hash f [f …]", "removes fields of a HASH, and a HASH without fields"),
    synopsis("HGETALL", "hash", "reads all fields of a HASH, in order"),
    synopsis("SSET", "set m [m …]", "adds members to a SET"),
    synopsis("SHAS", "set m", "checks whether a SET has a member"),
    synopsis("SDEL", "set m [m …]", "removes members of a SET, and a SET without members"),
    synopsis("SMEMBERS", "set", "reads all members of a SET, in order"),
    synopsis("EXISTS", "key", "checks whether a key of any type exists"),
    synopsis("TYPE", "key", "shows the type of a key: STRING, HASH, SET or NONE"),
    synopsis(
        "KEYS",
        "[prefix [after]]",
        "lists keys in order, at most 1,000; the next ones follow after the last",
    ),
];

/// The bare word that stands for a missing key in CAS.
const NIL: &str = "nil";

/// Why a line is not a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParseError {
    /// The line has no words.
    Empty,
    /// No command has this name.
    UnknownCommand {
        /// The first word, escaped and shortened for display.
        word: String,
        /// The command with the most similar name; `None` if no name is similar.
        nearest: Option<&'static str>,
    },
    /// The number of words is wrong.
    Usage(&'static Synopsis),
    /// Some pairs of an HSET have a colon, but this word has none.
    NoColon {
        /// The word, escaped and shortened for display.
        word: String,
    },
    /// The line cannot be split into words.
    Quote(QuoteError),
    /// A part is too long.
    TooLong(TooLong),
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Empty => write_names(f, format_args!("no command")),
            Self::UnknownCommand { word, nearest: Some(name) } => {
                write!(f, "unknown command {word}: did you mean {name}?")
            }
            Self::UnknownCommand { word, nearest: None } => {
                write_names(f, format_args!("unknown command {word}"))
            }
            Self::Usage(synopsis) => write!(f, "usage: {synopsis}"),
            Self::NoColon { word } => {
                write!(f, "{word} has no ':': write all pairs as f:v, or all as f v and colons as \"\\x3a\"")
            }
            Self::Quote(error) => error.fmt(f),
            Self::TooLong(error) => error.fmt(f),
        }
    }
}

fn write_names(f: &mut fmt::Formatter<'_>, problem: fmt::Arguments<'_>) -> fmt::Result {
    write!(f, "{problem}: use one of ")?;
    for (i, synopsis) in SYNOPSES.iter().enumerate() {
        let separator = if i == 0 { "" } else { ", " };
        write!(f, "{separator}{}", synopsis.name)?;
    }
    Ok(())
}

impl core::error::Error for ParseError {}

impl Command {
    /// Parses a line: a command word in upper or lower case and its arguments, separated by white space.
    ///
    /// Text in single quotes is taken literally; text in double quotes may contain the escapes `\"`, `\\`, `\n`, `\t`
    /// and `\xHH`. An HSET takes pairs `f:v`, split at the first colon that is not written `\x3a`, or, if no word has
    /// one, fields and values in turn. In a CAS the bare word `nil` expects a missing key, and a quoted `"nil"` expects
    /// that string. In a KEYS, a bare `*` at the end of the prefix has no meaning.
    ///
    /// ```
    /// use seaworthy_core::kv::Command;
    ///
    /// let command = Command::parse("hset ship name:'Sea Witch' built:1846")?;
    /// assert_eq!(command.to_string(), r#"HSET ship name:"Sea Witch" built:1846"#);
    /// # Ok::<(), seaworthy_core::kv::ParseError>(())
    /// ```
    ///
    /// # Errors
    /// The first problem in the line, with a hint at the right form.
    pub fn parse(line: &str) -> Result<Self, ParseError> {
        Self::of_words(quoted_words::split(line).map_err(ParseError::Quote)?)
    }

    /// Like [`parse`](Self::parse), for a line that a person typed. Quotes must enclose a whole word, or the field or
    /// the value of a pair, because `parse` would read `{"a":1}` as `{a:1}`.
    ///
    /// # Errors
    /// As for `parse`, or a quote is inside a value.
    pub fn parse_typed(line: &str) -> Result<Self, ParseError> {
        let words = quoted_words::split(line).map_err(ParseError::Quote)?;
        let has_pairs = words.first().is_some_and(|name| name.bytes.eq_ignore_ascii_case(b"HSET"));
        for (position, word) in words.iter().enumerate() {
            word.check_quotes(has_pairs && 2 <= position).map_err(ParseError::Quote)?;
        }
        Self::of_words(words)
    }

    fn of_words(words: Vec<Word>) -> Result<Self, ParseError> {
        let mut words = words.into_iter();
        let first = words.next().ok_or(ParseError::Empty)?;
        let synopsis = SYNOPSES
            .iter()
            .find(|synopsis| first.bytes.eq_ignore_ascii_case(synopsis.name.as_bytes()))
            .ok_or_else(|| ParseError::UnknownCommand {
                word: shortened(&first.bytes),
                nearest: nearest_name(&first.bytes),
            })?;
        let command = build(synopsis.name, words.collect())?.ok_or(ParseError::Usage(synopsis))?;
        command.validate().map_err(ParseError::TooLong)?;
        Ok(command)
    }
}

/// The command `name` with these arguments; `None` if their number is wrong.
fn build(name: &str, words: Vec<Word>) -> Result<Option<Command>, ParseError> {
    let command = match name {
        "SET" => exactly(words).map(|[key, value]| Command::Set { key: key.into(), value: value.into() }),
        "GET" => exactly(words).map(|[key]| Command::Get { key: key.into() }),
        "DEL" => exactly(words).map(|[key]| Command::Del { key: key.into() }),
        "CAS" => exactly(words).map(|[key, expected, new]| Command::Cas {
            key: key.into(),
            expected: (expected.is_quoted() || expected.bytes != NIL.as_bytes()).then(|| expected.into()),
            new: new.into(),
        }),
        "APPEND" => {
            exactly(words).map(|[key, value]| Command::Append { key: key.into(), value: value.into() })
        }
        "HSET" => match key_and_more(words) {
            Some((key, words)) => pairs(words)?.map(|pairs| Command::HSet { key, pairs }),
            None => None,
        },
        "HGET" => exactly(words).map(|[key, field]| Command::HGet { key: key.into(), field: field.into() }),
        "HDEL" => key_and_more(words).map(|(key, words)| Command::HDel { key, fields: all_bytes(words) }),
        "HGETALL" => exactly(words).map(|[key]| Command::HGetAll { key: key.into() }),
        "SSET" => key_and_more(words).map(|(key, words)| Command::SSet { key, members: all_bytes(words) }),
        "SHAS" => {
            exactly(words).map(|[key, member]| Command::SHas { key: key.into(), member: member.into() })
        }
        "SDEL" => key_and_more(words).map(|(key, words)| Command::SDel { key, members: all_bytes(words) }),
        "SMEMBERS" => exactly(words).map(|[key]| Command::SMembers { key: key.into() }),
        "EXISTS" => exactly(words).map(|[key]| Command::Exists { key: key.into() }),
        "TYPE" => exactly(words).map(|[key]| Command::Type { key: key.into() }),
        "KEYS" => keys(words),
        _ => unreachable!("a test builds every command in the table"),
    };
    Ok(command)
}

impl From<Word> for Bytes {
    fn from(word: Word) -> Self {
        word.bytes.into()
    }
}

fn exactly<const N: usize>(words: Vec<Word>) -> Option<[Word; N]> {
    words.try_into().ok()
}

/// The first word and the others; `None` if there are no others.
fn key_and_more(mut words: Vec<Word>) -> Option<(Bytes, Vec<Word>)> {
    if words.len() < 2 {
        return None;
    }
    let others = words.split_off(1);
    let key = words.pop().expect("the first word was left");
    Some((key.into(), others))
}

fn all_bytes(words: Vec<Word>) -> Vec<Bytes> {
    words.into_iter().map(Bytes::from).collect()
}

/// The prefix of a KEYS may end with a bare `*`, as users of Redis expect.
fn keys(words: Vec<Word>) -> Option<Command> {
    let mut words = words.into_iter();
    let prefix = words.next().map(|mut word| {
        let is_bare = !word.is_quoted();
        word.bytes.pop_if(|last| *last == b'*' && is_bare);
        word.into()
    });
    let after = words.next().map(Bytes::from);
    words.next().is_none().then(|| Command::Keys { prefix: prefix.unwrap_or_default(), after })
}

/// The fields and values of an HSET: pairs `f:v`, or alternating words if no word has a colon. `None` if the last field
/// has no value.
fn pairs(words: Vec<Word>) -> Result<Option<Vec<(Bytes, Bytes)>>, ParseError> {
    if words.iter().all(|word| word.colon.is_none()) {
        let (pairs, rest) = words.as_chunks::<2>();
        let bytes = |word: &Word| Bytes::new(&word.bytes);
        return Ok(rest.is_empty().then(|| pairs.iter().map(|[f, v]| (bytes(f), bytes(v))).collect()));
    }
    let split = |word: Word| match word.colon {
        Some(colon) => Ok((Bytes::new(&word.bytes[..colon]), Bytes::new(&word.bytes[colon + 1..]))),
        None => Err(ParseError::NoColon { word: shortened(&word.bytes) }),
    };
    words.into_iter().map(split).collect::<Result<_, _>>().map(Some)
}

/// The start of a word, cut between two characters, in quotes and escaped.
fn shortened(bytes: &[u8]) -> String {
    const SHOWN: usize = 32;
    if bytes.len() <= SHOWN {
        return quoted_words::quoted(bytes).to_string();
    }
    let end = (0..=SHOWN).rfind(|end| bytes[*end] & 0xc0 != 0x80).unwrap_or(SHOWN);
    alloc::format!("{}…", quoted_words::quoted(&bytes[..end]))
}

/// The command name most similar to `word`; `None` if more than half of its letters differ.
fn nearest_name(word: &[u8]) -> Option<&'static str> {
    let longest = SYNOPSES.iter().map(|synopsis| synopsis.name.len()).max()?;
    if word.len() > 2 * longest {
        return None;
    }
    let word = word.to_ascii_uppercase();
    SYNOPSES
        .iter()
        .map(|synopsis| (distance(&word, synopsis.name.as_bytes()), synopsis.name))
        .filter(|(distance, name)| distance * 2 <= name.len())
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, name)| name)
}

/// The number of letters that must be inserted, removed, replaced or swapped with their neighbour to turn `a` into `b`
/// (optimal string alignment).
fn distance(a: &[u8], b: &[u8]) -> usize {
    let mut before_previous = Vec::new();
    let mut previous: Vec<usize> = (0..=b.len()).collect();
    for i in 0..a.len() {
        let mut row = alloc::vec![i + 1];
        for j in 0..b.len() {
            let replaced = previous[j] + usize::from(a[i] != b[j]);
            let mut least = replaced.min(previous[j + 1] + 1).min(row[j] + 1);
            if i > 0 && j > 0 && a[i] == b[j - 1] && a[i - 1] == b[j] {
                least = least.min(before_previous[j - 1] + 1);
            }
            row.push(least);
        }
        before_previous = core::mem::replace(&mut previous, row);
    }
    previous[b.len()]
}

impl fmt::Display for Command {
    /// The command as typed, on one line and harmless to a terminal. [`Command::parse`] reads it back if every part is
    /// within its limit and no list is empty.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Keys { prefix, .. } if prefix.ends_with(b"*") => {
                write!(f, "{} {}", self.name(), quoted_words::quoted(prefix))?;
            }
            _ => write!(f, "{} {}", self.name(), quoted_words::word(self.key()))?,
        }
        match self {
            Self::Get { .. }
            | Self::Del { .. }
            | Self::HGetAll { .. }
            | Self::SMembers { .. }
            | Self::Exists { .. }
            | Self::Type { .. } => Ok(()),
            Self::Set { value: word, .. }
            | Self::Append { value: word, .. }
            | Self::HGet { field: word, .. }
            | Self::SHas { member: word, .. } => write!(f, " {}", quoted_words::word(word)),
            Self::Cas { expected, new, .. } => {
                match expected {
                    None => write!(f, " {NIL}")?,
                    Some(expected) if **expected == *NIL.as_bytes() => {
                        write!(f, " {}", quoted_words::quoted(expected))?
                    }
                    Some(expected) => write!(f, " {}", quoted_words::word(expected))?,
                }
                write!(f, " {}", quoted_words::word(new))
            }
            Self::Keys { after, .. } => {
                after.iter().try_for_each(|after| write!(f, " {}", quoted_words::word(after)))
            }
            Self::HSet { pairs, .. } => pairs.iter().try_for_each(|(field, value)| {
                write!(f, " {}:{}", quoted_words::field(field), quoted_words::word(value))
            }),
            Self::HDel { fields: words, .. }
            | Self::SSet { members: words, .. }
            | Self::SDel { members: words, .. } => {
                words.iter().try_for_each(|word| write!(f, " {}", quoted_words::word(word)))
            }
        }
    }
}
