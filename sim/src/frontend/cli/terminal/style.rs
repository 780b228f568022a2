//! Colours for the terminal. A style is only a placeholder until its line is printed, so that any real escape sequence in
//! the line must have come from the user, and can be escaped.

use anstyle::AnsiColor;
use seaworthy_engine::base::text::safe_text::safe_text;
use std::fmt;

/// A text style. In a format string, `{style}` begins it, and `{style:#}` ends it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Style(usize);

/// Style of a success.
pub(crate) const GOOD: Style = Style(0);
/// Style of a failure.
pub(crate) const BAD: Style = Style(1);
/// Style of a warning, or of a result that is neither a success nor a failure.
pub(crate) const UNSURE: Style = Style(2);
/// Style of less important text.
pub(crate) const FAINT: Style = Style(3);

const STYLES: [anstyle::Style; 4] = [
    AnsiColor::Green.on_default().bold(),
    AnsiColor::Red.on_default().bold(),
    AnsiColor::Yellow.on_default().bold(),
    anstyle::Style::new().dimmed(),
];

/// Precedes the number of a style. JSON and paths can't contain it, and Unicode reserves U+FDD0 for a program's internal use.
const PLACEHOLDER: &str = "\0\u{fdd0}";

impl fmt::Display for Style {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PLACEHOLDER}{}", if f.alternate() { STYLES.len() } else { self.0 })
    }
}

/// Escapes unsafe characters in `lines`, and replaces the placeholders with real escape sequences.
pub(super) fn rendered(lines: &str) -> String {
    let mut parts = lines.split(PLACEHOLDER);
    let mut plain = parts.next().unwrap_or_default().to_owned();
    let mut styled = plain.clone();
    for part in parts {
        let (number, text) = part.split_at_checked(1).unwrap_or(("", part));
        let style = number.parse().ok().and_then(|number: usize| STYLES.get(number));
        styled.extend([&style.map_or(anstyle::Reset.to_string(), ToString::to_string), text]);
        plain.push_str(text);
    }
    // An unsafe sequence could begin in one style and end in the next, so text that needs escaping loses its styles.
    let safe = safe_text(&plain);
    if safe == plain { styled } else { safe.into_owned() }
}
