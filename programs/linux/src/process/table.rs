//! Processes or threads by their ids.

use super::Pid;
use std::collections::BTreeSet;
use std::ops::Index;

/// Like a `BTreeMap`, but a lookup takes constant time. Each system call needs many.
pub(crate) struct Table<T> {
    slots: Vec<Option<Box<T>>>,
    ids: BTreeSet<Pid>,
}

impl<T> Table<T> {
    pub(crate) fn new() -> Self {
        Self { slots: Vec::new(), ids: BTreeSet::new() }
    }

    pub(crate) fn get(&self, id: &Pid) -> Option<&T> {
        self.slots.get(*id as usize)?.as_deref()
    }

    pub(crate) fn get_mut(&mut self, id: &Pid) -> Option<&mut T> {
        self.slots.get_mut(*id as usize)?.as_deref_mut()
    }

    pub(crate) fn contains_key(&self, id: &Pid) -> bool {
        self.get(id).is_some()
    }

    pub(super) fn insert(&mut self, id: Pid, item: Box<T>) {
        self.slots.resize_with(self.slots.len().max(id as usize + 1), || None);
        self.slots[id as usize] = Some(item);
        self.ids.insert(id);
    }

    pub(super) fn remove(&mut self, id: &Pid) -> Option<Box<T>> {
        self.ids.remove(id);
        self.slots.get_mut(*id as usize)?.take()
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
