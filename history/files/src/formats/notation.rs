//! A parser for values in EDN (extensible data notation, which Clojure programs write) and in JSON.
//!
//! The same code reads both, because they differ little: a name has its colon in front in EDN, and behind in
//! JSON. Commas count as whitespace, as in EDN.
//!
//! The common cases are inlined, because returning a value takes longer than reading it. Rare cases have
//! their own functions.

use super::find_byte::find_any;
use super::mistake::Mistake;
use super::parsed_value::Data;
use memchr::{memchr, memchr2};
use seaworthy_history::internal::leading_number;
use std::borrow::Cow;
use std::ops::Range;

/// The maximum nesting depth of lists, which protects the stack.
const DEPTH_MAX: u32 = 100;

/// Why a value could not be read.
#[derive(Debug)]
pub(super) enum Stop {
    /// The value continues past the end of the text.
    Incomplete,
    /// The value is malformed.
    Mistake(Box<Mistake>),
}

impl From<Mistake> for Stop {
    fn from(mistake: Mistake) -> Self {
        Self::Mistake(Box::new(mistake))
    }
}

/// Reads values from the start of a text.
#[derive(Clone, Debug)]
pub(super) struct Notation<'a> {
    text: &'a str,
    /// The position of the next byte.
    pub(super) at: usize,
    is_json: bool,
    /// Whether the file or line ends with the text.
    is_final_text: bool,
    depth: u32,
}

/// Whether this byte ends a word.
const ENDS_WORD: [bool; 256] = byte_set(b" \t\n\r\x0c,;[](){}\"");

/// Whether this byte is a space, or may begin a comment.
const MAY_BE_SPACE: [bool; 256] = byte_set(b" \t\n\r\x0c,;#^");

const fn byte_set(mut bytes: &[u8]) -> [bool; 256] {
    let mut set = [false; 256];
    while let [byte, rest @ ..] = bytes {
        set[*byte as usize] = true;
        bytes = rest;
    }
    set
}

impl<'a> Notation<'a> {
    pub(super) fn new(text: &'a str, is_json: bool, is_final_text: bool) -> Self {
        Self { text, at: 0, is_json, is_final_text, depth: 0 }
    }

    /// Reads EDN from a text that doesn't continue.
    pub(super) fn complete_edn(text: &'a str) -> Self {
        Self { text, at: 0, is_json: false, is_final_text: true, depth: 0 }
    }

    /// Reads JSON from a text that doesn't continue.
    pub(super) fn complete_json(text: &'a str) -> Self {
        Self { text, at: 0, is_json: true, is_final_text: true, depth: 0 }
    }

    /// Skips whitespace and comments, and returns the next byte without consuming it.
    #[inline(always)]
    pub(super) fn peek(&mut self) -> Result<u8, Stop> {
        let (byte, spaces) = match self.text.as_bytes().get(self.at..) {
            Some([b',', b' ', byte, ..]) => (*byte, 2),
            Some([b',' | b' ' | b'\n', byte, ..]) => (*byte, 1),
            Some([byte, ..]) => (*byte, 0),
            _ => return Err(Stop::Incomplete),
        };
        self.at += spaces;
        if MAY_BE_SPACE[usize::from(byte)] { self.skip_spaces() } else { Ok(byte) }
    }

    fn skip_spaces(&mut self) -> Result<u8, Stop> {
        let bytes = self.text.as_bytes();
        loop {
            match bytes.get(self.at) {
                None => return Err(Stop::Incomplete),
                Some(b' ' | b'\t' | b'\n' | b'\r' | b'\x0c' | b',') => self.at += 1,
                Some(b';') if !self.is_json => match memchr(b'\n', &bytes[self.at..]) {
                    Some(length) => self.at += length,
                    None if self.is_final_text => self.at = bytes.len(),
                    None => return Err(Stop::Incomplete),
                },
                // In EDN, `#_` discards the next value, and `^` introduces metadata. We skip both.
                Some(b'#') if !self.is_json && bytes.get(self.at + 1) == Some(&b'_') => {
                    self.discard_value_after("#_")?
                }
                Some(b'^') if !self.is_json => self.discard_value_after("^")?,
                Some(byte) => return Ok(*byte),
            }
        }
    }

