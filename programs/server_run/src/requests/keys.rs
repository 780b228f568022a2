//! Tells the fixed part of a key of Redis from the ids in it.

use super::Requests;
use std::collections::{BTreeMap, BTreeSet};

const SEPARATORS: [char; 4] = [':', '/', '.', '-'];

/// The key of a write, with the command that changes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Key {
    pub(super) command: String,
    pub(super) name: String,
}

/// `order:*` for `order:17:items`. Judged by one key alone, all but its beginning may differ from one request to the next.
pub(super) fn key_pattern(key: &str) -> String {
    let is_name = |it: char| it.is_alphabetic() || it == '_';
    let first = key.split(SEPARATORS).next().unwrap_or_default();
    match key.find(|it| !is_name(it)) {
        None => key.to_owned(),
        Some(end) if end == first.len() => format!("{}*", &key[..=end]),
        // The letters before a digit may be part of a random id.
        Some(_) if first.chars().all(|it| it.is_ascii_hexdigit()) => "*".to_owned(),
        Some(end) => format!("{}*", &key[..end]),
    }
}

/// Ever longer patterns for a key, such as `shop:*`, `shop:order:*` and `shop:order:open`. A later part with a digit is an id.
fn patterns(key: &str) -> Vec<String> {
    let mut patterns = vec![key_pattern(key)];
    let mut end = 0;
    for part in key.split_inclusive(SEPARATORS) {
        let is_last = end + part.len() == key.len();
        if (0 < end || is_last) && part.contains(|it: char| it.is_ascii_digit()) {
            break;
        }
        end += part.len();
        patterns.push(if is_last { key.to_owned() } else { format!("{}*", &key[..end]) });
    }
    patterns
}

impl Requests {
    /// Names each write of a key by its longest pattern that recurs in most rounds of tests.
    pub(super) fn refine_key_patterns(&mut self) {
        let mut rounds = BTreeMap::<String, BTreeSet<usize>>::new();
        for write in &self.writes {
            let round = self.rounds.partition_point(|start| *start <= write.number);
            for pattern in write.change.key.iter().flat_map(|key| patterns(&key.name)) {
                rounds.entry(pattern).or_default().insert(round);
            }
        }
        for change in self.writes.iter_mut().map(|write| &mut write.change) {
            let Some(key) = &change.key else { continue };
            let patterns = patterns(&key.name);
            let recurs = |pattern: &&String| rounds[&patterns[0]].len().max(2) < 2 * rounds[*pattern].len();
            change.object.clone_from(patterns.iter().rfind(recurs).unwrap_or(&patterns[0]));
            change.label = key.label(&change.object);
        }
    }
}

impl Key {
    pub(super) fn label(&self, pattern: &str) -> String {
        format!("{} {pattern}", self.command).trim_end().to_owned()
    }
}
