//! An ordered map that can be cloned in constant time, because clones share their nodes.
//!
//! The map is a B+ tree. An update copies any shared nodes on its path to the leaf, and modifies the others in place.
//! The first updates after a clone are therefore a little slower, but no single update is ever slow.

#[cfg(test)]
mod tests;

use alloc::sync::Arc;
use alloc::vec;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::hint::black_box;
use core::{fmt, iter, mem, slice};

/// The maximum number of entries in a leaf, and of children of a branch: a power of two. Larger nodes make lookups a little
/// faster, and the copies of shared nodes slower.
const NODE_MAX: usize = 16;

/// A node with at most this many items is merged with a neighbour if both fit into one node.
const SMALL_NODE: usize = NODE_MAX / 4;

/// The number of items by which the memory of a node grows. Doubling would leave a quarter of the memory of all nodes
/// unused.
const GROWTH: usize = 4;

/// An ordered map from `K` to `V`.
///
/// - All leaves have the same depth.
/// - No node is empty, and the root has no single child.
#[derive(Clone)]
pub struct CopyOnWriteMap<K, V> {
    root: Option<Arc<Node<K, V>>>,
    len: usize,
}

/// A child of a branch, with the key that separates it from the child before.
type Child<K, V> = (K, Arc<Node<K, V>>);

#[derive(Clone)]
enum Node<K, V> {
    /// The entries, by ascending key.
    Leaf(Vec<(K, V)>),
    /// The children, by ascending key. Each key is at most the smallest key of its child, and above all keys of the
    /// child before. That of the first child is never used.
    Branch(Vec<Child<K, V>>),
}

impl<K: Ord + Clone, V: Clone> CopyOnWriteMap<K, V> {
    /// A map of entries whose keys ascend. Much faster than inserting them, because nothing is searched.
    pub(crate) fn from_ascending<E>(entries: impl Iterator<Item = Result<(K, V), E>>) -> Result<Self, E> {
        let mut len = 0;
        let mut level = fill_nodes(entries.inspect(|_| len += 1), Node::Leaf)?;
        while 1 < level.len() {
            level = fill_nodes(level.into_iter().map(Ok), Node::Branch)?;
        }
        Ok(Self { root: level.pop().map(|(_, root)| root), len })
    }

    /// The number of entries.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether there are no entries.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The value of `key`.
    pub fn get(&self, key: &K) -> Option<&V> {
        let mut node = self.root.as_deref()?;
        loop {
            match node {
                Node::Branch(children) => node = &children[floor_position(children, key)].1,
                Node::Leaf(entries) => return Some(&entries[entry_position(entries, key).ok()?].1),
            }
        }
    }

    /// Loads the nodes on the way to each key into the processor's cache, and returns the values.
    ///
    /// A single lookup in a large map waits for the memory at each comparison, one after the other. This one takes each
    /// step for all keys, so that the processor waits for many at once. `load` must read a key's first bytes.
    pub(crate) fn prefetch(&self, keys: &[K], load: impl Fn(&K) -> usize) -> Vec<&V> {
        let Some(root) = self.root.as_deref() else { return Vec::new() };
        let mut paths = Vec::from_iter(keys.iter().map(|key| (key, root)));
        let mut values = Vec::new();
        while !paths.is_empty() {
            let mut searches = Vec::from_iter(paths.iter().map(|(_, node)| BinarySearch::new(node.len())));
            for _ in 0..NODE_MAX.ilog2() {
                // Load first: after a comparison that it has predicted wrongly, the processor discards later loads.
                let middles =
                    iter::zip(&paths, &searches).map(|((_, node), search)| node.key(search.middle()));
                black_box(middles.map(&load).sum::<usize>());
                for ((key, node), search) in iter::zip(&paths, &mut searches) {
                    search.narrow(*key < node.key(search.middle()));
                }
            }
            let mut positions = searches.iter().map(|search| search.low);
            paths.retain_mut(|(key, node)| {
                match (*node, positions.next().expect("each path has a search")) {
                    (Node::Branch(children), position) => {
                        *node = &children[position].1;
                        true
                    }
                    (Node::Leaf(entries), position) => {
                        let (held, value) = &entries[position];
                        values.extend((held == *key).then_some(value));
                        false
                    }
                }
            });
        }
        values
    }

