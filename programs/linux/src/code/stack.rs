//! Unwinds the current thread's stack, and describes where the thread is by function names and source lines.

use crate::code::{Code, SourceLine, UnwindRule};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::real::cpu::Registers;
use crate::real::pages::FileView;
use crate::signals::frame;
use seaworthy_log_parsers::signature::Frame;
use seaworthy_shared_types::CodePlace;
use std::os::fd::AsFd;

const FRAMES_MAX: usize = 24;
/// How many frames are searched for a source line when describing the place of a stall.
const FRAMES_TO_SEARCH: usize = 8;
/// How many functions the place of a stall names if none of the searched frames has a source line.
const FRAMES_TO_NAME: usize = 3;
/// All threads pass through the same functions of these libraries, so a place in them would identify nothing.
const STANDARD_LIBRARIES: [&str; 4] = ["/libc.so", "/libc-", "/libpthread", "/libstdc++"];
/// Where the return address is, relative to the caller's stack pointer.
const RETURN_ADDRESS_OFFSET: i64 = -8;
/// The rule for code without unwind information, such as Go code and the output of a JIT compiler.
const FRAME_POINTER: UnwindRule =
    UnwindRule { uses_rbp: true, offset: 16, saved_rbp: Some(-16), is_outermost: false };

impl Kernel {
    /// A one-line description of the current thread's function and program.
    pub(crate) fn place(&self) -> String {
        let (function, _) = self.look_up(self.thread().context.registers.rip);
        format!("{function} of {}", String::from_utf8_lossy(&self.process().program))
    }

    /// A one-line description of the current thread's function, with the nearest source line or else with its callers.
    pub(crate) fn source_place(&self) -> String {
        let mut functions = Vec::new();
        let mut next = Some(self.thread().context.registers);
        while let Some(registers) = next
            && functions.len() < FRAMES_TO_SEARCH
        {
            // In a caller, `rip` is a return address, so step back into the call instruction.
            let is_caller = !functions.is_empty();
            let address = registers.rip - u64::from(is_caller);
            if let Some(line) = self.read_mapped_file(address, |code, address, _| code.line_at(address)) {
                // Of the functions without a source line, keep only the innermost.
                functions.truncate(1);
                functions.push(line.to_string());
                break;
            }
            let (function, rule) = self.look_up(address);
            functions.push(function);
            next = rule.and_then(|rule| self.caller(&registers, &rule));
        }
        functions.truncate(FRAMES_TO_NAME);
        functions.join(", within ")
    }

    /// The current thread's place as a `stall` rule names it: the innermost function with a source line, or else the
    /// innermost function with a name.
    pub(crate) fn code_place(&self) -> Option<CodePlace> {
        let first = self.thread().context.registers;
        let frames = std::iter::successors(Some((first, first.rip)), |(registers, address)| {
            let rule = self.read_mapped_file(*address, |code, address, _| code.unwind_rule(address))?;
            // A stall while a lock is released matters only once it is free, so it belongs after that call. In glibc,
            // `pthread_mutex_unlock` jumps to a function without a name.
            let name = self.read_mapped_file(*address, |code, address, _| code.name_at(address));
            let may_unlock = name.is_none_or(|name| name.contains("unlock"));
            let caller = self.caller(registers, &rule)?;
            let address_in_caller = if may_unlock { caller.rip } else { caller.rip - 1 };
            Some((caller, address_in_caller))
        });
        let mut places = frames
            .take(FRAMES_TO_SEARCH)
            .filter_map(|(_, address)| {
                self.read_mapped_file(address, |code, address, path| {
                    if is_outside_standard_libraries(path) { code.place_at(address) } else { None }
                })
            })
            .peekable();
        let innermost = places.peek().cloned();
        places.find(|place| place.line.is_some()).or(innermost)
    }

    /// The current thread's backtrace, with one function per line, innermost first.
    pub(crate) fn stack(&self) -> String {
        let lines_of = |address: Address| match &self.source_lines(address)[..] {
            [] => vec![format!("    at {}", self.look_up(address).0)],
            lines => lines.iter().map(|line| format!("    at {line}")).collect(),
        };
        let parts =
            self.call_addresses().into_iter().map(|part| Vec::from_iter(part.into_iter().flat_map(lines_of)));
        Vec::from_iter(parts)
            .join(&"    in the handler of a signal, which has interrupted".to_owned())
            .join("\n")
    }

