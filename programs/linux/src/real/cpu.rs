//! Runs the program's code on the real processor until it traps.
//!
//! [`run`] loads a thread's registers. Each trap is a real signal, whose handler saves the registers and jumps back into
//! `run`. The handler blocks no signal, so it needs no `sigreturn`, which would double the cost of a trap.

use super::floats::{self, Floats};
use super::{PROGRAM_END, call};
use bytemuck::{Pod, Zeroable};
use rustix::io::Errno;
use std::arch::{global_asm, naked_asm};
use std::mem::offset_of;
use std::ptr::null_mut;
use std::sync::atomic::{AtomicPtr, AtomicU64, Ordering::Relaxed};

/// The general registers, in the order of Linux's signal frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Pod, Zeroable)]
#[repr(C)]
pub(crate) struct Registers {
    pub(crate) r8: u64,
    pub(crate) r9: u64,
    pub(crate) r10: u64,
    pub(crate) r11: u64,
    pub(crate) r12: u64,
    pub(crate) r13: u64,
    pub(crate) r14: u64,
    pub(crate) r15: u64,
    pub(crate) rdi: u64,
    pub(crate) rsi: u64,
    pub(crate) rbp: u64,
    pub(crate) rbx: u64,
    pub(crate) rdx: u64,
    pub(crate) rax: u64,
    pub(crate) rcx: u64,
    pub(crate) rsp: u64,
    pub(crate) rip: u64,
    pub(crate) flags: u64,
}

impl Registers {
    /// The general registers, as instructions number them.
    pub(crate) fn by_number(&mut self) -> [&mut u64; 16] {
        let Self { rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15, .. } = self;
        [rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15]
    }

    pub(crate) fn without_arithmetic_flags(self) -> Self {
        Self { flags: self.flags & !ARITHMETIC_FLAGS, ..self }
    }
}

/// The complete processor state of a thread.
#[derive(Clone)]
#[repr(C)]
pub(crate) struct Context {
    pub(crate) registers: Registers,
    /// The address of the thread's local storage.
    pub(crate) fs: u64,
    /// The base of the `gs` segment, which only programs use.
    pub(crate) gs: u64,
    trap: Trap,
    pub(crate) floats: Floats,
}

/// Why the program has stopped.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Trap {
    /// A system call. `rip` is after the instruction.
    Call,
    /// A system call of 32-bit Linux, or through the legacy page `vsyscall`.
    ForeignCall,
    /// The one instruction of [`step`] is done.
    Stepped,
    Fault(Fault),
    /// Some real CPU time has passed. The run must not depend on where this happens.
    Tick,
    /// The step has reached its time limit, and the simulator asks where the program is.
    Asked,
}

/// A processor exception that an instruction caused.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Fault {
    pub(crate) signal: i32,
    pub(crate) code: i32,
    pub(crate) address: u64,
    /// The processor's number of the exception.
    pub(crate) exception: u64,
    /// The processor's error code, without the bit that tells whether the page was present.
    pub(crate) error: u64,
}

// The processor's numbers of exceptions.
const DEBUG_EXCEPTION: u64 = 1;
const BREAKPOINT_EXCEPTION: u64 = 3;
pub(crate) const PAGE_FAULT: u64 = 14;

// The bits of a page fault's error code.
const WRITE_ACCESS: u64 = 0x2;
const USER_ACCESS: u64 = 0x4;
const FETCH_ACCESS: u64 = 0x10;

/// Linux's code for a SIGSEGV at an address that isn't mapped.
const SEGV_MAPERR: i32 = 1;

impl Fault {
    /// Whether the program has written to a page that it may not write.
    pub(crate) fn is_write(&self) -> bool {
        self.is_of_page() && self.error & WRITE_ACCESS != 0
    }

    /// Whether the program tried to execute a page that isn't executable.
    pub(crate) fn is_fetch(&self) -> bool {
        self.is_of_page() && self.error & FETCH_ACCESS != 0
    }

    /// Whether this is a page fault at `address`.
    pub(crate) fn is_of_page(&self) -> bool {
        self.signal == libc::SIGSEGV && self.exception == PAGE_FAULT
    }

    /// Whether the fault came from `int3`, in which case `rip` points after the instruction.
    pub(crate) fn is_breakpoint(&self) -> bool {
        self.signal == libc::SIGTRAP && self.exception == BREAKPOINT_EXCEPTION
    }
}

pub(crate) const ARITHMETIC_FLAGS: u64 = 0x8d5;
/// The flags that a program can set: the arithmetic flags, direction, alignment check, and the ID flag for `cpuid`.
const PROGRAM_FLAGS: u64 = 0x24_0cd5;
/// Interrupts are enabled, and a reserved bit is set.
const FIXED_FLAGS: u64 = 0x202;
pub(crate) const TRAP_FLAG: u64 = 0x100;

