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
/// Since Go 1.20.
const START_LINE: usize = 8;
/// Among the further tables of a function, this one has -1 for the instructions that are not inlined.
const INLINING: usize = 2;
/// Among the further data of a function, this is the list of its inlined calls.
const INLINED_CALLS: usize = 3;
/// The words of the module's description among which each version of Go has the address of that data.
const DATA_WORDS: Range<usize> = 32..48;
/// So many functions with inlined calls show which of these words it is.
const SAMPLE_SIZE: usize = 20;

/// The first parts of the paths in the standard library, and of the functions that the compiler generates.
const STANDARD: &str = "archive bufio bytes cmp compress container context crypto database debug embed encoding errors \
    expvar flag fmt go hash html image index internal io iter log maps math mime net os path plugin reflect regexp runtime \
    slices sort strconv strings sync syscall text time type unicode unique vendor weak";

pub(super) struct GoTable<'a> {
    address: Address,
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
    /// The number of the [`InlinedCall`] to whose function the line belongs.
    pub(super) call: Option<usize>,
}

/// The part of a program that has the further data of its functions.
#[derive(Clone, Copy)]
pub(super) struct FunctionData<'a> {
    address: Address,
    bytes: &'a [u8],
}

/// A copy of a function within another.
pub(super) struct InlinedCall<'a> {
    pub(super) name: &'a str,
    /// The line of its `func`, since Go 1.20.
    pub(super) start_line: Option<u32>,
    /// An instruction that has the line of the call.
    pub(super) caller: Address,
}

impl<'a> GoTable<'a> {
    pub(super) fn of(code: &Code<'a>) -> Option<Self> {
        code.section(".go.buildinfo")?;
        // A linker for C can merge the table of a position-independent program into the last of these.
        let names = [".gopclntab", ".data.rel.ro.gopclntab", ".data.rel.ro"];
        let (address, section) = names.into_iter().find_map(|name| code.section(name))?;
        let start = memchr::memmem::find(section, &SIGNATURE)?.checked_sub(1)?;
        let bytes = &section[start..];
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
        let address = address + start as u64;
        Some(Self { address, version: bytes[0], base, count, names, units, files, values, functions })
    }

    /// Finds the lists of inlined calls. `None` if this version of Go keeps them in an unknown place.
    pub(super) fn function_data(&self, code: &Code<'a>) -> Option<FunctionData<'a>> {
        if self.version == GO_1_16 {
            return code.section(".rodata").map(|(address, bytes)| FunctionData { address, bytes });
        }
        let sample = self.all_functions().filter(|function| function.inlined_numbers().next().is_some());
        let sample = Vec::from_iter(sample.take(SAMPLE_SIZE));
        // The description of the module begins with the address of this table.
        let pointer = self.address.to_le_bytes();
        let sections = [".go.module", ".noptrdata"].into_iter().filter_map(|name| code.section(name));
        let modules = sections
            .flat_map(|(_, bytes)| memchr::memmem::find_iter(bytes, &pointer).map(move |at| &bytes[at..]));
        let addresses = modules.flat_map(|module| DATA_WORDS.filter_map(move |word| number(module, 8, word)));
        let mut candidates =
            addresses.filter_map(|address| Some(FunctionData { address, bytes: code.data_from(address)? }));
        candidates.find(|data| {
            sample
                .iter()
                .all(|it| it.inlined_numbers().all(|number| it.inlined_call(*data, number).is_some()))
        })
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
            Some(GoRow { range, file, line: line.1.try_into().ok()?, call: call.1.try_into().ok() })
        })
    }

    /// The line of its `func`, since Go 1.20.
    pub(super) fn start_line(&self) -> Option<u32> {
        self.field(START_LINE).filter(|_| self.table.version == GO_1_20).map(|line| line as u32)
    }

    /// The numbers of the inlined calls that have instructions. One may come several times.
    pub(super) fn inlined_numbers(&self) -> impl Iterator<Item = usize> {
        self.inlining().filter_map(|(_, call)| call.try_into().ok())
    }

    /// `None` unless `data` has a valid entry for this call.
    pub(super) fn inlined_call(&self, data: FunctionData<'_>, index: usize) -> Option<InlinedCall<'a>> {
        let first = self.first_table() + self.field(TABLE_COUNT)?;
        let list = match self.table.version {
            // These are aligned pointers rather than offsets.
            GO_1_16 => {
                number(self.fields, 8, first.div_ceil(2) + INLINED_CALLS)?.checked_sub(data.address)? as usize
            }
            _ => self.field(first + INLINED_CALLS)?,
        };
        // The number of fields in an entry, and the one with the name. The caller follows that.
        let (size, name) = if self.table.version == GO_1_20 { (4, 1) } else { (5, 3) };
        let field = |field: usize| number(data.bytes.get(list..)?, 4, index * size + field);
        let name_offset = field(name)? as usize;
        let follows_name = self.table.names.get(name_offset.checked_sub(1)?) == Some(&0);
        Some(InlinedCall {
            name: text(self.table.names, name_offset).filter(|_| follows_name)?,
            start_line: field(name + 2).filter(|_| self.table.version == GO_1_20).map(|line| line as u32),
            caller: Some(self.range.start + field(name + 1)?).filter(|caller| self.range.contains(caller))?,
        })
    }

    fn file(&self, number_in_unit: u32) -> Option<&'a str> {
        let offset = number(self.table.units, 4, self.field(UNIT)? + number_in_unit as usize)?;
        text(self.table.files, offset as usize)
    }

    fn inlining(&self) -> impl Iterator<Item = (Range<Address>, i64)> {
        (Some(INLINING) < self.field(TABLE_COUNT))
            .then(|| self.values(self.first_table() + INLINING))
            .into_iter()
            .flatten()
    }

    /// The number of the field that points to the first further table.
    fn first_table(&self) -> usize {
        UNIT + if self.table.version == GO_1_20 { 3 } else { 2 }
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

pub(super) fn is_standard(function: &str) -> bool {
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
