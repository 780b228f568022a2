//! The line of the source from which an instruction comes.

use super::{Code, Section, demangle};
use crate::memory::Address;
use std::fmt;
use std::ops::Range;

/// Where the sources of standard libraries are, whose functions a compiler inlines.
const STANDARD_FOLDERS: [&str; 4] = ["/usr/include/", "/include/c++/", "/rustc/", "/rustlib/"];
/// A larger table of lines would take seconds to search.
const SEARCHED_BYTES_MAX: usize = 8 << 20;

pub(crate) struct SourceLine {
    pub(crate) function: String,
    pub(super) file: String,
    pub(super) line: u32,
}

impl fmt::Display for SourceLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.function, self.place())
    }
}

impl SourceLine {
    /// Such as `store.c:12`.
    pub(crate) fn place(&self) -> String {
        format!("{}:{}", self.file.rsplit('/').next().unwrap_or_default(), self.line)
    }
}

impl<'a> Code<'a> {
    /// `None` without debug information, and in the standard library of C++ or Rust.
    pub(crate) fn line_at(&self, address: Address) -> Option<SourceLine> {
        self.lines_at(address)?.into_iter().next()
    }

    /// The line in the function of the instruction, and then in each function into which that is inlined.
    pub(crate) fn lines_at(&self, address: Address) -> Option<Vec<SourceLine>> {
        if let Some(function) = self.go_table().and_then(|table| table.function_at(address)) {
            return function.line_at(address).map(|line| vec![line]);
        }
        let context = self.debug_information()?;
        let mut frames = context.find_frames(address).skip_all_loads().ok()?;
        let lines = std::iter::from_fn(|| frames.next().ok()?).filter_map(|frame| {
            let (file, line) = frame.location.and_then(|place| place.file.zip(place.line))?;
            if STANDARD_FOLDERS.iter().any(|folder| file.contains(folder)) {
                return None;
            }
            let named = frame.function.and_then(|function| Some(demangle(&function.raw_name().ok()?)));
            Some(SourceLine {
                function: named.or_else(|| self.name_at(address))?,
                file: file.to_owned(),
                line,
            })
        });
        Some(lines.collect())
    }

    /// The instructions that other functions have from this one, whose source is the file with the name `source`.
    pub(crate) fn inlined_parts(&self, function: &str, source: &str) -> Option<Vec<Range<Address>>> {
        self.section(".debug_line").filter(|(_, bytes)| bytes.len() <= SEARCHED_BYTES_MAX)?;
        let context = self.debug_information()?;
        let rows = context.find_location_range(0, Address::MAX).ok()?;
        let rows =
            rows.filter(|(.., place)| place.file.is_some_and(|file| file.rsplit('/').next() == Some(source)));
        let parts = rows.filter_map(|(start, size, _)| {
            let mut frames = context.find_frames(start).skip_all_loads().ok()?;
            let mut names = std::iter::from_fn(|| frames.next().ok()??.function);
            names.find(|name| name.raw_name().is_ok_and(|name| demangle(&name) == function))?;
            names.next().map(|_caller| start..start.saturating_add(size))
        });
        Some(parts.collect())
    }

    fn debug_information(&self) -> Option<addr2line::Context<Section<'a>>> {
        self.section(".debug_line")?;
        let load = |id: gimli::SectionId| {
            let bytes = self.section(id.name()).map(|(_, bytes)| bytes).unwrap_or_default();
            Ok::<_, gimli::Error>(Section::new(bytes, gimli::LittleEndian))
        };
        addr2line::Context::from_dwarf(gimli::Dwarf::load(load).ok()?).ok()
    }
}