impl Context {
    pub(crate) fn new(rip: u64, rsp: u64) -> Self {
        let registers = Registers { rip, rsp, ..Registers::default() };
        Self { registers, fs: 0, gs: 0, trap: Trap::Tick, floats: Floats::initial() }
    }
}

/// Runs a thread until it traps.
pub(crate) fn run(context: &mut Context) -> Trap {
    match run_with(context, FIXED_FLAGS) {
        // The program restored flags that it saved while being single-stepped. That depends on real time, so it must
        // not notice.
        Trap::Fault(Fault { signal: libc::SIGTRAP, exception: DEBUG_EXCEPTION, .. }) => Trap::Tick,
        trap => trap,
    }
}

/// Runs at most one instruction.
pub(crate) fn step(context: &mut Context) -> Trap {
    match run_with(context, FIXED_FLAGS | TRAP_FLAG) {
        Trap::Fault(Fault { signal: libc::SIGTRAP, exception: DEBUG_EXCEPTION, .. }) => Trap::Stepped,
        trap => trap,
    }
}

fn run_with(context: &mut Context, flags: u64) -> Trap {
    // Report a fault instead of entering a context that points into the kernel or that the processor can't load.
    let is_canonical = |address: u64| (address as i64) << 16 >> 16 == address as i64;
    if PROGRAM_END <= context.registers.rip || !is_canonical(context.fs) || !is_canonical(context.gs) {
        let address = context.registers.rip;
        return Trap::Fault(Fault {
            signal: libc::SIGSEGV,
            code: SEGV_MAPERR,
            address,
            exception: PAGE_FAULT,
            error: FETCH_ACCESS | USER_ACCESS,
        });
    }
    context.registers.flags = context.registers.flags & PROGRAM_FLAGS | flags;
    let pointer = &raw mut *context;
    RUNNING.store(pointer, Relaxed);
    // SAFETY: The floats are valid, and the addresses are canonical. `leave` restores all that the ABI demands.
    unsafe { enter(pointer) };
    context.registers.flags = context.registers.flags & PROGRAM_FLAGS | FIXED_FLAGS;
    if let Trap::Call = context.trap {
        // `syscall` copied the flags to `r11`, and the program must not see the trap flag there.
        context.registers.r11 = context.registers.flags;
    }
    context.trap
}

// Each real process has its own copy of these.
/// The context of the running thread, or null while the kernel runs.
static RUNNING: AtomicPtr<Context> = AtomicPtr::new(null_mut());
static KERNEL_STACK: AtomicU64 = AtomicU64::new(0);
static KERNEL_FS: AtomicU64 = AtomicU64::new(0);

/// Switches to a thread's context. It returns when the signal handler calls [`leave`].
#[unsafe(naked)]
unsafe extern "C" fn enter(context: *mut Context) {
    naked_asm!(
        "push rbx; push rbp; push r12; push r13; push r14; push r15",
        "mov [rip + {stack}], rsp",
        "rdfsbase rax; mov [rip + {kernel_fs}], rax",
        "mov rax, [rdi + {fs}]; wrfsbase rax",
        "mov rax, [rdi + {gs}]; wrgsbase rax",
        "mov eax, {components}; xor edx, edx; xrstor64 [rdi + {floats}]",
        // `iretq` loads the stack pointer, the flags and the instruction pointer at once.
        "mov eax, ss; push rax; push [rdi + 120]; push [rdi + 136]; mov eax, cs; push rax; push [rdi + 128]",
        "mov r8, [rdi]; mov r9, [rdi + 8]; mov r10, [rdi + 16]; mov r11, [rdi + 24]",
        "mov r12, [rdi + 32]; mov r13, [rdi + 40]; mov r14, [rdi + 48]; mov r15, [rdi + 56]",
        "mov rsi, [rdi + 72]; mov rbp, [rdi + 80]; mov rbx, [rdi + 88]; mov rdx, [rdi + 96]",
        "mov rax, [rdi + 104]; mov rcx, [rdi + 112]; mov rdi, [rdi + 64]",
        "iretq",
        stack = sym KERNEL_STACK,
        kernel_fs = sym KERNEL_FS,
        fs = const offset_of!(Context, fs),
        gs = const offset_of!(Context, gs),
        floats = const offset_of!(Context, floats),
        components = const floats::COMPONENTS,
    )
}

/// Returns from [`enter`].
#[unsafe(naked)]
unsafe extern "C" fn leave(context: *mut Context) -> ! {
    naked_asm!(
        "rdfsbase rax; mov [rdi + {fs}], rax",
        "rdgsbase rax; mov [rdi + {gs}], rax",
        "mov rax, [rip + {kernel_fs}]; wrfsbase rax",
        "mov rsp, [rip + {stack}]",
        "pop r15; pop r14; pop r13; pop r12; pop rbp; pop rbx",
        "ret",
        stack = sym KERNEL_STACK,
        kernel_fs = sym KERNEL_FS,
        fs = const offset_of!(Context, fs),
        gs = const offset_of!(Context, gs),
    )
}

