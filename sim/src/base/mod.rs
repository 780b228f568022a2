//! Time, randomness, and the words that all layers share: faults, properties, facts and histories.

pub mod randomness;
pub mod time;
pub(crate) mod nearest_name;
pub(crate) mod serialized_name;
pub(crate) mod shared_sort;
pub(crate) mod safe_text;
pub(crate) mod short_text;
pub(crate) mod sorted_map;
pub(crate) mod catch_panic;
pub(crate) mod internal_error;
pub(crate) mod interleaving;
pub(crate) mod interruption;
pub(crate) mod playground;
pub(crate) mod program;
pub(crate) mod work_counter;
pub(crate) mod fault;
pub(crate) mod fault_counts;
pub(crate) mod host_fault;
pub(crate) mod property;
pub(crate) mod observation;
pub mod history;
pub mod capabilities;
pub(crate) mod node_role;
pub(crate) mod declaration;
pub(crate) mod design;
pub mod workloads;
pub(crate) mod server_design;
pub(crate) mod version;
pub(crate) mod quorums;
pub(crate) mod node_sets;
pub(crate) mod excuse;
pub(crate) mod health;

#[cfg(test)]
pub(crate) mod amount;
