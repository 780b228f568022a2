//! The table of functions that the runtime of Go 1.16 or later needs. A stripped program has it too.

use super::{Code, SourceLine};
use crate::memory::Address;
use std::iter::Peekable;
use std::ops::Range;

/// The first byte of a table names the version of Go that has introduced its layout.
const GO_1_16: u8 = 0xfa;
const GO_1_18: u8 = 0xf0;
const GO_1_20: u8 = 0xf1;
/// The rest of the first word, on x86-64.
const SIGNATURE: [u8; 7] = [0xff, 0xff, 0xff, 0, 0, 1, 8];

// The numbers of some fields of a function. Each has 32 bits.
const NAME: usize = 0;
const FILES: usize = 4;
const LINES: usize = 5;
const TABLE_COUNT: usize = 6;
const UNIT: usize = 7;
/// Among the further tables of a function, this one has -1 for the instructions that are not inlined.
const INLINING: usize = 2;

/// The first parts of the paths in the standard library, and of the functions that the compiler generates.
const STANDARD: &str = "archive bufio bytes cmp compress container context crypto database debug embed encoding errors \
    expvar flag fmt go hash html image index internal io iter log maps math mime net os path plugin reflect regexp runtime \
    slices sort strconv strings sync syscall text time type unicode unique vendor weak";

pub(super) struct GoTable<'a> {
    version: u8,
    /// The addresses of the functions count from here.
    base: Address,
    count: usize,
    names: &'a [u8],
    /// For each unit of compilation, the places of its files in `files`.
    units: &'a [u8],
    files: &'a [u8],
    /// The tables that give a value for each instruction.
    values: &'a [u8],
    /// The address of each function and the place of its fields, and then these fields.
    functions: &'a [u8],
}

pub(super) struct GoFunction<'a> {
    table: &'a GoTable<'a>,
    pub(super) range: Range<Address>,
    fields: &'a [u8],
}

/// Consecutive instructions that come from one line.
pub(super) struct GoRow<'a> {
    pub(super) range: Range<Address>,
    pub(super) file: &'a str,
    pub(super) line: u32,
    /// Whether the line belongs to another function.
    pub(super) is_inlined: bool,
}

impl<'a> GoTable<'a> {
    pub(super) fn of(code: &Code<'a>) -> Option<Self> {
        code.section(".go.buildinfo")?;
        // A linker for C can merge the table of a position-independent program into the last of these.
        let names = [".gopclntab", ".data.rel.ro.gopclntab", ".data.rel.ro"];
        let (_, section) = names.into_iter().find_map(|name| code.section(name))?;
        let bytes = &section[memchr::memmem::find(section, &SIGNATURE)?.checked_sub(1)?..];
        let (base, first) = match (bytes[0], number(bytes, 8, 3)?) {
            (GO_1_16, _) => (0, 3),
            // Since Go 1.26, only the description of the module has the base.
            (GO_1_20, 0) => (number(code.section(".go.module")?.1, 8, 22).filter(|base| *base != 0)?, 4),
            (GO_1_18 | GO_1_20, base @ 1..) => (base, 4),
            _ => return None,
        };
        let part = |index: usize| bytes.get(number(bytes, 8, first + index)? as usize..);
        let (names, units, files, values, functions) = (part(0)?, part(1)?, part(2)?, part(3)?, part(4)?);
        let count = (number(bytes, 8, 1)? as usize).min(functions.len());
        Some(Self { version: bytes[0], base, count, names, units, files, values, functions })
    }

    /// The last function that begins at an address or before it.
    pub(super) fn function_from(&self, address: Address) -> Option<GoFunction<'_>> {
        let width = if self.version == GO_1_16 { 8 } else { 4 };
        let start = |index| self.base.checked_add(number(self.functions, width, 2 * index)?);
        let mut later = 0..self.count;
        while !later.is_empty() {
            let middle = later.start.midpoint(later.end);
            later = if start(middle)? <= address { middle + 1..later.end } else { later.start..middle };
        }
        let index = later.start.checked_sub(1)?;
        let fields = self.functions.get(number(self.functions, width, 2 * index + 1)? as usize..)?;
        Some(GoFunction {
            table: self,
            range: start(index)?..start(index + 1)?,
            fields: fields.get(width..)?,
        })
    }

    /// The last one first.
    pub(super) fn all_functions(&self) -> impl Iterator<Item = GoFunction<'_>> {
        let before =
            |end: Address| self.function_from(end.checked_sub(1)?).filter(|found| found.range.start < end);
        std::iter::successors(before(Address::MAX), move |next| before(next.range.start))
    }

    /// The folder with the sources of the standard library. It is empty if the program was built with `-trimpath`.
    pub(super) fn standard_folder(&self) -> String {
        let main = self.all_functions().find(|function| function.name() == Some("runtime.main"));
        let file = main.and_then(|function| function.rows().next()).map(|row| row.file);
        file.and_then(|file| file.strip_suffix("runtime/proc.go")).unwrap_or_default().to_owned()
    }

    pub(super) fn function_at(&self, address: Address) -> Option<GoFunction<'_>> {
        self.function_from(address).filter(|function| function.range.contains(&address))
    }
}

