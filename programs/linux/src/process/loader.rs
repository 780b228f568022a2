//! Loads an ELF program into an empty address space, as Linux does, but always at the same addresses.

use super::Exit;
use super::linked::Key;
use crate::kernel::Kernel;
use crate::memory::{Address, MappedFile, Mapping, PAGE, STACK_TOP};
use crate::outcome::{Errno, Result, Stop, unsupported};
use crate::real::cpu::Context;
use crate::real::{PROGRAM_END, vdso};
use crate::users::Credentials;
use elf::abi::{EM_X86_64, ET_DYN, ET_EXEC, PF_R, PF_W, PF_X, PT_GNU_STACK, PT_INTERP, PT_LOAD};
use elf::endian::LittleEndian;
use elf::file::{Class, FileHeader};
use elf::segment::{ProgramHeader, SegmentTable};
use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};
use std::rc::Rc;

const FILE_HEADER_SIZE: u64 = 64;
const SEGMENT_HEADER_SIZE: u64 = 56;
/// A file with a larger table of segments, or a longer path of its interpreter, is invalid.
const HEADER_BYTES_MAX: u64 = 64 << 10;
/// The alignment of the load address of a position-independent file.
const LOAD_ALIGNMENT: u64 = 2 << 20;
const STACK_SIZE_MIN: u64 = 4 << 20;
const STACK_SIZE_MAX: u64 = 1 << 30;
const STACK_ALIGNMENT: u64 = 16;

/// A program that `execve` has opened and is ready to load.
pub(crate) struct Program {
    /// The path as the caller wrote it.
    pub(super) path: Vec<u8>,
    pub(super) executable: Executable,
    /// The dynamic linker.
    pub(super) interpreter: Option<Executable>,
    pub(super) arguments: Vec<Vec<u8>>,
    pub(super) environment: Vec<Vec<u8>>,
    pub(super) credentials: Credentials,
    /// The key of its snapshot, or `None` if it gets no snapshot.
    pub(super) key: Option<Key>,
}

/// The entries of the auxiliary vector that do not point into the stack.
pub(super) type AuxiliaryEntries = Vec<[u64; 2]>;

impl Program {
    /// The strings at the top of the program's stack, each of which is followed by a zero byte.
    fn strings<'a>(&'a self, random: &'a [u8; 16]) -> impl Iterator<Item = &'a [u8]> {
        let own = self.arguments.iter().chain(&self.environment).chain([&self.path]);
        [&random[..], b"x86_64"].into_iter().chain(own.map(Vec::as_slice))
    }

    pub(super) fn text_length(&self) -> usize {
        self.strings(&[0; 16]).map(|string| string.len() + 1).sum()
    }
}

/// An ELF file with validated headers.
pub(super) struct Executable {
    pub(super) file: Rc<MappedFile>,
    header: FileHeader<LittleEndian>,
    segments: Vec<ProgramHeader>,
    pub(super) interpreter: Option<Vec<u8>>,
}

impl Executable {
    pub(super) fn read(file: Rc<MappedFile>) -> Result<Self> {
        let read = |offset: u64, length: u64| {
            let mut bytes = vec![0; length.min(HEADER_BYTES_MAX) as usize];
            let is_whole = rustix::io::pread(&file.real, &mut bytes, offset) == Ok(length as usize);
            if is_whole { Ok(bytes) } else { Err(Errno::NOEXEC) }
        };
        let bytes = read(0, FILE_HEADER_SIZE)?;
        let (identity, rest) = bytes.split_at(elf::abi::EI_NIDENT);
        let header =
            elf::file::parse_ident(identity).and_then(|identity| FileHeader::parse_tail(identity, rest));
        let header: FileHeader<LittleEndian> = header.map_err(|_| Errno::NOEXEC)?;
        if header.class != Class::ELF64 || header.e_machine != EM_X86_64 {
            let path = String::from_utf8_lossy(&file.path);
            return Err(unsupported(format!("{path}, which is not built for x86-64")));
        }
        let table = read(header.e_phoff, u64::from(header.e_phnum) * SEGMENT_HEADER_SIZE)?;
        let segments = Vec::from_iter(SegmentTable::new(LittleEndian, Class::ELF64, &table));
        let is_valid = |segment: &ProgramHeader| {
            segment.p_filesz <= segment.p_memsz
                && segment.p_vaddr.max(segment.p_memsz).max(segment.p_offset) < PROGRAM_END
                && segment.p_vaddr % PAGE == segment.p_offset % PAGE
        };
        let mut loaded = segments.iter().filter(|segment| segment.p_type == PT_LOAD).peekable();
        if ![ET_EXEC, ET_DYN].contains(&header.e_type) || loaded.peek().is_none() || !loaded.all(is_valid) {
            return Err(Errno::NOEXEC.into());
        }
        let mut interpreter = None;
        if let Some(segment) = segments.iter().find(|segment| segment.p_type == PT_INTERP) {
            let mut path = read(segment.p_offset, segment.p_filesz)?;
            path.truncate(memchr::memchr(0, &path).unwrap_or(0));
            interpreter = Some(path);
        }
        Ok(Self { file, header, segments, interpreter })
    }

