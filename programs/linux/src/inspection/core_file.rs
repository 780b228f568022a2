//! Writes the current address space as an ELF core file for gdb. Pages of zeros become holes in the file.

use super::loaded_files::real_path;
use super::registers;
use crate::kernel::Kernel;
use crate::memory::{Address, Mapping, PAGE};
use crate::process::Pid;
use crate::real::PROGRAM_END;
use bytemuck::{Pod, Zeroable, bytes_of, cast_slice};
use elf::abi::{EM_X86_64, ET_CORE, NT_AUXV, NT_FILE, NT_FPREGSET, NT_PRPSINFO, NT_PRSTATUS};
use elf::abi::{PF_R, PF_W, PF_X, PT_LOAD, PT_NOTE};
use std::fs::File;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// Larger mappings are left out. Only a sanitizer's shadow memory exceeds this size.
const MAPPING_BYTES_MAX: u64 = 64 << 30;
/// The address at which the core stores the libraries' real paths, because gdb can't open the simulated ones. No
/// program has memory there.
const REAL_PATHS: Address = PROGRAM_END;
/// The offset of the path pointer in a `link_map`.
const NAME_OFFSET: u64 = 8;
const HEADER_SIZE: u64 = 64;

/// The segments that aren't mappings: the notes, and the real paths.
const EXTRA_SEGMENTS: usize = 2;

// Sizes in Linux's `elf_prpsinfo`.
const PRPSINFO_SIZE: usize = 136;
const PRPSINFO_BYTES_BEFORE_PID: usize = 24;
const PRPSINFO_ARGUMENT_BYTES_MAX: usize = 79;
/// The number of 32-bit words before the registers in Linux's `elf_prstatus`.
const PRSTATUS_HEAD_WORDS: usize = 28;
/// The size of the x87 and SSE state, as `fxsave` stores it.
const FXSAVE_SIZE: usize = 512;

/// ELF's program header.
#[derive(Clone, Copy, Default, Pod, Zeroable)]
#[repr(C)]
struct Segment {
    kind: u32,
    flags: u32,
    offset: u64,
    address: Address,
    physical_address: u64,
    stored_size: u64,
    size: u64,
    alignment: u64,
}

struct Core {
    file: File,
    segments: Vec<Segment>,
    length: u64,
}

impl Core {
    /// Appends a segment, and returns the file offset of its bytes.
    fn add(&mut self, segment: Segment) -> u64 {
        let offset = self.length.next_multiple_of(PAGE);
        self.segments.push(Segment { offset, ..segment });
        self.length = offset + segment.stored_size;
        offset
    }

    fn add_bytes(&mut self, kind: u32, address: Address, bytes: &[u8]) -> io::Result<()> {
        let size = bytes.len() as u64;
        let offset = self.add(Segment {
            kind,
            flags: PF_R,
            address,
            stored_size: size,
            size,
            alignment: 4,
            ..Segment::default()
        });
        self.file.write_all_at(bytes, offset)
    }

    fn replace_word(&self, address: Address, word: u64) -> io::Result<()> {
        for segment in self.segments.iter().filter(|segment| segment.kind == PT_LOAD) {
            if (segment.address..segment.address + segment.stored_size).contains(&address) {
                return self.file.write_all_at(bytes_of(&word), segment.offset + address - segment.address);
            }
        }
        Ok(())
    }

    fn finish(self) -> io::Result<()> {
        let count =
            u16::try_from(self.segments.len()).map_err(|_| io::Error::other("it has too many mappings"))?;
        // `e_ident`: 64 bits, little-endian, version 1.
        let mut header = b"\x7fELF\x02\x01\x01\0\0\0\0\0\0\0\0\0".to_vec();
        // `e_type`, `e_machine`, and the two halves of `e_version`.
        header.extend(bytes_of(&[ET_CORE, EM_X86_64, 1, 0]));
        // `e_entry`, `e_phoff`, `e_shoff`.
        header.extend(bytes_of(&[0, HEADER_SIZE, 0]));
        // The two halves of `e_flags`, `e_ehsize`, `e_phentsize`, `e_phnum`, and three fields about sections.
        header.extend(bytes_of(&[0, 0, HEADER_SIZE as u16, size_of::<Segment>() as u16, count, 0, 0, 0]));
        header.extend_from_slice(cast_slice(&self.segments));
        self.file.write_all_at(&header, 0)?;
        self.file.set_len(self.length)
    }
}

