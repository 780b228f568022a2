//! Reads ELF files to find where their functions are, what they are called, and how to unwind to their callers.

mod functions;
mod go;
mod instructions;
mod lines;
mod places;
mod blocks;
mod dependencies;
mod own_go;
mod debug_files;
mod declarations;
mod omissions;
mod description;
pub(crate) mod stack;
pub(crate) mod sanitizers;

pub(crate) use blocks::is_trap_of_program;
pub(crate) use functions::Unindexed;
pub(crate) use instructions::{decode, is_all_code};
pub(crate) use lines::SourceLine;

use crate::memory::{Address, PAGE};
use elf::ElfBytes;
use elf::abi::{PF_X, PT_LOAD, SHF_COMPRESSED, STT_FUNC};
use elf::endian::LittleEndian;
use elf::segment::ProgramHeader;
use gimli::{BaseAddresses, CfaRule, EhFrame, EhFrameHdr, EndianSlice, ParsedEhFrameHdr};
use gimli::{RegisterRule, UnwindSection, X86_64};
use go::GoTable;
use std::cell::OnceCell;
use std::ops::Range;

type Section<'a> = EndianSlice<'a, gimli::LittleEndian>;

/// A parsed executable or library. Its addresses are the ones in the file, and don't include the load address.
pub(crate) struct Code<'a> {
    file: ElfBytes<'a, LittleEndian>,
    /// The file's code segments, with their bytes.
    segments: Vec<(ProgramHeader, &'a [u8])>,
    go_table: OnceCell<Option<GoTable<'a>>>,
}

/// How to find the caller of a function, at one of its instructions.
pub(crate) struct UnwindRule {
    /// The caller's stack pointer is `rbp + offset` if this is set, and `rsp + offset` otherwise.
    pub(crate) uses_rbp: bool,
    pub(crate) offset: i64,
    /// Where the caller's `rbp` is saved, relative to the caller's stack pointer.
    pub(crate) saved_rbp: Option<i64>,
    pub(crate) is_outermost: bool,
}

impl<'a> Code<'a> {
    pub(crate) fn parse(bytes: &'a [u8]) -> Option<Self> {
        let file = ElfBytes::minimal_parse(bytes).ok()?;
        let headers = file.segments().into_iter().flatten();
        let code = headers.filter(|segment| segment.p_type == PT_LOAD && segment.p_flags & PF_X != 0);
        let segments =
            code.filter_map(|segment| Some((segment, file.segment_data(&segment).ok()?))).collect();
        Some(Self { file, segments, go_table: OnceCell::new() })
    }

    /// The address of the byte at an offset of the file.
    pub(crate) fn address_of(&self, offset: u64) -> Option<Address> {
        self.file.segments()?.iter().filter(|segment| segment.p_type == PT_LOAD).find_map(|segment| {
            let distance =
                offset.checked_sub(segment.p_offset).filter(|distance| *distance < segment.p_filesz)?;
            segment.p_vaddr.checked_add(distance)
        })
    }

    /// The inverse of [`address_of`](Self::address_of).
    pub(crate) fn offset_of(&self, address: Address) -> Option<u64> {
        self.file.segments()?.iter().filter(|segment| segment.p_type == PT_LOAD).find_map(|segment| {
            let distance =
                address.checked_sub(segment.p_vaddr).filter(|distance| *distance < segment.p_filesz)?;
            segment.p_offset.checked_add(distance)
        })
    }

