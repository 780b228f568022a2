//! A list with one item per log index. Items at the beginning can be forgotten, so that memory does not grow with the
//! length of a run.

use seaworthy_core::types::LogIndex;

/// One item per index, without gaps.
#[derive(Clone, Debug)]
pub(crate) struct PerIndex<T> {
    /// The index of the first item.
    base: LogIndex,
    items: Vec<T>,
}

impl<T> PerIndex<T> {
    /// An empty list whose first item will be that of `base`.
    pub(crate) fn new(base: LogIndex) -> Self {
        Self { base, items: Vec::new() }
    }

    /// The index of the first item.
    pub(crate) fn base(&self) -> LogIndex {
        self.base
    }

    /// The index after that of the last item.
    #[inline]
    pub(crate) fn next(&self) -> LogIndex {
        LogIndex(self.base.0 + self.items.len() as u64)
    }

    /// The number of items kept.
    pub(crate) fn len(&self) -> usize {
        self.items.len()
    }

    /// The item at `index`; `None` if it was forgotten or does not exist yet.
    #[inline]
    pub(crate) fn get(&self, index: LogIndex) -> Option<&T> {
        self.items.get(self.slot(index)?)
    }

    /// The last item.
    #[inline]
    pub(crate) fn last(&self) -> Option<&T> {
        self.items.last()
    }

    /// All items.
    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.items.iter_mut()
    }

    /// Adds an item after the last.
    #[inline]
    pub(crate) fn push(&mut self, item: T) {
        self.items.push(item);
    }

    /// Drops the items from `index` on.
    #[inline]
    pub(crate) fn truncate(&mut self, index: LogIndex) {
        self.items.truncate(self.slot(index).unwrap_or(0));
    }

    /// Forgets the items before `index`. The cost is that of moving the remaining items.
    pub(crate) fn forget_before(&mut self, index: LogIndex) {
        if let Some(gone) = self.slot(index) {
            self.items.drain(..gone.min(self.items.len()));
            self.base = index;
        }
    }

    /// The position of `index` in `items`, which may be behind the last; `None` if it was forgotten.
    fn slot(&self, index: LogIndex) -> Option<usize> {
        let position = index.0.checked_sub(self.base.0)?;
        Some(usize::try_from(position).expect("a log fits in memory"))
    }
}

impl<T: Copy> PerIndex<T> {
    /// Appends the items of `other` after the end of this one, up to `end`.
    pub(crate) fn extend_from(&mut self, other: &Self, end: LogIndex) {
        let first = other.slot(self.next()).expect("the other has not forgotten items that this one needs");
        let last = other.slot(end).expect("the end is not before the first");
        self.items.extend_from_slice(&other.items[first..=last]);
    }

    /// Becomes equal to `other`, reusing its own allocation.
    pub(crate) fn copy_from(&mut self, other: &Self) {
        self.base = other.base;
        self.items.clone_from(&other.items);
    }
}

impl<T: Clone + Default> PerIndex<T> {
    /// Extends the list with defaults up to `index`, and returns the item there. Returns `None` if that item was forgotten.
    pub(crate) fn get_or_extend(&mut self, index: LogIndex) -> Option<&mut T> {
        let slot = self.slot(index)?;
        if self.items.len() <= slot {
            self.items.resize(slot + 1, T::default());
        }
        Some(&mut self.items[slot])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forgotten_items_do_not_come_back() {
        let mut window = PerIndex::new(LogIndex(1));
        (1..=9).for_each(|number| window.push(number));
        window.forget_before(LogIndex(4));
        assert_eq!((window.base(), window.next(), window.len()), (LogIndex(4), LogIndex(10), 6));
        assert_eq!(
            (window.get(LogIndex(3)), window.get(LogIndex(4)), window.get(LogIndex(10))),
            (None, Some(&4), None)
        );
        assert_eq!(window.get_or_extend(LogIndex(3)), None);
        assert_eq!(window.get_or_extend(LogIndex(12)), Some(&mut 0));
        window.truncate(LogIndex(6));
        assert_eq!((window.last(), window.next()), (Some(&5), LogIndex(6)));
        window.forget_before(LogIndex(2));
        assert_eq!(window.base(), LogIndex(4), "the base never goes back");
        window.forget_before(LogIndex(20));
        assert_eq!((window.next(), window.len()), (LogIndex(20), 0));
    }
}
