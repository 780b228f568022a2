//! Finds the functions in an address range of a program without parsing all the others, and lists the program's
//! imports.

use super::{Code, Section};
use crate::memory::Address;
use elf::abi::{R_X86_64_GLOB_DAT, R_X86_64_JUMP_SLOT, R_X86_64_RELATIVE, STT_FUNC};
use gimli::{CieOrFde, EhFrame, FrameDescriptionEntry, UnwindSection};
use std::ops::Range;

/// A larger symbol table would take too long to sort, and a program of that size has `.eh_frame` anyway.
const SYMBOLS_MAX: usize = 20_000;

/// The functions that can't be looked up through an index in their file, in address order.
pub(crate) struct Unindexed(Vec<Range<Address>>);

impl<'a> Code<'a> {
    pub(crate) fn unindexed(&self) -> Unindexed {
        let is_indexed = self.frames().is_some_and(|(.., index)| index.is_some());
        Unindexed(self.listed_functions(SYMBOLS_MAX, !is_indexed))
    }

    /// The functions in the symbol table, if it has at most `symbols_max`, and optionally the ones in `.eh_frame`.
    /// They are in order, and may contain duplicates.
    pub(super) fn listed_functions(&self, symbols_max: usize, reads_frames: bool) -> Vec<Range<Address>> {
        let symbols = self.file.symbol_table().ok().flatten().map(|(symbols, _)| symbols);
        let symbols = symbols.filter(|symbols| symbols.len() <= symbols_max).into_iter().flatten();
        let named = symbols.filter(|symbol| symbol.st_symtype() == STT_FUNC);
        let mut all = Vec::from_iter(named.map(|one| one.st_value..one.st_value.saturating_add(one.st_size)));
        if let Some((frames, bases, _)) = self.frames()
            && reads_frames
        {
            let mut entries = frames.entries(&bases);
            while let Ok(Some(entry)) = entries.next() {
                if let CieOrFde::Fde(partial) = entry {
                    all.extend(partial.parse(EhFrame::cie_from_offset).map(|entry| instructions_of(&entry)));
                }
            }
        }
        all.retain(|function| !function.is_empty());
        all.sort_unstable_by_key(|function| (function.start, function.end));
        all
    }

    /// The functions that overlap `part`. The result may contain duplicates.
    pub(crate) fn functions_in(&self, part: &Range<Address>, unindexed: &Unindexed) -> Vec<Range<Address>> {
        let listed = |address| {
            let count = unindexed.0.partition_point(|function| function.start <= address);
            unindexed.0[..count].last().cloned()
        };
        let frames = self.frames();
        let described = |address| {
            let (frames, bases, index) = frames.as_ref()?;
            let table = index.as_ref()?.table()?;
            let offset = table.pointer_to_offset(table.lookup(address, bases).ok()?).ok()?;
            Some(instructions_of(&frames.fde_from_offset(bases, offset, EhFrame::cie_from_offset).ok()?))
        };
        let of_go = |address| Some(self.go_table()?.function_from(address)?.range);
        let sources: [&dyn Fn(Address) -> Option<Range<Address>>; 3] = [&listed, &described, &of_go];
        // Each source returns the last function that begins at or before an address, so walk backwards from the end.
        let found = sources.into_iter().flat_map(|source| {
            let before = move |end: Address| source(end.checked_sub(1)?).filter(|found| found.start < end);
            std::iter::successors(before(part.end), move |next| {
                if part.start < next.start { before(next.start) } else { None }
            })
        });
        found.filter(|function| !function.is_empty() && part.start < function.end).collect()
    }

    /// Whether the function at an address belongs to the runtime or the standard library of Go.
    pub(crate) fn is_standard_go(&self, address: Address) -> bool {
        self.go_table().and_then(|table| table.function_at(address)).is_some_and(|found| found.is_standard())
    }

    /// The addresses at which the dynamic linker stores imported functions, each with the function's name.
    pub(crate) fn imports(&self) -> impl Iterator<Item = (Address, &'a str)> {
        let symbols = self.file.dynamic_symbol_table().ok().flatten();
        let tables = [".rela.plt", ".rela.dyn"].into_iter().filter_map(|name| self.section(name));
        // Read a table backwards and stop at its relative entries, which come first and can number millions.
        let entries = tables.flat_map(|(_, bytes)| {
            let entries =
                bytes.rchunks_exact(size_of::<[u64; 3]>()).map(bytemuck::pod_read_unaligned::<[u64; 3]>);
            entries.take_while(|[_, kind, _]| *kind as u32 != R_X86_64_RELATIVE)
        });
        let imports =
            entries.filter(|[_, kind, _]| [R_X86_64_GLOB_DAT, R_X86_64_JUMP_SLOT].contains(&(*kind as u32)));
        imports.filter_map(move |[word, kind, _]| {
            let (symbols, names) = symbols.as_ref()?;
            // The upper half of that word is the index of the symbol.
            let symbol = symbols.get((kind >> 32) as usize).ok()?;
            Some((word, names.get(symbol.st_name as usize).ok()?))
        })
    }
}

/// The address range of a frame entry. It is empty for a signal trampoline, whose entry begins one byte early, inside
/// another instruction.
fn instructions_of(entry: &FrameDescriptionEntry<Section<'_>>) -> Range<Address> {
    let start = entry.initial_address();
    start..if entry.is_signal_trampoline() { start } else { entry.end_address() }
}
