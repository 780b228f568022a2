//! Creates, copies, switches and maps address spaces. Each space is held by one real process, which is reused after its
//! programs have ended.

use super::breakpoints::Breakpoints;
use super::map::{Map, MappedFile, Mapping};
use super::reuse::{Changes, Family, Remains, SpareZeros};
use super::usage::UsedPages;
use super::{Address, Image, Memory, PAGE};
use crate::machine::random::Fingerprint;
use crate::outcome::{Errno, Result, Stop, unsupported};
use crate::real::pages::{self, MAPPABLE};
use crate::real::turns::{Handover, Turn};
use rustix::process::{Resource, getrlimit};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::ops::Range;
use std::rc::Rc;

/// Where `brk` begins.
pub(super) const HEAP_START: Address = 0x3000_0000_0000;
/// The area for mappings whose address the program doesn't choose.
const MAPPING_AREA: Range<Address> = 0x4000_0000_0000..0x4f00_0000_0000;
/// The end of the first thread's stack. Some versions of AddressSanitizer have their heap from `0x5000_0000_0000` on.
pub(crate) const STACK_TOP: Address = 0x4f80_0000_0000;
/// How many unused real processes stay for later programs.
const UNUSED_MAX: usize = 12;
/// The inodes of anonymous files count up from here, far above those of named files.
const ANONYMOUS_INODE_BASE: u64 = 1 << 62;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SpaceId(u64);

#[derive(Debug)]
pub(super) struct Space {
    pub(super) turn: Turn,
    pub(super) holder: Holder,
    /// How many processes run in the space. After `vfork` there are two.
    pub(super) users: u32,
    pub(super) layout: Layout,
    /// The watched pages that are writable, because their first write has already been recorded.
    pub(super) unprotected: Vec<Address>,
    /// The value of [`Memory::generation`] at which they were written.
    pub(super) generation: u64,
    pub(super) remains: Option<Remains>,
    pub(super) spare: SpareZeros,
    /// The real process's page fault count at the last search for used pages, or `None` before the first search.
    pub(super) faults_at_search: Option<u64>,
}

/// The part of a space's state that doesn't depend on its real process. It excludes the contents of the memory.
#[derive(Clone, Debug)]
pub(super) struct Layout {
    pub(super) map: Map,
    /// The search for a gap begins here, so that an address is seldom used twice.
    cursor: Address,
    pub(super) heap_end: Address,
    pub(super) breakpoints: Breakpoints,
    /// Whether the space may contain pages that a real fork replaces with zeros.
    pub(super) is_wiped_on_fork: bool,
    pub(super) family: Option<Family>,
    pub(super) changes: Changes,
    pub(super) used: UsedPages,
}

/// What holds the memory of a space.
#[derive(Debug)]
pub(super) enum Holder {
    /// No real process exists yet, so the pages are only in the image.
    Nothing(Image),
    /// A real process that is empty or has remains. It loads the image at its next turn.
    Unprepared(Image),
    Process,
}

impl Layout {
    fn empty() -> Self {
        Self {
            map: Map::default(),
            cursor: MAPPING_AREA.start,
            heap_end: HEAP_START,
            breakpoints: Breakpoints::default(),
            is_wiped_on_fork: false,
            family: None,
            changes: Changes::new(),
            used: UsedPages::default(),
        }
    }
}

impl Space {
    pub(super) fn empty(turn: Turn, users: u32) -> Self {
        Self {
            turn,
            holder: Holder::Process,
            users,
            layout: Layout::empty(),
            unprotected: Vec::new(),
            generation: 0,
            remains: None,
            spare: SpareZeros::default(),
            faults_at_search: None,
        }
    }
}

impl Memory {
    pub(crate) fn new() -> Self {
        let first = SpaceId(0);
        Self {
            fingerprint: Fingerprint::default(),
            spaces: BTreeMap::from([(first, Space::empty(Turn::new(), 0))]),
            current: first,
            first,
            last_space: first,
            last_change: 0,
            unforked: Vec::new(),
            written: BTreeMap::new(),
            generation: 0,
            segments: Default::default(),
            anonymous_files: 0,
            has_marked_code: false,
            tracks_usage: false,
            unmeasured_bytes: 0,
        }
    }

