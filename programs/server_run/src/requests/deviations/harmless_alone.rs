//! Recognizes the writes that hold data, but do no harm without the rest of their request.

use super::harmless::object_of;
use super::usual::{Comparison, Kind};
use crate::requests::Write;
use crate::requests::protocols::Nature;
use std::collections::BTreeSet;

impl<'a> Comparison<'a> {
    /// Whether a write does no harm without the rest of its request: it adds a file that nothing refers to, overwrites one of
    /// several copies, or fills or empties a cache.
    pub(super) fn is_harmless_alone(&self, write: &Write, kind: Kind<'a>) -> bool {
        let is_to_cache = || write.change.key.is_some() && self.harmless.is_to_cache(write);
        match write.change.nature {
            Nature::NewFile => !write.is_read_later,
            Nature::Removal => is_to_cache() || self.harmless.is_like_expiring_key(write),
            Nature::Repeatable | Nature::Rewrite => is_to_cache() || self.has_second_copy(write, kind),
            _ => false,
        }
    }

    /// Whether requests of this kind take turns to overwrite this file or another one.
    fn has_second_copy(&self, write: &Write, kind: Kind<'a>) -> bool {
        let files_of = |position: &usize| {
            let overwrites = self.done_writes_of(*position).filter(|it| it.overwrites_file());
            BTreeSet::from_iter(overwrites.map(object_of))
        };
        let sets =
            BTreeSet::from_iter(self.examples_of(kind).iter().map(files_of).filter(|it| !it.is_empty()));
        write.overwrites_file() && sets.iter().any(|files| !files.contains(&object_of(write)))
    }

    /// Whether most requests of this kind do without this new file. A runtime that caches compiled code writes such files.
    pub(super) fn is_occasional_file(&self, write: &Write, kind: Kind<'a>) -> bool {
        let examples = self.examples_of(kind);
        let makers = examples
            .iter()
            .filter(|it| self.done_writes_of(**it).any(|other| object_of(other) == object_of(write)));
        write.change.nature == Nature::NewFile && 1 < examples.len() && 2 * makers.count() <= examples.len()
    }
}

impl Write {
    /// Whether it replaces the content of an ordinary file. The lack of a size rules out SQLite, whose writes count their rows.
    fn overwrites_file(&self) -> bool {
        self.is_to_own_disk()
            && self.change.size.is_none()
            && matches!(self.change.nature, Nature::Repeatable | Nature::Rewrite)
    }
}
