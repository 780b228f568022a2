//! The basic types that every layer shares, including time, randomness, faults, properties, facts and histories.

pub mod randomness;
pub mod time;
pub mod nearest_name;
pub mod serialized_name;
pub mod shared_sort;
pub mod safe_text;
pub mod short_text;
pub(crate) mod interned_text;
pub mod sorted_map;
pub mod catch_panic;
pub mod attachment;
pub mod internal_error;
pub mod interleaving;
pub mod interruption;
pub mod library_lines;
pub mod program;
pub mod work_counter;
pub mod fault;
pub mod fault_counts;
pub mod counted_faults;
pub mod host_fault;
pub mod property;
pub mod observation;
pub mod history;
pub mod capabilities;
pub mod node_role;
pub mod deployment;
pub mod invalid_field;
pub mod declaration;
pub mod design;
pub mod workloads;
pub mod server_design;
pub mod missing_checks;
pub mod service;
pub mod suite_control;
pub mod version;
pub mod quorums;
pub mod node_sets;
pub mod excuse;
pub(crate) mod health;

#[cfg(test)]
#[path = "../../../../tests/amount.rs"]
pub(crate) mod amount;