    pub(super) fn space(&self) -> &Space {
        &self.spaces[&self.current]
    }

    pub(super) fn space_mut(&mut self) -> &mut Space {
        self.spaces.get_mut(&self.current).expect("the running process has a space")
    }

    /// A space for a new program, which must [`clear`](Self::clear) it first, or restore a snapshot of this family.
    pub(crate) fn new_space(&mut self, family: Option<Family>) -> SpaceId {
        let empty = || self.unused_space(None);
        // Give up another family's remains only if no more unused spaces may be kept.
        let oldest = || if UNUSED_MAX <= self.unused().count() { self.unused().next() } else { None };
        match self.unused_space(family).or_else(empty).or_else(oldest) {
            Some(id) => {
                self.spaces.get_mut(&id).expect("it was just found").users = 1;
                id
            }
            None => self
                .add_space(Space { holder: Holder::Nothing(Image::new()), ..Space::empty(Turn::new(), 1) }),
        }
    }

    fn unused(&self) -> impl Iterator<Item = SpaceId> {
        self.spaces.iter().filter(|(_, space)| space.users == 0).map(|(id, _)| *id)
    }

    /// An unused space with the remains of `family`, or an empty one if `family` is `None`.
    pub(super) fn unused_space(&self, family: Option<Family>) -> Option<SpaceId> {
        let fitting = self
            .unused()
            .filter(|id| self.spaces[id].remains.as_ref().map(|remains| remains.family) == family);
        // Prefer the current space, which needs no handover.
        fitting.min_by_key(|id| *id != self.current)
    }

    /// A copy of the current space, which must not change before the current call returns.
    pub(crate) fn copy_space(&mut self) -> SpaceId {
        self.find_used_pages();
        self.space_mut().layout.used.share_with_child();
        self.copy_into_remains().unwrap_or_else(|| {
            let Space { layout, unprotected, generation, spare, .. } = self.space();
            let id = self.add_space(Space {
                layout: layout.clone(),
                unprotected: unprotected.clone(),
                generation: *generation,
                spare: spare.clone(),
                ..Space::empty(Turn::new(), 1)
            });
            self.unforked.push(id);
            id
        })
    }

    fn add_space(&mut self, space: Space) -> SpaceId {
        self.last_space.0 += 1;
        self.spaces.insert(self.last_space, space);
        self.last_space
    }

    /// Adds a user to the current space.
    pub(crate) fn share_space(&mut self) -> SpaceId {
        self.space_mut().users += 1;
        self.current
    }

    /// Removes a user from the current space.
    pub(crate) fn leave_space(&mut self) {
        self.space_mut().users -= 1;
        if self.space().users == 0 {
            let Some(remains) = self.find_remains() else { return self.clear() };
            let space = self.space_mut();
            *space =
                Space { remains: Some(remains), generation: space.generation, ..Space::empty(space.turn, 0) };
        }
    }

    /// Unmaps all of the current space.
    pub(crate) fn clear(&mut self) {
        MAPPABLE.iter().try_for_each(pages::unmap).expect("unmapping everything splits no mapping");
        let space = self.space_mut();
        *space = Space { generation: space.generation, ..Space::empty(space.turn, space.users) };
    }

    pub(crate) fn take_fork(&mut self) -> Option<Handover> {
        self.unforked.pop().map(|id| Handover::Fork(self.spaces[&id].turn))
    }

    /// Prepares the current space. It must be called first whenever a real process gets the turn.
    pub(crate) fn begin_turn(&mut self) {
        if let Holder::Unprepared(image) = std::mem::replace(&mut self.space_mut().holder, Holder::Process) {
            self.realize(&image);
        }
        self.protect_taken_pages();
    }

