//! The basic types that every layer shares, including time, randomness, faults, properties, facts and histories.

pub mod randomness;
pub mod time;
pub mod text;
pub mod collections;
pub mod execution;
pub mod fault;
pub mod cluster;
pub mod property;
pub mod observation;
pub mod history;
pub mod workloads;
pub mod excuse;
pub mod control_runs;
pub mod declarations;
pub(crate) mod health;