    /// Skips `marker`, which comes next, and the value after it. That counts as nesting, because it can recurse.
    fn discard_value_after(&mut self, marker: &str) -> Result<(), Stop> {
        self.at += marker.len();
        self.increase_depth()?;
        self.value()?;
        self.depth -= 1;
        Ok(())
    }

    /// Skips the tag of a value, such as `#jepsen.history.Op`. Returns the first byte of the value.
    #[inline(always)]
    pub(super) fn peek_after_tag(&mut self) -> Result<u8, Stop> {
        let mut byte = self.peek()?;
        // `#{`, `#"`, `##` and `#'` begin values rather than tags.
        while byte == b'#'
            && !self.is_json
            && !matches!(self.text.as_bytes().get(self.at + 1), Some(b'{' | b'"' | b'#' | b'\''))
        {
            self.at += 1;
            self.word()?;
            byte = self.peek()?;
        }
        Ok(byte)
    }

    /// The next value.
    #[inline(always)]
    pub(super) fn value(&mut self) -> Result<Data<'a>, Stop> {
        match self.number() {
            Some(number) => Ok(Data::Integer(number)),
            None if self.text.as_bytes().get(self.at) == Some(&b'"') => self.quoted().map(Data::Text),
            None => self.any_value(),
        }
    }

    /// Reads the next value if it is a number without a sign or fraction that easily fits in 64 bits.
    #[inline(always)]
    fn number(&mut self) -> Option<i64> {
        let rest = &self.text.as_bytes()[self.at..];
        let (number, length) = leading_number(rest)?;
        let is_whole_word = rest.get(length).map_or(self.is_final_text, |byte| ENDS_WORD[usize::from(*byte)]);
        if !is_whole_word {
            return None;
        }
        self.at += length;
        Some(number)
    }

    /// Skips `text` if it comes next, and returns whether it did.
    #[inline(always)]
    pub(super) fn skip(&mut self, text: &str) -> bool {
        let is_next = self.text.as_bytes()[self.at..].starts_with(text.as_bytes());
        self.at += if is_next { text.len() } else { 0 };
        is_next
    }

    fn any_value(&mut self) -> Result<Data<'a>, Stop> {
        match self.peek_after_tag()? {
            b'"' => self.quoted().map(Data::Text),
            b'[' => self.list(b']'),
            b'(' if !self.is_json => self.list(b')'),
            b'#' if !self.is_json && self.text.as_bytes().get(self.at + 1) == Some(&b'"') => self.regex(),
            b'#' if !self.is_json && self.text.as_bytes().get(self.at + 1) == Some(&b'{') => {
                self.at += 1;
                self.list(b'}').map(sorted)
            }
            b'{' => self.map().map(sorted),
            b']' | b')' | b'}' => {
                Err(Mistake::new(self.at as u32, "a value is missing", "write nil if there is none").into())
            }
            _ => self.plain_value(),
        }
    }

    /// Reads a Clojure regular expression, such as `#"a\d"`, as a text. Its backslashes are kept.
    fn regex(&mut self) -> Result<Data<'a>, Stop> {
        let bytes = self.text.as_bytes();
        let start = self.at + 2;
        let mut end = start;
        while *bytes.get(end).ok_or(Stop::Incomplete)? != b'"' {
            end += if bytes[end] == b'\\' { 2 } else { 1 };
        }
        self.at = end + 1;
        Ok(Data::Text(Cow::Borrowed(&self.text[start..end])))
    }

    /// A value without quotes or brackets.
    fn plain_value(&mut self) -> Result<Data<'a>, Stop> {
        let word = self.plain_word()?;
        Ok(match word.strip_prefix(':') {
            Some(name) => Data::Text(Cow::Borrowed(name)),
            None if self.is_json => Data::of_word(word),
            None => of_edn_word(word),
        })
    }

    /// Reads an unquoted word. In JSON, only numbers and literals such as `null` may be unquoted.
    #[inline(always)]
    fn plain_word(&mut self) -> Result<&'a str, Stop> {
        let start = self.at;
        let word = self.word()?;
        let is_value = |word: &str| {
            matches!(word.as_bytes()[0], b'0'..=b'9' | b'-')
                || matches!(word, "null" | "true" | "false" | "NaN" | "Infinity")
        };
        if self.is_json && !is_value(word) {
            return Err(
                Mistake::new(start as u32, "this is not a value", "put strings in double quotes").into()
            );
        }
        Ok(word)
    }

    /// The text up to the next space or bracket.
    #[inline(always)]
    fn word(&mut self) -> Result<&'a str, Stop> {
        let start = self.at;
        let rest = &self.text.as_bytes()[start..];
        // In EDN, a backslash starts a character literal, so the byte after it can't end the word.
        let skipped = if rest.first() == Some(&b'\\') { rest.len().min(2) } else { 0 };
        match rest[skipped..].iter().position(|byte| ENDS_WORD[usize::from(*byte)]) {
            Some(length) => self.at += skipped + length,
            None if self.is_final_text => self.at = self.text.len(),
            None => return Err(Stop::Incomplete),
        }
        if self.at == start {
            let help = "write a number, a string or a list";
            return Err(Mistake::new(start as u32, "a value is missing here", help).into());
        }
        Ok(&self.text[start..self.at])
    }

    /// The name of a field, which is followed by its value.
    pub(super) fn name(&mut self) -> Result<Cow<'a, str>, Stop> {
        let not_a_name = |at: usize, help: &str| {
            Stop::from(Mistake::new(at as u32, "this is not the name of a field", help))
        };
        match self.peek()? {
            b'{' => return Err(not_a_name(self.at, "close the map before it with }")),
            // EDN allows any value as a key. Such a field gets an empty name.
            b'[' | b'(' | b'#' if !self.is_json => return self.value().map(|_| Cow::Borrowed("")),
            byte if self.is_json && byte != b'"' => {
                return Err(not_a_name(self.at, "put names in double quotes"));
            }
            _ => {}
        }
        let name = self.symbol()?;
        if self.is_json {
            if self.peek()? != b':' {
                let help = "write a colon and the value after the name";
                return Err(Mistake::new(self.at as u32, "the value of the field is missing", help).into());
            }
            self.at += 1;
        }
        Ok(name)
    }

    /// A name or a number, with or without quotes.
    #[inline(always)]
    fn symbol(&mut self) -> Result<Cow<'a, str>, Stop> {
        if self.peek()? == b'"' {
            return self.quoted();
        }
        let word = self.plain_word()?;
        Ok(Cow::Borrowed(word.strip_prefix(':').unwrap_or(word)))
    }

    /// Begins a list or map, whose first byte is the next one.
    #[inline]
    pub(super) fn open(&mut self) -> Result<(), Stop> {
        self.increase_depth()?;
        self.at += 1;
        Ok(())
    }

    #[inline]
    fn increase_depth(&mut self) -> Result<(), Stop> {
        if self.depth == DEPTH_MAX {
            let help = format!("at most {DEPTH_MAX} are allowed");
            return Err(Mistake::new(self.at as u32, "lists are nested too deeply", help).into());
        }
        self.depth += 1;
        Ok(())
    }

    /// Ends a list or map if the next byte is `end`.
    #[inline(always)]
    pub(super) fn closes(&mut self, end: u8) -> Result<bool, Stop> {
        let closes = self.peek()? == end;
        if closes {
            self.at += 1;
            self.depth -= 1;
        }
        Ok(closes)
    }

    fn list(&mut self, end: u8) -> Result<Data<'a>, Stop> {
        self.open()?;
        let mut items = Vec::with_capacity(2);
        while !self.closes(end)? {
            items.push(self.value()?);
        }
        Ok(Data::List(items))
    }

    fn map(&mut self) -> Result<Data<'a>, Stop> {
        self.open()?;
        let mut pairs = Vec::new();
        while !self.closes(b'}')? {
            let name = if self.is_json { Data::Text(self.name()?) } else { self.value()? };
            pairs.push(Data::List(vec![name, self.value()?]));
        }
        Ok(Data::List(pairs))
    }

    /// A text in double quotes.
    #[inline(always)]
    fn quoted(&mut self) -> Result<Cow<'a, str>, Stop> {
        let start = self.at + 1;
        let bytes = self.text.as_bytes();
        let Some(length) = find_any(&bytes[start..], *b"\"\\") else { return Err(Stop::Incomplete) };
        let end = start + length;
        if bytes[end] != b'"' {
            return self.with_escapes(start, end).map(Cow::Owned);
        }
        self.at = end + 1;
        Ok(Cow::Borrowed(&self.text[start..end]))
    }

    /// Reads the rest of a quoted text that begins at `start`, and whose first backslash is at `end`.
    fn with_escapes(&mut self, start: usize, mut end: usize) -> Result<String, Stop> {
        let bytes = self.text.as_bytes();
        let find = |from: usize| memchr2(b'"', b'\\', &bytes[from..]).map(|length| from + length);
        let mut text = String::from(&self.text[start..end]);
        while bytes[end] == b'\\' {
            let (character, length) = escaped(&bytes[end + 1..], end as u32)?;
            text.push(character);
            let next = end + 1 + length;
            end = find(next).ok_or(Stop::Incomplete)?;
            text.push_str(&self.text[next..end]);
        }
        self.at = end + 1;
        Ok(text)
    }
}

