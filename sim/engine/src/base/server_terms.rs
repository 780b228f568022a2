//! The terms of servers that also appear in scenarios and reports, which any build must be able to read.

pub use seaworthy_protocol::commands::STALL_POINTS;
pub use seaworthy_protocol::host::sdk::name_of_message;
pub use seaworthy_protocol::process_end::Signature;
pub use seaworthy_protocol::stalls::CodePlace;
pub use seaworthy_protocol::test_commands::{SUITE, TestKind, template_of};
pub use seaworthy_protocol::workloads::OPERATIONS;
