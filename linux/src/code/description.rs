//! Names the functions and the lines from which each block of a program comes.

use super::debug_files::borrowed;
use super::go::{GoFunction, GoRow};
use super::lines::is_own_source;
use super::{Code, Section, demangle};
use crate::memory::Address;
use elf::abi::STT_FUNC;
use seaworthy_protocol::blocks::{BlockCode, Function, ProgramCode};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

/// Without debug information, a function whose name begins so belongs to a runtime or a standard library.
const STANDARD_NAMES: [&str; 8] =
    ["_", "std::", "core::", "alloc::", "<std::", "<core::", "<alloc::", "<T as "];

/// The functions that a linker adds to each program in C.
const STARTUP_NAMES: [&str; 3] = ["deregister_tm_clones", "register_tm_clones", "frame_dummy"];

#[derive(Default)]
struct Description {
    code: ProgramCode,
    /// Of the functions, by their files and by what tells them apart within these.
    numbers: BTreeMap<(String, String), u32>,
}

impl Code<'_> {
    /// `path` is the real one of the program.
    pub(crate) fn describe(&self, path: &Path) -> ProgramCode {
        let mut description = Description::default();
        if let Some(table) = self.go_table() {
            description.add_go(self, &self.own_go_functions(table));
            return description.code;
        }
        let own_sections = self.line_sections();
        let bytes = if own_sections.is_none() { self.debug_file(path) } else { None };
        let separate = bytes.as_deref().and_then(Code::parse);
        let mut symbols = BTreeMap::from_iter(self.function_symbols());
        symbols.extend(separate.iter().flat_map(Code::function_symbols));
        let shared_bytes =
            separate.as_ref().map_or_else(|| self.shared_debug_file(path), |it| it.shared_debug_file(path));
        let shared = shared_bytes.as_deref().and_then(Code::parse).map(|code| code.debug_sections());
        let sections = own_sections.or_else(|| separate.as_ref()?.line_sections());
        if let Some(mut dwarf) = sections.as_ref().map(borrowed) {
            shared.iter().for_each(|shared| dwarf.set_sup(borrowed(shared)));
            if let Ok(context) = addr2line::Context::from_dwarf(dwarf) {
                description.add_lines(self, &context, &symbols);
            }
        }
        // Only its standard library may have debug information.
        if description.code.blocks.is_empty() {
            description.add_symbols(self, &symbols);
        }
        description.code
    }
}

impl<'a> Code<'a> {
    fn function_symbols(&self) -> Vec<(Address, &'a str)> {
        let tables = [self.file.dynamic_symbol_table(), self.file.symbol_table()];
        let named = tables.into_iter().flatten().flatten().flat_map(|(symbols, names)| {
            let functions =
                symbols.into_iter().filter(|it| it.st_symtype() == STT_FUNC && !it.is_undefined());
            functions.filter_map(move |it| Some((it.st_value, names.get(it.st_name as usize).ok()?)))
        });
        named.collect()
    }
}

impl Description {
    /// A compiler adds a suffix such as `.cold` to each part or variant that it makes of a function in C.
    fn add_symbols(&mut self, code: &Code<'_>, symbols: &BTreeMap<Address, &str>) {
        for range in code.native_functions() {
            let symbol = symbols.get(&range.start).copied().unwrap_or_default();
            let is_rust = rustc_demangle::try_demangle(symbol).is_ok();
            let name = demangle(if is_rust { symbol } else { symbol.split('.').next().unwrap_or(symbol) });
            if STANDARD_NAMES.iter().any(|start| name.starts_with(start)) || STARTUP_NAMES.contains(&&*name) {
                continue;
            }
            let function = self.function("", &name, &name, 0, range.end - range.start);
            for block in code.blocks_in(&range) {
                self.add_block(code, &block, vec![(function, 0)]);
            }
        }
    }

