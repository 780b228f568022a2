//! Distinguishes a program's own words in a log line from the data that it quotes, such as a key, a query or
//! a request body.

use super::vocabulary::reports_trouble;
use crate::log_template::is_among;
use std::ops::Range;

/// The beginnings of words in the names of fields that hold an error.
const ERROR_NAMES: [&str; 9] =
    ["err", "exc", "panic", "stack", "trace", "cause", "reason", "recover", "fail"];

const MESSAGE_NAMES: &str = "msg message event log";

/// Words in the names of fields that hold what a user has sent.
const DATA_NAMES: &str = "body payload request req response params args arguments data query sql statement key value input content \
    text title comment note name path url uri headers agent command cmd";

/// Words after which a line continues with what a user has sent.
const ECHOES: &str = "stored storing saved saving received echo created added inserted posted submitted wrote said says set put \
    body payload comment title search query";

/// PostgreSQL repeats the failed statement and its values after these labels.
const QUOTING_LABELS: [&str; 4] = ["STATEMENT:", "statement:", "DETAIL:", "CONTEXT:"];

/// What the name of a field says about its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    Error,
    Message,
    Data,
    Unknown,
}

/// A text in quotes, in JSON, logfmt or a plain line.
pub(super) struct Quote {
    /// The text's position in the line, excluding the quotation marks.
    pub(super) range: Range<usize>,
    pub(super) content: Content,
}

impl Content {
    pub(super) fn of_field(name: &str) -> Self {
        let words = || name.split(|c: char| !c.is_ascii_alphabetic()).map(str::to_ascii_lowercase);
        if words()
            .any(|word| ERROR_NAMES.iter().any(|start| word.starts_with(start)) || word.ends_with("error"))
        {
            Self::Error
        } else if words().any(|word| is_among(&word, DATA_NAMES)) {
            Self::Data
        } else if words().any(|word| is_among(&word, MESSAGE_NAMES)) {
            Self::Message
        } else {
            Self::Unknown
        }
    }

    /// Adjusts the content for the enclosing object. Everything inside an error or inside data is part of it,
    /// whatever its own name.
    fn inside(self, object: Option<&Self>) -> Self {
        object.copied().filter(|object| matches!(object, Self::Error | Self::Data)).unwrap_or(self)
    }
}

impl Quote {
    /// The text without its escapes.
    pub(super) fn text(&self, line: &str) -> String {
        let mut text = String::new();
        let mut characters = line[self.range.clone()].chars();
        while let Some(character) = characters.next() {
            let escaped = if character == '\\' { characters.next() } else { None };
            match escaped {
                None => text.push(character),
                Some('n') => text.push('\n'),
                Some('t') => text.push('\t'),
                Some('r') => {}
                Some(plain @ ('"' | '\'' | '\\' | '/')) => text.push(plain),
                Some(other) => text.extend(['\\', other]),
            }
        }
        text
    }
}

/// The quoted values in a line, each with what its field says about it.
pub(super) fn quotes(line: &str) -> Vec<Quote> {
    let bytes = line.as_bytes();
    let mut quotes = Vec::new();
    // The content of each object that is open, the outermost first.
    let mut objects = Vec::new();
    let mut at = 0;
    while let Some(&byte) = bytes.get(at) {
        let content = || Content::of_field(field_before(&line[..at])).inside(objects.last());
        match byte {
            b'{' => objects.push(content()),
            b'}' => drop(objects.pop()),
            b'"' | b'\'' if byte == b'"' || opens_single_quote(&line[..at]) => {
                let end = closing_mark(bytes, at);
                let is_field_name = !objects.is_empty() && bytes.get(end + 1) == Some(&b':');
                if !is_field_name {
                    quotes.push(Quote { range: at + 1..end, content: content() });
                }
                at = end;
            }
            _ => {}
        }
        at += 1;
    }
    // Some loggers, such as go-zero's, call their message `content`.
    if line.contains("\"level\":") && quotes.iter().all(|quote| quote.content != Content::Message) {
        let is_content = |quote: &&mut Quote| field_before(&line[..quote.range.start - 1]) == "content";
        for quote in quotes.iter_mut().filter(is_content) {
            quote.content = Content::Message;
        }
    }
    quotes
}

/// The name of the field whose value follows this text, as in `err=` or `"err": `. It is empty if there is none.
pub(super) fn field_before(text: &str) -> &str {
    let text = text.trim_end_matches([' ', '[']);
    let of_json = text.strip_suffix(':').and_then(|name| name.strip_suffix(['"', '\'']));
    let name = of_json.or(text.strip_suffix('=')).unwrap_or_default();
    name.rsplit(|c: char| !c.is_ascii_alphanumeric() && !"_.-".contains(c)).next().unwrap_or_default()
}

/// Whether a `'` after this text opens a quote. After a letter it is an apostrophe, except in Python's
/// `b'…'`. The type name in `<class '…'>` doesn't count as quoted.
fn opens_single_quote(before: &str) -> bool {
    !before.strip_suffix('b').unwrap_or(before).ends_with(char::is_alphanumeric)
        && !before.ends_with("<class ")
}

/// The position of the mark that closes the quote at `start`, or else the end of the line.
fn closing_mark(line: &[u8], start: usize) -> usize {
    let mut at = start + 1;
    while at < line.len() && line[at] != line[start] {
        at += if line[at] == b'\\' { 2 } else { 1 };
    }
    at.min(line.len())
}

/// What the words `before` a phrase say about it. The first word that announces an error or an echo decides, unless the
/// program says that it recovered or panicked.
pub(super) fn content_after(before: &str) -> Content {
    // Python's warnings, such as a `DeprecationWarning`, talk about future errors.
    let is_warning =
        before.match_indices("Warning: ").any(|(at, _)| before[..at].ends_with(char::is_alphabetic));
    if is_warning || QUOTING_LABELS.iter().any(|label| before.contains(label)) {
        return Content::Data;
    }
    let words = words_outside_places(before);
    if words.iter().any(|word| is_among(word, "recovered panicked")) {
        return Content::Error;
    }
    for (at, word) in words.iter().enumerate() {
        if is_among(word, ECHOES) && words.get(at + 1) != Some(&"failed") {
            return Content::Data;
        }
        if reports_catching(word) || reports_trouble(word) {
            return Content::Error;
        }
    }
    Content::Unknown
}

/// Skips routes such as `PUT /search`, and source positions such as `query.go:42`. Their words say nothing about what follows.
fn words_outside_places(text: &str) -> Vec<&str> {
    let parts = Vec::from_iter(text.split_whitespace());
    let is_route = |at: usize| parts.get(at).is_some_and(|part| part.starts_with('/') && !part.contains('?'));
    let is_place =
        |at: usize| is_route(at) || (parts[at] == "PUT" && is_route(at + 1)) || parts[at].contains(".go:");
    let others = (0..parts.len()).filter(|at| !is_place(*at)).map(|at| parts[at]);
    others.flat_map(|part| part.split(|c: char| !c.is_alphabetic())).filter(|word| !word.is_empty()).collect()
}

/// Whether the text says that a panic or an exception was caught.
pub(super) fn reports_catching(text: &str) -> bool {
    let mut words = text.split(|c: char| !c.is_alphabetic());
    words.any(|word| is_among(word, "panic panicked recover recovered caught uncaught unhandled exception"))
}
