//! The optional items that a search has used up, now and at earlier points.
//!
//! A long history has thousands of them, so a copy of the set for each visited combination would be too large. The search gives
//! items back in the reverse order in which it took them, so all its sets form a tree, and each is the path to one node.

/// A set of items that [`UsedItems::save`] returned, identified by the number of its last node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct UsedSet(u32);

const EMPTY: UsedSet = UsedSet(u32::MAX);

/// The current set, and the saved ones.
#[derive(Debug, Default)]
pub(super) struct UsedItems {
    nodes: Vec<Node>,
    /// The number of nodes that saved sets may need. Later ones are dropped when their items are given back.
    saved: usize,
    /// The nodes of the current set, in the order in which their items were used.
    path: Vec<UsedSet>,
    /// Each item's node in `path`, or [`EMPTY`] if the item is unused.
    node_of: Vec<UsedSet>,
}

/// The set `earlier` with one more item.
#[derive(Clone, Copy, Debug)]
struct Node {
    item: u32,
    earlier: UsedSet,
}

impl UsedItems {
    /// Prepares for a search among this many items.
    pub(super) fn start(&mut self, items: usize) {
        self.nodes.clear();
        self.saved = 0;
        self.path.clear();
        self.node_of.clear();
        self.node_of.resize(items, EMPTY);
    }

    pub(super) fn push(&mut self, item: u32) {
        let node = UsedSet(self.nodes.len() as u32);
        self.nodes.push(Node { item, earlier: self.current() });
        self.path.push(node);
        self.node_of[item as usize] = node;
    }

    /// Gives back the item that was used last.
    pub(super) fn pop(&mut self) {
        let node = self.path.pop().expect("an item is used before it is given back").0 as usize;
        self.node_of[self.nodes[node].item as usize] = EMPTY;
        self.nodes.truncate(node.max(self.saved));
    }

    /// Keeps the current set. Counts its memory in `steps`.
    pub(super) fn save(&mut self, steps: &mut u64) -> UsedSet {
        *steps += size_of_val(&self.nodes[self.saved..]) as u64;
        self.saved = self.nodes.len();
        self.current()
    }

    /// Whether all items of a saved set are in the current one. Counts its work in `steps`.
    pub(super) fn includes(&self, mut set: UsedSet, steps: &mut u64) -> bool {
        while let Some(Node { item, earlier }) = self.nodes.get(set.0 as usize) {
            *steps += 1;
            match self.node_of[*item as usize] {
                EMPTY => return false,
                // From here on, both sets are the same path.
                node if node == set => break,
                _ => set = *earlier,
            }
        }
        true
    }

    fn current(&self) -> UsedSet {
        self.path.last().copied().unwrap_or(EMPTY)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_saved_set_is_included_whenever_its_items_are_used_in_any_order() {
        let mut used = UsedItems::default();
        used.start(4);
        used.push(0);
        let first = used.save(&mut 0);
        used.push(1);
        used.push(2);
        let second = used.save(&mut 0);
        let included = |used: &UsedItems| [EMPTY, first, second].map(|set| used.includes(set, &mut 0));
        used.pop();
        used.push(3);
        assert_eq!(included(&used), [true, true, false]);
        (0..3).for_each(|_| used.pop());
        used.push(2);
        used.push(1);
        assert_eq!(included(&used), [true, false, false]);
        used.push(0);
        assert_eq!(included(&used), [true, true, true]);
    }
}
