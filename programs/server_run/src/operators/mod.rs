//! The simulated operator of a server, who works through the server's own commands.

pub(crate) mod members;
pub(crate) mod command_after_faults;
