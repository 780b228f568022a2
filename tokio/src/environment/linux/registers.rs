//! The code that differs between x86-64 and arm64: making system calls, reading the registers in a signal handler, and
//! encoding jumps.

use libc::{c_long, ucontext_t};
use std::arch::{asm, naked_asm};

/// The arguments of a system call.
pub(super) type Arguments = [usize; 6];

/// Executes a system call. The seccomp filter never traps calls that come from this address.
#[unsafe(naked)]
unsafe extern "C" fn gate() {
    cfg_select! {
        target_arch = "x86_64" => { naked_asm!("syscall", "ret") }
        _ => { naked_asm!("svc 0", "ret") }
    }
}

/// Returns the address that the filter sees for [`call_linux`], which is just after the system call instruction.
pub(super) fn gate_address() -> usize {
    let instruction_length = if cfg!(target_arch = "x86_64") { 2 } else { 4 };
    (gate as *const ()).addr() + instruction_length
}

/// Makes a real system call. If it fails, the result is the negated `errno`.
///
/// # Safety
/// The arguments must be valid for the call.
pub(super) unsafe fn call_linux(number: c_long, [a, b, c, d, e, f]: Arguments) -> isize {
    let result;
    // SAFETY: These are the registers of a system call, and all that it and the call of the gate overwrite.
    unsafe {
        #[cfg(target_arch = "x86_64")]
        asm!(
            "call {}", sym gate, inlateout("rax") number as isize => result,
            in("rdi") a, in("rsi") b, in("rdx") c, in("r10") d, in("r8") e, in("r9") f, out("rcx") _, out("r11") _,
        );
        #[cfg(target_arch = "aarch64")]
        asm!(
            "bl {}", sym gate, in("x8") number, inlateout("x0") a as isize => result,
            in("x1") b, in("x2") c, in("x3") d, in("x4") e, in("x5") f, out("x16") _, out("x17") _, out("lr") _,
        );
    }
    result
}

/// Returns the number and the arguments of a trapped system call.
pub(super) fn trapped_call(context: &ucontext_t) -> (c_long, Arguments) {
    cfg_select! {
        target_arch = "x86_64" => {
            use libc::{REG_R8, REG_R9, REG_R10, REG_RAX, REG_RDI, REG_RDX, REG_RSI};
            let value = |register: i32| context.uc_mcontext.gregs[register as usize];
            let arguments = [REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9];
            (value(REG_RAX), arguments.map(|register| value(register) as usize))
        }
        _ => {
            let values = &context.uc_mcontext.regs;
            (values[8] as c_long, std::array::from_fn(|register| values[register] as usize))
        }
    }
}

/// Sets the value that a trapped system call returns.
pub(super) fn set_result(context: &mut ucontext_t, result: isize) {
    cfg_select! {
        target_arch = "x86_64" => { context.uc_mcontext.gregs[libc::REG_RAX as usize] = result as i64 }
        _ => { context.uc_mcontext.regs[0] = result as u64 }
    }
}

/// Returns the address of the instruction that a signal interrupted.
pub(super) fn instruction(context: &ucontext_t) -> usize {
    cfg_select! {
        target_arch = "x86_64" => { context.uc_mcontext.gregs[libc::REG_RIP as usize] as usize }
        _ => { context.uc_mcontext.pc as usize }
    }
}

/// Returns machine code that jumps to `address` without touching the argument registers.
pub(super) fn jump_to(address: usize) -> Vec<u8> {
    let instructions: &[u8] = cfg_select! {
        // jmp [rip]
        target_arch = "x86_64" => { &[0xff, 0x25, 0, 0, 0, 0] }
        // ldr x16, .+8; br x16
        _ => { &[0x50, 0, 0, 0x58, 0, 0x02, 0x1f, 0xd6] }
    };
    [instructions, &address.to_le_bytes()].concat()
}

/// Makes the processor see changed code.
pub(super) fn flush_instructions(start: *mut u8, length: usize) {
    unsafe extern "C" {
        // This function belongs to libgcc, and does nothing on x86-64.
        safe fn __clear_cache(start: *mut u8, end: *mut u8);
    }
    __clear_cache(start, start.wrapping_add(length));
}