/// Sorts the items of a set or a map, so that equal collections become equal lists.
fn sorted(mut collection: Data<'_>) -> Data<'_> {
    if let Data::List(items) = &mut collection {
        items.sort_by_cached_key(Data::to_any_value);
    }
    collection
}

/// Parses an EDN word, where `+1`, `1N` and `1M` all mean the number 1.
fn of_edn_word(word: &str) -> Data<'_> {
    let digits = word.strip_suffix(['N', 'M']).unwrap_or(word);
    let digits = if digits == "-0" { "0" } else { digits.strip_prefix('+').unwrap_or(digits) };
    let magnitude = digits.strip_prefix('-').unwrap_or(digits);
    let is_number = magnitude.starts_with(|first: char| first.is_ascii_digit())
        && magnitude.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    Data::of_word(if is_number { digits } else { word })
}

/// Decodes an escape sequence whose backslash is at `at`. Returns the character, and the sequence's length
/// without the backslash.
fn escaped(rest: &[u8], at: u32) -> Result<(char, usize), Stop> {
    let character = match rest.first().ok_or(Stop::Incomplete)? {
        b'n' => '\n',
        b't' => '\t',
        b'r' => '\r',
        b'b' => '\u{8}',
        b'f' => '\u{c}',
        byte @ (b'"' | b'\\' | b'/') => char::from(*byte),
        b'u' => return unicode(rest, at),
        _ => return Err(Mistake::new(at, "unknown escape sequence", "write a backslash as \\\\").into()),
    };
    Ok((character, 1))
}

