//! Answers gdb's remote protocol requests while the debugged process is stopped.

use super::debugger::{Cause, Debugger};
use super::packets::numbers;
use super::registers;
use crate::kernel::Kernel;
use crate::memory::{Address, PAGE};
use crate::process::Pid;
use crate::real::pages;
use std::collections::BTreeSet;
use std::os::unix::ffi::OsStringExt;

const FEATURES: &str = "PacketSize=8000;QStartNoAckMode+;swbreak+;vContSupported+;qXfer:features:read+;\
                        qXfer:exec-file:read+;qXfer:auxv:read+;qXfer:threads:read+;qXfer:libraries-svr4:read+";
const TARGET: &str = "<target><architecture>i386:x86-64</architecture><osabi>GNU/Linux</osabi></target>";

/// The size limit for a watchpoint, whose bytes are compared at every trap.
const WATCHPOINT_BYTES_MAX: u64 = 64 << 10;

// The types of points in `Z` and `z` requests.
const BREAKPOINT: u64 = 0;
const WRITE_WATCHPOINT: u64 = 2;

impl Kernel {
    /// Answers requests until gdb resumes the process. If gdb disconnects, the process continues without a debugger.
    pub(super) fn serve(&mut self, mut debugger: Box<Debugger>) {
        while let Some(request) = debugger.packets.receive() {
            if let Some(actions) = request.strip_prefix("vCont;") {
                self.resume(&mut debugger, actions);
                self.inspection.debugger = Some(debugger);
                return;
            }
            // Killing the process would change the run, so a kill request only detaches.
            if request.starts_with(['D', 'k']) || request.starts_with("vKill") {
                return debugger.packets.send("OK");
            }
            let answer = match request.strip_prefix("qXfer:") {
                Some(transfer) => self.transfer(&debugger, transfer),
                None => self.answer(&mut debugger, &request).map(String::into_bytes),
            };
            debugger.packets.send(answer.as_deref().unwrap_or(b"E01"));
        }
    }

    /// Applies the actions of a `vCont` request. Their signals are ignored, because the kernel delivers the run's
    /// signals itself.
    fn resume(&self, debugger: &mut Debugger, actions: &str) {
        debugger.resumed = Some(BTreeSet::new());
        debugger.stepping.clear();
        for action in actions.split(';') {
            let named = action.split_once(':').and_then(|(_, id)| self.thread_named(debugger, id));
            match (named, &mut debugger.resumed) {
                (Some(tid), Some(resumed)) => {
                    resumed.insert(tid);
                }
                // An action without a thread applies to all of them.
                (_, resumed) => *resumed = None,
            }
            if action.starts_with(['s', 'S']) {
                let tid = named.unwrap_or(debugger.stopped_thread);
                debugger.stepping.insert(tid, Some(self.threads[&tid].context.registers.rip));
            }
        }
    }

    /// Answers one request. `None` means an error, and an empty answer means that the request is unknown.
    fn answer(&mut self, debugger: &mut Debugger, request: &str) -> Option<String> {
        match request.split_at_checked(1)? {
            ("?", _) => return Some(debugger.stop_packet()),
            ("v", "Cont?") => return Some("vCont;c;C;s;S".into()),
            ("q", query) => return self.query(debugger, query),
            // Read the registers.
            ("g", _) => {
                let context = &self.threads[&debugger.selected].context;
                return Some(const_hex::encode(registers::for_gdb(context)));
            }
            // Read memory.
            ("m", place) => {
                let [address, length] = numbers(place)?;
                // Stop at the end of the page, because the next one may not be mapped. gdb asks again for the rest.
                return Some(const_hex::encode(self.bytes_at(address, length.min(PAGE - address % PAGE))?));
            }
            ("Q", "StartNoAckMode") => debugger.packets.acknowledges = false,
            // Select a thread.
            ("H", choice) => {
                let named = choice.strip_prefix('g').and_then(|id| self.thread_named(debugger, id));
                debugger.selected = named.unwrap_or(debugger.selected);
            }
            // Ask whether a thread is alive.
            ("T", id) => {
                self.thread_named(debugger, id)?;
            }
            // Write the registers.
            ("G", bytes) => {
                // Only the thread that runs next may be changed. Any other thread's registers hold the arguments of a
                // pending call.
                let runs_next = debugger.selected == debugger.stopped_thread
                    && !matches!(debugger.stop_cause, Cause::BetweenSteps | Cause::End(_));
                if !runs_next {
                    return None;
                }
                let thread = self.threads.get_mut(&debugger.stopped_thread)?;
                registers::set_from_gdb(&mut thread.context, &const_hex::decode(bytes).ok()?)?;
            }
            // Write memory.
            ("M", write) => {
                let (place, bytes) = write.split_once(':')?;
                let [address, _] = numbers(place)?;
                self.memory.poke(address, &const_hex::decode(bytes).ok()?).ok()?;
            }
            // `Z` inserts and `z` removes.
            (change @ ("Z" | "z"), point) => match (change, numbers(point)?) {
                ("Z", [BREAKPOINT, address, _]) => {
                    // Rewrite the byte unchanged, to check that a breakpoint can be set there.
                    let mut byte = [0];
                    pages::read_protected(address, &mut byte)
                        .and_then(|()| pages::write_protected(address, &byte))
                        .ok()?;
                    debugger.breakpoints.insert(address);
                }
                ("Z", [WRITE_WATCHPOINT, address, length]) => {
                    if WATCHPOINT_BYTES_MAX < length || !self.can_watch(address) {
                        return None;
                    }
                    debugger.watchpoints.insert((address, length), self.bytes_at(address, length)?);
                }
                (_, [BREAKPOINT, address, _]) => {
                    debugger.breakpoints.remove(&address);
                }
                (_, [WRITE_WATCHPOINT, address, length]) => {
                    debugger.watchpoints.remove(&(address, length));
                }
                _ => return Some(String::new()),
            },
            _ => return Some(String::new()),
        }
        Some("OK".into())
    }

