//! Parses the function table (`pclntab`) of a program built with Go 1.16 or later. Go's runtime needs this table, so
//! even a stripped program has it.

use super::{Code, SourceLine};
use crate::memory::Address;
use std::iter::Peekable;
use std::ops::Range;

// The first byte of a table identifies the Go version that introduced its layout.
const GO_1_16: u8 = 0xfa;
const GO_1_18: u8 = 0xf0;
const GO_1_20: u8 = 0xf1;
/// The remaining bytes of the table's first word, on x86-64.
const SIGNATURE: [u8; 7] = [0xff, 0xff, 0xff, 0, 0, 1, 8];

// Indexes of the 64-bit words in a table's header.
const FUNCTION_COUNT_WORD: usize = 1;
/// This word exists since Go 1.18. The offsets of the table's parts follow it, or take its place in Go 1.16.
const BASE_WORD: usize = 3;
/// The word of `moduledata` that holds the base address since Go 1.26.
const MODULE_BASE_WORD: usize = 22;

// Indexes of the 32-bit fields in a function's record.
const NAME: usize = 0;
const FILES: usize = 4;
const LINES: usize = 5;
const TABLE_COUNT: usize = 6;
const UNIT: usize = 7;
/// This field exists since Go 1.20.
const START_LINE: usize = 8;
/// The index of the `pcdata` table that maps instructions to inlined calls. It holds -1 where nothing is inlined.
const INLINING: usize = 2;
/// The index of the `funcdata` entry that lists a function's inlined calls.
const INLINED_CALLS: usize = 3;
/// The words of `moduledata` that may hold the address of `funcdata`. The exact word depends on the Go version.
const DATA_WORDS: Range<usize> = 32..48;
/// How many functions with inlined calls are checked to find the right one of these words.
const SAMPLE_SIZE: usize = 20;

/// The first path components of the standard library's packages, and of the functions that the compiler generates.
const STANDARD: &str = "archive bufio bytes cmp compress container context crypto database debug embed encoding errors \
    expvar flag fmt go hash html image index internal io iter log maps math mime net os path plugin reflect regexp runtime \
    slices sort strconv strings sync syscall text time type unicode unique vendor weak";

pub(super) struct GoTable<'a> {
    address: Address,
    version: u8,
    /// The address to which function addresses are relative.
    base: Address,
    count: usize,
    names: &'a [u8],
    /// For each compilation unit, the offsets of its file names in `files`.
    units: &'a [u8],
    files: &'a [u8],
    /// The tables that give a value for each instruction.
    values: &'a [u8],
    /// An index of each function's address and record offset, followed by the records.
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

/// The part of a program that contains the `funcdata` of its functions.
#[derive(Clone, Copy)]
pub(super) struct FunctionData<'a> {
    address: Address,
    bytes: &'a [u8],
}

