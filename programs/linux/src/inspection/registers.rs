//! Converts a thread's registers to and from the layouts that gdb's protocol and core files use.

use crate::real::cpu::{Context, Registers};
use crate::real::floats::Floats;
use std::ops::Range;

// The segment selectors that Linux gives every program.
const CODE_SEGMENT: u64 = 0x33;
const STACK_SEGMENT: u64 = 0x2b;
/// The value of `orig_rax` outside of a system call.
const NO_CALL: u64 = u64::MAX;

// Byte ranges in the `xsave` format.
const MXCSR: Range<usize> = 24..28;
const X87: Range<usize> = 32..160;
const XMM: Range<usize> = 160..416;
// Byte ranges in gdb's register packet.
const FLAGS_OF_GDB: Range<usize> = 136..140;
const XMM_OF_GDB: Range<usize> = 276..532;

fn in_order_of_gdb(registers: &mut Registers) -> [&mut u64; 17] {
    let Registers {
        rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, r8, r9, r10, r11, r12, r13, r14, r15, rip, ..
    } = registers;
    [rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, r8, r9, r10, r11, r12, r13, r14, r15, rip]
}

/// Encodes the registers in the layout that gdb assumes for x86-64 Linux with SSE.
pub(super) fn for_gdb(context: &Context) -> Vec<u8> {
    let mut registers = context.registers;
    let floats = context.floats.to_bytes();
    let short = |word: u64| (word as u32).to_le_bytes();
    let mut bytes = in_order_of_gdb(&mut registers).map(|word| word.to_le_bytes()).concat();
    bytes.extend([registers.flags, CODE_SEGMENT, STACK_SEGMENT, 0, 0, 0, 0].map(short).concat());
    bytes.extend(floats[X87].chunks(16).flat_map(|register| &register[..10]));
    let [control, status] = [0, 2].map(|at| u16::from_le_bytes([floats[at], floats[at + 1]]).into());
    let empty_tags = (0..8).filter(|bit| floats[4] >> bit & 1 == 0).map(|bit| 3 << (2 * bit)).sum();
    bytes.extend([control, status, empty_tags, 0, 0, 0, 0, 0].map(short).concat());
    bytes.extend(floats[XMM].iter().chain(&floats[MXCSR]));
    bytes.extend([NO_CALL, context.fs, context.gs].map(u64::to_le_bytes).concat());
    bytes
}

/// Sets the general and SSE registers from gdb's layout.
pub(super) fn set_from_gdb(context: &mut Context, bytes: &[u8]) -> Option<()> {
    let mut floats = context.floats.to_bytes();
    floats[XMM].copy_from_slice(bytes.get(XMM_OF_GDB)?);
    context.floats = Floats::from_bytes(floats);
    for (register, word) in in_order_of_gdb(&mut context.registers).into_iter().zip(bytes.chunks(8)) {
        *register = bytemuck::pod_read_unaligned(word);
    }
    context.registers.flags = bytemuck::pod_read_unaligned::<u32>(&bytes[FLAGS_OF_GDB]).into();
    Some(())
}

/// Encodes the registers as Linux's `user_regs_struct`.
pub(super) fn for_core(context: &Context) -> Vec<u64> {
    let Registers { rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, rip, flags, .. } = context.registers;
    let Registers { r8, r9, r10, r11, r12, r13, r14, r15, .. } = context.registers;
    let general = [r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, rax, rcx, rdx, rsi, rdi];
    let others = [NO_CALL, rip, CODE_SEGMENT, flags, rsp, STACK_SEGMENT, context.fs, context.gs, 0, 0, 0, 0];
    [&general[..], &others].concat()
}