    /// An inlined instruction counts for its function, and for each line that has called that.
    fn add_lines(
        &mut self,
        code: &Code<'_>,
        context: &addr2line::Context<Section<'_>>,
        symbols: &BTreeMap<Address, &str>,
    ) {
        let mut names = BTreeMap::<String, String>::new();
        for range in code.native_functions() {
            for block in code.blocks_in(&range) {
                let mut lines = Vec::new();
                for (start, size, _) in
                    context.find_location_range(block.start, block.end).into_iter().flatten()
                {
                    let part = start.max(block.start)..start.saturating_add(size).min(block.end);
                    let Ok(mut frames) = context.find_frames(part.start).skip_all_loads() else { continue };
                    while let Ok(Some(frame)) = frames.next() {
                        let place = frame.location.and_then(|place| place.file.zip(place.line));
                        let Some((file, line)) = place.filter(|(file, _)| is_own_source(file)) else {
                            continue;
                        };
                        let raw = frame.function.as_ref().and_then(|function| function.raw_name().ok());
                        let raw = raw.as_deref().or(symbols.get(&range.start).copied()).unwrap_or_default();
                        let name = names.entry(raw.to_owned()).or_insert_with(|| demangle(raw));
                        lines.push((
                            self.function(file, name, name, line, part.end.saturating_sub(part.start)),
                            line,
                        ));
                    }
                }
                self.add_block(code, &block, lines);
            }
        }
    }

    /// The tables do not name an inlined function in a way that lasts between versions of Go. But its lines tell it.
    fn add_go(&mut self, code: &Code<'_>, functions: &[GoFunction<'_>]) {
        let (mut owners, mut folders) = (BTreeMap::new(), BTreeSet::new());
        let folder_of = |file: &str| file.rsplit_once('/').map_or("", |(folder, _)| folder).to_owned();
        let mut described = Vec::new();
        for function in functions {
            let rows = Vec::from_iter(function.rows());
            let Some(first) = rows.iter().find(|row| !row.is_inlined) else { continue };
            // The instances of a generic function are one function, and so are the copies of a closure.
            let (name, bytes) =
                (function.name().unwrap_or_default(), function.range.end - function.range.start);
            let number = self.function(first.file, &first.line.to_string(), name, first.line, bytes);
            for row in rows.iter().filter(|row| !row.is_inlined && row.file == first.file) {
                owners.entry((row.file, row.line)).or_insert(number);
            }
            folders.insert(folder_of(first.file));
            described.push((function, number, first.file, rows));
        }
        for (function, number, own_file, rows) in described {
            for block in code.blocks_in(&function.range) {
                let later = &rows[rows.partition_point(|row| row.range.end <= block.start)..];
                let line_of =
                    |&GoRow { file, line, is_inlined, .. }: &GoRow<'_>| match owners.get(&(file, line)) {
                        _ if !is_inlined && file == own_file => Some((number, line)),
                        Some(owner) => Some((*owner, line)),
                        None => (folders.contains(&folder_of(file)) && is_own_source(file))
                            .then(|| (self.function(file, "", "", line, 0), line)),
                    };
                let lines =
                    later.iter().take_while(|row| row.range.start < block.end).filter_map(line_of).collect();
                self.add_block(code, &block, lines);
            }
        }
    }

    /// Adds so many bytes to a function. Returns its number.
    fn function(&mut self, file: &str, identity: &str, name: &str, line: u32, bytes: u64) -> u32 {
        let functions = &mut self.code.functions;
        let number = *self.numbers.entry((file.to_owned(), identity.to_owned())).or_insert_with(|| {
            functions.push(Function { name: name.to_owned(), file: file.to_owned(), line, bytes: 0 });
            functions.len() as u32 - 1
        });
        let function = &mut functions[number as usize];
        (function.line, function.bytes) = (function.line.min(line), function.bytes + bytes);
        number
    }

    fn add_block(&mut self, code: &Code<'_>, block: &Range<Address>, mut lines: Vec<(u32, u32)>) {
        lines.sort_unstable();
        lines.dedup();
        if let Some(offset) = code.block_offset(block).filter(|_| !lines.is_empty()) {
            self.code.blocks.push(BlockCode(offset, (block.end - block.start) as u32, lines));
        }
    }
}
