//! Writes a readable trace of a host's system calls and signals.
//!
//! Set `SEAWORTHY_TRACE_CALLS=1` to add the trace to a recorded run's log. If you set it to a folder instead, each
//! start of a host writes a file there.

use crate::calls::{self, SystemCall};
use crate::kernel::Kernel;
use crate::process::Pid;
use crate::simulator::protocol::Start;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;

pub(crate) enum Trace {
    Off,
    Log,
    File(BufWriter<File>),
}

impl Trace {
    pub(crate) fn new(start: &Start) -> Self {
        match std::env::var_os(seaworthy_wire::commands::TRACE_VARIABLE) {
            Some(value) if value == "1" && start.host.keeps_log => Self::Log,
            Some(folder) if !["", "0", "1"].iter().any(|value| folder == *value) => {
                let name = format!("{}-{}-{}", start.node, start.seed, std::process::id());
                let path = Path::new(&folder).join(name);
                File::create(&path)
                    .inspect_err(|error| eprintln!("seaworthy: cannot create {}: {error}", path.display()))
                    .map_or(Self::Off, |file| Self::File(BufWriter::new(file)))
            }
            _ => Self::Off,
        }
    }

    pub(crate) fn flush(&mut self) {
        if let Self::File(file) = self {
            let _ = file.flush();
        }
    }
}

impl Kernel {
    /// Formats a call with its arguments, if calls are traced. It must run before the call changes any memory.
    pub(crate) fn describe_call(&self, call: &SystemCall) -> Option<String> {
        if let Trace::Off = self.trace {
            return None;
        }
        let arguments = call.arguments().map(|(name, value)| {
            match name.ends_with("path").then(|| self.memory.peek_string(value, 4096)) {
                Some(Ok(path)) => format!("{name}={:?}", String::from_utf8_lossy(&path)),
                _ if value >> 32 == 0 && (value as i32).unsigned_abs() < 1 << 16 => {
                    format!("{name}={}", value as i32)
                }
                _ if (value as i64).unsigned_abs() < 1 << 16 => format!("{name}={}", value as i64),
                _ => format!("{name}={value:#x}"),
            }
        });
        Some(format!("{}({})", call.name(), Vec::from_iter(arguments).join(", ")))
    }

    /// Traces a finished call. `result` is `None` if the call will be restarted.
    pub(crate) fn trace_call(&mut self, tid: Pid, description: Option<String>, result: Option<u64>) {
        let Some(call) = description else { return };
        let result = match result.map(|value| (value, calls::error_name(value))) {
            None => "interrupted".to_owned(),
            Some((_, Some(error))) => error.to_owned(),
            Some((value @ ..0x100_0000, None)) => value.to_string(),
            Some((value, None)) => format!("{value:#x}"),
        };
        self.trace_line(tid, || format!("{call} = {result}"));
    }

    /// Writes a line to the trace. Each line ends with part of the fingerprint, which shows where two runs diverge.
    pub(crate) fn trace_line(&mut self, tid: Pid, text: impl FnOnce() -> String) {
        let hash = self.memory.fingerprint.0 as u16;
        let line = || format!("[{tid}] {} #{hash:04x}", text());
        match &mut self.trace {
            Trace::Off => {}
            Trace::Log => self.output.log(&line()),
            Trace::File(file) => drop(writeln!(file, "{} {}", self.clock.now(), line())),
        }
    }
}
