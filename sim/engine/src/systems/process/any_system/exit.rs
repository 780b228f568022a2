//! The fields of an output with which the process of a server ends.

use crate::base::short_text::{printable, without_colors};
use crate::engine::panic_place::EARLIER_LINES;
use crate::interface::host::Call;
use crate::systems::process::line::message_and_stack;
use crate::systems::process::shared_fields::or_default;
use serde::Deserialize;

/// The field `exit` of an output.
#[derive(Debug, Deserialize)]
#[serde(expecting = "an object, as in {\"code\":1,\"text\":\"its last lines\"}")]
pub(super) struct ExitJson {
    code: i64,
    #[serde(default, deserialize_with = "or_default")]
    text: String,
}

/// The codes of a process that a signal of its own mistake has ended: 128 and SIGILL to SIGFPE, SIGSEGV or SIGSYS.
const CRASH_CODES: [i64; 7] = [132, 133, 134, 135, 136, 139, 159];

/// The call that ends the process, if an output has one of these fields.
pub(super) fn last_call(
    unsupported: Option<String>,
    error: Option<String>,
    exit: Option<ExitJson>,
) -> Option<Call> {
    let exit_text = |ExitJson { code, text }| {
        let text = without_colors(&text);
        // The cause is in the last line.
        let (earlier, last) = text.trim_end().rsplit_once('\n').unwrap_or(("", text.trim_end()));
        let cause = if last.is_empty() { String::new() } else { format!(": {last}") };
        let earlier =
            if earlier.is_empty() { String::new() } else { format!("\n{EARLIER_LINES}\n{earlier}") };
        format!("exit code {code}{cause}{earlier}")
    };
    let unsupported = unsupported.map(|text| Call::Unsupported { text: printable(&text, 1_000) });
    let is_chosen = error.is_none() && exit.as_ref().is_some_and(|exit| !CRASH_CODES.contains(&exit.code));
    unsupported.or_else(|| {
        let text = message_and_stack(&error.or(exit.map(exit_text))?);
        Some(if is_chosen { Call::Exit { text } } else { Call::Panic { text } })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exit_begins_with_the_last_line_without_its_colors() {
        let exit = ExitJson { code: 1, text: "starting\n[\x1b[31mFTL\x1b[0m] no disk\n".into() };
        let Some(Call::Exit { text }) = last_call(None, None, Some(exit)) else { panic!("it is an exit") };
        assert_eq!(text.lines().next(), Some("exit code 1: [FTL] no disk"));
    }

    #[test]
    fn an_error_and_a_fatal_signal_are_no_chosen_exits() {
        let exit = |code| Some(ExitJson { code, text: String::new() });
        assert!(matches!(last_call(None, None, exit(139)), Some(Call::Panic { .. })));
        assert!(matches!(last_call(None, Some("nil map".into()), exit(2)), Some(Call::Panic { .. })));
    }
}
