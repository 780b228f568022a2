//! Writes what a run has produced as real files, for `replay --export`.

pub mod files;
pub mod logs;
pub mod capture;