    /// The next handover that is needed to make a space the current one, or `None` if it already is.
    pub(crate) fn pass_to(&mut self, id: SpaceId) -> Option<Handover> {
        if id == self.current {
            return None;
        }
        self.find_used_pages();
        let space = self.spaces.get_mut(&id).expect("a space lasts while it is used");
        if let Holder::Nothing(image) = &mut space.holder {
            space.holder = Holder::Unprepared(std::mem::take(image));
            return Some(Handover::ForkEmpty(space.turn));
        }
        let own = self.space().turn;
        let next = self.spaces[&id].turn;
        let is_surplus =
            self.space().users == 0 && self.current != self.first && UNUSED_MAX < self.unused().count();
        let previous = std::mem::replace(&mut self.current, id);
        if is_surplus {
            self.spaces.remove(&previous);
            return Some(Handover::Leave { next });
        }
        Some(Handover::Pass { own, next })
    }

    pub(crate) fn mapping_at(&self, address: Address) -> Option<(Address, &Mapping)> {
        self.space().layout.map.at(address)
    }

    pub(crate) fn mappings(&self) -> impl Iterator<Item = (Address, &Mapping)> {
        self.space().layout.map.iter()
    }

    /// Chooses where to map `length` bytes.
    pub(crate) fn find_gap(&mut self, length: u64, alignment: u64) -> Result<Address> {
        let space = self.space_mut();
        let from = |start| space.layout.map.find_gap(start..MAPPING_AREA.end, length, alignment);
        let start = from(space.layout.cursor).or_else(|| from(MAPPING_AREA.start)).ok_or(Errno::NOMEM)?;
        space.layout.cursor = start + length;
        Ok(start)
    }

    /// Adds a mapping to the current space, replacing whatever it overlaps.
    pub(crate) fn map(&mut self, start: Address, mapping: Mapping) -> Result<()> {
        if !pages::is_mappable(&(start..mapping.end)) {
            return Err(if start < MAPPABLE[0].start { Errno::PERM } else { Errno::NOMEM }.into());
        }
        self.space_mut().layout.breakpoints.before_change(&(start..mapping.end), mapping.protection);
        self.note_change(&(start..mapping.end));
        self.space_mut().spare.map(start, &mapping).map_err(refused)?;
        self.space_mut().layout.used.remove(&(start..mapping.end));
        self.space_mut().layout.map.insert(start, mapping);
        Ok(())
    }

    pub(super) fn unmap(&mut self, range: Range<Address>) -> Result<()> {
        let parts = MAPPABLE.map(|area| range.start.max(area.start)..range.end.min(area.end));
        for range in parts.into_iter().filter(|part| !part.is_empty()) {
            self.space_mut().layout.breakpoints.release(&range);
            pages::unmap(&range).map_err(refused)?;
            let Space { layout, spare, .. } = self.space_mut();
            spare.forget(&range);
            layout.map.remove(&range);
            layout.used.remove(&range);
            layout.changes.remove(range);
        }
        Ok(())
    }

    pub(crate) fn protect(&mut self, range: Range<Address>, protection: i32) -> Result<()> {
        if protection & libc::PROT_WRITE == 0 {
            self.find_used_pages_in(&range);
        }
        self.space_mut().layout.breakpoints.before_change(&range, protection);
        let map = &mut self.space_mut().layout.map;
        if !map.covers(&range) {
            return Err(Errno::NOMEM.into());
        }
        let is_read_only = |mapping: &Mapping| {
            mapping.is_shared && mapping.file.as_ref().is_some_and(|file| file.is_read_only)
        };
        if protection & libc::PROT_WRITE != 0 && map.within(&range).any(|(_, mapping)| is_read_only(mapping))
        {
            return Err(Errno::ACCESS.into());
        }
        // After a failure, the remaining mappings go back into the map unchanged.
        let mut result = Ok(());
        for (start, old) in map.remove(&range) {
            let new = Mapping { protection, ..old.clone() };
            result = result.and_then(|()| pages::protect(&(start..new.end), new.real_protection()));
            map.insert(start, if result.is_ok() { new } else { old });
        }
        self.space_mut().spare.forget(&range);
        self.note_change(&range);
        result.map_err(refused)
    }

