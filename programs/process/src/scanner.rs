//! A hand-written JSON scanner that reads a process's usual outputs in one pass.
//!
//! Serde needs two passes for a message or a record, and much more code, which the process evicts from the CPU caches
//! between two outputs. At `opt-level=3`, callgrind counts 6,300 instructions per output of etcd's adapter, against
//! 10,600 with serde. In the `dev` profile, the scanner instead adds 16 % to the simulator's instructions.
//!
//! Serde still defines what is valid, and words the errors. A `None` here only means that serde must read the line.

use super::shared_fields::{Data, EntryJson, Number};
use serde::de::DeserializeOwned;

/// How deeply a skipped value may be nested.
const DEPTH_MAX: u8 = 32;

/// Numbers with at most this many digits are below 2^53.
const DIGITS_MAX: usize = 15;

/// The digits of the largest 64-bit number.
const SKIPPED_DIGITS_MAX: usize = 20;

/// A position in a line of JSON.
pub(super) struct Scanner<'a> {
    line: &'a str,
    position: usize,
}

/// A type that a [`Scanner`] can read, with the same result as serde.
pub(super) trait Scan<'a>: Sized {
    fn scan(scanner: &mut Scanner<'a>) -> Option<Self>;
}

/// Reads an object into one `Option` variable per named field, treating `null` as `None`. A field is read with
/// [`Scan`], or with the expression after its name. The enclosing function returns `None` if that fails, or if a field
/// appears twice.
macro_rules! scan_fields {
    ($scanner:ident: $($field:ident $(as $key:literal)? $(= $read:expr)?),* $(,)?) => {
        $(let mut $field = None;)*
        let mut has_more = $scanner.open(b'{', b'}')?;
        while has_more {
            let key = $scanner.key()?;
            $(if key == scan_fields!(@first $($key,)? stringify!($field)) {
                let value = if $scanner.null() { None } else { Some(scan_fields!(@first $($read,)? Scan::scan($scanner))?) };
                if $field.replace(value).is_some() {
                    return None;
                }
            } else)* {
                $scanner.raw()?;
            }
            has_more = $scanner.comma_or(b'}')?;
        }
        $(let $field = $field.flatten();)*
    };
    (@first $first:expr $(, $other:expr)?) => { $first };
}
pub(super) use scan_fields;

impl<'a> Scanner<'a> {
    pub(super) fn new(line: &'a str) -> Self {
        Self { line, position: 0 }
    }

    /// Skips whitespace, and returns the next byte without consuming it.
    #[inline]
    pub(super) fn peek(&mut self) -> Option<u8> {
        loop {
            match *self.line.as_bytes().get(self.position)? {
                b' ' | b'\t' | b'\r' => self.position += 1,
                byte => return Some(byte),
            }
        }
    }

    /// Moves past `text` if that comes next.
    #[inline]
    pub(super) fn take(&mut self, text: &str) -> bool {
        let is_next = self.peek().is_some() && self.rest().starts_with(text.as_bytes());
        self.position += if is_next { text.len() } else { 0 };
        is_next
    }

    #[inline(never)]
    pub(super) fn null(&mut self) -> bool {
        self.take("null")
    }

    /// Enters an object or an array, and returns whether it has content. An empty one is consumed entirely.
    #[inline]
    pub(super) fn open(&mut self, opening: u8, closing: u8) -> Option<bool> {
        self.byte(opening)?;
        Some(self.byte(closing).is_none())
    }

    /// Consumes a comma or the closing bracket, and returns whether it was a comma.
    #[inline]
    pub(super) fn comma_or(&mut self, closing: u8) -> Option<bool> {
        if self.byte(b',').is_some() {
            return Some(true);
        }
        self.byte(closing)?;
        Some(false)
    }

