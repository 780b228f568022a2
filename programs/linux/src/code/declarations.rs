//! Finds where a function is declared, which tells apart functions with the same name, such as lambdas and closures.

use super::Section;
use gimli::{Abbreviations, AttributeValue, DebugInfoOffset, DebuggingInformationEntry, Dwarf, UnitHeader};
use std::cell::OnceCell;
use std::sync::Arc;

/// How many references to follow. An inlined copy refers to an abstract function, which refers to its declaration, so
/// only a damaged file has a much longer chain.
const REFERENCES_MAX: usize = 8;

/// Identifies a function's declaration, which all its copies share, whether or not they are inlined.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Declaration {
    /// Only GCC records the column.
    Place { line: u64, column: Option<u64> },
    /// The offset of the function's entry in the debug information. GCC records no place for a lambda.
    Entry(usize),
}

/// A unit's header, and its abbreviations, which are parsed on first use.
type LazyUnit<'a> = (UnitHeader<Section<'a>>, OnceCell<Option<Arc<Abbreviations>>>);

pub(super) struct Declarations<'a> {
    dwarf: &'a Dwarf<Section<'a>>,
    /// The compilation units, ordered by offset.
    units: Vec<LazyUnit<'a>>,
}

impl<'a> Declarations<'a> {
    pub(super) fn new(dwarf: &'a Dwarf<Section<'a>>) -> Self {
        let mut headers = dwarf.units();
        let units = std::iter::from_fn(|| Some((headers.next().ok()??, OnceCell::new()))).collect();
        Self { dwarf, units }
    }

    /// The declaration of the function, or of the inlined copy, whose entry is at this offset.
    pub(super) fn of(&self, mut offset: DebugInfoOffset) -> Option<Declaration> {
        for _ in 0..REFERENCES_MAX {
            let (unit, entry) = self.entry_at(offset)?;
            let number = |name| entry.attr_value(name)?.udata_value();
            let origin = entry.attr_value(gimli::DW_AT_abstract_origin);
            if let Some(line) = number(gimli::DW_AT_decl_line).filter(|_| origin.is_none()) {
                return Some(Declaration::Place { line, column: number(gimli::DW_AT_decl_column) });
            }
            offset = match origin.or_else(|| entry.attr_value(gimli::DW_AT_specification)) {
                Some(AttributeValue::UnitRef(next)) => next.to_debug_info_offset(unit)?,
                // With link-time optimization, the declaration is in another unit.
                Some(AttributeValue::DebugInfoRef(next)) => next,
                Some(_) => return None,
                None => return Some(Declaration::Entry(offset.0)),
            };
        }
        None
    }

    fn entry_at(
        &self,
        offset: DebugInfoOffset,
    ) -> Option<(&UnitHeader<Section<'a>>, DebuggingInformationEntry<Section<'a>>)> {
        let count = self.units.partition_point(|(unit, _)| unit.offset().0 <= offset.0);
        let (unit, abbreviations) = self.units[..count].last()?;
        let abbreviations = abbreviations.get_or_init(|| self.dwarf.abbreviations(unit).ok()).as_ref()?;
        Some((unit, unit.entry(abbreviations, offset.to_unit_offset(unit)?).ok()?))
    }
}
