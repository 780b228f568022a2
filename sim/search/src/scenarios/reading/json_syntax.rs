//! Parses a scenario's text into a JSON tree, or reports the first syntax error. This is the first stage of reading a
//! scenario.

use crate::scenarios::diagnostic::{Diagnostics, Problem};
use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged;
use jsonc_parser::errors::ParseErrorKind;
use jsonc_parser::{CollectOptions, ParseOptions, ParseStringErrorKind, parse_to_ast};
use seaworthy_engine::scenarios::message_wording::count;

/// The largest scenario file that is read, in bytes.
pub(super) const MAX_BYTES: u64 = 4 << 20;

/// How deep objects and lists may be nested. A scenario needs 8. The limit exists because the later stages recurse.
const MAX_DEPTH: u32 = 64;

const SYNTAX: ParseOptions = ParseOptions {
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

/// Parses JSON, which may have comments and trailing commas, and enforces the limits on size and depth.
pub(super) fn tree<'t>(name: &str, text: &'t str) -> Result<Value<'t>, Diagnostics> {
    if text.len() as u64 > MAX_BYTES {
        return Err(too_large(name, text.len() as u64));
    }
    let (problem, span) =
        match parse_to_ast(text, &CollectOptions::default(), &SYNTAX).map(|parsed| parsed.value) {
            Ok(Some(tree)) => match first_too_deep(&tree, MAX_DEPTH) {
                None => return Ok(tree),
                Some(bracket) => (problem_of(&ParseErrorKind::NestingDepthExceeded), bracket..bracket + 1),
            },
            Ok(None) => {
                let help = "run `seaworthy new FILE` to create a starter scenario";
                (problem("E0005", "the file is empty".into(), help), 0..1)
            }
            Err(error) => (problem_of(error.kind()), error.range().start..error.range().end),
        };
    let mut diagnostics = Diagnostics::new(name, text);
    diagnostics.add(problem, span);
    Err(diagnostics)
}

/// The error for a file of `bytes` bytes, which exceeds the limit.
pub(super) fn too_large(name: &str, bytes: u64) -> Diagnostics {
    let message = format!("the file is too large for a scenario: {}", count(bytes, "byte"));
    Diagnostics::unread(
        name,
        "E0003",
        message,
        "a scenario can be at most 4 MiB; is this a trace or a history?",
    )
}

/// The position of the first bracket that is nested more than `levels` deep.
fn first_too_deep(value: &Value<'_>, levels: u32) -> Option<usize> {
    let below = |inner| first_too_deep(inner, levels - 1);
    match value {
        Value::Array(_) | Value::Object(_) if levels == 0 => Some(value.start()),
        Value::Array(array) => array.elements.iter().find_map(below),
        Value::Object(object) => object.properties.iter().map(|field| &field.value).find_map(below),
        _ => None,
    }
}

fn problem_of(kind: &ParseErrorKind) -> Problem {
    let (code, help) = match kind {
        ParseErrorKind::NestingDepthExceeded => {
            let message = format!("brackets are nested more than {MAX_DEPTH} levels deep");
            let help = "a scenario never needs more than 8 levels; is a closing bracket missing?";
            return problem("E0007", message, help);
        }
        ParseErrorKind::String(ParseStringErrorKind::InvalidUnicodeEscapeSequence(_)) => {
            let help = "surrogate escapes come in pairs, such as `\\ud83d\\ude00`";
            return problem("E0110", "this escape is half of a surrogate pair".into(), help);
        }
        ParseErrorKind::String(ParseStringErrorKind::UnexpectedControlCharacter) => {
            ("E0101", "close the string with `\"` on the line where it begins, and write a tab as `\\t`")
        }
        ParseErrorKind::UnterminatedObject => ("E0101", "close it with `}`"),
        ParseErrorKind::UnterminatedArray => ("E0101", "close it with `]`"),
        ParseErrorKind::UnterminatedCommentBlock => ("E0101", "close it with `*/`"),
        ParseErrorKind::ExpectedComma => {
            ("E0101", "put `,` between two elements, and double quotes around a string such as `\"5s\"`")
        }
        _ => (
            "E0101",
            "a scenario is JSON: check the commas and the straight double quotes here, and start a comment with `//`",
        ),
    };
    problem(code, format!("invalid JSON: {}", kind.to_string().to_lowercase()), help)
}

fn problem(code: &'static str, message: String, help: &str) -> Problem {
    Problem { code, message, path: String::new(), help: help.into() }
}
