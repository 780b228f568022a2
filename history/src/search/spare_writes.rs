//! Hides all but the first of several identical writes with an unknown outcome from the search.
//!
//! Such a write stays possible until the end. If values repeat, thousands of them pile up, and every step
//! would examine them all. An order can always use identical writes in the order of their calls, so the next
//! one, the *spare*, is needed only once the first has taken effect.

use super::{Link, Search};
use crate::part::Part;
use crate::part::compact_operation::NumberedEffect;
use rustc_hash::FxHashMap;
use std::num::NonZeroU32;

impl Search {
    /// Removes the spare writes from the list. This must be called before anything takes effect.
    pub(super) fn set_spares_aside<S>(&mut self, part: &Part<S>) {
        self.spares.clear();
        if part.has_general_effects || !part.positions.is_empty() {
            return;
        }
        let mut last_equal = FxHashMap::default();
        for (number, item) in (0..).zip(&part.items) {
            let has_unknown_outcome = !item.is_required && item.end == u64::MAX;
            if !has_unknown_outcome || !self.is_linked(number) {
                continue;
            }
            let change = match item.effect {
                NumberedEffect::Write(to) => (None, to),
                NumberedEffect::Replace(from, to) => (Some(from), to),
                _ => continue,
            };
            if let Some(last) = last_equal.insert(change, number) {
                self.spares.resize(part.items.len(), None);
                self.spares[last as usize] = NonZeroU32::new(number);
                self.unlink(number);
            }
        }
    }

    #[inline]
    pub(super) fn spare_of(&self, item: u32) -> Option<u32> {
        self.spares.get(item as usize)?.map(NonZeroU32::get)
    }

    /// Inserts a spare write at its place in the list. An old spare belongs near the start of the list, and a
    /// recent one is close to a later item that is still linked, so we search from both places at once.
    pub(super) fn link_spare(&mut self, spare: u32) {
        let end = self.links.len() as u32 - 1;
        let mut in_list = self.links[end as usize].next;
        let mut later = spare + 1;
        while in_list < spare && later < end && !self.is_linked(later) {
            in_list = self.links[in_list as usize].next;
            later += 1;
            self.steps += 1;
        }
        let next = if spare < in_list { in_list } else { later };
        let previous = self.links[next as usize].previous;
        self.links[spare as usize] = Link { previous, next };
        self.links[previous as usize].next = spare;
        self.links[next as usize].previous = spare;
    }

    fn is_linked(&self, item: u32) -> bool {
        self.links[self.links[item as usize].previous as usize].next == item
    }
}
