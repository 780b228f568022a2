//! Pushes the signal frame on a thread's stack when a handler starts, and pops it when the handler returns.

use super::{Action, DEFAULT, SignalInfo, bit, name};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result};
use crate::process::failures::Origin;
use crate::real::cpu::{Fault, Registers};
use crate::real::floats::{self, Floats};
use bytemuck::{Pod, Zeroable};
use std::mem::offset_of;

/// How many bytes a function may use below its stack pointer.
const RED_ZONE: u64 = 128;
/// The maximum size of a frame, including its alignment.
pub(crate) const LEAST_STACK: u64 = (size_of::<Frame>() + floats::SIZE + 80) as u64;
const DIRECTION_FLAG: u64 = 0x400;
const RETURN_ADDRESS_SIZE: u64 = 8;
const STACK_ALIGNMENT: u64 = 16;
const FLOATS_ALIGNMENT: u64 = 64;
/// The values of `cs`, `gs`, `fs` and `ss` in a 64-bit program.
const SEGMENTS: [u16; 4] = [0x33, 0, 0, 0x2b];

/// Linux's `stack_t`. A size of 0 means that there is no alternate stack.
#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
#[repr(C)]
pub(super) struct AlternateStack {
    start: Address,
    flags: i32,
    padding: i32,
    size: u64,
}

impl AlternateStack {
    /// Whether a stack pointer is above the start and at most at the end, where an empty stack's pointer is.
    fn holds(&self, stack_pointer: Address) -> bool {
        stack_pointer.wrapping_sub(self.start).wrapping_sub(1) < self.size
    }

    /// The stack with the flags that a thread with this stack pointer sees.
    fn seen_from(self, stack_pointer: Address) -> Self {
        let state = if self.holds(stack_pointer) { libc::SS_ONSTACK } else { 0 };
        Self { flags: if self.size == 0 { libc::SS_DISABLE } else { state }, ..self }
    }
}

/// Linux's `ucontext_t`.
#[derive(Clone, Copy, Pod, Zeroable)]
#[repr(C)]
struct SavedContext {
    flags: u64,
    link: Address,
    alternate_stack: AlternateStack,
    registers: Registers,
    segments: [u16; 4],
    error: u64,
    exception: u64,
    old_mask: u64,
    fault_address: Address,
    floats: Address,
    reserved: [u64; 8],
    mask: u64,
}

#[derive(Clone, Copy, Pod, Zeroable)]
#[repr(C)]
struct Frame {
    return_address: Address,
    context: SavedContext,
    information: SignalInfo,
}

/// A signal that means a crash unless its handler recovers, as the handlers of Go and Java do.
#[derive(Clone, Copy, Debug)]
pub(super) struct HandledFault {
    origin: Origin,
    information: SignalInfo,
    frame: Address,
    /// Whether the signal is blocked while its handler runs.
    is_blocked: bool,
}

impl Kernel {
    /// The signal of a crash, if the current thread is in its handler.
    pub(crate) fn handled_fault(&self) -> Option<(i32, Origin)> {
        let signals = &self.thread().signals;
        let rsp = self.thread().context.registers.rsp;
        let HandledFault { origin, information, frame, is_blocked } = signals.fault?;
        // A handler can also leave by a jump or an exception. Then the thread has another stack, mask or frame.
        let stack = signals.alternate_stack;
        let is_below_frame = rsp <= frame + RETURN_ADDRESS_SIZE && stack.holds(rsp) == stack.holds(frame);
        let stored = self.memory.peek::<Frame>(frame).ok()?.information;
        let is_intact = bytemuck::bytes_of(&stored) == bytemuck::bytes_of(&information);
        let has_mask_of_handler = !is_blocked || signals.mask & bit(information.signal) != 0;
        (is_below_frame && is_intact && has_mask_of_handler).then_some((information.signal, origin))
    }

    /// Makes the current thread continue in a signal's handler.
    pub(super) fn enter_handler(&mut self, information: &SignalInfo, fault: Option<&Fault>) {
        let signal = information.signal;
        let action = self.process().signals.action(signal);
        self.memory.fingerprint.add(signal as u64);
        self.trace_line(self.tid(), || format!("handles {}", name(signal)));
        let origin = fault.map_or(information.origin(), |fault| Origin::Instruction(*fault));
        let Ok(frame) = self.push_frame(&action, information, fault) else {
            return self.die(libc::SIGSEGV, origin);
        };
        let thread = self.thread_mut();
        if [libc::SIGSEGV, libc::SIGBUS, libc::SIGFPE].contains(&signal) {
            let is_blocked = !action.has(libc::SA_NODEFER);
            thread.signals.fault =
                Some(HandledFault { origin, information: *information, frame, is_blocked });
        }
        let registers = &mut thread.context.registers;
        registers.rip = action.handler;
        registers.rsp = frame;
        registers.rax = 0;
        registers.rdi = signal as u64;
        registers.rsi = frame + offset_of!(Frame, information) as u64;
        registers.rdx = frame + offset_of!(Frame, context) as u64;
        registers.flags &= !DIRECTION_FLAG;
        thread.context.floats = Floats::initial();
        thread.signals.saved_mask = None;
        let own_bit = if action.has(libc::SA_NODEFER) { 0 } else { bit(signal) };
        let mask = thread.signals.mask | action.mask | own_bit;
        self.set_signal_mask(mask);
        if action.has(libc::SA_RESETHAND) {
            self.process_mut().signals.actions[signal as usize - 1].handler = DEFAULT;
        }
    }

