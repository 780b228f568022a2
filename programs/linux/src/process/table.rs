//! Provides the table in which the kernel looks up processes and threads by id.

use super::Pid;
use std::collections::{BTreeSet, VecDeque};
use std::ops::Index;

/// Like a `BTreeMap`, but with constant-time lookups, because every system call needs many of them.
pub(crate) struct Table<T> {
    /// The items, indexed by id minus `first`, because a node's ids may begin in the thousands.
    slots: VecDeque<Option<Box<T>>>,
    first: Pid,
    ids: BTreeSet<Pid>,
}

impl<T> Table<T> {
    pub(crate) fn new() -> Self {
        Self { slots: VecDeque::new(), first: 0, ids: BTreeSet::new() }
    }

    pub(crate) fn get(&self, id: &Pid) -> Option<&T> {
        self.slots.get(id.wrapping_sub(self.first) as usize)?.as_deref()
    }

    pub(crate) fn get_mut(&mut self, id: &Pid) -> Option<&mut T> {
        self.slots.get_mut(id.wrapping_sub(self.first) as usize)?.as_deref_mut()
    }

    pub(crate) fn contains_key(&self, id: &Pid) -> bool {
        self.get(id).is_some()
    }

    pub(super) fn insert(&mut self, id: Pid, item: Box<T>) {
        if self.slots.is_empty() {
            self.first = id;
        }
        while id < self.first {
            self.slots.push_front(None);
            self.first -= 1;
        }
        let position = (id - self.first) as usize;
        self.slots.resize_with(self.slots.len().max(position + 1), || None);
        self.slots[position] = Some(item);
        self.ids.insert(id);
    }

    pub(super) fn remove(&mut self, id: &Pid) -> Option<Box<T>> {
        self.ids.remove(id);
        self.slots.get_mut(id.wrapping_sub(self.first) as usize)?.take()
    }

    pub(crate) fn len(&self) -> usize {
        self.ids.len()
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &Pid> {
        self.ids.iter()
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &T> {
        self.ids.iter().map(|id| &self[id])
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Pid, &T)> {
        self.keys().zip(self.values())
    }
}

impl<T> Index<&Pid> for Table<T> {
    type Output = T;

    fn index(&self, id: &Pid) -> &T {
        self.get(id).expect("the id is in use")
    }
}
