//! Words and their quoting: splits a line into words, which may hold any bytes, and writes such words.
//!
//! White space separates words. Single quotes group as they are; double quotes group and know `\"`, `\\`, `\n`,
//! `\t` and `\xHH`. Quotes may stand inside a word: `f:"a b"` is one. Elsewhere a backslash is itself.

use alloc::vec::Vec;
use core::fmt::{self, Write as _};
use core::iter::{Enumerate, Peekable};
use core::ops::Range;
use core::str::Chars;

/// Why a line cannot be split into words.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuoteError {
    /// A quote is not closed.
    Unclosed {
        /// The opening quote, `'` or `"`.
        quote: char,
        /// The quote's position in characters, starting at 1.
        column: usize,
    },
    /// A backslash in double quotes does not begin a known escape.
    Escape {
        /// The position of the backslash in characters, from 1.
        column: usize,
    },
    /// Quotes enclose only a part of a value, so they were probably meant as characters of it.
    InsideValue {
        /// The opening quote's position in characters, from 1.
        column: usize,
    },
    /// The quoted field of a pair contains a colon, which would end the field.
    ColonInField {
        /// The opening quote's position in characters, from 1.
        column: usize,
    },
}

impl fmt::Display for QuoteError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unclosed { quote, column } => {
                write!(f, "the quote {quote} at column {column} is not closed: end it with another {quote}")
            }
            Self::Escape { column } => {
                let known = r#"\", \\, \n, \t or \xHH with two hexadecimal digits"#;
                write!(f, "unknown escape at column {column}: write {known}")
            }
            Self::InsideValue { column } => write!(
                f,
                r#"the quote at column {column} is inside a value: quote the whole value, as in '{{"a":1}}' or "it's""#
            ),
            Self::ColonInField { column } => {
                write!(
                    f,
                    r#"the field at column {column} contains a colon: write it as \x3a, as in "a\x3ab":value"#
                )
            }
        }
    }
}

impl core::error::Error for QuoteError {}

/// A word of a line.
#[derive(Debug, Default)]
pub(super) struct Word {
    /// The content, without quotes and escapes.
    pub(super) bytes: Vec<u8>,
    /// Each quoted part of `bytes`, with the column of its opening quote.
    quotations: Vec<(Range<usize>, usize)>,
    /// The position in `bytes` of the first colon. A colon written as `\x3a` does not count, so that a field can
    /// contain one.
    pub(super) colon: Option<usize>,
}

impl Word {
    /// Whether any part of it was quoted: `"nil"` is not the bare word `nil`.
    pub(super) fn is_quoted(&self) -> bool {
        !self.quotations.is_empty()
    }

    /// Checks that quotes enclose only the whole word or, if it `is_pair`, its field or its value.
    pub(super) fn check_quotes(&self, is_pair: bool) -> Result<(), QuoteError> {
        let colon = self.colon.filter(|_| is_pair);
        let end = self.bytes.len();
        let is_whole = |part: &Range<usize>| {
            *part == (0..end) || colon.is_some_and(|colon| *part == (0..colon) || *part == (colon + 1..end))
        };
        match self.quotations.iter().find(|(part, _)| !is_whole(part)) {
            None => Ok(()),
            Some((part, column)) if part.start == 0 && colon.is_some_and(|colon| part.contains(&colon)) => {
                Err(QuoteError::ColonInField { column: *column })
            }
            Some((_, column)) => Err(QuoteError::InsideValue { column: *column }),
        }
    }

    fn push(&mut self, c: char) {
        if c == ':' {
            self.colon.get_or_insert(self.bytes.len());
        }
        self.bytes.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes());
    }
}

/// The remaining characters of a line, each with its position from 0.
type Cursor<'a> = Peekable<Enumerate<Chars<'a>>>;

/// The words of `line`.
pub(super) fn split(line: &str) -> Result<Vec<Word>, QuoteError> {
    // Most lines have no quotes, and their words can be copied as a whole.
    if !line.contains('"') && !line.contains('\'') {
        let bare = |word: &str| Word { bytes: word.into(), quotations: Vec::new(), colon: word.find(':') };
        return Ok(line.split_ascii_whitespace().map(bare).collect());
    }
    let mut words = Vec::new();
    let mut cursor: Cursor<'_> = line.chars().enumerate().peekable();
    loop {
        while cursor.next_if(|(_, c)| c.is_ascii_whitespace()).is_some() {}
        if cursor.peek().is_none() {
            return Ok(words);
        }
        words.push(next_word(&mut cursor)?);
    }
}

