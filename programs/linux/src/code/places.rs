//! Describes a code address by function name and source line, so that the same place can be found in a later build.

use super::go::GoTable;
use super::{Code, demangle};
use crate::memory::Address;
use elf::abi::STT_FUNC;
use seaworthy_shared_types::CodePlace;
use std::ops::Range;

impl Code<'_> {
    /// The place at an address, or `None` if its function has no name.
    pub(crate) fn place_at(&self, address: Address) -> Option<CodePlace> {
        let (range, name) = match self.go_table().and_then(|table| table.function_at(address)) {
            Some(function) => (function.range.clone(), function.name()?.to_owned()),
            None => self.symbol_at(address).map(|(range, name)| (range, demangle(name)))?,
        };
        let line = self.line_at(address).map(|line| line.place());
        Some(CodePlace {
            function: name,
            line,
            offset: Some(address - range.start),
            size: Some(range.end - range.start),
            microseconds: None,
        })
    }

    /// The functions to which [`Self::place_at`] gives this name.
    pub(crate) fn functions_named(&self, name: &str) -> Vec<Range<Address>> {
        let go_functions = self.go_table().into_iter().flat_map(GoTable::all_functions);
        let mut found = Vec::from_iter(
            go_functions.filter(|function| function.name() == Some(name)).map(|function| function.range),
        );
        // Demangling every symbol would be slow. A match contains at least one of these words, unless it is an
        // operator.
        let words = Vec::from_iter(
            name.split(|next: char| !next.is_ascii_alphanumeric()).filter(|word| !word.is_empty()),
        );
        let may_match =
            |symbol: &str| name.starts_with("operator") || words.iter().any(|word| symbol.contains(word));
        let is_match = |symbol: &str| may_match(symbol) && demangle(symbol) == name;
        let tables = [self.file.symbol_table(), self.file.dynamic_symbol_table()];
        for (symbols, names) in tables.into_iter().flatten().flatten() {
            let functions = symbols.iter().filter(|symbol| symbol.st_symtype() == STT_FUNC);
            let named = functions.filter(|symbol| names.get(symbol.st_name as usize).is_ok_and(is_match));
            found.extend(named.map(|symbol| symbol.st_value..symbol.st_value.saturating_add(symbol.st_size)));
        }
        found.retain(|range| !range.is_empty());
        found
    }
}