    /// The bytes from an address to the end of its segment.
    fn data_from(&self, address: Address) -> Option<&'a [u8]> {
        self.file.segments()?.iter().filter(|segment| segment.p_type == PT_LOAD).find_map(|segment| {
            let distance =
                address.checked_sub(segment.p_vaddr).filter(|distance| *distance < segment.p_filesz)?;
            self.file.segment_data(&segment).ok()?.get(distance as usize..)
        })
    }

    /// How many bytes of the file the loader maps, rounded up to whole pages.
    pub(crate) fn loaded_length(&self) -> u64 {
        let loaded = self.file.segments().into_iter().flatten().filter(|segment| segment.p_type == PT_LOAD);
        let end = loaded.map(|segment| segment.p_offset.saturating_add(segment.p_filesz)).max();
        end.unwrap_or(0).next_multiple_of(PAGE)
    }

    pub(crate) fn is_go(&self) -> bool {
        self.section(".go.buildinfo").is_some()
    }

    /// The address of the code page at a file offset. The segment may begin in the middle of that page.
    pub(crate) fn page_address(&self, offset: u64) -> Option<Address> {
        let (segment, _) = self.segments.iter().find(|(segment, _)| {
            segment.p_offset < offset + PAGE && offset < segment.p_offset + segment.p_filesz
        })?;
        segment.p_vaddr.checked_add(offset)?.checked_sub(segment.p_offset)
    }

    /// The code at these addresses, up to the end of its segment.
    pub(crate) fn bytes_in(&self, range: &Range<Address>) -> &'a [u8] {
        let found = self.segments.iter().find_map(|(segment, bytes)| {
            bytes.get(range.start.checked_sub(segment.p_vaddr)? as usize..).filter(|rest| !rest.is_empty())
        });
        found.map_or(&[], |rest| &rest[..rest.len().min((range.end - range.start) as usize)])
    }

    pub(crate) fn function_at(&self, address: Address) -> Option<Range<Address>> {
        let described = self.frame_description(address).map(|(_, _, entry)| entry);
        let described = described.map(|entry| entry.initial_address()..entry.end_address());
        described.or_else(|| self.symbol_at(address).map(|(range, _)| range))
    }

    /// The demangled name of the function at an address.
    pub(crate) fn name_at(&self, address: Address) -> Option<String> {
        self.symbol_at(address).map(|(_, name)| demangle(name))
    }

    fn symbol_at(&self, address: Address) -> Option<(Range<Address>, &'a str)> {
        let tables = [self.file.symbol_table(), self.file.dynamic_symbol_table()];
        tables.into_iter().flatten().flatten().find_map(|(symbols, names)| {
            symbols.iter().filter(|symbol| symbol.st_symtype() == STT_FUNC).find_map(|symbol| {
                let range = symbol.st_value..symbol.st_value.saturating_add(symbol.st_size);
                if !range.contains(&address) {
                    return None;
                }
                Some((range, names.get(symbol.st_name as usize).ok()?))
            })
        })
    }

    pub(crate) fn unwind_rule(&self, address: Address) -> Option<UnwindRule> {
        let (frames, bases, entry) = self.frame_description(address)?;
        let mut context = gimli::UnwindContext::new();
        let row = entry.unwind_info_for_address(&frames, &bases, &mut context, address).ok()?;
        let CfaRule::RegisterAndOffset { register: register @ (X86_64::RSP | X86_64::RBP), offset } =
            *row.cfa()
        else {
            return None;
        };
        let saved = |register| match row.register(register) {
            Some(RegisterRule::Offset(offset)) => Some(offset),
            _ => None,
        };
        let uses_rbp = register == X86_64::RBP;
        let is_outermost = saved(X86_64::RA).is_none();
        Some(UnwindRule { uses_rbp, offset, saved_rbp: saved(X86_64::RBP), is_outermost })
    }

    /// The entry of `.eh_frame` for an address.
    fn frame_description(
        &self,
        address: Address,
    ) -> Option<(EhFrame<Section<'a>>, BaseAddresses, gimli::FrameDescriptionEntry<Section<'a>>)> {
        let (frames, bases, index) = self.frames()?;
        let entry = match index {
            Some(index) => index.table()?.fde_for_address(&frames, &bases, address, EhFrame::cie_from_offset),
            None => frames.fde_for_address(&bases, address, EhFrame::cie_from_offset),
        };
        Some((frames, bases, entry.ok()?))
    }

    /// The section `.eh_frame`, and its index. A static program has no index.
    fn frames(&self) -> Option<(EhFrame<Section<'a>>, BaseAddresses, Option<ParsedEhFrameHdr<Section<'a>>>)> {
        let (start, bytes) = self.section(".eh_frame")?;
        let frames = EhFrame::new(bytes, gimli::LittleEndian);
        let bases = BaseAddresses::default().set_eh_frame(start);
        let Some((start, bytes)) = self.section(".eh_frame_hdr") else { return Some((frames, bases, None)) };
        let bases = bases.set_eh_frame_hdr(start);
        let index =
            EhFrameHdr::new(bytes, gimli::LittleEndian).parse(&bases, size_of::<Address>() as u8).ok()?;
        Some((frames, bases, Some(index)))
    }

    fn go_table(&self) -> Option<&GoTable<'a>> {
        self.go_table.get_or_init(|| GoTable::of(self)).as_ref()
    }

    /// The address and the bytes of a section, unless it is compressed.
    fn section(&self, name: &str) -> Option<(Address, &'a [u8])> {
        let header = self.file.section_header_by_name(name).ok()??;
        let (bytes, _) = self.file.section_data(&header).ok()?;
        (header.sh_flags & u64::from(SHF_COMPRESSED) == 0).then_some((header.sh_addr, bytes))
    }
}

fn demangle(name: &str) -> String {
    demangle_with(name, cpp_demangle::DemangleOptions::new().no_params().no_return_type())
}

/// Like [`demangle`], but a C++ name includes its parameters, which tell overloads apart.
fn signature(name: &str) -> String {
    demangle_with(name, cpp_demangle::DemangleOptions::new())
}

fn demangle_with(name: &str, cpp_options: cpp_demangle::DemangleOptions) -> String {
    let as_rust = rustc_demangle::try_demangle(name).ok().map(|name| format!("{name:#}"));
    let as_cpp = || {
        if !name.starts_with("_Z") {
            return None;
        }
        let symbol = cpp_demangle::Symbol::new(name).ok()?;
        symbol.demangle_with_options(&cpp_options).ok()
    };
    as_rust.or_else(as_cpp).unwrap_or_else(|| name.to_owned())
}