impl<'a> GoFunction<'a> {
    pub(super) fn name(&self) -> Option<&str> {
        text(self.table.names, self.field(NAME)?)
    }

    /// Whether the function belongs to Go's runtime or standard library.
    pub(super) fn is_standard(&self) -> bool {
        self.name().is_none_or(is_standard)
    }

    /// An inlined instruction counts for the line that calls its function.
    pub(super) fn line_at(&self, address: Address) -> Option<SourceLine> {
        let before = self.inlining().take_while(|(range, _)| range.start <= address);
        let own = before.filter(|(_, call)| *call < 0).last();
        let address = own.map_or(address, |(range, _)| address.min(range.end.saturating_sub(1)));
        let value = |field| self.values(field).find(|(range, _)| address < range.end)?.1.try_into().ok();
        let (function, file) = (self.name()?.to_owned(), self.file(value(FILES)?)?.to_owned());
        Some(SourceLine { function, file, line: value(LINES)? })
    }

    /// All its instructions, in order.
    pub(super) fn rows(&self) -> impl Iterator<Item = GoRow<'a>> {
        let (mut files, mut lines) = (self.values(FILES).peekable(), self.values(LINES).peekable());
        let (mut inlining, mut start) = (self.inlining().peekable(), self.range.start);
        std::iter::from_fn(move || {
            let (file, line) = (value_at(&mut files, start)?, value_at(&mut lines, start)?);
            let call = value_at(&mut inlining, start).unwrap_or((Address::MAX, -1));
            let range = start..file.0.min(line.0).min(call.0);
            start = range.end;
            let file = self.file(file.1.try_into().ok()?)?;
            Some(GoRow { range, file, line: line.1.try_into().ok()?, is_inlined: 0 <= call.1 })
        })
    }

    fn file(&self, number_in_unit: u32) -> Option<&'a str> {
        let offset = number(self.table.units, 4, self.field(UNIT)? + number_in_unit as usize)?;
        text(self.table.files, offset as usize)
    }

    fn inlining(&self) -> impl Iterator<Item = (Range<Address>, i64)> {
        let tables = UNIT + if self.table.version == GO_1_20 { 3 } else { 2 };
        (Some(INLINING) < self.field(TABLE_COUNT))
            .then(|| self.values(tables + INLINING))
            .into_iter()
            .flatten()
    }

    fn field(&self, index: usize) -> Option<usize> {
        number(self.fields, 4, index).map(|value| value as usize)
    }

    /// The instructions with their values, in the table to which a field points.
    fn values(&self, field: usize) -> impl Iterator<Item = (Range<Address>, i64)> {
        let bytes = self.field(field).filter(|at| *at != 0).and_then(|at| self.table.values.get(at..));
        let mut bytes = gimli::EndianSlice::new(bytes.unwrap_or_default(), gimli::LittleEndian);
        let (mut end, mut value) = (self.range.start, -1_i64);
        std::iter::from_fn(move || {
            let mut next = || gimli::leb128::read::unsigned(&mut bytes).ok();
            let (start, change) = (end, next().filter(|change| *change != 0 || end == self.range.start)?);
            // The lowest bit is the sign.
            value = value.wrapping_add((change >> 1) as i64 ^ -((change & 1) as i64));
            end = start.checked_add(next()?)?;
            Some((start..end, value))
        })
    }
}

/// The value of a table at an address, and the address at which it ends. Later calls must have higher addresses.
fn value_at(
    table: &mut Peekable<impl Iterator<Item = (Range<Address>, i64)>>,
    address: Address,
) -> Option<(Address, i64)> {
    while table.next_if(|(range, _)| range.end <= address).is_some() {}
    table.peek().map(|(range, value)| (range.end, *value))
}

fn is_standard(function: &str) -> bool {
    let path = function.split(['[', '(', ':']).next().unwrap_or_default();
    // Some functions in assembly have no package.
    let package = path.split_once('/').or_else(|| path.split_once('.'));
    package.is_none_or(|(first, _)| STANDARD.split(' ').any(|name| name == first))
}

/// An item of an array of numbers that have `width` bytes.
fn number(bytes: &[u8], width: usize, index: usize) -> Option<u64> {
    let item = bytes.get(index.checked_mul(width)?..)?.get(..width)?;
    Some(item.iter().rev().fold(0, |value, byte| value << 8 | u64::from(*byte)))
}

fn text(bytes: &[u8], offset: usize) -> Option<&str> {
    std::ffi::CStr::from_bytes_until_nul(bytes.get(offset..)?).ok()?.to_str().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_standard_library_is_known_by_its_packages() {
        for name in [
            "runtime.lock2",
            "net/http.(*conn).serve",
            "slices.Sort[a.org/b.T]",
            "type:.eq.a.org/b.T",
            "gogo",
        ] {
            assert!(is_standard(name), "{name}");
        }
        for name in ["main.add.func1", "go.etcd.io/bbolt.(*Tx).Commit", "store/log.Append", "store.Open"] {
            assert!(!is_standard(name), "{name}");
        }
    }
}