impl Kernel {
    /// Writes a core in which thread `tid` has received `signal`. Returns the real path of the program.
    pub(super) fn write_core(&self, path: &Path, tid: Pid, signal: i32) -> io::Result<PathBuf> {
        let pid = self.threads[&tid].pid;
        let copies = path.with_extension("files");
        let is_wanted = |(start, mapping): &(Address, &Mapping)| {
            mapping.protection != libc::PROT_NONE && mapping.end - start <= MAPPING_BYTES_MAX
        };
        let mappings = Vec::from_iter(self.memory.mappings().filter(is_wanted));
        let length = HEADER_SIZE + ((mappings.len() + EXTRA_SEGMENTS) * size_of::<Segment>()) as u64;
        let mut core = Core { file: File::create_new(path)?, segments: Vec::new(), length };
        core.add_bytes(PT_NOTE, 0, &self.notes(tid, signal, &copies)?)?;
        for (start, mapping) in mappings {
            self.add_mapping(&mut core, start, mapping)?;
        }
        // Point each library's entry at its real path. The first module is the program itself.
        let mut paths = vec![0];
        for module in self.modules_of(pid).into_iter().skip(1) {
            core.replace_word(module.entry + NAME_OFFSET, REAL_PATHS + paths.len() as u64)?;
            let path = match module.file {
                Some(file) => real_path(&file, &copies)?,
                None => PathBuf::new(),
            };
            paths.extend(path.as_os_str().as_bytes().iter().chain(&[0]));
        }
        paths.resize(paths.len().next_multiple_of(PAGE as usize), 0);
        core.add_bytes(PT_LOAD, REAL_PATHS, &paths)?;
        core.finish()?;
        real_path(&*self.executable_of(pid)?, &copies)
    }

    fn add_mapping(&self, core: &mut Core, start: Address, mapping: &Mapping) -> io::Result<()> {
        let size = mapping.end - start;
        let written = self.memory.written_pages(&(start..mapping.end));
        let is_unchanged = mapping.protection == libc::PROT_READ | libc::PROT_EXEC
            || written.as_ref().is_some_and(Vec::is_empty);
        let is_in_input_file = is_unchanged && mapping.file.as_ref().is_some_and(|file| file.is_input);
        let stored_size = match (is_in_input_file, mapping.offset) {
            // gdb reads such a mapping from its file, but needs the first page to compare the build id.
            (true, 0) => PAGE,
            (true, _) => 0,
            (false, _) => size,
        };
        let bits = [(libc::PROT_READ, PF_R), (libc::PROT_WRITE, PF_W), (libc::PROT_EXEC, PF_X)];
        let flags = bits.iter().filter(|(bit, _)| mapping.protection & bit != 0).map(|(_, flag)| flag).sum();
        let offset = core.add(Segment {
            kind: PT_LOAD,
            flags,
            address: start,
            stored_size,
            size,
            alignment: PAGE,
            ..Segment::default()
        });
        let pages = match written {
            // Without a file, the pages that weren't written contain only zeros.
            Some(written) if mapping.file.is_none() => written,
            _ => (start..start + stored_size).step_by(PAGE as usize).collect(),
        };
        for page in pages {
            let mut bytes = [0; PAGE as usize];
            if self.memory.peek_into(page, &mut bytes).is_ok() && bytes != [0; PAGE as usize] {
                core.file.write_all_at(&bytes, offset + page - start)?;
            }
        }
        Ok(())
    }

    /// The core's notes, which describe the process, its threads and its files. Thread `first` is listed first.
    fn notes(&self, first: Pid, signal: i32, copies: &Path) -> io::Result<Vec<u8>> {
        let pid = self.threads[&first].pid;
        let process = &self.processes[&pid];
        // Linux's `elf_prpsinfo`.
        let mut summary = [
            &[0; PRPSINFO_BYTES_BEFORE_PID][..],
            bytes_of(&[pid, process.parent, process.group, process.session]),
        ]
        .concat();
        summary.extend(self.threads.get(&pid).unwrap_or(&self.threads[&first]).name);
        summary.extend(process.arguments.join(&b' ').iter().take(PRPSINFO_ARGUMENT_BYTES_MAX));
        summary.resize(PRPSINFO_SIZE, 0);
        let mut notes = note(NT_PRPSINFO, &summary);
        for tid in [&first].into_iter().chain(process.threads.iter().filter(|tid| **tid != first)) {
            // Linux's `elf_prstatus`.
            let context = &self.threads[tid].context;
            let mut head = [0; PRSTATUS_HEAD_WORDS];
            head[0] = signal; // `si_signo`
            head[3] = signal; // `pr_cursig`
            head[8] = *tid; // `pr_pid`
            let has_floats = 1_u64; // `pr_fpvalid`
            let status =
                [bytes_of(&head), cast_slice(&registers::for_core(context)), bytes_of(&has_floats)].concat();
            notes.extend(note(NT_PRSTATUS, &status));
            notes.extend(note(NT_FPREGSET, &context.floats.to_bytes()[..FXSAVE_SIZE]));
        }
        // `NT_FILE` has the number of files and the page size, then three words for each file, and then their paths.
        let mut words = vec![0, PAGE];
        let mut paths = Vec::new();
        for (start, mapping) in self.memory.mappings() {
            if let Some(file) = mapping.file.as_ref().filter(|file| file.is_input) {
                words[0] += 1;
                words.extend([start, mapping.end, mapping.offset / PAGE]);
                paths.extend(real_path(file, copies)?.as_os_str().as_bytes().iter().chain(&[0]));
            }
        }
        notes.extend(note(NT_FILE, &[cast_slice(&words), &paths[..]].concat()));
        notes.extend(note(NT_AUXV, &self.auxiliary_bytes(pid)));
        Ok(notes)
    }
}

fn note(kind: u64, content: &[u8]) -> Vec<u8> {
    let name_size = b"CORE\0".len() as u32;
    let mut note =
        [bytes_of(&[name_size, content.len() as u32, kind as u32]), b"CORE\0\0\0\0", content].concat();
    note.resize(note.len().next_multiple_of(4), 0);
    note
}
