//! Says where a thread is, with the names of its functions.

use crate::code::{Code, UnwindRule};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::real::cpu::Registers;
use crate::real::pages::FileView;
use crate::signals::frame;
use std::os::fd::AsFd;

const MOST_FRAMES: usize = 24;
/// For code without a description: Go, and what a JIT compiler has made.
const FRAME_POINTER: UnwindRule =
    UnwindRule { uses_rbp: true, offset: 16, saved_rbp: Some(-16), is_outermost: false };

impl Kernel {
    /// The current thread's function and program, in a line.
    pub(crate) fn place(&self) -> String {
        let (function, _) = self.look_up(self.thread().context.registers.rip);
        format!("{function} of {}", String::from_utf8_lossy(&self.process().program))
    }

    /// The current thread's functions from the innermost on, one in each line.
    pub(crate) fn stack(&self) -> String {
        let mut lines = Vec::new();
        let mut next = Some((self.thread().context.registers, false));
        while let Some((registers, is_after_call)) = next.filter(|_| lines.len() < MOST_FRAMES) {
            if let Some(interrupted) = frame::interrupted_registers(self, &registers) {
                lines.push("    in the handler of a signal, which has interrupted".to_owned());
                next = Some((interrupted, false));
                continue;
            }
            // A call can be the last instruction of its function.
            let (function, rule) = self.look_up(registers.rip - u64::from(is_after_call));
            lines.push(format!("    at {function}"));
            next = self.caller(&registers, &rule.unwrap_or(FRAME_POINTER)).map(|caller| (caller, true));
        }
        lines.join("\n")
    }

    /// Only `rip`, `rsp` and `rbp` of the result are the caller's.
    fn caller(&self, registers: &Registers, rule: &UnwindRule) -> Option<Registers> {
        let rsp = if rule.uses_rbp { registers.rbp } else { registers.rsp }.wrapping_add_signed(rule.offset);
        let word = |offset| self.memory.peek::<u64>(rsp.wrapping_add_signed(offset)).ok();
        let (rip, rbp) = (word(-8)?, rule.saved_rbp.map_or(Some(registers.rbp), word)?);
        let is_code =
            self.memory.mapping_at(rip).is_some_and(|(_, mapping)| mapping.protection & libc::PROT_EXEC != 0);
        (is_code && !rule.is_outermost).then_some(Registers { rip, rsp, rbp, ..*registers })
    }

    /// Names an address of code. Without a name, the text has what `addr2line` needs.
    fn look_up(&self, address: Address) -> (String, Option<UnwindRule>) {
        let in_file = self.memory.mapping_at(address).and_then(|(start, mapping)| {
            let file = mapping.file.as_ref()?;
            let view = FileView::of(file.real.as_fd()).ok()?;
            let code = Code::parse(&view)?;
            let address = code.address_of(mapping.offset + address - start)?;
            let file = String::from_utf8_lossy(file.path.rsplit(|byte| *byte == b'/').next()?);
            let text = match code.name_at(address) {
                Some(name) => format!("{name} ({file}+{address:#x})"),
                None => format!("{file}+{address:#x}"),
            };
            Some((text, code.unwind_rule(address)))
        });
        in_file.unwrap_or_else(|| {
            // After a call through a bad pointer, the return address is on top of the stack.
            let after_call = UnwindRule { uses_rbp: false, offset: 8, saved_rbp: None, is_outermost: false };
            (format!("{address:#x}"), self.memory.mapping_at(address).is_none().then_some(after_call))
        })
    }
}