/// Decodes `uXXXX`, or a surrogate pair of two such escapes, which is how JSON writes characters above 16
/// bits.
fn unicode(rest: &[u8], at: u32) -> Result<(char, usize), Stop> {
    const ONE_ESCAPE: usize = "uXXXX".len();
    const TWO_ESCAPES: usize = r"uXXXX\uXXXX".len();
    const HIGH_SURROGATES: Range<u32> = 0xd800..0xdc00;
    const LOW_SURROGATES: Range<u32> = 0xdc00..0xe000;
    let wrong =
        || Stop::from(Mistake::new(at, "this is not a character", "write \\u and four hexadecimal digits"));
    let digits_before = |end: usize| {
        let digits = rest.get(end - 4..end).ok_or(Stop::Incomplete)?;
        if !digits.iter().all(u8::is_ascii_hexdigit) {
            return Err(wrong());
        }
        let digit = |number: u32, digit: &u8| number * 16 + char::from(*digit).to_digit(16).unwrap_or(0);
        Ok(digits.iter().fold(0, digit))
    };
    let first = digits_before(ONE_ESCAPE)?;
    if !HIGH_SURROGATES.contains(&first) {
        return char::from_u32(first).map(|character| (character, ONE_ESCAPE)).ok_or_else(wrong);
    }
    if rest.get(ONE_ESCAPE..ONE_ESCAPE + 2).ok_or(Stop::Incomplete)? != b"\\u" {
        return Err(wrong());
    }
    let second = digits_before(TWO_ESCAPES)?;
    if !LOW_SURROGATES.contains(&second) {
        return Err(wrong());
    }
    let code = 0x10000 + ((first - HIGH_SURROGATES.start) << 10) + (second - LOW_SURROGATES.start);
    Ok((char::from_u32(code).ok_or_else(wrong)?, TWO_ESCAPES))
}

/// Turns an incomplete value into a mistake, for formats in which a value must end on its line.
pub(super) fn on_one_line(stop: Stop, line: &str) -> Stop {
    match stop {
        Stop::Incomplete => Mistake::new(
            line.len() as u32,
            "the line ends in the middle of a value",
            "close its bracket or quote",
        )
        .maybe_truncated_if(true)
        .into(),
        mistake => mistake,
    }
}
