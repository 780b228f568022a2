//! Reads the structure of a value from its `Debug` form, or from any text with brackets and commas.

use crate::base::execution::work_counter::count_work;

/// The session and the number of a client's request.
pub type RequestId = (u64, u64);

/// How the `Debug` form of a [`Request`](seaworthy_core::state_machine::Request) begins.
const REQUEST: &str = "Request { session: ";

/// A text with its brackets and commas. It is read once, however often its parts are visited.
#[derive(Clone, Debug)]
pub(super) struct Outline {
    text: String,
    delimiters: Vec<Delimiter>,
}

/// A bracket or a comma outside of quotes.
#[derive(Clone, Copy, Debug)]
struct Delimiter {
    position: usize,
    byte: u8,
    /// For an opening bracket, how many delimiters later it is closed, or [`UNCLOSED`]. For other delimiters, 0.
    distance_to_close: usize,
}

const UNCLOSED: usize = usize::MAX;

/// A part of an [`Outline`].
#[derive(Clone, Copy)]
pub(super) struct Part<'a> {
    pub(super) text: &'a str,
    /// The position of its first byte in the whole text.
    start: usize,
    delimiters: &'a [Delimiter],
}

/// The first pair of brackets in a text.
#[derive(Clone, Copy)]
pub(super) struct Group<'a> {
    /// The text before the opening bracket, such as `log: ` or `Prepare `.
    pub(super) before: &'a str,
    pub(super) open: char,
    pub(super) inside: Part<'a>,
    /// `None` if the text ends inside the brackets.
    pub(super) close: Option<char>,
    pub(super) after: Part<'a>,
}

impl Outline {
    pub(super) fn of(text: &str) -> Self {
        let bytes = text.as_bytes();
        let mut delimiters = Vec::<Delimiter>::new();
        let mut open = Vec::new();
        let mut position = 0;
        let mut is_quoted = false;
        count_work();
        while position < bytes.len() {
            let byte = bytes[position];
            match byte {
                b'"' => is_quoted = !is_quoted,
                b'\\' => position += 1,
                _ if is_quoted => {}
                // Skip a character literal, such as `'('`.
                b'\'' if bytes.get(position + 2) == Some(&b'\'') => position += 2,
                b'(' | b'[' | b'{' => {
                    open.push(delimiters.len());
                    delimiters.push(Delimiter { position, byte, distance_to_close: UNCLOSED });
                }
                b')' | b']' | b'}' => {
                    if let Some(opening) = open.pop() {
                        delimiters[opening].distance_to_close = delimiters.len() - opening;
                        delimiters.push(Delimiter { position, byte, distance_to_close: 0 });
                    }
                }
                b',' => delimiters.push(Delimiter { position, byte, distance_to_close: 0 }),
                _ => {}
            }
            position += 1;
        }
        Self { text: text.to_owned(), delimiters }
    }

    pub(super) fn whole(&self) -> Part<'_> {
        Part { text: &self.text, start: 0, delimiters: &self.delimiters }
    }
}

impl<'a> Part<'a> {
    pub(super) fn first_group(self) -> Option<Group<'a>> {
        let first = self.delimiters.iter().position(|delimiter| 0 < delimiter.distance_to_close)?;
        let (before, opening, rest) = self.split_at(first);
        let (inside, close, after) = match opening.distance_to_close {
            UNCLOSED => (rest, None, Self { text: "", start: 0, delimiters: &[] }),
            distance_to_close => {
                let (inside, closing, after) = rest.split_at(distance_to_close - 1);
                (inside, Some(closing.byte.into()), after)
            }
        };
        Some(Group { before: before.text, open: opening.byte.into(), inside, close, after })
    }

    /// The parts between the commas that are outside of all brackets.
    pub(super) fn items(self) -> Vec<Self> {
        let mut items = Vec::new();
        let mut rest = self;
        let mut next = 0;
        while next < rest.delimiters.len() {
            if rest.delimiters[next].byte == b',' {
                let (item, _, after) = rest.split_at(next);
                items.push(item.trimmed());
                rest = after;
                next = 0;
            } else {
                // Jump past the closing bracket, so that the commas inside are skipped.
                next = (next + 1).saturating_add(rest.delimiters[next].distance_to_close);
            }
        }
        let last = rest.trimmed();
        if !last.text.is_empty() {
            items.push(last);
        }
        items
    }

    /// The number of its brackets and commas, which unlike its length does not depend on names.
    pub(super) fn size(self) -> usize {
        self.delimiters.len()
    }

    /// The part before one of its delimiters, that delimiter, and the part after it.
    fn split_at(self, number: usize) -> (Self, Delimiter, Self) {
        let delimiter = self.delimiters[number];
        let (before, after) = self.text.split_at(delimiter.position - self.start);
        (
            Self { text: before, start: self.start, delimiters: &self.delimiters[..number] },
            delimiter,
            Self {
                text: &after[1..],
                start: delimiter.position + 1,
                delimiters: &self.delimiters[number + 1..],
            },
        )
    }

    fn trimmed(self) -> Self {
        let rest = self.text.trim_ascii_start();
        Self { text: rest.trim_ascii_end(), start: self.start + self.text.len() - rest.len(), ..self }
    }
}

impl<'a> Group<'a> {
    /// Whether the group is a list, a set or a map, as opposed to a struct or a tuple.
    pub(super) fn is_collection(&self) -> bool {
        let name = self.before.trim_end().rsplit(|c: char| !c.is_alphanumeric() && c != '_').next();
        let is_struct = name.is_some_and(|name| name.starts_with(char::is_uppercase));
        self.open == '[' || (self.open == '{' && !is_struct)
    }

    /// If the group is a client's request, returns the text before it, its id, and its operation.
    pub(super) fn request(&self) -> Option<(&'a str, RequestId, &'a str)> {
        let before =
            self.before.strip_suffix("Request ").filter(|before| !before.ends_with(char::is_alphanumeric))?;
        let (id, rest) = request_id(self.inside.text.strip_prefix(" session: ")?)?;
        Some((before, id, rest.trim_end()))
    }
}

/// Splits a text into the fields of its struct or, if it is not a single struct, at its top-level commas.
pub fn fields(text: &str) -> Vec<&str> {
    let is_struct = |group: &Group<'_>| {
        group.open == '{'
            && group.after.text.is_empty()
            && group.before.trim_end().chars().all(char::is_alphanumeric)
    };
    let outline = Outline::of(text);
    let whole = outline.whole();
    let items = whole.first_group().filter(is_struct).map_or(whole, |group| group.inside).items();
    items.iter().map(|item| &text[item.start..][..item.text.len()]).collect()
}

/// The requests of clients that a value contains, in its order.
pub(crate) fn requests(text: &str) -> Vec<RequestId> {
    text.split(REQUEST).skip(1).filter_map(|rest| Some(request_id(rest)?.0)).collect()
}

/// Formats a request's id, as in `s1.2` for request 2 of session 1.
pub fn request_text((session, sequence): RequestId) -> String {
    format!("s{session}.{sequence}")
}

/// Reads `1, sequence: 2, operation: `, and returns the rest, too.
fn request_id(text: &str) -> Option<(RequestId, &str)> {
    let (session, rest) = text.split_once(',')?;
    let (sequence, rest) = rest.strip_prefix(" sequence: ")?.split_once(',')?;
    Some(((session.parse().ok()?, sequence.parse().ok()?), rest.strip_prefix(" operation: ")?))
}
