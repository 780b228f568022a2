//! Maps each block of a program to the functions and source lines that it was compiled from.

use super::debug_files::borrowed;
use super::declarations::{Declaration, Declarations};
use super::dependencies::Dependencies;
use super::go::GoRow;
use super::lines::{is_own_source, is_standard_source};
use super::omissions::Omissions;
use super::own_go::{ClassifiedCall, OwnFunction};
use super::{Code, Section, demangle, signature};
use crate::memory::Address;
use elf::abi::STT_FUNC;
use seaworthy_wire::blocks::{BlockCode, Function, Omission, ProgramCode};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

/// Name prefixes that identify runtime and standard library functions when there is no debug information. Rust's
/// standard library uses the last few crates for its backtraces and hash maps.
const STANDARD_NAMES: &str = "_ std:: core:: alloc:: addr2line:: adler2:: gimli:: hashbrown:: miniz_oxide:: panic_unwind:: rustc_demangle::";

/// The functions that the linker adds to every C program.
const STARTUP_NAMES: [&str; 3] = ["deregister_tm_clones", "register_tm_clones", "frame_dummy"];

// The file and line of a function that is known only by its symbol.
const NO_FILE: &str = "";
const NO_LINE: u32 = 0;

/// Builds the [`ProgramCode`] of one program.
#[derive(Default)]
struct Description {
    code: ProgramCode,
    /// The number of each function, by its file and its identity.
    numbers: BTreeMap<(String, Identity), u32>,
    omissions: Omissions,
    dependencies: Dependencies,
}

/// What tells a function apart from the others in its file. All copies of a function have the same identity.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Identity {
    /// In C++, this includes the parameters.
    Name(String),
    Declared(String, Declaration),
    /// For a function whose symbol is not unique, such as a static one.
    Address(Address),
    /// In Go, the instances of a generic function begin on the same line, and so do the copies of a closure.
    FirstLine(u32),
}

/// The DWARF information and symbols of a non-Go program.
struct DebugInformation<'a> {
    context: addr2line::Context<Section<'a>>,
    declarations: Declarations<'a>,
    symbols: &'a BTreeMap<Address, &'a str>,
    /// A cache of the demangled name and the signature for each mangled name.
    names: BTreeMap<String, [String; 2]>,
}

impl Code<'_> {
    /// Describes the program whose real path is `path`. The `dependencies` count as its own code.
    pub(crate) fn describe(&self, path: &Path, dependencies: &[String]) -> ProgramCode {
        let mut description =
            Description { dependencies: Dependencies::new(dependencies), ..Description::default() };
        match self.go_table() {
            Some(table) => {
                let functions =
                    self.own_go_functions(table, &mut description.dependencies, &mut description.omissions);
                description.add_go(self, &functions);
            }
            None => description.add_native(self, path),
        }
        ProgramCode {
            left_out: description.omissions.summary(),
            unmatched_dependencies: description.dependencies.unmatched(),
            ..description.code
        }
    }
}

impl<'a> Code<'a> {
    fn function_symbols(&self) -> Vec<(Address, &'a str)> {
        let tables = [self.file.dynamic_symbol_table(), self.file.symbol_table()];
        let named = tables.into_iter().flatten().flatten().flat_map(|(symbols, names)| {
            symbols
                .into_iter()
                .filter(|symbol| symbol.st_symtype() == STT_FUNC && !symbol.is_undefined())
                .filter_map(move |symbol| Some((symbol.st_value, names.get(symbol.st_name as usize).ok()?)))
        });
        named.collect()
    }
}

impl Description {
    fn add_native(&mut self, code: &Code<'_>, path: &Path) {
        let own_sections = code.line_sections();
        // The debug information may be in a separate file, and part of it in a file that several programs share.
        let separate_bytes = if own_sections.is_none() { code.debug_file(path) } else { None };
        let separate = separate_bytes.as_deref().and_then(Code::parse);
        let mut symbols = BTreeMap::from_iter(code.function_symbols());
        symbols.extend(separate.iter().flat_map(Code::function_symbols));
        let shared_bytes = match &separate {
            Some(separate) => separate.shared_debug_file(path),
            None => code.shared_debug_file(path),
        };
        let shared = shared_bytes.as_deref().and_then(Code::parse).map(|code| code.debug_sections());
        let sections = own_sections.or_else(|| separate.as_ref()?.line_sections());
        if let Some(mut dwarf) = sections.as_ref().map(borrowed) {
            if let Some(shared) = &shared {
                dwarf.set_sup(borrowed(shared));
            }
            let dwarf = Arc::new(dwarf);
            if let Ok(context) = addr2line::Context::from_arc_dwarf(Arc::clone(&dwarf)) {
                let declarations = Declarations::new(&dwarf);
                let names = BTreeMap::new();
                self.add_lines(
                    code,
                    &mut DebugInformation { context, declarations, symbols: &symbols, names },
                );
            }
        }
        // No block was found if only the standard library has debug information, so fall back to the symbols.
        if self.code.blocks.is_empty() {
            self.omissions = Omissions::default();
            self.add_symbols(code, &symbols);
        }
    }

