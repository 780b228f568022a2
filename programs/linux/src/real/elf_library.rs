//! Builds a minimal ELF shared library in which the loaders of glibc, musl and Go can find some functions. The vDSO and
//! the SDKs' library are made this way.

use bytemuck::{bytes_of, cast_slice};
use elf::abi::*;

// The offsets of the file's parts.
const SEGMENTS: u64 = 64;
const DYNAMIC: u64 = 0x140;
const HASH: u64 = 0x200;
const VERSION: u64 = 0x240;
const SYMBOL_VERSIONS: u64 = 0x280;
const SYMBOLS: u64 = 0x300;
const NAMES: u64 = 0x400;
const CODE: u64 = 0x500;
const PAGE: u64 = 4096;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// A vDSO, which is mapped as one page, and whose symbols have the version `LINUX_2.6`.
    Vdso,
    /// An ordinary library that a dynamic linker loads.
    File,
}

/// Builds a library of one page. `code` begins with the entry points of the `functions`, 8 bytes apart.
pub(super) fn library(form: Form, name: &str, functions: &[&str], code: &[u8]) -> Vec<u8> {
    let mut file = vec![0; PAGE as usize];
    let mut put = |offset: u64, bytes: &[u8]| file[offset as usize..][..bytes.len()].copy_from_slice(bytes);
    let segments = segments(form);
    put(0, b"\x7fELF\x02\x01\x01");
    put(16, bytes_of(&[ET_DYN, EM_X86_64, 1]));
    put(32, bytes_of(&SEGMENTS));
    // The sizes of this header and of a segment's, the number of segments, and the size of a section's header.
    put(52, bytes_of(&[64, 56, segments.len() as u16, 64]));
    put(SEGMENTS, cast_slice(&segments));

    let mut names = format!("\0{name}\0LINUX_2.6\0").into_bytes();
    for (index, function) in (0..).zip(functions) {
        let kind = u64::from(STB_GLOBAL << 4 | STT_FUNC);
        // The symbol's section only has to be defined.
        let symbol = [names.len() as u64 | kind << 32 | 1 << 48, CODE + 8 * index, 8];
        put(SYMBOLS + 24 * (index + 1), bytes_of(&symbol));
        names.extend(function.bytes().chain([0]));
    }
    let count = functions.len() as u32;
    assert!(SYMBOLS + 24 * u64::from(count + 1) <= NAMES, "too many functions");
    assert!(NAMES + names.len() as u64 <= CODE, "too long names");
    put(NAMES, &names);
    // The hash table has one bucket, whose chain contains all symbols.
    put(HASH, cast_slice(&Vec::from_iter([1, count + 1, 1, 0].into_iter().chain(2..=count))));
    let mut tags = vec![(DT_SONAME, 1), (DT_HASH, HASH), (DT_SYMTAB, SYMBOLS), (DT_SYMENT, 24)];
    tags.extend([(DT_STRTAB, NAMES), (DT_STRSZ, names.len() as u64)]);
    if form == Form::Vdso {
        // The one version has the index 2. Its hash and the place of its name follow.
        put(VERSION, bytes_of(&[1_u16, 0, 2, 1]));
        put(VERSION + 8, bytes_of(&[0x03ae_75f6, 20, 0, name.len() as u32 + 2, 0]));
        put(SYMBOL_VERSIONS + 2, cast_slice(&vec![2_u16; functions.len()]));
        tags.extend([(DT_VERDEF, VERSION), (DT_VERDEFNUM, 1), (DT_VERSYM, SYMBOL_VERSIONS)]);
    }
    for (index, (tag, value)) in (0..).zip(tags) {
        put(DYNAMIC + 16 * index, bytes_of(&[tag as u64, value]));
    }
    put(CODE, code);
    file
}

fn segments(form: Form) -> Vec<[u64; 7]> {
    let segment = |kind: u32, flags: u32, address: u64, size: u64| {
        let alignment = if kind == PT_LOAD { PAGE } else { 8 };
        [u64::from(kind) | u64::from(flags) << 32, address % PAGE, address, address, size, size, alignment]
    };
    let code = segment(PT_LOAD, PF_R | PF_X, 0, PAGE);
    match form {
        Form::Vdso => vec![code, segment(PT_DYNAMIC, PF_R, DYNAMIC, HASH - DYNAMIC)],
        Form::File => vec![
            code,
            // glibc before 2.35 writes to the dynamic section, so the page is mapped a second time.
            segment(PT_LOAD, PF_R | PF_W, PAGE, PAGE),
            segment(PT_DYNAMIC, PF_R | PF_W, PAGE + DYNAMIC, HASH - DYNAMIC),
            // Without this segment, the library would ask for an executable stack.
            segment(PT_GNU_STACK, PF_R | PF_W, 0, 0),
        ],
    }
}
