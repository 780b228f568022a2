//! Recognizes the names of types and fields in the text of a value: in its `Debug` form, in JSON, or as Go and Java print it.

use super::bracketed_text::{Group, Outline, Part};

/// An object with more keys than this is treated as a map rather than a struct.
const FIELDS_MAX: usize = 32;

/// The fields in which an envelope holds its message.
const BODY_FIELDS: [&str; 8] = ["body", "msg", "message", "payload", "kind", "msg_type", "rpc", "inner"];

/// The fields by which Rafts match the replies that confirm a read.
const ROUND_FIELDS: [&str; 6] = ["round", "read_round", "seq", "seqno", "read_seq", "context"];

/// Which names of a value stay, from most to fewest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Names {
    All,
    /// Wrapper types and quotes go, so `term: Some(Term(3))` and `"term":3` both become `term: 3`.
    WithoutWrappers,
    /// In addition, only the outermost struct keeps its field names.
    OuterFields,
    /// Only the outermost type names stay, because they are the kind of a message.
    OuterTypes,
}

impl Names {
    /// Removes the field names that don't stay from a text without brackets. `is_nested` says whether the text is inside a
    /// field of the outermost struct.
    pub(super) fn of_fields(self, text: &str, is_nested: bool) -> String {
        if self == Self::All {
            return text.to_owned();
        }
        let stays = self == Self::WithoutWrappers || (self == Self::OuterFields && !is_nested);
        let mut kept = String::new();
        let mut rest = text;
        loop {
            if let Some((name, value)) = field(rest) {
                if stays {
                    kept.extend([name, ": "]);
                }
                rest = value;
            }
            // Go separates fields by spaces.
            match rest.split_once(' ').filter(|(value, _)| !value.contains('"')) {
                Some((value, others)) => {
                    kept.extend([value, " "]);
                    rest = others;
                }
                None => return kept + rest,
            }
        }
    }

    /// Whether to drop the type name before a group. The name may be an enum variant, which is data, so it usually stays
    /// unless the field's name repeats it.
    pub(super) fn drops_type(self, group: &Group<'_>, is_nested: bool) -> bool {
        let (before, name) = split_type(group.before);
        if self == Self::All || name.is_empty() {
            return false;
        }
        let last_word = name[name.rfind(char::is_uppercase).unwrap_or(0)..].to_lowercase();
        let is_redundant =
            ["id", "index", "term"].contains(&&*last_word) || before.to_lowercase().contains(&last_word);
        let holds_number = group.inside.text.parse::<i128>().is_ok();
        let drops_redundant_name = is_redundant && (holds_number || self == Self::OuterFields);
        let drops_inner_name = is_nested && self == Self::OuterTypes;
        name == "Some" || drops_redundant_name || drops_inner_name
    }
}

/// Splits a trailing type name off a text: `last: Position ` becomes `("last: ", "Position")`. The name may be empty.
pub(super) fn split_type(before: &str) -> (&str, &str) {
    let start = before.trim_end().trim_end_matches(is_in_name).len();
    let name = before[start..].trim_end();
    if name.starts_with(char::is_uppercase) { (&before[..start], name) } else { (before, "") }
}

