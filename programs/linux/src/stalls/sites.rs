//! Finds the *sites*, which are the instructions at which a thread can stall. It decodes only the functions in the
//! requested pages.
//!
//! A breakpoint in a data table, or in the middle of an instruction, would change what the program computes. A function
//! therefore has sites only if the file records its bounds, and all its bytes decode as instructions.

use crate::code::{Code, Unindexed, decode, is_all_code};
use crate::memory::{Address, CodePage, MappedFile, Memory, PAGE};
use crate::real::pages::FileView;
use iced_x86::{Instruction, Mnemonic, OpKind, Register};
use seaworthy_shared_types::CodePlace;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::os::fd::AsFd;
use std::rc::{Rc, Weak};
use xxhash_rust::xxh3::xxh3_64;

/// An imported function counts as a lock if its name contains one of these, ignoring case.
const LOCK_NAMES: [&str; 8] = ["mutex", "rwlock", "_lock", "unlock", "cond", "sem_", "mtx_", "cnd_"];
/// A function in the same file counts as a lock if an atomic instruction is among this many of its first ones.
const LOCK_INSTRUCTIONS_MAX: usize = 40;
/// It also counts if it wraps a lock, by calling one within this many instructions.
const WRAPPER_INSTRUCTIONS_MAX: usize = 16;
/// The most wrappers that may lead to a lock.
const WRAPPERS_MAX: u8 = 4;

/// The kinds of site, from the most common to the rarest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    /// A store to memory other than the stack.
    Store,
    /// A call, or the entry of a function.
    Call,
    /// An atomic instruction or a call of a lock, or the instruction after one.
    Lock,
    /// The instruction after an atomic store or exchange. These publish a value, or release a lock.
    Publication,
}

/// A cache of the sites in each mapped file.
#[derive(Default)]
pub(super) struct Sites(Vec<(Weak<MappedFile>, Option<FileSites>)>);

/// The stall sites of one file. Addresses are the file's own, without the base at which it is loaded.
struct FileSites {
    unindexed: Unindexed,
    /// The import slots through which the file calls the locks of other files.
    imported_locks: BTreeSet<Address>,
    /// Whether each function is a lock, by its address and the number of wrappers that may still follow.
    locks: BTreeMap<(Address, u8), bool>,
    /// The starts of the functions whose sites are in `sites`.
    decoded: BTreeSet<Address>,
    sites: BTreeMap<Address, Kind>,
    /// The address and content hash of each page whose functions are all decoded, by file offset.
    pages: BTreeMap<u64, Option<(Address, u64)>>,
    /// The functions that rules have asked for, by name and size.
    named: BTreeMap<(String, Option<u64>), Option<Function>>,
}

/// A function that has at least one site.
#[derive(Clone, Default)]
pub(super) struct Function {
    /// The function's offset in the file.
    pub(super) start: u64,
    /// Whether the function still has the size that the rule recorded.
    pub(super) is_unchanged: bool,
    /// The sites as distances from the function's start, in order.
    pub(super) sites: Vec<u64>,
    /// The file offsets of its sites in inlined copies, which are looked up only if the function has changed.
    pub(super) inlined: Vec<u64>,
}

impl Sites {
    /// The sites in a page, as distances from its start. There are none if the program has modified the page.
    pub(super) fn in_page(&mut self, page: &CodePage, memory: &Memory) -> Vec<(u64, Kind)> {
        let Some(file) = self.of_file(&page.file) else { return Vec::new() };
        if !file.pages.contains_key(&page.offset) {
            let found = file.decode_page(page);
            file.pages.insert(page.offset, found);
        }
        let Some((start, hash)) = file.pages[&page.offset] else { return Vec::new() };
        let is_unmodified =
            memory.peek(page.address).is_ok_and(|bytes: [u8; PAGE as usize]| xxh3_64(&bytes) == hash);
        if !is_unmodified {
            return Vec::new();
        }
        file.sites.range(start..start + PAGE).map(|(address, kind)| (address - start, *kind)).collect()
    }

    /// The function that a place names. If several have that name, it is the one closest in size.
    pub(super) fn in_function(&mut self, file: &Rc<MappedFile>, place: &CodePlace) -> Option<Function> {
        let known = self.of_file(file)?;
        let key = (place.function.clone(), place.size);
        if !known.named.contains_key(&key) {
            let found = known.decode_named(file, place);
            known.named.insert(key.clone(), found);
        }
        known.named[&key].clone()
    }

    fn of_file(&mut self, file: &Rc<MappedFile>) -> Option<&mut FileSites> {
        let position = self.0.iter().position(|(known, _)| known.as_ptr() == Rc::as_ptr(file));
        let position = position.unwrap_or_else(|| {
            self.0.retain(|(known, _)| 0 < known.strong_count());
            self.0.push((Rc::downgrade(file), FileSites::new(file)));
            self.0.len() - 1
        });
        self.0[position].1.as_mut()
    }
}

impl FileSites {
    fn new(file: &MappedFile) -> Option<Self> {
        // Skip the dynamic linker. It runs at each function's first call, and would take most stalls of a short
        // program.
        if memchr::memmem::find(&file.path, b"/ld-linux").is_some() {
            return None;
        }
        let view = FileView::of(file.real.as_fd()).ok()?;
        let code = Code::parse(&view)?;
        let locks = code.imports().filter(|(_, name)| {
            let name = name.to_ascii_lowercase();
            LOCK_NAMES.iter().any(|part| name.contains(part))
        });
        Some(Self {
            unindexed: code.unindexed(),
            imported_locks: locks.map(|(word, _)| word).collect(),
            locks: BTreeMap::new(),
            decoded: BTreeSet::new(),
            sites: BTreeMap::new(),
            pages: BTreeMap::new(),
            named: BTreeMap::new(),
        })
    }

