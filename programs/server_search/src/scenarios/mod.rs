//! The scenarios without faults that show how a server behaves on its own, and which tests it includes.

pub(crate) mod fault_free;
pub(crate) mod main_process;
pub(crate) mod suite;