    /// Whether `key` has a value.
    pub fn contains_key(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    /// Returns a mutable reference to the value of `key`.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let mut node = Arc::make_mut(self.root.as_mut()?);
        loop {
            match node {
                Node::Branch(children) => {
                    let position = floor_position(children, key);
                    node = Arc::make_mut(&mut children[position].1);
                }
                Node::Leaf(entries) => {
                    let position = entry_position(entries, key).ok()?;
                    return Some(&mut entries[position].1);
                }
            }
        }
    }

    /// Sets the value of `key`. Returns the previous value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let Some(root) = &mut self.root else {
            self.root = Some(Arc::new(Node::Leaf(vec![(key, value)])));
            self.len = 1;
            return None;
        };
        let (before, rest) = Arc::make_mut(root).insert(key, value);
        if let Some(rest) = rest {
            let first = root.key(0).clone();
            *root = Arc::new(Node::Branch(vec![(first, Arc::clone(root)), rest]));
        }
        self.len += usize::from(before.is_none());
        before
    }

    /// Removes `key`. Returns its value.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let root = self.root.as_mut()?;
        let removed = Arc::make_mut(root).remove(key)?;
        self.len -= 1;
        while let Node::Branch(children) = &**root
            && let [(_, child)] = &children[..]
        {
            *root = Arc::clone(child);
        }
        if self.len == 0 {
            self.root = None;
        }
        Some(removed)
    }

    /// The smallest key with its value.
    #[inline]
    pub fn first(&self) -> Option<(&K, &V)> {
        let mut node = self.root.as_deref()?;
        loop {
            match node {
                Node::Branch(children) => node = &children[0].1,
                Node::Leaf(entries) => return entries.first().map(|(key, value)| (key, value)),
            }
        }
    }

    /// The entries, by ascending key.
    pub fn iter(&self) -> Iter<'_, K, V> {
        let mut iter = Iter { branches: Vec::new(), entries: [].iter(), left: self.len };
        self.root.iter().for_each(|root| iter.descend(root));
        iter
    }

    /// The entries whose keys are at least `first`, by ascending key.
    pub fn iter_from<'a>(&'a self, first: &K) -> impl Iterator<Item = (&'a K, &'a V)> + use<'a, K, V> {
        let mut iter = Iter { branches: Vec::new(), entries: [].iter(), left: 0 };
        let mut below = self.root.as_deref();
        while let Some(node) = below {
            below = match node {
                Node::Branch(children) => {
                    let position = floor_position(children, first);
                    iter.branches.push(children[position + 1..].iter());
                    Some(&children[position].1)
                }
                Node::Leaf(entries) => {
                    let (Ok(position) | Err(position)) = entry_position(entries, first);
                    iter.entries = entries[position..].iter();
                    None
                }
            };
        }
        iter::from_fn(move || iter.advance())
    }

    /// The keys, ascending.
    pub fn keys(&self) -> impl ExactSizeIterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }
}

/// Puts ascending items into nodes, all but the last of which are full.
fn fill_nodes<K: Clone, T, V, E>(
    items: impl Iterator<Item = Result<(K, T), E>>,
    node: impl Fn(Vec<(K, T)>) -> Node<K, V>,
) -> Result<Vec<Child<K, V>>, E> {
    let mut items = items.fuse();
    let mut nodes = Vec::new();
    while let Some(first) = items.next().transpose()? {
        let key = first.0.clone();
        let mut node_items = Vec::with_capacity(NODE_MAX);
        node_items.push(first);
        for item in items.by_ref().take(NODE_MAX - 1) {
            node_items.push(item?);
        }
        nodes.push((key, Arc::new(node(node_items))));
    }
    Ok(nodes)
}

