//! The two ways in which the host's program is started: to read a system file, or as one start of a host.

use crate::system_file::{Commands, SystemFile};
use serde_json::Value;
use std::env;
use std::ffi::OsString;
use std::path::Path;

/// The variable in which the process of a start gets the [`Commands`], as JSON.
const COMMANDS: &str = "SEAWORTHY_COMMANDS";

/// With this variable, each system call is a line of the log.
const TRACE: &str = "SEAWORTHY_TRACE_CALLS";

pub(super) struct Launch {
    /// `null` in the process of a start.
    pub(super) hello: Value,
    pub(super) commands: Commands,
}

impl Launch {
    /// The last argument is the system file.
    pub(super) fn of(arguments: Vec<OsString>) -> Result<Self, String> {
        if let Ok(json) = env::var(COMMANDS) {
            let commands =
                serde_json::from_str(&json).map_err(|error| format!("{COMMANDS} is not valid: {error}"))?;
            return Ok(Self { hello: Value::Null, commands });
        }
        let path = arguments
            .last()
            .ok_or("the host needs a system file; `seaworthy --system FILE.toml` starts it")?;
        Ok(match SystemFile::read(Path::new(path)) {
            Ok(file) => {
                Self { hello: file.hello(&host_command(&file.commands, &arguments)), commands: file.commands }
            }
            Err(refusal) => Self { hello: refusal.hello(), commands: Commands::default() },
        })
    }
}

/// The shell command that runs this very program, even if a later build replaces its file. The simulator keeps this process alive.
fn host_command(commands: &Commands, arguments: &[OsString]) -> String {
    let json = serde_json::to_string(commands).expect("the paths are text");
    let trace =
        env::var(TRACE).map_or_else(|_| String::new(), |value| format!("{TRACE}={} ", quoted(&value)));
    let arguments = String::from_iter(
        arguments.iter().map(|argument| format!(" {}", quoted(&argument.to_string_lossy()))),
    );
    format!("{trace}{COMMANDS}={} exec /proc/{}/exe{arguments}", quoted(&json), std::process::id())
}

fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}