    fn add_symbols(&mut self, code: &Code<'_>, symbols: &BTreeMap<Address, &str>) {
        let mut counts = BTreeMap::<&str, u32>::new();
        for symbol in symbols.values() {
            *counts.entry(symbol).or_default() += 1;
        }
        for range in code.native_functions() {
            let symbol = symbols.get(&range.start).copied().unwrap_or_default();
            let name = demangle(without_suffix(symbol));
            if is_standard_name(&name) {
                continue;
            }
            self.dependencies.note_function(&name);
            let is_duplicate = counts.get(symbol).is_some_and(|count| 1 < *count);
            let identity = if name.ends_with("{{closure}}") || is_duplicate {
                Identity::Address(range.start)
            } else {
                Identity::Name(signature(without_suffix(symbol)))
            };
            let function = self.count_function(NO_FILE, identity, &name, NO_LINE, range.end - range.start);
            let blocks = code.blocks_in(&range);
            self.note_if_undivided(code, &range, &blocks, &name);
            for block in blocks {
                self.add_block(code, &block, vec![(function, NO_LINE)]);
            }
        }
    }

    fn add_lines(&mut self, code: &Code<'_>, debug: &mut DebugInformation<'_>) {
        for range in code.native_functions() {
            let name = demangle(without_suffix(debug.symbols.get(&range.start).copied().unwrap_or_default()));
            let blocks = code.blocks_in(&range);
            let count_before = self.code.blocks.len();
            for block in &blocks {
                let lines = self.lines_of(block, &name, debug);
                self.add_block(code, block, lines);
            }
            let has_own_blocks = count_before < self.code.blocks.len();
            if has_own_blocks {
                self.note_if_undivided(code, &range, &blocks, &name);
            } else if !name.is_empty() && !is_standard_name(&name) {
                match debug.outermost_file(range.start) {
                    Some(file) if is_standard_source(file) => {}
                    Some(_) => self.omissions.add(Omission::NotOwn, &name, &range),
                    None => self.omissions.add(Omission::NoDebugInformation, &name, &range),
                }
            }
        }
    }

    /// The function numbers and lines of a block in the function whose symbol is `outer_name`. An inlined instruction
    /// counts for its own function, and for each line in its chain of callers.
    fn lines_of(
        &mut self,
        block: &Range<Address>,
        outer_name: &str,
        debug: &mut DebugInformation<'_>,
    ) -> Vec<(u32, u32)> {
        let DebugInformation { context, declarations, names, .. } = debug;
        let mut lines = Vec::new();
        for (start, size, _) in context.find_location_range(block.start, block.end).into_iter().flatten() {
            let part = start.max(block.start)..start.saturating_add(size).min(block.end);
            let Ok(mut frames) = context.find_frames(part.start).skip_all_loads() else { continue };
            let mut frames = std::iter::from_fn(|| frames.next().ok()?).peekable();
            while let Some(frame) = frames.next() {
                let place = frame.location.and_then(|place| place.file.zip(place.line));
                let Some((file, line)) = place else { continue };
                if !self.dependencies.counts_file(file) {
                    continue;
                }
                let raw = frame.function.as_ref().and_then(|function| function.raw_name().ok());
                let raw = raw.as_deref().unwrap_or(outer_name);
                let [name, signature] =
                    names.entry(raw.to_owned()).or_insert_with(|| [demangle(raw), signature(raw)]);
                let declaration = || {
                    let unit = context.find_dwarf_and_unit(part.start).skip_all_loads()?;
                    declarations.of(frame.dw_die_offset?.to_debug_info_offset(&unit.header)?)
                };
                // A C++ signature with parameters is unique in its file. Any other name needs its declaration.
                let has_parameters = name != signature;
                let declaration = if has_parameters { None } else { declaration() };
                let identity = match declaration {
                    Some(declaration) => Identity::Declared(name.clone(), declaration),
                    None => Identity::Name(signature.clone()),
                };
                let number =
                    self.count_function(file, identity, name, line, part.end.saturating_sub(part.start));
                // Prefer the symbol's name if it adds a scope, which GCC omits from the name of a local function.
                let is_outermost = frames.peek().is_none();
                if is_outermost && outer_name.strip_suffix(raw).is_some_and(|scope| scope.ends_with("::")) {
                    outer_name.clone_into(&mut self.code.functions[number as usize].name);
                }
                lines.push((number, line));
            }
        }
        lines
    }

