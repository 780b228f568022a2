//! Decides which commands a host runs. So far it runs its own arguments as a program.

use crate::io::Stdio;
use crate::kernel::Kernel;
use crate::machine::Machine;
use crate::output::Ending;
use crate::process::{Command, Exit, Pid};
use crate::protocol::{Request, Start};
use serde_json::{Value, json};
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;

pub(crate) struct Driver {
    arguments: Vec<Vec<u8>>,
}

impl Driver {
    pub(crate) fn from_arguments(arguments: Vec<OsString>) -> Result<Self, String> {
        if arguments.is_empty() {
            return Err("name a program and its arguments".into());
        }
        Ok(Self { arguments: arguments.into_iter().map(OsString::into_vec).collect() })
    }

    pub(crate) fn hello(&self) -> Value {
        json!({"protocol": 1, "name": "a program", "clients": false, "server": {}})
    }

    pub(crate) fn configure(&self, _: &mut Machine) {}
}

pub(crate) fn start(kernel: &mut Kernel, _: &Start) {
    let arguments = kernel.driver.arguments.clone();
    let command = Command {
        path: arguments[0].clone(),
        arguments,
        environment: vec![b"PATH=/usr/bin:/bin".to_vec()],
        directory: b"/data".to_vec(),
        stdio: [Stdio::Null, Stdio::Log, Stdio::Log],
    };
    if let Err(stop) = kernel.spawn(command) {
        kernel.output.end(Ending::Unsupported(format!("the program cannot start: {stop:?}")));
    }
}

pub(crate) fn on_request(_: &mut Kernel, _: Request) {}

pub(crate) fn on_operate(_: &mut Kernel, _command: String, _to: u64) {}

pub(crate) fn on_terminate(kernel: &mut Kernel) {
    kernel.signal_job(crate::process::FIRST_PID, libc::SIGTERM);
}

pub(crate) fn on_exit(kernel: &mut Kernel, _: Pid, exit: Exit) {
    let code = match exit {
        Exit::Code(code) => code.into(),
        Exit::Signal(signal) => 128 + signal,
    };
    kernel.output.end(Ending::Exit { code, text: kernel.output.last_lines() });
}

pub(crate) fn advance(_: &mut Kernel) -> Option<u64> {
    None
}