// A copy that is allowed to fault. The handler then skips the instruction, which leaves a nonzero count of remaining
// bytes.
global_asm!(
    ".pushsection .text",
    ".globl seaworthy_copy, seaworthy_copy_may_fault",
    ".hidden seaworthy_copy, seaworthy_copy_may_fault",
    "seaworthy_copy: mov rcx, rdx",
    "seaworthy_copy_may_fault: rep movsb",
    "mov rax, rcx",
    "ret",
    ".popsection",
);

unsafe extern "C" {
    /// Returns how many bytes it could not copy.
    pub(super) fn seaworthy_copy(to: *mut u8, from: *const u8, length: usize) -> usize;
    static seaworthy_copy_may_fault: u8;
}

/// The start of Linux's `siginfo_t`, for a fault or a filtered call.
#[repr(C)]
struct Information {
    signal: i32,
    error: i32,
    code: i32,
    address: u64,
    call: i32,
    architecture: u32,
}

/// The start of Linux's `ucontext_t`.
#[repr(C)]
struct Frame {
    header: [u64; 5],
    registers: Registers,
    segments: u64,
    error: u64,
    exception: u64,
    unused: [u64; 2],
    floats: *const u8,
}

pub(super) const X86_64: u32 = 0xc000_003e;

/// Resets the flags before [`on_signal`], because Linux runs a handler with the program's flags. With the alignment
/// check on, any unaligned access by the kernel would fault, and so would `iretq` with the nested task flag.
#[unsafe(naked)]
unsafe extern "C" fn handler() {
    naked_asm!("push {flags}; popfq; jmp {on_signal}", flags = const FIXED_FLAGS, on_signal = sym on_signal)
}

/// The signal handler. It runs with the program's `fs`, so it must not use thread-local storage.
unsafe extern "C" fn on_signal(signal: i32, information: &Information, frame: &mut Frame) {
    let is_program_code = frame.registers.rip < PROGRAM_END;
    let trap = match signal {
        libc::SIGVTALRM | libc::SIGWINCH if !is_program_code => return,
        libc::SIGVTALRM => Trap::Tick,
        libc::SIGWINCH => Trap::Asked,
        libc::SIGSYS if information.architecture == X86_64 && information.address < PROGRAM_END => Trap::Call,
        libc::SIGSYS => Trap::ForeignCall,
        _ => {
            let Information { code, address, .. } = *information;
            Trap::Fault(Fault { signal, code, address, exception: frame.exception, error: frame.error & !1 })
        }
    };
    let running = RUNNING.load(Relaxed);
    if running.is_null() {
        if frame.registers.rip == &raw const seaworthy_copy_may_fault as u64 {
            // Skip the two bytes of `rep movsb`.
            frame.registers.rip += 2;
            return;
        }
        super::turns::abandon(b"{\"internal_error\":\"the kernel of the Linux host has crashed\"}\n");
    }
    RUNNING.store(null_mut(), Relaxed);
    // SAFETY: `run_with` lends the context until `leave`. Linux has stored the size of the floats at their offset 480.
    unsafe {
        let size = (frame.floats.add(480).cast::<u32>().read() as usize).min(floats::SIZE);
        (*running).floats.0.as_mut_ptr().copy_from_nonoverlapping(frame.floats, size);
        (*running).registers = frame.registers;
        (*running).trap = trap;
        leave(running)
    }
}

/// Sends all traps to the handler, on a stack of its own. Forks inherit that.
pub(super) fn catch_traps() -> Result<(), Errno> {
    use libc::{SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP, SIGVTALRM, SIGWINCH};
    const STACK_SIZE: u64 = 256 << 10;
    let protection = (libc::PROT_READ | libc::PROT_WRITE) as u64;
    let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS) as u64;
    // SAFETY: The stack is new memory that is never freed. The structures are valid during the calls.
    unsafe {
        let stack = [call(libc::SYS_mmap, [0, STACK_SIZE, protection, flags, u64::MAX])?, 0, STACK_SIZE];
        call(libc::SYS_sigaltstack, [&raw const stack as u64])?;
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = handler as *const () as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_ONSTACK | libc::SA_NODEFER | libc::SA_RESTART;
        for signal in [SIGSYS, SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGVTALRM, SIGWINCH] {
            libc::sigaction(signal, &action, null_mut());
        }
        libc::sigprocmask(libc::SIG_SETMASK, &action.sa_mask, null_mut());
    }
    Ok(())
}

/// Starts a timer that causes [`Trap::Tick`] after every 4 ms of this real process's CPU time. A fork doesn't inherit
/// it.
pub(super) fn start_ticks() {
    // Linux's `itimerval`: the interval and the first delay, each in seconds and microseconds.
    let period: [u64; 4] = [0, 4_000, 0, 4_000];
    // SAFETY: The call only reads the period.
    let _ = unsafe { call(libc::SYS_setitimer, [libc::ITIMER_VIRTUAL as u64, &raw const period as u64]) };
}
