//! Sets breakpoints in file-backed code without the program being able to see them.
//!
//! A *closed* code page has its original bytes but isn't executable, so the kernel gets a fault when a thread reaches
//! it. Only then does the kernel *open* the page, with or without breakpoints. Closed and open pages are both called
//! *guarded*.
//!
//! If the processor has protection keys, a page with breakpoints is execute-only, so that reading it traps too. Before
//! a program changes a mapping, its pages become ordinary again.

use super::{Address, MappedFile, Mapping, Memory, PAGE};
use crate::real::pages;
use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};
use rangemap::RangeSet;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

pub(crate) const INT3: u8 = 0xcc;
const CODE: i32 = PROT_READ | PROT_EXEC;

/// The breakpoints in one address space.
#[derive(Clone, Debug, Default)]
pub(super) struct Breakpoints {
    /// The pages that are closed or open.
    guarded: RangeSet<Address>,
    /// The number of guarded pages when code was last added.
    page_count: u64,
    /// The open pages, each with the addresses of its breakpoints and the bytes that they replaced.
    open: BTreeMap<Address, Vec<(Address, u8)>>,
    /// Whether some code may not be guarded.
    has_new_code: bool,
    /// The number of the last stall firing for which the pages were closed.
    last_firing: u64,
}

/// A page of a file that is mapped as code.
pub(crate) struct CodePage {
    pub(crate) address: Address,
    pub(crate) file: Rc<MappedFile>,
    /// The page's offset in the file.
    pub(crate) offset: u64,
    /// The number of pages in its mapping.
    pub(crate) mapping_pages: u64,
    /// The number of code pages in the whole address space.
    pub(crate) space_pages: u64,
}

impl Memory {
    /// The number of the last firing for which this space has closed its pages.
    pub(crate) fn last_firing(&self) -> u64 {
        self.space().layout.breakpoints.last_firing
    }

    pub(crate) fn set_last_firing(&mut self, number: u64) {
        self.space_mut().layout.breakpoints.last_firing = number;
    }

    pub(crate) fn has_new_code(&self) -> bool {
        self.space().layout.breakpoints.has_new_code
    }

    /// Closes the code that is not guarded yet.
    pub(crate) fn guard_code(&mut self) {
        let space = self.space_mut();
        let Breakpoints { guarded, page_count, has_new_code, .. } = &mut space.layout.breakpoints;
        let is_code = |map: &Mapping| map.protection == CODE && !map.is_shared && map.file.is_some();
        for (start, mapping) in space.layout.map.iter().filter(|(_, mapping)| is_code(mapping)) {
            guarded.gaps(&(start..mapping.end)).for_each(|gap| protect(gap, PROT_READ));
            guarded.insert(start..mapping.end);
        }
        *page_count = guarded.iter().map(|part| (part.end - part.start) / PAGE).sum();
        *has_new_code = false;
    }

    /// The guarded page that contains this address.
    pub(crate) fn code_page(&self, address: Address) -> Option<CodePage> {
        let Breakpoints { guarded, page_count, .. } = &self.space().layout.breakpoints;
        if !guarded.contains(&address) {
            return None;
        }
        let (start, mapping) = self.mapping_at(address)?;
        let address = address - address % PAGE;
        let mapping_pages = (mapping.end - start) / PAGE;
        let file = mapping.file.clone()?;
        let offset = mapping.offset + address - start;
        Some(CodePage { address, file, offset, mapping_pages, space_pages: *page_count })
    }

    pub(crate) fn open_pages(&self) -> impl Iterator<Item = CodePage> {
        self.space().layout.breakpoints.open.keys().filter_map(|page| self.code_page(*page))
    }

    /// The addresses of a page's breakpoints, or `None` if the page isn't open.
    pub(crate) fn breakpoints_in(&self, page: Address) -> Option<impl Iterator<Item = Address>> {
        Some(self.space().layout.breakpoints.open.get(&page)?.iter().map(|(address, _)| *address))
    }

