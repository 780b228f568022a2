//! Detects the pages that programs write through a shared file mapping, by keeping each page read-only until its first
//! write.

use super::map::MappedFile;
use super::{Address, Memory, PAGE};
use crate::real::pages;
use std::rc::Rc;

impl Memory {
    /// The files and offsets of the pages that were written since the last call.
    pub(crate) fn take_written_pages(&mut self) -> Vec<(Rc<MappedFile>, u64)> {
        if self.written.is_empty() {
            return Vec::new();
        }
        self.generation += 1;
        self.protect_taken_pages();
        std::mem::take(&mut self.written).into_iter().map(|((_, offset), file)| (file, offset)).collect()
    }

    /// Makes the pages read-only again whose writes have been taken. Each real process must do this for itself.
    pub(super) fn protect_taken_pages(&mut self) {
        let generation = self.generation;
        let space = self.space_mut();
        if std::mem::replace(&mut space.generation, generation) == generation {
            return;
        }
        space.unprotected.sort_unstable();
        for run in space.unprotected.chunk_by(|page, next| page + PAGE == *next) {
            let range = run[0]..run[run.len() - 1] + PAGE;
            for (start, mapping) in space.layout.map.within(&range) {
                let part = start.max(range.start)..mapping.end.min(range.end);
                pages::protect(&part, mapping.real_protection()).expect("it only joins mappings");
            }
        }
        space.unprotected.clear();
    }

    pub(crate) fn is_watched_and_writable(&self, address: Address) -> bool {
        self.mapping_at(address).is_some_and(|(_, mapping)| mapping.real_protection() != mapping.protection)
    }

    /// Handles a write fault. If the page is watched, records the write, unprotects the page and returns true.
    pub(crate) fn allow_watched_write(&mut self, address: Address) -> bool {
        let page = address - address % PAGE;
        // A page beyond the end of the file cannot be read either.
        if !self.is_watched_and_writable(page) || self.peek::<u8>(page).is_err() {
            return false;
        }
        let (start, mapping) = self.mapping_at(page).expect("the page is watched");
        let file = mapping.file.clone().expect("a watched mapping has a file");
        let offset = mapping.offset + page - start;
        let protection = mapping.protection;
        if pages::protect(&(page..page + PAGE), protection).is_err() {
            // Linux limits the number of mappings. Protecting the other pages again merges their mappings.
            self.generation += 1;
            self.protect_taken_pages();
            pages::protect(&(page..page + PAGE), protection)
                .expect("the real machine allows two further mappings");
        }
        self.written.insert((file.inode, offset), file);
        self.space_mut().unprotected.push(page);
        true
    }
}