/// A search for the last item of a node whose key is at most a given one, or else for the first item. Lookups and
/// [`CopyOnWriteMap::prefetch`] share it, so that they read the same memory.
struct BinarySearch {
    /// The result is in `low..high`.
    low: usize,
    high: usize,
}

impl BinarySearch {
    #[inline]
    fn new(len: usize) -> Self {
        Self { low: 0, high: len }
    }

    /// The item to compare next.
    #[inline]
    fn middle(&self) -> usize {
        self.low.midpoint(self.high)
    }

    /// Halves the range. Once it has a single item, `low` stays.
    #[inline]
    fn narrow(&mut self, is_before_middle: bool) {
        if is_before_middle { self.high = self.middle() } else { self.low = self.middle() }
    }
}

/// The position of the last item whose key is at most `key`; 0 if there is none. In a branch, only this child can hold it.
fn floor_position<K: Ord, T>(items: &[(K, T)], key: &K) -> usize {
    let mut search = BinarySearch::new(items.len());
    while search.low + 1 < search.high {
        search.narrow(*key < items[search.middle()].0);
    }
    search.low
}

/// The position of `key` in a leaf, or that at which to insert it.
fn entry_position<K: Ord, V>(entries: &[(K, V)], key: &K) -> Result<usize, usize> {
    let position = floor_position(entries, key);
    match key.cmp(&entries[position].0) {
        Ordering::Less => Err(position),
        Ordering::Equal => Ok(position),
        Ordering::Greater => Err(position + 1),
    }
}

/// Inserts an item into a node. If there is no room, the end of the node is split off and returned.
fn insert_item<K, T>(items: &mut Vec<(K, T)>, position: usize, item: (K, T)) -> Option<Vec<(K, T)>> {
    if items.len() < NODE_MAX {
        if items.len() == items.capacity() {
            items.reserve_exact(GROWTH);
        }
        items.insert(position, item);
        return None;
    }
    if position == NODE_MAX {
        // Keys often arrive in ascending order. Then all nodes become full.
        return Some(vec![item]);
    }
    let mut rest = items.split_off(NODE_MAX / 2);
    match position.checked_sub(items.len()) {
        Some(position) => rest.insert(position, item),
        None => items.insert(position, item),
    }
    // If keys arrive in nearly ascending order, the first half never grows again, so it moves to a smaller block.
    // An allocator may ignore `shrink_to_fit`.
    *items = items.split_off(0);
    Some(rest)
}

impl<K: Ord + Clone, V: Clone> Node<K, V> {
    fn len(&self) -> usize {
        match self {
            Self::Leaf(entries) => entries.len(),
            Self::Branch(children) => children.len(),
        }
    }

    fn key(&self, position: usize) -> &K {
        match self {
            Self::Leaf(entries) => &entries[position].0,
            Self::Branch(children) => &children[position].0,
        }
    }

    /// Sets the value of `key`. Returns the previous value, and the end of this node if it had to be split.
    fn insert(&mut self, key: K, value: V) -> (Option<V>, Option<Child<K, V>>) {
        let (before, rest) = match self {
            Self::Leaf(entries) => match entry_position(entries, &key) {
                Ok(position) => (Some(mem::replace(&mut entries[position].1, value)), None),
                Err(position) => (None, insert_item(entries, position, (key, value)).map(Self::Leaf)),
            },
            Self::Branch(children) => {
                let position = floor_position(children, &key);
                let (before, split) = Arc::make_mut(&mut children[position].1).insert(key, value);
                let rest = split.and_then(|child| insert_item(children, position + 1, child));
                (before, rest.map(Self::Branch))
            }
        };
        (before, rest.map(|rest| (rest.key(0).clone(), Arc::new(rest))))
    }

