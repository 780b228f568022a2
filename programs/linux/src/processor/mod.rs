//! The virtual processor that programs see: its model, and the instructions that the host emulates.

pub(crate) mod instructions;
pub(crate) mod replaced_instructions;
mod cpuid_sites;
pub(crate) mod processor_model;
pub(crate) mod search_cache;