/// A copy of a function within another.
pub(super) struct InlinedCall<'a> {
    pub(super) name: &'a str,
    /// The line of its `func` keyword, which is known since Go 1.20.
    pub(super) start_line: Option<u32>,
    /// The address of an instruction that belongs to the calling line.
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
        let version = bytes[0];
        let base = match (version, u64_at(bytes, BASE_WORD)?) {
            (GO_1_16, _) => 0,
            // Since Go 1.26, only `moduledata` contains the base.
            (GO_1_20, 0) => {
                let (_, module) = code.section(".go.module")?;
                u64_at(module, MODULE_BASE_WORD).filter(|base| *base != 0)?
            }
            (GO_1_18 | GO_1_20, base @ 1..) => base,
            _ => return None,
        };
        let first_part_word = if version == GO_1_16 { BASE_WORD } else { BASE_WORD + 1 };
        let part = |index: usize| bytes.get(u64_at(bytes, first_part_word + index)? as usize..);
        let names = part(0)?;
        let units = part(1)?;
        let files = part(2)?;
        let values = part(3)?;
        let functions = part(4)?;
        let count = (u64_at(bytes, FUNCTION_COUNT_WORD)? as usize).min(functions.len());
        let address = address + start as u64;
        Some(Self { address, version, base, count, names, units, files, values, functions })
    }

    /// Finds the lists of inlined calls. `None` if this version of Go keeps them in an unknown place.
    pub(super) fn function_data(&self, code: &Code<'a>) -> Option<FunctionData<'a>> {
        if self.version == GO_1_16 {
            return code.section(".rodata").map(|(address, bytes)| FunctionData { address, bytes });
        }
        let sample = self.all_functions().filter(|function| function.inlined_numbers().next().is_some());
        let sample = Vec::from_iter(sample.take(SAMPLE_SIZE));
        // `moduledata` begins with the address of this table.
        let pointer = self.address.to_le_bytes();
        let sections = [".go.module", ".noptrdata"].into_iter().filter_map(|name| code.section(name));
        let modules = sections
            .flat_map(|(_, bytes)| memchr::memmem::find_iter(bytes, &pointer).map(move |at| &bytes[at..]));
        let addresses = modules.flat_map(|module| DATA_WORDS.filter_map(move |word| u64_at(module, word)));
        let mut candidates =
            addresses.filter_map(|address| Some(FunctionData { address, bytes: code.data_from(address)? }));
        candidates.find(|data| sample.iter().all(|function| function.finds_all_inlined_calls(*data)))
    }

    /// The last function that begins at an address or before it.
    pub(super) fn function_from(&self, address: Address) -> Option<GoFunction<'_>> {
        let width = if self.version == GO_1_16 { 8 } else { 4 };
        let start = |index| self.base.checked_add(number(self.functions, width, 2 * index)?);
        // Binary search for the first function that begins after the address.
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

    /// All functions, from the highest address to the lowest.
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

    /// The source line at an address. An inlined instruction counts for the line that calls its function.
    pub(super) fn line_at(&self, address: Address) -> Option<SourceLine> {
        let before = self.inlining().take_while(|(range, _)| range.start <= address);
        let last_not_inlined = before.filter(|(_, call)| *call < 0).last();
        let address = last_not_inlined.map_or(address, |(range, _)| address.min(range.end.saturating_sub(1)));
        let value = |field| self.values(field).find(|(range, _)| address < range.end)?.1.try_into().ok();
        let function = self.name()?.to_owned();
        let file = self.file(value(FILES)?)?.to_owned();
        Some(SourceLine { function, file, line: value(LINES)? })
    }

    /// The rows that cover the function's instructions, in address order.
    pub(super) fn rows(&self) -> impl Iterator<Item = GoRow<'a>> {
        let mut files = self.values(FILES).peekable();
        let mut lines = self.values(LINES).peekable();
        let mut inlining = self.inlining().peekable();
        let mut start = self.range.start;
        std::iter::from_fn(move || {
            let (file_end, file) = value_at(&mut files, start)?;
            let (line_end, line) = value_at(&mut lines, start)?;
            let (call_end, call) = value_at(&mut inlining, start).unwrap_or((Address::MAX, -1));
            let range = start..file_end.min(line_end).min(call_end);
            start = range.end;
            let file = self.file(file.try_into().ok()?)?;
            Some(GoRow { range, file, line: line.try_into().ok()?, call: call.try_into().ok() })
        })
    }

    /// The line of the function's `func` keyword, which is known since Go 1.20.
    pub(super) fn start_line(&self) -> Option<u32> {
        if self.table.version != GO_1_20 {
            return None;
        }
        self.field(START_LINE).map(|line| line as u32)
    }

    /// The numbers of the inlined calls that have instructions. The result may contain duplicates.
    pub(super) fn inlined_numbers(&self) -> impl Iterator<Item = usize> {
        self.inlining().filter_map(|(_, call)| call.try_into().ok())
    }

    /// The inlined call with this index, or `None` if `data` has no valid entry for it.
    pub(super) fn inlined_call(&self, data: FunctionData<'_>, index: usize) -> Option<InlinedCall<'a>> {
        let first = self.first_table() + self.field(TABLE_COUNT)?;
        let list = match self.table.version {
            // These are aligned pointers rather than offsets.
            GO_1_16 => {
                u64_at(self.fields, first.div_ceil(2) + INLINED_CALLS)?.checked_sub(data.address)? as usize
            }
            _ => self.field(first + INLINED_CALLS)?,
        };
        let has_start_line = self.table.version == GO_1_20;
        let fields_per_entry = if has_start_line { 4 } else { 5 };
        let name_field = if has_start_line { 1 } else { 3 };
        let caller_field = name_field + 1;
        let start_line_field = name_field + 2;
        let field = |field: usize| u32_at(data.bytes.get(list..)?, index * fields_per_entry + field);
        let name_offset = field(name_field)? as usize;
        // A valid name begins right after the null byte that ends another.
        if self.table.names.get(name_offset.checked_sub(1)?) != Some(&0) {
            return None;
        }
        let name = text(self.table.names, name_offset)?;
        let start_line = if has_start_line { field(start_line_field).map(|line| line as u32) } else { None };
        let caller = self.range.start + field(caller_field)?;
        self.range.contains(&caller).then_some(InlinedCall { name, start_line, caller })
    }

    fn finds_all_inlined_calls(&self, data: FunctionData<'_>) -> bool {
        self.inlined_numbers().all(|number| self.inlined_call(data, number).is_some())
    }

    fn file(&self, number_in_unit: u32) -> Option<&'a str> {
        let offset = u32_at(self.table.units, self.field(UNIT)? + number_in_unit as usize)?;
        text(self.table.files, offset as usize)
    }

    fn inlining(&self) -> impl Iterator<Item = (Range<Address>, i64)> {
        let has_table = self.field(TABLE_COUNT).is_some_and(|count| INLINING < count);
        has_table.then(|| self.values(self.first_table() + INLINING)).into_iter().flatten()
    }

    /// The index of the field that points to the first `pcdata` table.
    fn first_table(&self) -> usize {
        UNIT + if self.table.version == GO_1_20 { 3 } else { 2 }
    }

    fn field(&self, index: usize) -> Option<usize> {
        u32_at(self.fields, index).map(|value| value as usize)
    }

    /// Decodes the table to which a field points, as address ranges with their values.
    fn values(&self, field: usize) -> impl Iterator<Item = (Range<Address>, i64)> {
        let bytes = self.field(field).filter(|at| *at != 0).and_then(|at| self.table.values.get(at..));
        let mut bytes = gimli::EndianSlice::new(bytes.unwrap_or_default(), gimli::LittleEndian);
        let mut end = self.range.start;
        let mut value = -1_i64;
        std::iter::from_fn(move || {
            let mut next = || gimli::leb128::read::unsigned(&mut bytes).ok();
            let start = end;
            let change = next()?;
            // A change of 0 ends the table, except in its first entry.
            if change == 0 && start != self.range.start {
                return None;
            }
            // The lowest bit is the sign.
            value = value.wrapping_add((change >> 1) as i64 ^ -((change & 1) as i64));
            end = start.checked_add(next()?)?;
            Some((start..end, value))
        })
    }
}

/// Advances a table to an address, and returns where the entry there ends and its value. Addresses must not decrease
/// from one call to the next.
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

fn u32_at(bytes: &[u8], index: usize) -> Option<u64> {
    number(bytes, size_of::<u32>(), index)
}

fn u64_at(bytes: &[u8], index: usize) -> Option<u64> {
    number(bytes, size_of::<u64>(), index)
}

/// Reads item `index` of an array of little-endian numbers that are `width` bytes wide.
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
