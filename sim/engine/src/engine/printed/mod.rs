//! Parses what programs print.

pub(crate) mod stack;
pub(crate) mod vocabulary;