    fn remove(&mut self, key: &K) -> Option<V> {
        match self {
            Self::Leaf(entries) => Some(entries.remove(entry_position(entries, key).ok()?).1),
            Self::Branch(children) => {
                let position = floor_position(children, key);
                let child = Arc::make_mut(&mut children[position].1);
                let removed = child.remove(key)?;
                if child.len() <= SMALL_NODE {
                    merge_child(children, position);
                }
                Some(removed)
            }
        }
    }

    /// Appends the items of the next node at the same depth, whose keys are at least `first`.
    fn append(&mut self, first: K, next: Self) {
        match (self, next) {
            (Self::Leaf(entries), Self::Leaf(more)) => entries.extend(more),
            (Self::Branch(children), Self::Branch(mut more)) => {
                // The key of the first child was not used so far, and may be too high.
                more[0].0 = first;
                children.extend(more);
            }
            _ => unreachable!("all leaves have the same depth"),
        }
    }
}

/// Merges the small child at `position` with a neighbour if both fit into one node, which is always so if it is empty.
fn merge_child<K: Ord + Clone, V: Clone>(children: &mut Vec<Child<K, V>>, position: usize) {
    let left = position.saturating_sub(1);
    match &children[left..] {
        [(_, one), (_, other), ..] if one.len() + other.len() <= NODE_MAX => {
            let (first, right) = children.remove(left + 1);
            if 0 < right.len() {
                Arc::make_mut(&mut children[left].1).append(first, Arc::unwrap_or_clone(right));
            }
        }
        [(_, only)] if only.len() == 0 => children.clear(),
        _ => {}
    }
}

/// The entries of a [`CopyOnWriteMap`], by ascending key.
pub struct Iter<'a, K, V> {
    /// The children that follow, of each branch above the current leaf.
    branches: Vec<slice::Iter<'a, Child<K, V>>>,
    /// The entries that follow in the current leaf.
    entries: slice::Iter<'a, (K, V)>,
    left: usize,
}

impl<'a, K, V> Iter<'a, K, V> {
    /// Goes to the first leaf below `node`.
    fn descend(&mut self, mut node: &'a Node<K, V>) {
        loop {
            match node {
                Node::Leaf(entries) => {
                    self.entries = entries.iter();
                    return;
                }
                Node::Branch(children) => {
                    let mut children = children.iter();
                    let (_, first) = children.next().expect("no node is empty");
                    self.branches.push(children);
                    node = first;
                }
            }
        }
    }

    /// The next entry, without counting it.
    fn advance(&mut self) -> Option<(&'a K, &'a V)> {
        loop {
            if let Some((key, value)) = self.entries.next() {
                return Some((key, value));
            }
            match self.branches.last_mut()?.next() {
                Some((_, node)) => self.descend(node),
                None => drop(self.branches.pop()),
            }
        }
    }
}

impl<'a, K, V> Iterator for Iter<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        let entry = self.advance()?;
        self.left -= 1;
        Some(entry)
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.left, Some(self.left))
    }
}

impl<K, V> ExactSizeIterator for Iter<'_, K, V> {}

impl<K, V> Default for CopyOnWriteMap<K, V> {
    fn default() -> Self {
        Self { root: None, len: 0 }
    }
}

impl<K: Ord + Clone, V: Clone> FromIterator<(K, V)> for CopyOnWriteMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::default();
        for (key, value) in entries {
            map.insert(key, value);
        }
        map
    }
}

impl<K: Ord + Clone, V: Clone + PartialEq> PartialEq for CopyOnWriteMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl<K: Ord + Clone, V: Clone + Eq> Eq for CopyOnWriteMap<K, V> {}

impl<K: Ord + Clone + fmt::Debug, V: Clone + fmt::Debug> fmt::Debug for CopyOnWriteMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}