    /// Like `stack`, but as data, and without the standard libraries or the handler that reports a fault.
    pub(crate) fn own_frames(&self) -> Vec<Frame> {
        let mut parts = self.call_addresses().into_iter();
        let part = if self.handled_fault().is_some() { parts.next_back() } else { parts.next() };
        let mut frames = Vec::new();
        for address in part.unwrap_or_default() {
            let name = self.read_mapped_file(address, |code, address, path| {
                is_outside_standard_libraries(path).then(|| code.name_at(address))
            });
            let lines = self.source_lines(address);
            // Skip a frame that is in a standard library, or in no file at all.
            let Some(name) = name else { continue };
            if lines.is_empty() {
                frames.push(Frame { function: name.unwrap_or_else(|| self.look_up(address).0), line: None });
            }
            frames.extend(
                lines.into_iter().map(|line| Frame { line: Some(line.place()), function: line.function }),
            );
        }
        frames
    }

    /// An address in each frame of the current thread, innermost first. Each signal handler's frames form a separate
    /// list.
    fn call_addresses(&self) -> Vec<Vec<Address>> {
        let mut parts = Vec::new();
        let mut part = Vec::new();
        let mut next = Some((self.thread().context.registers, false));
        for _ in 0..FRAMES_MAX {
            let Some((registers, is_after_call)) = next else { break };
            if let Some(interrupted) = frame::interrupted_registers(self, &registers) {
                parts.push(std::mem::take(&mut part));
                next = Some((interrupted, false));
                continue;
            }
            // Step back into the call, because a return address may already lie in the next function.
            let address = registers.rip - u64::from(is_after_call);
            part.push(address);
            let rule = self.look_up(address).1.unwrap_or(FRAME_POINTER);
            next = self.caller(&registers, &rule).map(|caller| (caller, true));
        }
        parts.push(part);
        parts
    }

    fn source_lines(&self, address: Address) -> Vec<SourceLine> {
        self.read_mapped_file(address, |code, address, _| code.lines_at(address)).unwrap_or_default()
    }

    /// Unwinds one frame. Only `rip`, `rsp` and `rbp` of the result are valid for the caller.
    fn caller(&self, registers: &Registers, rule: &UnwindRule) -> Option<Registers> {
        let base = if rule.uses_rbp { registers.rbp } else { registers.rsp };
        let rsp = base.wrapping_add_signed(rule.offset);
        let word = |offset| self.memory.peek::<u64>(rsp.wrapping_add_signed(offset)).ok();
        let rip = word(RETURN_ADDRESS_OFFSET)?;
        let rbp = rule.saved_rbp.map_or(Some(registers.rbp), word)?;
        let is_code =
            self.memory.mapping_at(rip).is_some_and(|(_, mapping)| mapping.protection & libc::PROT_EXEC != 0);
        (is_code && !rule.is_outermost).then_some(Registers { rip, rsp, rbp, ..*registers })
    }

    /// Describes a code address and finds its unwind rule. If the function has no name, the text still contains the
    /// file and offset that `addr2line` needs.
    fn look_up(&self, address: Address) -> (String, Option<UnwindRule>) {
        let found = self.read_mapped_file(address, |code, address, path| {
            let file = String::from_utf8_lossy(path.rsplit(|byte| *byte == b'/').next()?);
            let text = match code.name_at(address) {
                Some(name) => format!("{name} ({file}+{address:#x})"),
                None => format!("{file}+{address:#x}"),
            };
            Some((text, code.unwind_rule(address)))
        });
        found.unwrap_or_else(|| {
            // After a call through a bad pointer, the return address is on top of the stack.
            let after_call = UnwindRule { uses_rbp: false, offset: 8, saved_rbp: None, is_outermost: false };
            (format!("{address:#x}"), self.memory.mapping_at(address).is_none().then_some(after_call))
        })
    }

    /// Calls `read` with the file that is mapped at an address, the address within that file, and the file's path.
    fn read_mapped_file<T>(
        &self,
        address: Address,
        read: impl Fn(&Code<'_>, Address, &[u8]) -> Option<T>,
    ) -> Option<T> {
        let (start, mapping) = self.memory.mapping_at(address)?;
        let file = mapping.file.as_ref()?;
        let view = FileView::of(file.real.as_fd()).ok()?;
        let code = Code::parse(&view)?;
        read(&code, code.address_of(mapping.offset + address - start)?, &file.path)
    }
}

fn is_outside_standard_libraries(path: &[u8]) -> bool {
    !STANDARD_LIBRARIES.iter().any(|name| String::from_utf8_lossy(path).contains(name))
}
