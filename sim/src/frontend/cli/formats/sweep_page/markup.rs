//! The HTML building blocks of a sweep's page: the document frame, escaped text, and lists of a limited size.

use crate::frontend::cli::description::Tone;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_log_parsers::printable_character;
use std::fmt::{self, Write};

/// The maximum lengths of a name and of a line, in characters.
pub(super) const NAME_MAX: usize = 200;
pub(super) const LINE_MAX: usize = 2_000;
/// The maximum length of a report, or of a sentence that lists names, in characters.
pub(super) const REPORT_MAX: usize = 10_000;

/// How each page begins.
const START: &str =
    "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<title>seaworthy sweep: ";

/// A text, and the maximum number of its characters to show. It is escaped for an element or a double-quoted attribute.
pub(super) struct Text<'a>(pub(super) &'a str, pub(super) usize);

impl fmt::Display for Text<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(text, max_length) = *self;
        let mut characters = text.chars();
        for character in characters.by_ref().take(max_length) {
            match character {
                '&' => f.write_str("&amp;"),
                '<' => f.write_str("&lt;"),
                '>' => f.write_str("&gt;"),
                '"' => f.write_str("&#34;"),
                '\n' => f.write_char('\n'),
                _ => f.write_char(printable_character(character)),
            }?;
        }
        let is_cut = characters.next().is_some();
        if is_cut { f.write_char('…') } else { Ok(()) }
    }
}

/// Like [`Text`], for our own sentences: what they quote between backticks is set as code. It must not be used in an
/// attribute, nor for a text that may contain a user's value, which would lose its backticks.
pub(super) struct Prose<'a>(pub(super) &'a str, pub(super) usize);

impl fmt::Display for Prose<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(text, max_length) = *self;
        let escaped = Text(text, max_length).to_string();
        let mut rest = &*escaped;
        while let Some((before, after)) = rest.split_once('`') {
            let preceding = &escaped[..escaped.len() - after.len() - 1];
            // Code must begin at the start of a word, and end at the end of one. Any other backtick stays as it is.
            let begins_word = preceding.is_empty() || preceding.ends_with([' ', '\n', '(']);
            if begins_word
                && let Some((code, next)) = after.split_once('`')
                && !code.is_empty()
                && !next.starts_with(char::is_alphanumeric)
            {
                write!(f, "{before}<code>{code}</code>")?;
                rest = next;
            } else {
                write!(f, "{before}`")?;
                rest = after;
            }
        }
        f.write_str(rest)
    }
}

/// A shell command, which one click selects. It is never shortened, because it would no longer work.
pub(super) fn command(text: &str) -> String {
    format!("<code class=\"command\">{}</code>", Text(text, usize::MAX))
}

/// Commands and ids, each after its label.
pub(super) fn labelled(commands: &[(&str, String)], id: Option<&(&str, String)>) -> String {
    let commands = commands.iter().map(|(label, text)| (label, command(text)));
    let id = id.map(|(label, id)| (label, format!("<span class=\"id\">{}</span>", Text(id, NAME_MAX))));
    let rows = commands.chain(id).map(|(label, value)| format!("<dt>{label}</dt><dd>{value}</dd>\n"));
    format!("<dl class=\"commands\">{}</dl>", String::from_iter(rows))
}

pub(super) fn class_of(tone: Tone) -> &'static str {
    match tone {
        Tone::Good => "good",
        Tone::Unsure => "unsure",
        Tone::Bad => "bad",
        Tone::Faint => "faint",
    }
}

/// A whole page. Both arguments are markup.
pub(super) fn document(title: &str, body: &str) -> String {
    format!(
        "{START}{title}</title>\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <style>\n{}</style>\n</head>\n<body>\n{body}</body>\n</html>\n",
        include_str!("style.css")
    )
}

/// The first items that fit into `bytes`, and their number.
pub(super) fn first_within(bytes: usize, items: impl Iterator<Item = String>) -> (String, usize) {
    let mut text = String::new();
    let mut count = 0;
    for item in items {
        if bytes < text.len() + item.len() {
            break;
        }
        text.push_str(&item);
        count += 1;
    }
    (text, count)
}

/// Wraps the items that fit into `bytes` between two tags, followed by the number that didn't fit. Empty if there are
/// no items.
pub(super) fn list_within(
    bytes: usize,
    start: &str,
    items: impl ExactSizeIterator<Item = String>,
    end: &str,
) -> String {
    let all = items.len();
    let (text, shown) = first_within(bytes, items);
    if all == 0 { String::new() } else { format!("{start}\n{text}{end}\n{}", left_out(all - shown)) }
}

/// A line that says that `count` items were left out. It is empty if `count` is 0.
pub(super) fn left_out(count: usize) -> String {
    match count {
        0 => String::new(),
        _ => format!(
            "<p class=\"faint\">The page has no room for {} more. <code>--format json</code> lists them all.</p>\n",
            grouped(count as u64)
        ),
    }
}