    fn decode_page(&mut self, page: &CodePage) -> Option<(Address, u64)> {
        let view = FileView::of(page.file.real.as_fd()).ok()?;
        let code = Code::parse(&view)?;
        let start = code.page_address(page.offset)?;
        for function in code.functions_in(&(start..start.checked_add(PAGE)?), &self.unindexed) {
            self.add_function(&code, &function);
        }
        let mut bytes = Vec::from_iter(view.get(page.offset as usize..)?.iter().take(PAGE as usize).copied());
        bytes.resize(PAGE as usize, 0);
        Some((start, xxh3_64(&bytes)))
    }

    fn decode_named(&mut self, file: &MappedFile, place: &CodePlace) -> Option<Function> {
        let view = FileView::of(file.real.as_fd()).ok()?;
        let code = Code::parse(&view)?;
        let mut sites_in = |range: &Range<Address>| {
            for function in code.functions_in(range, &self.unindexed) {
                self.add_function(&code, &function);
            }
            Vec::from_iter(self.sites.range(range.clone()).map(|(site, _)| *site))
        };
        let size_change =
            |range: &Range<Address>| (range.end - range.start).abs_diff(place.size.unwrap_or(0));
        let mut found = Function::default();
        if let Some(range) = code.functions_named(&place.function).into_iter().min_by_key(size_change) {
            found.start = code.offset_of(range.start)?;
            found.is_unchanged = size_change(&range) == 0;
            found.sites.extend(sites_in(&range).iter().map(|site| site - range.start));
        }
        let source = place.line.as_ref().and_then(|line| line.split(':').next());
        if let Some(source) = source
            && !found.is_unchanged
        {
            let parts = code.inlined_parts(&place.function, source).unwrap_or_default();
            found.inlined.extend(parts.iter().flat_map(sites_in).filter_map(|site| code.offset_of(site)));
        }
        (!found.sites.is_empty() || !found.inlined.is_empty()).then_some(found)
    }

    fn add_function(&mut self, code: &Code<'_>, function: &Range<Address>) {
        let is_new = self.decoded.insert(function.start);
        // Skip Go's runtime, where a stall stops all goroutines, and its library, which would take most of a server's
        // stalls.
        if !is_new || code.is_standard_go(function.start) {
            return;
        }
        let instructions = Vec::from_iter(decode(code, function.clone()));
        if !is_all_code(&instructions, function) {
            return;
        }
        let mut kind_after_lock = None;
        for instruction in &instructions {
            let is_call = instruction.mnemonic() == Mnemonic::Call;
            let is_lock =
                is_atomic(instruction) || is_call && self.enters_lock(code, instruction, WRAPPERS_MAX);
            let kind = if is_lock {
                Some(Kind::Lock)
            } else if is_call || instruction.ip() == function.start {
                Some(Kind::Call)
            } else {
                is_store(instruction).then_some(Kind::Store)
            };
            // The instruction after a lock is a site too. If both kinds apply, the rarer one wins.
            let kind = kind.max(kind_after_lock);
            let after = if instruction.mnemonic() == Mnemonic::Xchg { Kind::Publication } else { Kind::Lock };
            kind_after_lock = is_lock.then_some(after);
            // The program's own breakpoint is no site, because it must reach the program's handler.
            if let Some(kind) = kind
                && instruction.mnemonic() != Mnemonic::Int3
            {
                self.sites.insert(instruction.ip(), kind);
            }
        }
    }

    /// Whether a call or a jump goes to a lock, through at most this many `wrappers`.
    fn enters_lock(&mut self, code: &Code<'_>, branch: &Instruction, wrappers: u8) -> bool {
        if branch.is_ip_rel_memory_operand() {
            return self.imported_locks.contains(&branch.ip_rel_memory_address());
        } else if branch.op0_kind() != OpKind::NearBranch64 {
            return false;
        }
        let target = branch.near_branch64();
        if let Some(known) = self.locks.get(&(target, wrappers)) {
            return *known;
        }
        let mut is_lock = false;
        for (count, next) in decode(code, target..Address::MAX).take(LOCK_INSTRUCTIONS_MAX).enumerate() {
            let may_be_wrapper =
                count < WRAPPER_INSTRUCTIONS_MAX && matches!(next.mnemonic(), Mnemonic::Call | Mnemonic::Jmp);
            is_lock = is_atomic(&next)
                || (may_be_wrapper && 0 < wrappers && self.enters_lock(code, &next, wrappers - 1));
            if is_lock || matches!(next.mnemonic(), Mnemonic::Ret | Mnemonic::Jmp) {
                break;
            }
        }
        self.locks.insert((target, wrappers), is_lock);
        is_lock
    }
}

pub(super) fn is_atomic(instruction: &Instruction) -> bool {
    instruction.has_lock_prefix()
        || instruction.mnemonic() == Mnemonic::Xchg && instruction.op0_kind() == OpKind::Memory
}

fn is_store(instruction: &Instruction) -> bool {
    instruction.mnemonic() == Mnemonic::Mov
        && instruction.op0_kind() == OpKind::Memory
        && instruction.memory_base() != Register::RSP
}
