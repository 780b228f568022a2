//! Masks the names of data, such as keys, users and hosts. Their spelling does not show what they are, but their surroundings often do.

use super::telling_words::is_non_latin;
use super::{Context, Masks, is_among};

/// What follows one of these in quotes or after `=` is data, as in `user "ann"` and `requestId=qwerty`.
pub(super) const DATA_NAMES: &str = "id ids uid uuid key keys value val user username email customer account tenant owner sku session token \
    hash checksum digest nonce etag thread node peer leader member follower replica host client holder \
    item document doc queue topic group partition shard prev next";

/// After one of these words, a name belongs to the program even if one of the [`DATA_NAMES`] comes in
/// between, as in `config key "port"`.
pub(super) const PROGRAM_QUALIFIERS: &str =
    "config configuration setting settings required unknown missing err error event rule check";

/// What follows one of these in quotes is a part of the program too, as in `column "price"`, or says which error it is.
const PROGRAM_NAMES: &str = "unsupported attribute property reading method function module named class type variant field column table relation constraint index bucket \
    errno status signal logger caller target component command op operation state role phase stage kind code syscall reason cause assertion invariant";

/// A compound name after one of these words is a host or a key, as in `from cache-3` and `on carts/ann`.
const PREPOSITIONS: &str = "from to on by with for at of and";

/// Masks the names in a text to which all other masks have already been applied.
pub(super) fn without_names(text: &str, context: Context<'_>, masks: Masks) -> String {
    let mut result = String::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        // The range of the name in `rest`, without its quotes or brackets.
        let name = match first {
            '[' | '{' if context != Context::None => {
                fields_of_object(&result, rest).map(|length| 1..1 + length)
            }
            _ if result.ends_with(is_in_name) => None,
            '"' | '\'' => quoted_name(&result, rest, context).map(|length| 1..1 + length),
            _ if is_in_name(first) => bare_name(&result, rest, context).map(|length| 0..length),
            _ => None,
        };
        // These rules take any text without spaces for one name, but in Chinese or Japanese that can be the whole error.
        match name.filter(|name| masks == Masks::Released || !rest[name.clone()].contains(is_non_latin)) {
            Some(name) => {
                let opening = &rest[..name.start];
                let (closing, after) = rest[name.end..].split_at(opening.len());
                result.extend([opening, "#", closing]);
                rest = after;
            }
            None => {
                result.push(first);
                rest = &rest[first.len_utf8()..];
            }
        }
    }
    result
}

/// The length of the name in the quotes with which `text` begins.
fn quoted_name(before: &str, text: &str, context: Context<'_>) -> Option<usize> {
    let quote = &text[..1];
    let (name, after) = text[1..].split_once(quote)?;
    let is_word =
        !name.is_empty() && !name.contains(char::is_whitespace) && !after.starts_with(char::is_alphanumeric);
    if !is_word || name.starts_with('/') || words_before(before).take(2).any(names_part_of_program) {
        return None;
    }
    let is_key = (name.contains(['/', ':', '=']) && !name.contains("::")) || is_numbered(name);
    // A message that quotes one value mostly quotes others too.
    let is_value = before.contains(&format!("{quote}#{quote}")) || before.ends_with(" [");
    let is_data = match context {
        Context::None => is_value,
        Context::KnownPlace { code } => !code.contains(name),
    };
    (is_key || (is_data && !after.starts_with(": "))).then_some(name.len())
}

/// The length of the name with which `text` begins.
fn bare_name(before: &str, text: &str, context: Context<'_>) -> Option<usize> {
    let name = text[..text.find(|c| !is_in_name(c)).unwrap_or(text.len())].trim_end_matches(['.', '/']);
    let mut words = words_before(before);
    let last = words.next()?;
    let earlier = words.next().unwrap_or_default();
    let follows =
        |list| before.strip_suffix(' ').is_some_and(|text| text.ends_with(last)) && is_among(last, list);
    let is_assigned = before.ends_with('=');
    let is_key = name.split_once('/').is_some_and(|(start, end)| 1 < start.len() && !end.contains('.'));
    let is_owner = || follows("by") && is_among(earlier, "held owned locked taken");
    let is_name = if is_assigned && names_part_of_program(last) {
        false
    } else if (is_assigned && context != Context::None) || is_owner() {
        true
    } else if follows(DATA_NAMES) || follows("lock") {
        !names_part_of_program(earlier) && (name.contains('/') || is_numbered(name))
    } else if follows(PREPOSITIONS) && is_key {
        true
    } else {
        // A numbered name elsewhere is kept, because the subject of a message says which part of the program
        // failed.
        is_numbered(name) && !name.contains('.') && (follows(PREPOSITIONS) || is_assigned)
    };
    (is_name && !name.is_empty()).then_some(name.len())
}

/// The length of the fields in the brackets with which `text` begins, as in `Order[id=#, plan=basic]`.
fn fields_of_object(before: &str, text: &str) -> Option<usize> {
    let closing = if text.starts_with('[') { ']' } else { '}' };
    let (fields, _) = text[1..].split_once(closing)?;
    let names_error =
        words_before(fields).any(|word| is_among(word, "err error errno code kind type reason cause"));
    let is_object = before.ends_with(|c: char| c.is_alphanumeric() || c == '#') || closing == '}';
    (is_object && fields.contains(['=', ':']) && !names_error).then_some(fields.len())
}

fn names_part_of_program(word: &str) -> bool {
    is_among(word, PROGRAM_QUALIFIERS) || is_among(word, PROGRAM_NAMES)
}

/// Whether a name contains a masked number, as in `cache-#`.
fn is_numbered(name: &str) -> bool {
    !name.contains('/') && (name.contains("-#") || name.contains("_#"))
}

/// The words of `text` in reverse order, so that the nearest comes first.
fn words_before(text: &str) -> impl Iterator<Item = &str> {
    text.rsplit(|c: char| !c.is_alphanumeric() && c != '#').filter(|word| !word.is_empty())
}

fn is_in_name(character: char) -> bool {
    character.is_alphanumeric() || "-_./#".contains(character)
}
