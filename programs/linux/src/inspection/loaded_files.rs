//! Finds the executable and the libraries that a process has loaded, and the real files from which gdb can read them.
//!
//! These functions require the process's address space to be the current one.

use crate::code::Code;
use crate::kernel::Kernel;
use crate::memory::{Address, MappedFile};
use crate::process::Pid;
use crate::real::pages::FileView;
use elf::abi::{DT_DEBUG, PT_DYNAMIC, PT_INTERP, PT_PHDR, PT_TLS};
use elf::{ElfBytes, endian::LittleEndian, segment::ProgramHeader};
use std::os::fd::{AsFd, AsRawFd};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::{fs, io};

/// A limit on the length of the linker's list, which may be circular if it is damaged.
const MODULES_MAX: usize = 4_096;

/// An entry in the dynamic linker's list of loaded files.
pub(super) struct Module {
    /// The address of its `link_map`.
    pub(super) entry: Address,
    pub(super) base: Address,
    /// The address of its dynamic section.
    pub(super) dynamic: Address,
    /// `None` for the vDSO.
    pub(super) file: Option<Rc<MappedFile>>,
}

impl Kernel {
    pub(super) fn executable_of(&self, pid: Pid) -> io::Result<Rc<MappedFile>> {
        let file = self.auxiliary_value(pid, libc::AT_ENTRY).and_then(|entry| self.file_at(entry));
        file.ok_or_else(|| io::Error::other("the process has no program in its memory"))
    }

    /// The process's auxiliary vector, without the vDSO, which has no sections that gdb could read.
    pub(super) fn auxiliary_bytes(&self, pid: Pid) -> Vec<u8> {
        let shown = self.processes[&pid].auxiliary.iter().filter(|[key, _]| *key != libc::AT_SYSINFO_EHDR);
        shown.chain(&[[0; 2]]).flatten().flat_map(|word| word.to_le_bytes()).collect()
    }

    /// The loaded files, starting with the program. The list is empty for a static program, and before the linker has
    /// run.
    pub(super) fn modules_of(&self, pid: Pid) -> Vec<Module> {
        let read = |entry: Address| Some((entry, self.memory.peek::<[Address; 4]>(entry).ok()?));
        std::iter::successors(self.first_module(pid).and_then(read), |(_, [.., next])| read(*next))
            .take(MODULES_MAX)
            .map(|(entry, [base, _, dynamic, _])| Module {
                entry,
                base,
                dynamic,
                file: self.file_at(dynamic),
            })
            .collect()
    }

    /// The path by which the program names its dynamic linker, and that file.
    pub(super) fn linker_of(&self, pid: Pid) -> Option<(String, Rc<MappedFile>)> {
        let address = self.segment_address(pid, PT_INTERP)?;
        let path = self.memory.peek_string(address, libc::PATH_MAX as usize).ok()?;
        let file = self.file_at(self.auxiliary_value(pid, libc::AT_BASE)?)?;
        Some((String::from_utf8(path).ok()?, file))
    }

    /// The address of a thread's thread-local variables for one module. `entry` is the module's `link_map`, or 0 in a
    /// static program.
    pub(super) fn local_storage(&self, tid: Pid, entry: Address) -> Option<Address> {
        let thread = self.threads.get(&tid)?;
        let earlier = self.modules_of(thread.pid).into_iter().take_while(|module| module.entry != entry);
        // The modules that have thread-local variables are numbered from 1.
        let number = 1 + earlier.filter_map(|module| segment(&*module.file?, PT_TLS)).count() as u64;
        let word = |base: Address, offset| self.memory.peek::<Address>(base.wrapping_add(offset)).ok();
        // The second word of the thread's control block points to its table of blocks.
        let table = word(thread.context.fs, 8)?;
        // In glibc, each item has two words. In musl, the second word is already the first block.
        let item_size = if word(table, 8)? == 0 { 16 } else { 8 };
        word(table, number * item_size).filter(|block| ![0, u64::MAX].contains(block))
    }

    /// The entry addresses of the named functions, as far as the program contains them.
    pub(super) fn entries_of(&self, pid: Pid, names: &[&str]) -> Option<Vec<Address>> {
        let entry = self.auxiliary_value(pid, libc::AT_ENTRY)?;
        let (start, mapping) = self.memory.mapping_at(entry)?;
        let view = FileView::of(mapping.file.as_ref()?.real.as_fd()).ok()?;
        let code = Code::parse(&view)?;
        let base = entry.wrapping_sub(code.address_of(mapping.offset + entry - start)?);
        let functions = names.iter().flat_map(|name| code.functions_named(name));
        Some(functions.map(|function| base.wrapping_add(function.start)).collect())
    }

    /// The head of the linker's list. It is the second word of the `r_debug` to which the tag `DT_DEBUG` points.
    fn first_module(&self, pid: Pid) -> Option<Address> {
        let addresses = (self.segment_address(pid, PT_DYNAMIC)?..Address::MAX).step_by(size_of::<[u64; 2]>());
        let mut tags =
            addresses.map_while(|at| self.memory.peek::<[u64; 2]>(at).ok().filter(|[tag, _]| *tag != 0));
        let [_, debug] = tags.find(|[tag, _]| *tag == DT_DEBUG as u64)?;
        self.memory.peek::<[Address; 2]>(debug).ok().map(|[_, first]| first)
    }

    fn segment_address(&self, pid: Pid, kind: u32) -> Option<Address> {
        let file = self.executable_of(pid).ok()?;
        let base = self.auxiliary_value(pid, libc::AT_PHDR)?.wrapping_sub(segment(&file, PT_PHDR)?.p_vaddr);
        Some(base.wrapping_add(segment(&file, kind)?.p_vaddr))
    }

    fn auxiliary_value(&self, pid: Pid, wanted: u64) -> Option<u64> {
        self.processes[&pid].auxiliary.iter().find(|[key, _]| *key == wanted).map(|[_, value]| *value)
    }

    fn file_at(&self, address: Address) -> Option<Rc<MappedFile>> {
        self.memory.mapping_at(address)?.1.file.clone()
    }
}

fn segment(file: &MappedFile, kind: u32) -> Option<ProgramHeader> {
    let view = FileView::of(file.real.as_fd()).ok()?;
    let segments = ElfBytes::<LittleEndian>::minimal_parse(&view).ok()?.segments()?;
    segments.iter().find(|segment| segment.p_type == kind)
}

/// The path of a file on the real machine. A file that exists only on the host is first copied into the folder
/// `copies`.
pub(super) fn real_path(file: &MappedFile, copies: &Path) -> io::Result<PathBuf> {
    if file.is_input {
        return fs::read_link(format!("/proc/self/fd/{}", file.real.as_raw_fd()));
    }
    let path = copies.join(file.inode.to_string());
    if !path.exists() {
        fs::create_dir_all(copies)?;
        fs::write(&path, &*FileView::of(file.real.as_fd())?)?;
    }
    Ok(path)
}