/// Whether these items are the fields of an object, not those of a list or a map.
pub(super) fn are_fields(items: &[Part<'_>]) -> bool {
    if FIELDS_MAX < items.len() {
        return false;
    }
    // More than half of the items must look like fields.
    let named = items.iter().filter_map(|item| field(item.text)).count();
    items.len() < 2 * named
}

/// Whether a text begins with the field in which an envelope holds its message.
pub(super) fn is_body(item: &str) -> bool {
    field(item).is_some_and(|(name, _)| BODY_FIELDS.contains(&name))
}

/// The name and the value of `term: 3`, `"term":3` or `term=3`. Keys such as `a` and `n1` are data.
pub(super) fn field(item: &str) -> Option<(&str, &str)> {
    let quote = if item.starts_with('"') { "\"" } else { "" };
    let item = &item[quote.len()..];
    let (name, rest) = item.split_at(item.find(|c: char| !c.is_ascii_alphabetic() && c != '_')?);
    let value = rest.strip_prefix(quote)?.strip_prefix([':', '='])?;
    let is_path = value.starts_with(':');
    (1 < name.len() && !is_path).then(|| (name, value.trim_start()))
}

fn is_in_name(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// Finds the kind that a message wraps. For the kind `Raft`, both `Raft(Append { .. })` and
/// `Raft { from: 1, body: Append { .. } }` give `Append`.
pub(super) fn wrapped_kind(kind: &str, message: &str) -> Option<String> {
    let outline = Outline::of(message);
    let outer = outline.whole().first_group().filter(|outer| outer.before.trim_end() == kind)?;
    let is_tuple = outer.open == '(';
    outer.inside.items().into_iter().find_map(|item| {
        if is_tuple {
            return kind_of_body(kind, item.text);
        }
        let (name, value) = field(item.text)?;
        if BODY_FIELDS.contains(&name) { kind_of_body(kind, value) } else { None }
    })
}

/// The kind that `body` names inside a message of the `outer_kind`. Returns `None` if it is only data.
fn kind_of_body(outer_kind: &str, body: &str) -> Option<String> {
    let outline = Outline::of(body);
    let group = outline.whole().first_group();
    let (before, name) = split_type(group.map_or(body, |group| group.before));
    let is_nested = false;
    let is_data = group.is_some_and(|group| {
        group.request().is_some() || Names::WithoutWrappers.drops_type(&group, is_nested)
    });
    if is_data || !before.is_empty() || ["", "None", outer_kind].contains(&name) {
        return None;
    }
    // If the body is itself an envelope, the kind inside it counts.
    match wrapped_kind(name, body) {
        Some(inner) if name.ends_with("Message") => Some(inner),
        _ => Some(name.to_owned()),
    }
}

/// The number by which a message of a Raft says which reads it confirms. `None` if several fields could be that number, because
/// a wrong round would mislead more than none.
pub(super) fn round(message: &str) -> Option<u64> {
    let outline = Outline::of(message);
    let mut rounds = Vec::new();
    let mut layers = vec![outline.whole()];
    // The fields of entries and of other contents are the user's data, so only wrappers and envelopes are opened.
    while let Some(layer) = layers.pop() {
        let Some(group) = layer.first_group() else { continue };
        let items = group.inside.items();
        let is_wrapper = group.open == '(' && items.len() == 1;
        for item in items {
            match field(item.text) {
                Some((name, value)) if ROUND_FIELDS.contains(&name) => rounds.extend(number_in(value)),
                Some(_) if is_body(item.text) => layers.push(item),
                None if is_wrapper => layers.push(item),
                _ => {}
            }
        }
    }
    rounds.first().copied().filter(|first| rounds.iter().all(|other| other == first))
}

/// Extracts the number from a value such as `7` or `Some(Round(7))`.
fn number_in(value: &str) -> Option<u64> {
    let value = value.trim_start_matches(|c: char| c.is_alphabetic() || c == '(');
    value[..value.find(|c: char| !c.is_ascii_digit()).unwrap_or(value.len())].parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kind_inside_a_wrapper_is_found() {
        for (message, kind) in [
            ("Raft(AppendCall { term: Term(1) }, [])", Some("AppendCall")),
            ("Raft(NodeId(1), Ping)", Some("Ping")),
            ("Raft(Message { from: 1, body: Vote(true) })", Some("Vote")),
            ("Raft { from: Address(1), msg: Ack(7) }", Some("Ack")),
            ("Raft { ballot: Ballot { number: 1 } }", None),
            ("Raft(Term(3), Some(1), None, \"Text\")", None),
        ] {
            assert_eq!(wrapped_kind("Raft", message).as_deref(), kind, "{message}");
        }
    }

    #[test]
    fn the_round_of_a_message_is_found() {
        let messages =
            ["Reply { round: Round(7), ok: true }", r#"{"to":2,"seq":12}"#, "A { context: [1, 2] }"];
        assert_eq!(messages.map(round), [Some(7), Some(12), None]);
    }

    #[test]
    fn only_a_field_of_the_message_itself_is_its_round() {
        for (message, expected) in [
            ("Append { entries: [Command { seq: 99 }], read_round: 17 }", Some(17)),
            ("Append { entries: [Command { seq: 99 }] }", None),
            ("Append { entry: Some(Command { term: 1, seq: 99 }), round: 17 }", Some(17)),
            ("Append { data: \"a, seq: 99\", round: 17 }", Some(17)),
            ("Append { payload: [Command { seq: 99 }] }", None),
            ("Append(Term(1), Command { seq: 99 })", None),
            (
                "Raft(Message { from: 1, body: Append { prev: Id { seq: 99 }, round: Some(Round(17)) } })",
                Some(17),
            ),
            ("Message { seq: 99, body: Append { round: 17 } }", None),
            (r#"{"to":2,"body":{"entries":[{"seq":99}],"seq":17}}"#, Some(17)),
            ("Append[term=1, entries=[Entry[seq=99]], seq=17]", Some(17)),
            ("Append { round: 17, entries: [Command { seq: 99, data: ", Some(17)),
        ] {
            assert_eq!(round(message), expected, "{message}");
        }
    }
}
