//! What the lines of a server have besides those of any system. `docs/server-protocol.md` specifies them.

use crate::base::server_design::ServerDesign;
use crate::base::short_text::printable;
use crate::interface::host::Call;
use crate::systems::process::hello::is_name;
use crate::systems::process::line::message_and_stack;
use crate::systems::process::shared_fields::or_default;
use serde::Deserialize;

/// The most operator commands.
const COMMANDS_MAX: usize = 200;

/// The field `server` of `hello`.
#[derive(Debug, Deserialize)]
#[serde(expecting = "an object, as in {\"operator_commands\":[\"compact\"]}")]
pub(in crate::systems::process) struct ServerJson {
    #[serde(default, deserialize_with = "or_default")]
    operator_commands: Vec<String>,
    disk_size: Option<u64>,
    #[serde(default, deserialize_with = "or_default")]
    posix_names: bool,
    /// The shell command for the process of a start.
    pub(in crate::systems::process) command: Option<String>,
}

/// The field `exit` of an output.
#[derive(Debug, Deserialize)]
#[serde(expecting = "an object, as in {\"code\":1,\"text\":\"its last lines\"}")]
pub(super) struct ExitJson {
    code: i64,
    #[serde(default, deserialize_with = "or_default")]
    text: String,
}

impl ServerJson {
    pub(in crate::systems::process) fn design(&self) -> Result<ServerDesign, String> {
        let commands = &self.operator_commands;
        if COMMANDS_MAX < commands.len() || !commands.iter().all(|name| is_name(name)) {
            return Err(format!(
                "`operator_commands` has up to {COMMANDS_MAX} names: one line of 1 to 100 bytes"
            ));
        }
        let defaults = ServerDesign::new();
        Ok(ServerDesign {
            operator_commands: commands.clone(),
            disk_size: self.disk_size.unwrap_or(defaults.disk_size),
            posix_names: self.posix_names,
            ..defaults
        })
    }
}

/// The call that ends the process, if an output has one of these fields.
pub(super) fn last_call(
    unsupported: Option<String>,
    error: Option<String>,
    exit: Option<ExitJson>,
) -> Option<Call> {
    let exit_text = |ExitJson { code, text }| {
        // The cause is in the last line.
        let (earlier, last) = text.trim_end().rsplit_once('\n').unwrap_or(("", text.trim_end()));
        let cause = if last.is_empty() { String::new() } else { format!(": {last}") };
        let earlier =
            if earlier.is_empty() { String::new() } else { format!("\nits lines before that:\n{earlier}") };
        format!("exit code {code}{cause}{earlier}")
    };
    let unsupported = unsupported.map(|text| Call::Unsupported { text: printable(&text, 1_000) });
    unsupported.or_else(|| Some(Call::Exit { text: message_and_stack(&error.or(exit.map(exit_text))?) }))
}