    pub(super) fn key(&mut self) -> Option<&'a str> {
        let key = Scan::scan(self)?;
        self.byte(b':')?;
        Some(key)
    }

    pub(super) fn array<T>(&mut self, mut element: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let mut elements = Vec::new();
        let mut has_more = self.open(b'[', b']')?;
        while has_more {
            elements.push(element(self)?);
            has_more = self.comma_or(b']')?;
        }
        Some(elements)
    }

    /// Reads a value, and returns it with the text that it was read from.
    pub(super) fn with_text<T>(&mut self, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<(T, &'a str)> {
        self.peek()?;
        let start = self.position;
        Some((read(self)?, &self.line[start..self.position]))
    }

    /// Skips any value, and returns its text.
    pub(super) fn raw(&mut self) -> Option<&'a str> {
        self.with_text(|scanner| scanner.skip(DEPTH_MAX)).map(|((), text)| text)
    }

    /// Reads a value that is rare enough to be left to serde.
    #[inline(never)]
    pub(super) fn by_serde<T: DeserializeOwned>(&mut self) -> Option<T> {
        serde_json::from_str(self.raw()?).ok()
    }

    fn skip(&mut self, depth: u8) -> Option<()> {
        let (opening, closing) = match self.peek()? {
            b'{' => (b'{', b'}'),
            b'[' => (b'[', b']'),
            b'"' => return self.skip_string(),
            b'-' | b'0'..=b'9' => return self.skip_number(),
            _ => return (self.null() || bool::scan(self).is_some()).then_some(()),
        };
        let mut has_more = self.open(opening, closing)?;
        while has_more {
            if opening == b'{' {
                self.key()?;
            }
            self.skip(depth.checked_sub(1)?)?;
            has_more = self.comma_or(closing)?;
        }
        Some(())
    }

    fn skip_string(&mut self) -> Option<()> {
        self.position += 1;
        loop {
            self.position += plain_length(self.rest());
            self.position += match self.rest() {
                [b'"', ..] => return self.byte(b'"'),
                [b'\\', b'"' | b'\\' | b'/' | b'b' | b'f' | b'n' | b'r' | b't', ..] => 2,
                // Leave surrogates, which begin with `d`, to serde. It checks that they come in pairs.
                [b'\\', b'u', b'd' | b'D', ..] => return None,
                [b'\\', b'u', digits @ ..] if digits.get(..4)?.iter().all(u8::is_ascii_hexdigit) => 6,
                _ => return None,
            };
        }
    }

    /// Skips a whole number of up to 20 digits. Any other number leaves a remainder, on which the caller fails.
    fn skip_number(&mut self) -> Option<()> {
        self.take("-");
        self.digits(SKIPPED_DIGITS_MAX).map(drop)
    }

    /// Reads up to `most` digits without a leading zero.
    #[inline]
    fn digits(&mut self, most: usize) -> Option<u64> {
        let rest = self.rest();
        let mut count = 0;
        let mut number = 0_u64;
        while let Some(digit @ b'0'..=b'9') = rest.get(count) {
            count += 1;
            number = number.wrapping_mul(10).wrapping_add(u64::from(digit - b'0'));
        }
        self.position += count;
        let is_valid = count == 1 || ((2..=most).contains(&count) && rest[0] != b'0');
        is_valid.then_some(number)
    }

    /// Moves past the next byte if it is `wanted`, and returns `None` otherwise.
    #[inline]
    fn byte(&mut self, wanted: u8) -> Option<()> {
        if self.peek()? != wanted {
            return None;
        }
        self.position += 1;
        Some(())
    }

    #[inline]
    fn rest(&self) -> &'a [u8] {
        &self.line.as_bytes()[self.position..]
    }
}

/// The number of bytes before the first quote, backslash or control character. It tests eight bytes at a time.
#[inline]
fn plain_length(bytes: &[u8]) -> usize {
    const ONES: u64 = u64::MAX / 0xff;
    // The subtraction sets the high bit of the first byte that is below the limit, and of no earlier one.
    let below = |word: u64, limit: u8| word.wrapping_sub(ONES * u64::from(limit)) & !word & (ONES << 7);
    let equal = |word: u64, byte: u8| below(word ^ (ONES * u64::from(byte)), 1);
    let (words, rest) = bytes.as_chunks();
    for (position, word) in words.iter().enumerate() {
        let word = u64::from_le_bytes(*word);
        let found = below(word, b' ') | equal(word, b'"') | equal(word, b'\\');
        if found != 0 {
            return 8 * position + found.trailing_zeros() as usize / 8;
        }
    }
    8 * words.len() + rest.iter().take_while(|byte| !matches!(byte, ..b' ' | b'"' | b'\\')).count()
}

/// A string without escapes.
impl<'a> Scan<'a> for &'a str {
    #[inline]
    fn scan(scanner: &mut Scanner<'a>) -> Option<Self> {
        scanner.byte(b'"')?;
        let start = scanner.position;
        let end = scanner.position + plain_length(scanner.rest());
        scanner.position = end + 1;
        let ends_at_quote = scanner.line.as_bytes().get(end) == Some(&b'"');
        if ends_at_quote { scanner.line.get(start..end) } else { None }
    }
}

impl Scan<'_> for bool {
    fn scan(scanner: &mut Scanner<'_>) -> Option<Self> {
        if scanner.take("true") { Some(true) } else { scanner.take("false").then_some(false) }
    }
}

impl Scan<'_> for Number {
    #[inline(never)]
    fn scan(scanner: &mut Scanner<'_>) -> Option<Self> {
        scanner.peek()?;
        scanner.digits(DIGITS_MAX).map(Self)
    }
}

impl<'a, T: Scan<'a>> Scan<'a> for Vec<T> {
    fn scan(scanner: &mut Scanner<'a>) -> Option<Self> {
        scanner.array(T::scan)
    }
}

impl Scan<'_> for Data {
    fn scan(scanner: &mut Scanner<'_>) -> Option<Self> {
        Some(Self(const_hex::decode(<&str>::scan(scanner)?).ok()?.into()))
    }
}

impl Scan<'_> for EntryJson {
    fn scan(scanner: &mut Scanner<'_>) -> Option<Self> {
        scan_fields!(scanner: term, data, membership = scanner.by_serde());
        Some(Self { term: term?, data: data.unwrap_or_default(), membership })
    }
}