    /// Maps the stack of a new program.
    pub(crate) fn map_stack(&mut self, size: u64, protection: i32) -> Result<()> {
        self.map(STACK_TOP - size.next_multiple_of(PAGE), Mapping::zeros(STACK_TOP, protection))
    }

    /// Creates a zero-filled file for an anonymous shared mapping.
    pub(super) fn new_anonymous_file(&mut self, path: &str, size: u64) -> Result<Rc<MappedFile>> {
        let create = rustix::fs::memfd_create("shared", rustix::fs::MemfdFlags::empty());
        let real = create.map_err(|error| unsupported(format!("real shared memory ({error})")))?;
        rustix::fs::ftruncate(&real, size).map_err(refused)?;
        self.anonymous_files += 1;
        let inode = ANONYMOUS_INODE_BASE + self.anonymous_files;
        Ok(Rc::new(MappedFile {
            real: Rc::new(real),
            path: path.into(),
            inode,
            is_input: false,
            watches_writes: false,
            description: None,
            is_read_only: false,
            marked: None,
        }))
    }

    /// The files that are mapped as shared in a range, each with the offset and the length of that part.
    pub(crate) fn files_in(&self, address: Address, length: u64) -> Result<Vec<(Rc<MappedFile>, u64, u64)>> {
        let range = super::mapping_calls::pages_from(address, length)?;
        if !self.space().layout.map.covers(&range) {
            return Err(Errno::NOMEM.into());
        }
        let parts = self.space().layout.map.within(&range).filter_map(|(start, mapping)| {
            let part = start.max(range.start)..mapping.end.min(range.end);
            if !mapping.is_shared {
                return None;
            }
            let file = mapping.file.clone()?;
            Some((file, mapping.offset + part.start - start, part.end - part.start))
        });
        Ok(parts.collect())
    }

    /// The text of `/proc/PID/maps`.
    pub(crate) fn maps_text(&self, id: SpaceId) -> String {
        let mut text = String::new();
        for (start, mapping) in self.spaces.get(&id).iter().flat_map(|space| space.layout.map.iter()) {
            let Mapping { end, protection, offset, .. } = *mapping;
            let letters = [(libc::PROT_READ, 'r'), (libc::PROT_WRITE, 'w'), (libc::PROT_EXEC, 'x')];
            let access = String::from_iter(
                letters.map(|(bit, letter)| if protection & bit == 0 { '-' } else { letter }),
            );
            let sharing = if mapping.is_shared { 's' } else { 'p' };
            let (inode, name) = match &mapping.file {
                Some(file) => (file.inode, String::from_utf8_lossy(&file.path)),
                None if start == HEAP_START => (0, "[heap]".into()),
                None if end == STACK_TOP => (0, "[stack]".into()),
                None => (0, "".into()),
            };
            let _ =
                writeln!(text, "{start:08x}-{end:08x} {access}{sharing} {offset:08x} 00:00 {inode} {name}");
        }
        text
    }

    pub(crate) fn mapped_size(&self, id: SpaceId) -> u64 {
        let mappings = self.spaces.get(&id).into_iter().flat_map(|space| space.layout.map.iter());
        mappings.map(|(start, mapping)| mapping.end - start).sum()
    }

    /// Whether any process has a mapping that was made from the description with this id.
    pub(crate) fn has_mapping_of(&self, description: u64) -> bool {
        let mut mappings = self.spaces.values().flat_map(|space| space.layout.map.iter());
        mappings.any(|(_, mapping)| {
            mapping.file.as_ref().is_some_and(|file| file.description == Some(description))
        })
    }
}

/// Converts an error from the real machine. A lack of real resources isn't the program's fault and wouldn't be
/// reproducible, so it ends the run as undecided.
pub(super) fn refused(error: Errno) -> Stop {
    match error {
        Errno::NOMEM if getrlimit(Resource::As).current.is_some() => {
            unsupported("more address space than the real machine gives it (raise `ulimit -v`)")
        }
        Errno::NOMEM | Errno::AGAIN | Errno::NFILE | Errno::PERM => {
            unsupported(format!("a mapping that the real machine refuses ({error})"))
        }
        _ => error.into(),
    }
}