    fn push_frame(
        &mut self,
        action: &Action,
        information: &SignalInfo,
        fault: Option<&Fault>,
    ) -> Result<Address> {
        let thread = self.thread();
        let registers = thread.context.registers;
        let stack = thread.signals.alternate_stack;
        let changes_stack = action.has(libc::SA_ONSTACK) && stack.seen_from(registers.rsp).flags == 0;
        let top = if changes_stack {
            stack.start.wrapping_add(stack.size)
        } else {
            registers.rsp.wrapping_sub(RED_ZONE)
        };
        let floats = top.wrapping_sub(floats::SIZE as u64) & !(FLOATS_ALIGNMENT - 1);
        // A function expects its stack to be aligned before its return address is pushed.
        let address = (floats.wrapping_sub(size_of::<Frame>() as u64) & !(STACK_ALIGNMENT - 1))
            .wrapping_sub(RETURN_ADDRESS_SIZE);
        let uses_alternate_stack = changes_stack || stack.holds(registers.rsp);
        if uses_alternate_stack && !stack.holds(address) {
            return Err(Errno::FAULT.into());
        }
        let mask = thread.signals.saved_mask.unwrap_or(thread.signals.mask);
        let context = SavedContext {
            alternate_stack: stack.seen_from(registers.rsp),
            registers,
            segments: SEGMENTS,
            error: fault.map_or(0, |fault| fault.error),
            exception: fault.map_or(0, |fault| fault.exception),
            old_mask: mask,
            fault_address: fault.map_or(0, |fault| fault.address),
            floats,
            mask,
            ..SavedContext::zeroed()
        };
        let frame = Frame { return_address: action.restorer, context, information: *information };
        self.memory.poke(floats, &thread.context.floats.to_bytes())?;
        self.memory.poke(address, bytemuck::bytes_of(&frame))?;
        Ok(address)
    }

    fn pop_frame(&mut self) -> Result<()> {
        // The handler's return has removed the return address.
        let rsp = self.thread().context.registers.rsp;
        let saved: SavedContext = self.memory.peek(rsp)?;
        self.thread_mut().signals.fault.take_if(|fault| fault.frame + RETURN_ADDRESS_SIZE == rsp);
        let floats = match saved.floats {
            0 => Floats::initial(),
            address => Floats::from_bytes(self.memory.peek(address)?),
        };
        let context = &mut self.thread_mut().context;
        context.registers = saved.registers;
        context.floats = floats;
        self.set_signal_mask(saved.mask);
        Ok(())
    }
}

/// If `registers` are at the return from a signal handler, returns the registers that the signal interrupted.
pub(crate) fn interrupted_registers(kernel: &Kernel, registers: &Registers) -> Option<Registers> {
    /// `mov rax, 15` and `syscall`, which all C libraries and Go use to return from a handler.
    const RESTORER: [u8; 9] = [0x48, 0xc7, 0xc0, 0x0f, 0, 0, 0, 0x0f, 0x05];
    let code: [u8; RESTORER.len()] = kernel.memory.peek(registers.rip).ok()?;
    if code != RESTORER {
        return None;
    }
    kernel.memory.peek(registers.rsp).ok().map(|saved: SavedContext| saved.registers)
}

pub(crate) fn sigreturn(kernel: &mut Kernel) -> Outcome {
    if kernel.pop_frame().is_err() {
        kernel.die(libc::SIGSEGV, Origin::Kernel);
        return Ok(0);
    }
    Ok(kernel.thread().context.registers.rax)
}

pub(crate) fn sigaltstack(kernel: &mut Kernel, new: Address, old: Address) -> Outcome {
    const SMALLEST: u64 = 2048;
    let new = kernel.memory.read_optional::<AlternateStack>(new)?;
    let thread = kernel.thread_mut();
    let previous = thread.signals.alternate_stack.seen_from(thread.context.registers.rsp);
    if let Some(new) = new {
        thread.signals.alternate_stack = match new.flags {
            _ if previous.flags == libc::SS_ONSTACK => return Err(Errno::PERM.into()),
            libc::SS_DISABLE => AlternateStack::default(),
            0 | libc::SS_ONSTACK if new.size < SMALLEST => return Err(Errno::NOMEM.into()),
            0 | libc::SS_ONSTACK => AlternateStack { padding: 0, ..new },
            _ => return Err(Errno::INVAL.into()),
        };
    }
    kernel.memory.write_optional(old, &previous)?;
    Ok(0)
}