    /// Makes a guarded page executable, with breakpoints at these addresses only.
    pub(crate) fn open_page(&mut self, page: Address, addresses: &[Address]) {
        self.space_mut().layout.breakpoints.remove_from(page);
        if !addresses.is_empty() {
            protect(page..page + PAGE, PROT_READ | PROT_WRITE);
        }
        let mut replaced = Vec::with_capacity(addresses.len());
        for address in addresses {
            let mut byte = [0];
            pages::read(*address, &mut byte);
            pages::write(*address, &[INT3]);
            replaced.push((*address, byte[0]));
        }
        self.space_mut().layout.breakpoints.open.insert(page, replaced);
        protect(page..page + PAGE, if addresses.is_empty() { CODE } else { PROT_EXEC });
    }

    pub(crate) fn close_page(&mut self, page: Address) {
        self.space_mut().layout.breakpoints.remove_from(page);
        protect(page..page + PAGE, PROT_READ);
    }
}

impl Breakpoints {
    /// Prepares for a new mapping or a new protection.
    pub(super) fn before_change(&mut self, range: &Range<Address>, protection: i32) {
        self.release(range);
        self.has_new_code |= protection == CODE;
    }

    /// Makes these pages ordinary again.
    pub(super) fn release(&mut self, range: &Range<Address>) {
        for part in self.guarded_in(range) {
            while let Some((&page, _)) = self.open.range(part.clone()).next() {
                self.remove_from(page);
            }
            protect(part.clone(), CODE);
            self.guarded.remove(part);
            self.has_new_code = true;
        }
    }

    /// Restores the real protections of the guarded pages in `range`, after they were reset to their mapping's
    /// protection.
    pub(super) fn protect_again(&self, range: &Range<Address>) {
        self.guarded_in(range).into_iter().for_each(|part| protect(part, PROT_READ));
        for (page, replaced) in self.open.range(range.clone()) {
            protect(*page..page + PAGE, if replaced.is_empty() { CODE } else { PROT_EXEC });
        }
    }

    /// Writes all breakpoints into a real process whose code may not contain them yet.
    pub(super) fn set_again(&self) {
        for (page, replaced) in self.open.iter().filter(|(_, replaced)| !replaced.is_empty()) {
            protect(*page..page + PAGE, PROT_READ | PROT_WRITE);
            for (address, _) in replaced {
                pages::write(*address, &[INT3]);
            }
        }
        self.protect_again(&pages::MAPPABLE[0]);
    }

    fn guarded_in(&self, range: &Range<Address>) -> Vec<Range<Address>> {
        self.guarded
            .overlapping(range)
            .map(|part| part.start.max(range.start)..part.end.min(range.end))
            .collect()
    }

    /// Removes a page's breakpoints. The caller must then set the page's protection.
    fn remove_from(&mut self, page: Address) {
        if let Some(replaced) = self.open.remove(&page).filter(|replaced| !replaced.is_empty()) {
            protect(page..page + PAGE, PROT_READ | PROT_WRITE);
            for (address, byte) in replaced {
                pages::write(address, &[byte]);
            }
        }
    }

    /// Like [`pages::read`], but shows the original bytes in place of breakpoints.
    pub(super) fn read(&self, start: Address, bytes: &mut [u8]) -> usize {
        let range = start - start % PAGE..start.saturating_add(bytes.len() as u64);
        let changed = self.open.range(range).filter(|(_, replaced)| !replaced.is_empty());
        // These pages may be execute-only, so make them readable for the moment.
        for (page, _) in changed.clone() {
            protect(*page..page + PAGE, CODE);
        }
        let count = pages::read(start, bytes);
        for (page, replaced) in changed {
            protect(*page..page + PAGE, PROT_EXEC);
            for (address, byte) in replaced {
                if let Some(place) = bytes[..count].get_mut(address.wrapping_sub(start) as usize) {
                    *place = *byte;
                }
            }
        }
        count
    }
}

pub(super) fn protect(range: Range<Address>, protection: i32) {
    pages::protect(&range, protection).expect("the real machine allows a mapping for each page of code");
}