    fn query(&self, debugger: &Debugger, query: &str) -> Option<String> {
        Some(match query.split_once(':').unwrap_or((query, "")) {
            ("Supported", _) => FEATURES.into(),
            // This answer makes gdb detach when it quits, instead of killing the process.
            ("Attached", _) => "1".into(),
            ("C", _) => format!("QC{:x}", debugger.stopped_thread),
            ("GetTLSAddr", place) => {
                let [tid, offset, module] = numbers(place)?;
                format!("{:x}", self.local_storage(tid as Pid, module)?.wrapping_add(offset))
            }
            _ => String::new(),
        })
    }

    /// Answers a `qXfer` request of the form `OBJECT:read:ANNEX:OFFSET,LENGTH` with a part of that object.
    fn transfer(&self, debugger: &Debugger, request: &str) -> Option<Vec<u8>> {
        let Debugger { pid, folder, .. } = debugger;
        let whole = match request.split_once(":read:")?.0 {
            "features" => TARGET.into(),
            "exec-file" => {
                self.path_for_gdb(&*self.executable_of(*pid).ok()?, folder).ok()?.into_os_string().into_vec()
            }
            "auxv" => self.auxiliary_bytes(*pid),
            "threads" => self.thread_list(*pid).into_bytes(),
            "libraries-svr4" => self.library_list(debugger).into_bytes(),
            _ => return Some(Vec::new()),
        };
        let [offset, length] = numbers(request.rsplit(':').next()?)?;
        let rest = whole.get(offset as usize..)?;
        // `m` means that more may follow, and `l` marks the last part.
        Some(rest.get(..length as usize).map_or_else(|| [b"l", rest].concat(), |part| [b"m", part].concat()))
    }

    fn thread_list(&self, pid: Pid) -> String {
        let items = self.processes[&pid].threads.iter().map(|tid| {
            let thread = &self.threads[tid];
            let name = escaped(String::from_utf8_lossy(&thread.name).trim_end_matches('\0'));
            let state = if thread.stall.is_some() { "stalled" } else { "" };
            format!(r#"<thread id="{tid:x}" name="{name}">{state}</thread>"#)
        });
        format!("<threads>{}</threads>", String::from_iter(items))
    }

    fn library_list(&self, debugger: &Debugger) -> String {
        let mut modules = self.modules_of(debugger.pid).into_iter();
        let main = modules.next().map(|main| format!(r#" main-lm="{:#x}""#, main.entry)).unwrap_or_default();
        let items = modules.filter_map(|module| {
            let path = escaped(&self.path_for_gdb(&*module.file?, &debugger.folder).ok()?.to_string_lossy());
            let super::loaded_files::Module { entry, base, dynamic, .. } = module;
            Some(format!(r#"<library name="{path}" lm="{entry:#x}" l_addr="{base:#x}" l_ld="{dynamic:#x}" lmid="0x0"/>"#))
        });
        format!(r#"<library-list-svr4 version="1.0"{main}>{}</library-list-svr4>"#, String::from_iter(items))
    }

    fn thread_named(&self, debugger: &Debugger, id: &str) -> Option<Pid> {
        Pid::from_str_radix(id, 16).ok().filter(|tid| self.processes[&debugger.pid].threads.contains(tid))
    }

    fn bytes_at(&self, address: Address, length: u64) -> Option<Vec<u8>> {
        let mut bytes = vec![0; length as usize];
        self.memory.peek_into(address, &mut bytes).ok().map(|()| bytes)
    }
}

/// Escapes a text for use in an XML attribute.
fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;").replace(char::is_control, "?")
}
