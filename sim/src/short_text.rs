//! Values of any size as a part of one line.

use std::fmt::{self, Debug, Write};

/// The most bytes of a value in a line.
const LENGTH_MAX: usize = 120;

/// The `Debug` form of a value, shortened to fit into a message.
pub(crate) fn short_debug(value: &impl Debug) -> String {
    let mut text = Limited(String::new());
    if write!(text, "{value:?}").is_err() {
        text.0.push('…');
    }
    text.0
}

/// Fails when it is full, so that the rest of a large value is not formatted.
struct Limited(String);

impl Write for Limited {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let end = text.floor_char_boundary(LENGTH_MAX - self.0.len());
        self.0.push_str(&text[..end]);
        if end == text.len() { Ok(()) } else { Err(fmt::Error) }
    }
}
