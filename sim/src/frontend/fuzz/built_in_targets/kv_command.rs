//! Fuzz target for the commands of the key-value store, as clients type them and as log entries store them.

use seaworthy_core::kv::Command;
use seaworthy_core::kv::state_machine::{Operation, Request, StateMachine};
use seaworthy_core::types::SessionId;

/// Parses arbitrary bytes as a command, which must give a command or an error. A parsed command must print to a text
/// that parses to the same command, and must survive encoding in a log entry. Bytes that decode as a log entry or as a
/// snapshot must encode to the same bytes.
///
/// # Panics
/// If one of these properties does not hold.
pub fn kv_command(bytes: &[u8]) {
    if let Some(request) = Request::decode(bytes) {
        assert_eq!(&*request.encode(), bytes, "a request has one encoding");
    }
    if let Ok(state) = StateMachine::decode(bytes) {
        assert_eq!(&*state.encode(), bytes, "a state has one encoding");
    }
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    match Command::parse(text) {
        Ok(command) => {
            let printed = command.to_string();
            assert_eq!(
                Command::parse(&printed).as_ref(),
                Ok(&command),
                "{printed:?} parses to the same command"
            );
            let operation = Operation::Command(command);
            let request = Request { session: SessionId(1), sequence: 1, operation };
            assert_eq!(Request::decode(&request.encode()), Some(request), "a request survives encoding");
        }
        Err(error) => assert!(!error.to_string().is_empty(), "an error has a message"),
    }
}