fn next_word(cursor: &mut Cursor<'_>) -> Result<Word, QuoteError> {
    let mut word = Word::default();
    while let Some((position, c)) = cursor.next_if(|(_, c)| !c.is_ascii_whitespace()) {
        match c {
            '"' | '\'' => {
                let start = word.bytes.len();
                quotation(cursor, position, c, &mut word)?;
                word.quotations.push((start..word.bytes.len(), position + 1));
            }
            c => word.push(c),
        }
    }
    Ok(word)
}

/// Reads up to the `quote` that closes the one at `start`.
fn quotation(cursor: &mut Cursor<'_>, start: usize, quote: char, word: &mut Word) -> Result<(), QuoteError> {
    while let Some((position, c)) = cursor.next() {
        match c {
            c if c == quote => return Ok(()),
            '\\' if quote == '"' => {
                escape(cursor, word).ok_or(QuoteError::Escape { column: position + 1 })?;
            }
            c => word.push(c),
        }
    }
    Err(QuoteError::Unclosed { quote, column: start + 1 })
}

/// Reads an escape after its backslash.
fn escape(cursor: &mut Cursor<'_>, word: &mut Word) -> Option<()> {
    match cursor.next()?.1 {
        c @ ('"' | '\\') => word.push(c),
        'n' => word.push('\n'),
        't' => word.push('\t'),
        'x' => {
            let high = cursor.next()?.1.to_digit(16)?;
            let low = cursor.next()?.1.to_digit(16)?;
            word.bytes.push(u8::try_from(high * 16 + low).expect("two hexadecimal digits are a byte"));
        }
        _ => return None,
    }
    Some(())
}

/// `bytes` in double quotes: always on one line, and harmless to a terminal. Invalid UTF-8, control characters,
/// invisible characters and characters that change the direction of the text are written as `\xHH`.
pub(super) fn quoted(bytes: &[u8]) -> impl fmt::Display {
    fmt::from_fn(move |f| write_quoted(f, bytes, false))
}

/// `bytes` as a word: bare if that reads back the same, quoted otherwise.
pub(super) fn word(bytes: &[u8]) -> impl fmt::Display {
    let bare = !bytes.is_empty() && bytes.iter().all(|byte| is_plain(*byte));
    fmt::from_fn(move |f| if bare { write_plain(f, bytes) } else { write_quoted(f, bytes, false) })
}

/// `bytes` as the field of a pair, which ends at the first colon that is not escaped.
pub(super) fn field(bytes: &[u8]) -> impl fmt::Display {
    let bare = !bytes.is_empty() && bytes.iter().all(|byte| is_plain(*byte) && *byte != b':');
    fmt::from_fn(move |f| if bare { write_plain(f, bytes) } else { write_quoted(f, bytes, true) })
}

fn is_plain(byte: u8) -> bool {
    byte.is_ascii_graphic() && !matches!(byte, b'"' | b'\'' | b'\\')
}

fn write_plain(f: &mut fmt::Formatter<'_>, bytes: &[u8]) -> fmt::Result {
    f.write_str(str::from_utf8(bytes).expect("plain bytes are ASCII"))
}

fn write_quoted(f: &mut fmt::Formatter<'_>, bytes: &[u8], escape_colons: bool) -> fmt::Result {
    f.write_char('"')?;
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            match c {
                '"' => f.write_str("\\\"")?,
                '\\' => f.write_str("\\\\")?,
                '\n' => f.write_str("\\n")?,
                '\t' => f.write_str("\\t")?,
                c if is_hidden(c) || (escape_colons && c == ':') => {
                    write_hexadecimal(f, c.encode_utf8(&mut [0; 4]).as_bytes())?;
                }
                c => f.write_char(c)?,
            }
        }
        write_hexadecimal(f, chunk.invalid())?;
    }
    f.write_char('"')
}

fn write_hexadecimal(f: &mut fmt::Formatter<'_>, bytes: &[u8]) -> fmt::Result {
    bytes.iter().try_for_each(|byte| write!(f, "\\x{byte:02x}"))
}

/// Whether `c` is a control character, is invisible, or changes the direction of the text around it. A fixed list, so
/// that the output does not depend on the Unicode version of the toolchain.
fn is_hidden(c: char) -> bool {
    c.is_control()
        || matches!(
            c,
            '\u{ad}'
                | '\u{61c}'
                | '\u{180e}'
                | '\u{200b}'..='\u{200f}'
                | '\u{2028}'..='\u{202e}'
                | '\u{2060}'..='\u{206f}'
                | '\u{feff}'
                | '\u{fff9}'..='\u{fffb}'
                | '\u{e0000}'..='\u{e0fff}'
        )
}