    fn loaded(&self) -> impl Iterator<Item = &ProgramHeader> {
        self.segments.iter().filter(|segment| segment.p_type == PT_LOAD)
    }

    /// The address of the program headers in memory, relative to the load address.
    fn table_address(&self) -> Address {
        let offset = self.header.e_phoff;
        let holder =
            self.loaded().find(|part| (part.p_offset..part.p_offset + part.p_filesz).contains(&offset));
        holder.map_or(0, |segment| segment.p_vaddr + offset - segment.p_offset)
    }
}

impl Kernel {
    /// Gives the current thread its new program. As on Linux, a failure at this point ends the process.
    pub(super) fn load(&mut self, program: &Program) {
        let process = self.process_mut();
        process.program.clone_from(&program.executable.file.path);
        process.arguments.clone_from(&program.arguments);
        process.environment.clone_from(&program.environment);
        let name = program.path.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
        self.thread_mut().name = super::attributes::thread_name(name);
        match self.map_program(program) {
            Ok(()) => {}
            Err(Stop::Unsupported(what)) => self.give_up(&what),
            Err(_) => self.end_process(Exit::Signal(libc::SIGSEGV)),
        }
    }

    fn map_program(&mut self, program: &Program) -> Result<()> {
        let file = self.file_with_marks(&program.executable.file, &program.path);
        if self.resume_linked(program)? {
            return Ok(());
        }
        self.memory.clear();
        let Program { executable, interpreter, .. } = program;
        let base = self.map_executable(executable, &file)?;
        let interpreter_base = match interpreter {
            Some(interpreter) => self.map_executable(interpreter, &interpreter.file)?,
            None => 0,
        };
        let entry = base.wrapping_add(executable.header.e_entry);
        let first_instruction = match interpreter {
            Some(interpreter) => interpreter_base.wrapping_add(interpreter.header.e_entry),
            None => entry,
        };
        let [user, effective_user, group, effective_group] = program.credentials.shown_ids().map(u64::from);
        let auxiliary = vec![
            [libc::AT_SYSINFO_EHDR, vdso::ADDRESS],
            [libc::AT_PHDR, base + executable.table_address()],
            [libc::AT_PHENT, SEGMENT_HEADER_SIZE],
            [libc::AT_PHNUM, executable.header.e_phnum.into()],
            [libc::AT_BASE, interpreter_base],
            [libc::AT_ENTRY, entry],
            [libc::AT_PAGESZ, PAGE],
            [libc::AT_CLKTCK, 100],
            [libc::AT_UID, user],
            [libc::AT_EUID, effective_user],
            [libc::AT_GID, group],
            [libc::AT_EGID, effective_group],
            [libc::AT_SECURE, program.credentials.is_set_id().into()],
            [libc::AT_HWCAP2, 0],
            [libc::AT_MINSIGSTKSZ, crate::signals::frame::LEAST_STACK],
        ];
        self.map_stack(program)?;
        let stack_pointer = self.fill_stack(program, &auxiliary)?;
        self.thread_mut().context = Context::new(first_instruction, stack_pointer);
        self.begin_linking(program, auxiliary)
    }

