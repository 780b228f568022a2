//! The part of Seaworthy that makes many runs. The engine below it makes one run from a scenario and a seed. This crate
//! decides which runs to make, and turns a failing one into something that a person can understand.
//!
//! A search follows the modules in this order. [`scenarios`] reads the scenarios that people write, and [`generators`] draws random
//! ones. [`sweep`] runs them with many seeds, each through a [`simulator`]. When a run fails, [`shrink`] looks for a smaller one that
//! fails in the same way, and [`output`] explains and saves it. [`guided`] is another search, which a fuzzer steers.
//!
//! State machines and servers need different generators, shrinkers and explanations. This crate has those for state machines,
//! and `seaworthy_server_search` replaces them for servers with its [`StrategyParts`](strategy_parts::StrategyParts).
//!
//! This crate's interface changes with every version, so depend on `seaworthy-sim` instead.

#![forbid(unsafe_code)]
#![allow(
    missing_docs,
    rustdoc::private_intra_doc_links,
    reason = "most items are public only for `seaworthy-sim` and `seaworthy_server_search`"
)]

pub mod strategy;
pub mod files;
pub mod scenarios;
pub mod simulator;
pub mod output;
pub mod generators;
pub mod protocol_coverage;
pub mod moved_times;
pub mod sweep;
pub mod shrink;
pub mod strategy_parts;
pub mod injected_bug_search;
pub mod guided;
pub mod linked;
pub mod built_in;
