//! Reads the environment variables with which the host's process was launched. The process either answers the
//! simulator's `hello`, or runs one start of a host.

use crate::machine::Machine;
use crate::machine::host_names::HostNames;
use crate::process::attributes::Limit;
use crate::processor::search_cache;
use crate::simulator::protocol::Start;
use seaworthy_wire::commands::{COMMANDS_VARIABLE, Commands, HELLO_VARIABLE, TRACE_VARIABLE};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::env;

pub(crate) struct Launch {
    /// The answer to `hello`, or `null` if this process runs a start.
    pub(crate) hello: Value,
    pub(crate) commands: Commands,
}

impl Launch {
    pub(crate) fn of_this_process() -> Result<Self, String> {
        let commands = read_variable(COMMANDS_VARIABLE)?.ok_or(
            "the host needs the commands of a system file; `seaworthy --system FILE.toml` starts it",
        )?;
        let mut hello: Value = read_variable(HELLO_VARIABLE)?.unwrap_or_default();
        if let Some(Value::Object(server)) = hello.get_mut("server") {
            server.insert("command".into(), host_command().into());
            server.insert("launches".into(), true.into());
        }
        Ok(Self { hello, commands })
    }

    pub(crate) fn machine(&self, start: &Start) -> Machine {
        let mut machine = Machine::new(start);
        let Commands { processors, date, max_descriptors, .. } = &self.commands;
        machine.processors = processors.unwrap_or(machine.processors);
        let container = self.commands.container_of(&start.role);
        machine.has_writable_root = container.is_writable();
        machine.memory_limit = container.memory_limit.filter(|_| start.node < crate::machine::OPERATOR);
        machine.root = container.root.clone().unwrap_or_else(|| "/".into());
        machine.date = date.map_or(machine.date, |microseconds| microseconds * 1_000);
        machine.descriptor_limit =
            max_descriptors.map_or(machine.descriptor_limit, |most| Limit { soft: most, hard: most });
        machine.names = HostNames::new(&self.commands, start);
        machine
    }
}

/// Parses a variable that contains either JSON or the absolute path of a JSON file.
fn read_variable<T: DeserializeOwned>(name: &str) -> Result<Option<T>, String> {
    let json = match env::var(name) {
        Ok(path) if path.starts_with('/') => std::fs::read_to_string(&path)
            .map_err(|error| format!("cannot read {path} for {name}: {error}"))?,
        Ok(json) => json,
        Err(_) => return Ok(None),
    };
    serde_json::from_str(&json).map(Some).map_err(|error| format!("{name} is not valid: {error}"))
}

/// The shell command that runs this same executable, even if a later build replaces its file. The path stays valid
/// because the simulator keeps this process alive.
fn host_command() -> String {
    let assignment = |name| Some(format!("{name}={} ", quoted(&env::var(name).ok()?)));
    let variables = String::from_iter([TRACE_VARIABLE, COMMANDS_VARIABLE].into_iter().filter_map(assignment));
    // The arguments are passed only so that they appear in the process list.
    let arguments = String::from_iter(
        env::args_os().skip(1).map(|argument| format!(" {}", quoted(&argument.to_string_lossy()))),
    );
    let cache = format!("{}={}", search_cache::VARIABLE, search_cache::create().unwrap_or_default());
    format!("{variables}{cache} exec /proc/{}/exe{arguments}", std::process::id())
}

fn quoted(text: &str) -> String {
    shlex::try_quote(text).expect("arguments and variables contain no null byte").into_owned()
}
