//! Parses the text to a JSON tree, or reports the first syntax error.

use crate::scenarios::diagnostic::{Diagnostics, Problem};
use crate::scenarios::message_wording::{count, quoted};
use jsonc_parser::ast::Value;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};
use serde::de::IgnoredAny;

/// The largest scenario file that is read, in bytes.
pub(super) const MAX_BYTES: u64 = 4 << 20;

/// How deep objects and lists may be nested. A scenario needs 8. The limit exists because the parser recurses.
const MAX_DEPTH: u32 = 64;

/// A syntax error at a byte of the text.
struct SyntaxError {
    code: &'static str,
    offset: usize,
    length: usize,
    message: String,
    help: String,
}

impl SyntaxError {
    fn new(code: &'static str, offset: usize, message: &str, help: &str) -> Self {
        Self { code, offset, length: 1, message: message.into(), help: help.into() }
    }

    fn into_diagnostics(self, name: &str, text: &str) -> Diagnostics {
        let Self { code, offset, length, message, help } = self;
        let mut diagnostics = Diagnostics::new(name, text);
        diagnostics.add(Problem { code, message, path: String::new(), help }, offset..offset + length);
        diagnostics
    }
}

/// The tree of a text that is JSON, perhaps with comments and trailing commas, and within the limits of size and depth.
pub(super) fn tree<'t>(name: &str, text: &'t str) -> Result<Value<'t>, Diagnostics> {
    if text.len() as u64 > MAX_BYTES {
        return Err(too_large(name, text.len() as u64));
    }
    let tree = strict(text).and_then(|strict| check_limits(&strict).and_then(|()| parse(text, &strict)));
    tree.map_err(|error| {
        let other = super::other_formats::recognize(name, text);
        let other = other.map(|(message, help)| SyntaxError::new("E0101", error.offset, message, help));
        other.unwrap_or(error).into_diagnostics(name, text)
    })
}

/// The error for a text of `bytes` bytes.
pub(super) fn too_large(name: &str, bytes: u64) -> Diagnostics {
    let message = format!("the file is too large for a scenario: {}", count(bytes, "byte"));
    Diagnostics::unread(
        name,
        "E0003",
        message,
        "a scenario can be at most 4 MiB; is this a trace or a history?",
    )
}

/// The text with spaces in place of its comments and trailing commas. All other bytes keep their places.
fn strict(text: &str) -> Result<String, SyntaxError> {
    let mut bytes = text.as_bytes().to_vec();
    // The last byte that counts, and the place of that if it is a comma after an element.
    let (mut at, mut last, mut comma) = (0, b'[', None);
    while let Some(&byte) = bytes.get(at) {
        let rest = &text.as_bytes()[at..];
        let comment = match rest {
            [b'/', b'/', ..] => {
                rest.iter().position(|byte| matches!(byte, b'\n' | b'\r')).unwrap_or(rest.len())
            }
            [b'/', b'*', ..] => {
                text[at + 2..].find("*/").map(|length| length + 4).ok_or_else(|| SyntaxError {
                    length: 2,
                    ..SyntaxError::new("E0102", at, "unterminated comment", "close it with `*/`")
                })?
            }
            _ => 0,
        };
        bytes[at..at + comment].iter_mut().filter(|byte| **byte != b'\n').for_each(|byte| *byte = b' ');
        if comment == 0 && !byte.is_ascii_whitespace() {
            if let (Some(comma), b']' | b'}') = (comma, byte) {
                bytes[comma] = b' ';
            }
            comma = (byte == b',' && !b"[{,:".contains(&last)).then_some(at);
            last = byte;
        }
        at += if byte == b'"' { quoted_length(rest) } else { comment.max(1) };
    }
    Ok(String::from_utf8(bytes).expect("whole characters are replaced"))
}

/// The length of the text in quotes with which these bytes start. It ends with its line at the latest.
fn quoted_length(bytes: &[u8]) -> usize {
    let mut length = 1;
    while bytes.get(length).is_some_and(|byte| !matches!(byte, b'"' | b'\n')) {
        length += if bytes[length] == b'\\' { 2 } else { 1 };
    }
    length + 1
}

/// Refuses texts that the parsers would report badly, or not survive.
fn check_limits(text: &str) -> Result<(), SyntaxError> {
    if text.trim().is_empty() {
        let help = "run `seaworthy new FILE` to create a starter scenario";
        return Err(SyntaxError::new("E0005", 0, "the file is empty", help));
    }
    let mut depth = 0_u32;
    let mut in_string = false;
    let mut escaped = false;
    for (offset, byte) in text.bytes().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' if in_string => escaped = true,
            b'"' => in_string = !in_string,
            b'[' | b'{' if !in_string => depth += 1,
            b']' | b'}' if !in_string => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth > MAX_DEPTH {
            let message = format!("brackets are nested more than {MAX_DEPTH} levels deep");
            let help = "a scenario never needs more than 8 levels; is a closing bracket missing?";
            return Err(SyntaxError::new("E0007", offset, &message, help));
        }
    }
    Ok(())
}

fn parse<'t>(text: &'t str, strict: &str) -> Result<Value<'t>, SyntaxError> {
    serde_json::from_str::<IgnoredAny>(strict).map_err(|error| explain(strict, &error))?;
    let options = ParseOptions {
        allow_comments: true,
        allow_loose_object_property_names: false,
        allow_trailing_commas: true,
        allow_missing_commas: false,
        allow_single_quoted_strings: false,
        allow_hexadecimal_numbers: false,
        allow_unary_plus_numbers: false,
        allow_bare_decimal_point_numbers: false,
        allow_non_finite_numbers: false,
        allow_extended_string_escapes: false,
    };
    // The only valid JSON that this parser refuses is an unpaired surrogate escape.
    let tree = parse_to_ast(text, &CollectOptions::default(), &options).map_err(|error| {
        let range = error.range();
        let message = "this escape is half of a surrogate pair";
        let help = "surrogate escapes come in pairs, such as `\\ud83d\\ude00`";
        SyntaxError {
            length: range.end - range.start,
            ..SyntaxError::new("E0110", range.start, message, help)
        }
    })?;
    Ok(tree.value.expect("a text that is not empty has a value"))
}

