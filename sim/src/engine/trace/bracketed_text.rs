//! Reads the structure of a value from its `Debug` form, or from any text with brackets and commas.

/// The session and the number of a client's request.
pub(crate) type RequestId = (u64, u64);

/// How the `Debug` form of a [`Request`](seaworthy_core::state_machine::Request) begins.
const REQUEST: &str = "Request { session: ";

/// The first pair of brackets in a text.
#[derive(Clone, Copy)]
pub(super) struct Group<'a> {
    /// The text before the opening bracket, such as `log: ` or `Prepare `.
    pub(super) before: &'a str,
    pub(super) open: char,
    pub(super) inside: &'a str,
    /// `None` if the text ends inside the brackets.
    pub(super) close: Option<char>,
    pub(super) after: &'a str,
}

impl<'a> Group<'a> {
    pub(super) fn first(text: &'a str) -> Option<Self> {
        let mut marks = Punctuation::of(text);
        let (start, open, _) = marks.find(|(_, mark, _)| matches!(mark, '(' | '[' | '{'))?;
        let (before, rest) = (&text[..start], &text[start + 1..]);
        Some(match marks.find(|(.., depth)| *depth == 0) {
            Some((end, close, _)) => Self {
                before,
                open,
                inside: &text[start + 1..end],
                close: Some(close),
                after: &text[end + 1..],
            },
            None => Self { before, open, inside: rest, close: None, after: "" },
        })
    }

    /// Whether it is a list, a set or a map, not a struct or a tuple.
    pub(super) fn is_collection(&self) -> bool {
        let name = self.before.trim_end().rsplit(|c: char| !c.is_alphanumeric() && c != '_').next();
        self.open == '[' || self.open == '{' && !name.is_some_and(|name| name.starts_with(char::is_uppercase))
    }

    /// For a client's request: the text before it, its id, and its operation.
    pub(super) fn request(&self) -> Option<(&'a str, RequestId, &'a str)> {
        let before =
            self.before.strip_suffix("Request ").filter(|before| !before.ends_with(char::is_alphanumeric))?;
        let (id, rest) = request_id(self.inside.strip_prefix(" session: ")?)?;
        Some((before, id, rest.trim_end()))
    }
}

/// The parts of a text between the commas that are outside of all brackets.
pub(crate) fn items(text: &str) -> Vec<&str> {
    let (mut items, mut start) = (Vec::new(), 0);
    for (position, ..) in Punctuation::of(text).filter(|(_, mark, depth)| (*mark, *depth) == (',', 0)) {
        items.push(text[start..position].trim());
        start = position + 1;
    }
    items.extend(Some(text[start..].trim()).filter(|last| !last.is_empty()));
    items
}

/// The fields of a text that is one struct, and else its [`items`].
pub(crate) fn fields(text: &str) -> Vec<&str> {
    let is_struct = |group: &Group<'_>| {
        group.open == '{'
            && group.after.is_empty()
            && group.before.trim_end().chars().all(char::is_alphanumeric)
    };
    items(Group::first(text).filter(is_struct).map_or(text, |group| group.inside))
}

/// The requests of clients that a value contains, in its order.
pub(crate) fn requests(text: &str) -> Vec<RequestId> {
    text.split(REQUEST).skip(1).filter_map(|rest| Some(request_id(rest)?.0)).collect()
}

/// `s1.2` for request 2 of session 1.
pub(crate) fn request_text((session, sequence): RequestId) -> String {
    format!("s{session}.{sequence}")
}

/// Reads `1, sequence: 2, operation: `, and returns the rest, too.
fn request_id(text: &str) -> Option<(RequestId, &str)> {
    let (session, rest) = text.split_once(',')?;
    let (sequence, rest) = rest.strip_prefix(" sequence: ")?.split_once(',')?;
    Some(((session.parse().ok()?, sequence.parse().ok()?), rest.strip_prefix(" operation: ")?))
}

/// The brackets and commas outside of quotes, each with its position and the number of open brackets after it.
struct Punctuation<'a> {
    bytes: &'a [u8],
    position: usize,
    depth: usize,
}

impl<'a> Punctuation<'a> {
    fn of(text: &'a str) -> Self {
        Self { bytes: text.as_bytes(), position: 0, depth: 0 }
    }
}

impl Iterator for Punctuation<'_> {
    type Item = (usize, char, usize);

    fn next(&mut self) -> Option<Self::Item> {
        let mut is_quoted = false;
        while self.position < self.bytes.len() {
            let (position, byte) = (self.position, self.bytes[self.position]);
            self.position += 1;
            match byte {
                b'"' => is_quoted = !is_quoted,
                b'\\' => self.position += 1,
                _ if is_quoted => {}
                b'\'' if self.bytes.get(position + 2) == Some(&b'\'') => self.position += 2,
                b'(' | b'[' | b'{' | b')' | b']' | b'}' | b',' => {
                    self.depth += usize::from(matches!(byte, b'(' | b'[' | b'{'));
                    self.depth = self.depth.saturating_sub(matches!(byte, b')' | b']' | b'}').into());
                    return Some((position, byte.into(), self.depth));
                }
                _ => {}
            }
        }
        None
    }
}