    fn add_go(&mut self, code: &Code<'_>, functions: &[OwnFunction<'_>]) {
        // Before Go 1.20, only the name connects an inlined copy with the original function.
        let mut start_lines = BTreeMap::new();
        for OwnFunction { function, .. } in functions.iter().filter(|it| it.is_own) {
            let Some(first) = function.rows().find(|row| row.call.is_none()) else { continue };
            let name = function.name().unwrap_or_default();
            let line = function.start_line().unwrap_or(first.line);
            self.count_function(first.file, Identity::FirstLine(line), name, line, 0);
            start_lines.insert(name, line);
        }
        for own in functions {
            let function = &own.function;
            let rows = Vec::from_iter(function.rows());
            let blocks = code.blocks_in(&function.range);
            self.note_if_undivided(code, &function.range, &blocks, function.name().unwrap_or_default());
            for block in blocks {
                let lines = self.go_lines_of(&block, own, &rows, &start_lines);
                self.add_block(code, &block, lines);
            }
        }
    }

    /// Like [`lines_of`](Self::lines_of), for a block of the function that has these `rows`.
    fn go_lines_of(
        &mut self,
        block: &Range<Address>,
        own: &OwnFunction<'_>,
        rows: &[GoRow<'_>],
        start_lines: &BTreeMap<&str, u32>,
    ) -> Vec<(u32, u32)> {
        let rows_from = |address| rows[rows.partition_point(|row| row.range.end <= address)..].iter();
        let own_file = rows.iter().find(|row| row.call.is_none()).map(|row| row.file);
        let mut lines = Vec::new();
        for innermost in rows_from(block.start).take_while(|row| row.range.start < block.end) {
            let bytes = innermost.range.end.min(block.end) - innermost.range.start.max(block.start);
            let callers = std::iter::successors(Some(innermost), |row| {
                rows_from(own.calls.get(&row.call?)?.call.caller).next()
            });
            for row in callers.take(own.calls.len() + 1) {
                let (name, start_line) = match row.call.map(|number| own.calls.get(&number)) {
                    Some(Some(ClassifiedCall { call, is_own: true })) => (call.name, call.start_line),
                    None if own.is_own && Some(row.file) == own_file => {
                        (own.function.name().unwrap_or_default(), own.function.start_line())
                    }
                    // A `//line` directive can put a part of a function into another file.
                    None if own.is_own && is_own_source(row.file) => ("", None),
                    _ => continue,
                };
                let start_line = start_line.or_else(|| start_lines.get(name).copied());
                let identity =
                    start_line.map_or_else(|| Identity::Name(name.to_owned()), Identity::FirstLine);
                let number =
                    self.count_function(row.file, identity, name, start_line.unwrap_or(row.line), bytes);
                lines.push((number, row.line));
            }
        }
        lines
    }

    /// Adds `bytes` to the size of a function, which is registered first if it is new. Returns the function's number.
    fn count_function(&mut self, file: &str, identity: Identity, name: &str, line: u32, bytes: u64) -> u32 {
        let functions = &mut self.code.functions;
        let number = *self.numbers.entry((file.to_owned(), identity)).or_insert_with(|| {
            functions.push(Function { name: name.to_owned(), file: file.to_owned(), line, bytes: 0 });
            functions.len() as u32 - 1
        });
        let function = &mut functions[number as usize];
        function.line = function.line.min(line);
        function.bytes += bytes;
        number
    }

    /// Records an omission if a function couldn't be divided into blocks because it may contain data.
    fn note_if_undivided(
        &mut self,
        code: &Code<'_>,
        range: &Range<Address>,
        blocks: &[Range<Address>],
        name: &str,
    ) {
        if blocks.len() <= 1 && code.may_contain_data(range) {
            self.omissions.add(Omission::MixedWithData, name, range);
        }
    }

    fn add_block(&mut self, code: &Code<'_>, block: &Range<Address>, mut lines: Vec<(u32, u32)>) {
        lines.sort_unstable();
        lines.dedup();
        if let Some(offset) = code.block_offset(block)
            && !lines.is_empty()
        {
            self.code.blocks.push(BlockCode(offset, (block.end - block.start) as u32, lines));
        }
    }
}

impl DebugInformation<'_> {
    /// The source file of the function at an address, ignoring any function that is inlined there.
    fn outermost_file(&self, address: Address) -> Option<&str> {
        let mut frames = self.context.find_frames(address).skip_all_loads().ok()?;
        std::iter::from_fn(|| frames.next().ok()?).last()?.location?.file
    }
}

/// Strips a suffix such as `.cold`, which a C or C++ compiler adds to each part or variant of a function.
fn without_suffix(symbol: &str) -> &str {
    if rustc_demangle::try_demangle(symbol).is_ok() {
        symbol
    } else {
        symbol.split('.').next().unwrap_or(symbol)
    }
}

fn is_standard_name(name: &str) -> bool {
    let path = name.strip_prefix('<').unwrap_or(name);
    STANDARD_NAMES.split(' ').any(|start| path.starts_with(start))
        || name.starts_with("<T as ")
        || STARTUP_NAMES.contains(&name)
}