/// Explains a syntax error by its most probable cause.
fn explain(text: &str, error: &serde_json::Error) -> SyntaxError {
    let error_text = error.to_string();
    let message = error_text.split(" at line ").next().unwrap_or(&error_text);
    // For control characters, the parser reports the byte before.
    let late = usize::from(message.starts_with("control character"));
    let offset = text.floor_char_boundary(offset(text, error) + late);
    let (before, after) = text.split_at(offset);
    let next = after.chars().next();
    let open = before.trim_end();
    let at = |message: &str, help: &str| SyntaxError::new("E0101", offset, message, help);

    if error.is_eof() {
        let end = text.trim_end().len();
        let (what, help) = match message {
            "EOF while parsing an object" => ("an object", "close it with `}`"),
            "EOF while parsing a list" => ("a list", "close it with `]`"),
            "EOF while parsing a string" => ("a string", "close it with `\"`"),
            _ => ("a value", "is the file cut off?"),
        };
        return SyntaxError::new("E0101", end, &format!("the file ends in the middle of {what}"), help);
    }
    if after.starts_with('\u{feff}') {
        let message = "unexpected byte order mark in the middle of the file";
        return SyntaxError {
            length: 3,
            ..SyntaxError::new("E0006", offset, message, "remove this invisible character")
        };
    }
    if after.starts_with(['“', '”', '„', '‘', '’']) {
        return SyntaxError {
            length: 3,
            ..at("this is a typographic quote", "use the straight double quote: `\"`")
        };
    }
    if after.starts_with('#') {
        let help = "start a comment with `//`, or put it between `/*` and `*/`";
        let length = after.lines().next().unwrap_or("").len();
        return SyntaxError {
            length,
            ..SyntaxError::new("E0102", offset, "comments cannot start with `#`", help)
        };
    }
    if next == Some(',') && open.ends_with(['[', '{', ',']) {
        return SyntaxError::new("E0103", offset, "unexpected comma", "remove the comma");
    }
    match message {
        "expected `,` or `}`" | "expected `,` or `]`"
            if matches!(next, Some('"' | '{' | '[' | '0'..='9' | '-')) =>
        {
            at("a comma is missing before this", "put `,` between the elements")
        }
        "expected `:`" => at("a colon is missing before this", "a field is written `\"name\": value`"),
        "key must be a string" => {
            at("expected a field name", "write names in double quotes: `\"name\": value`")
        }
        "trailing characters" => at(
            "unexpected text after the end of the scenario",
            "a file can contain only one scenario; is there an extra closing bracket?",
        ),
        "invalid escape" => at("unknown escape sequence", "write a backslash as `\\\\`"),
        _ if message.starts_with("control character") && next == Some('\n') => at(
            "this string has no closing quote on the same line",
            "close it with `\"`; to put a line break in a string, write `\\n`",
        ),
        _ if message.starts_with("control character") => at(
            "unescaped control character in a string",
            "use an escape sequence, such as `\\t` or `\\u001b`",
        ),
        _ => not_a_value(text, offset, message),
    }
}

/// Explains a word or a character that is no JSON value.
fn not_a_value(text: &str, offset: usize, message: &str) -> SyntaxError {
    // The parser stops within the word: `5s`, `nul`, `1.2.3`.
    let within = |c: char| c.is_alphanumeric() || "_+-.".contains(c);
    let offset = text[..offset].trim_end_matches(within).len();
    let after = &text[offset..];
    let length = after.find(|c| !within(c)).unwrap_or(after.len());
    let word = &after[..length];
    let at = |message: &str, help: &str| SyntaxError {
        length: length.max(1),
        ..SyntaxError::new("E0101", offset, message, help)
    };
    match word.trim_start_matches(['+', '-']).to_ascii_lowercase().as_str() {
        "nan" | "inf" | "infinity" => {
            at("this is not a valid JSON number", "write a number such as 0, 25 or 0.05")
        }
        "true" => at("this is not a valid JSON value", "write `true`"),
        "false" => at("this is not a valid JSON value", "write `false`"),
        "none" | "nil" | "undefined" => at("this is not a valid JSON value", "leave the field out"),
        _ if after.starts_with('\'') => {
            at("JSON does not allow single quotes", "put strings in double quotes: `\"text\"`")
        }
        _ if word.contains(|c: char| c.is_alphabetic() && c != 'e' && c != 'E') => {
            let message = format!("{} is not a valid JSON value", quoted(word));
            at(&message, "put strings in double quotes: `\"text\"`")
        }
        _ if message == "invalid number" || word.starts_with(['+', '-', '.']) => {
            at("this is not a valid JSON number", "write a number such as 0, 25 or 0.05")
        }
        _ if after.starts_with(',') => {
            at("a value is missing before this comma", "add the value, or remove the comma")
        }
        _ => at(message, "see the field's description in the schema (`seaworthy schema`)"),
    }
}

/// The byte at which the parser stopped. It counts columns in bytes, from 1.
fn offset(text: &str, error: &serde_json::Error) -> usize {
    let line_start = match error.line() {
        0 | 1 => 0,
        line => text.match_indices('\n').nth(line - 2).map_or(text.len(), |(newline, _)| newline + 1),
    };
    text.floor_char_boundary((line_start + error.column()).saturating_sub(1))
}