    /// Maps a file's segments, and returns the load address that is added to the file's addresses.
    fn map_executable(&mut self, executable: &Executable, file: &Rc<MappedFile>) -> Result<Address> {
        let end = executable.loaded().map(|segment| segment.p_vaddr + segment.p_memsz).max().unwrap_or(0);
        let base = match executable.header.e_type {
            ET_DYN => self.memory.find_gap(end.next_multiple_of(PAGE), LOAD_ALIGNMENT)?,
            _ => 0,
        };
        for segment in executable.loaded() {
            let bits = [(PF_R, PROT_READ), (PF_W, PROT_WRITE), (PF_X, PROT_EXEC)];
            let protection =
                bits.iter().filter(|(flag, _)| segment.p_flags & flag != 0).map(|(_, bit)| bit).sum();
            let start = base + segment.p_vaddr;
            let offset_in_page = segment.p_vaddr % PAGE;
            let file_bytes_end = start + segment.p_filesz;
            let end = (start + segment.p_memsz).next_multiple_of(PAGE);
            // The pages from the file come first, and pages of zeros fill the rest of the segment.
            let mut zeros_start = start - offset_in_page;
            if segment.p_filesz != 0 {
                zeros_start = file_bytes_end.next_multiple_of(PAGE);
                let file = Some(Rc::clone(file));
                let offset = segment.p_offset - offset_in_page;
                let mapping = Mapping { end: zeros_start, protection, is_shared: false, file, offset };
                self.map(start - offset_in_page, mapping)?;
                if segment.p_filesz < segment.p_memsz && protection & PROT_WRITE != 0 {
                    self.memory.poke(file_bytes_end, &vec![0; (zeros_start - file_bytes_end) as usize])?;
                }
            }
            if zeros_start < end {
                self.memory.map(zeros_start, Mapping::zeros(end, protection))?;
            }
        }
        Ok(base)
    }

    fn map_stack(&mut self, program: &Program) -> Result<()> {
        let size =
            self.process().limits[libc::RLIMIT_STACK as usize].soft.clamp(STACK_SIZE_MIN, STACK_SIZE_MAX);
        let mut segments = program.executable.segments.iter();
        let is_executable =
            segments.any(|segment| segment.p_type == PT_GNU_STACK && segment.p_flags & PF_X != 0);
        self.memory.map_stack(size, PROT_READ | PROT_WRITE | if is_executable { PROT_EXEC } else { 0 })
    }

    /// Writes the arguments, the variables and the auxiliary vector. Returns the stack pointer.
    pub(super) fn fill_stack(&mut self, program: &Program, auxiliary: &[[u64; 2]]) -> Result<Address> {
        self.process_mut().auxiliary = auxiliary.to_vec();
        let mut random = [0; 16];
        self.random.fill(&mut random);
        let mut text = Vec::new();
        let mut offsets = Vec::new();
        for string in program.strings(&random) {
            offsets.push(text.len() as u64);
            text.extend(string.iter().chain(&[0]));
        }
        if let Some(key) = &program.key {
            // Pad the text, so that the tables below it are at the same addresses in all starts that share a snapshot.
            text.resize(key.room, 0);
        }
        let text_start = STACK_TOP - 8 - text.len() as u64;
        self.memory.write_bytes(text_start, &text)?;

        let addresses = Vec::from_iter(offsets.iter().map(|offset| text_start + offset));
        let [random, platform, strings @ .., path] = &addresses[..] else {
            unreachable!("it has these three")
        };
        let (arguments, variables) = strings.split_at(program.arguments.len());
        let pointers = [
            libc::AT_RANDOM,
            *random,
            libc::AT_PLATFORM,
            *platform,
            libc::AT_EXECFN,
            *path,
            libc::AT_NULL,
            0,
        ];
        let count = [arguments.len() as u64];
        let words = [&count, arguments, &[0], variables, &[0], auxiliary.as_flattened(), &pointers].concat();
        let stack_pointer = (text_start - size_of_val(&words[..]) as u64) & !(STACK_ALIGNMENT - 1);
        self.memory.write_bytes(stack_pointer, bytemuck::cast_slice(&words))?;
        Ok(stack_pointer)
    }
}
