//! Replaces node names such as `n1` and `n2` with the names of their services, in trace lines and sentences.

use seaworthy_engine::engine::trace::{Record, TraceEvent, TraceLine};

/// Replaces the node names in `text`, which is the text of `line` or a short form of it. Anything that a program
/// printed, wrote or sent stays as it is.
pub fn line_with_names(line: &TraceLine, text: &str, names: &[String]) -> String {
    // A line begins with the nodes that it is about. Any later ones may be part of a program's output.
    let nodes = match (line.record, line.event()) {
        (
            Some(
                Record::Sent { .. }
                | Record::Duplicated { .. }
                | Record::Delivered { .. }
                | Record::Lost { .. },
            ),
            _,
        ) => 2,
        (Some(_), None) | (_, Some(TraceEvent::Fault(_))) => usize::MAX,
        _ => line.node.iter().count(),
    };
    with_first_names(text, names, nodes)
}

/// Replaces every node name in a sentence that quotes no program output.
pub fn with_names(text: &str, names: &[String]) -> String {
    with_first_names(text, names, usize::MAX)
}

/// Replaces the first `count` node names.
fn with_first_names(text: &str, names: &[String], mut count: usize) -> String {
    let mut named = String::with_capacity(text.len());
    for word in text.split_inclusive(' ') {
        let (node, rest) = word.split_at(word.find(|c: char| " ,.:;@')".contains(c)).unwrap_or(word.len()));
        let number = node.strip_prefix('n').and_then(|digits| digits.parse::<usize>().ok()?.checked_sub(1));
        let name = number.and_then(|position| names.get(position)).filter(|_| 0 < count);
        count -= usize::from(name.is_some());
        named.extend([name.map_or(node, String::as_str), rest]);
    }
    named
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_is_named_once_and_no_other_word_changes() {
        let names = ["n2", "db"].map(str::to_owned);
        assert_eq!(
            with_names("links n1 ↔ n2, n3 cut; n2:80 /n1 n1x n0", &names),
            "links n2 ↔ db, n3 cut; db:80 /n1 n1x n0"
        );
        assert_eq!(with_first_names("n2 prints: n2 is up", &names, 1), "db prints: n2 is up");
    }
}
