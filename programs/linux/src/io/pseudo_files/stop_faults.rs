//! Generates the program that `ANTITHESIS_STOP_FAULTS` names. It is written in machine code, because an image may have
//! neither a shell nor a C library.

use crate::io::files::content::Content;
use crate::io::files::inode::Body;
use crate::io::files::volume::Volume;
use elf::abi::{EM_X86_64, ET_EXEC, PF_R, PF_X, PT_LOAD};

pub(crate) const STOP_FAULTS_PATH: &str = "/proc/seaworthy-stop-faults";

/// Opens `path`, writes `word` and the program's first argument, and exits with 0. Closing the file ends the line.
#[rustfmt::skip]
const CODE: &[&[u8]] = &[
    &[0x48, 0x8d, 0x3d, 0x3f, 0x00, 0x00, 0x00], // lea rdi, [rip+path]
    &[0x6a, 0x01], // push 1
    &[0x5e], // pop rsi
    &[0x6a, 0x02], // push 2
    &[0x58], // pop rax
    &[0x0f, 0x05], // syscall
    &[0x89, 0xc7], // mov edi, eax
    &[0x48, 0x8d, 0x35, 0x3e, 0x00, 0x00, 0x00], // lea rsi, [rip+word]
    &[0xe8, 0x16, 0x00, 0x00, 0x00], // call put
    &[0x48, 0x8b, 0x74, 0x24, 0x10], // mov rsi, [rsp+16]
    &[0x48, 0x85, 0xf6], // test rsi, rsi
    &[0x74, 0x05], // jz done
    &[0xe8, 0x07, 0x00, 0x00, 0x00], // call put
    &[0x31, 0xff], // done: xor edi, edi
    &[0x6a, 0x3c], // push 60
    &[0x58], // pop rax
    &[0x0f, 0x05], // syscall
    &[0x48, 0x83, 0xca, 0xff], // put: or rdx, -1
    &[0x48, 0xff, 0xc2], // next: inc rdx
    &[0x80, 0x3c, 0x16, 0x00], // cmp byte ptr [rsi+rdx], 0
    &[0x75, 0xf7], // jne next
    &[0x6a, 0x01], // push 1
    &[0x58], // pop rax
    &[0x0f, 0x05], // syscall
    &[0xc3], // ret
    b"/proc/seaworthy\0", // path
    b"stop_faults \0", // word
];

const ADDRESS: u64 = 0x40_0000;
const FILE_HEADER_SIZE: u16 = 64;
const SEGMENT_HEADER_SIZE: u16 = 56;

/// Wraps [`CODE`] in an ELF file with a single segment.
pub(super) fn program(volume: &Volume) -> Option<Body> {
    let code = CODE.concat();
    let headers = u64::from(FILE_HEADER_SIZE + SEGMENT_HEADER_SIZE);
    let size = headers + code.len() as u64;
    let mut file = b"\x7fELF\x02\x01\x01\0\0\0\0\0\0\0\0\0".to_vec();
    file.extend([ET_EXEC, EM_X86_64, 1, 0].map(u16::to_le_bytes).concat());
    file.extend([ADDRESS + headers, FILE_HEADER_SIZE.into(), 0].map(u64::to_le_bytes).concat());
    file.extend([0, 0, FILE_HEADER_SIZE, SEGMENT_HEADER_SIZE, 1, 0, 0, 0].map(u16::to_le_bytes).concat());
    file.extend([PT_LOAD, PF_R | PF_X].map(u32::to_le_bytes).concat());
    file.extend([0, ADDRESS, ADDRESS, size, size, crate::memory::PAGE].map(u64::to_le_bytes).concat());
    file.extend(code);
    let mut content = Content::new(&volume.usage);
    content.write(0, &file).ok()?;
    Some(Body::File(content.into()))
}
