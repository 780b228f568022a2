//! Containers and sorting that know nothing about the simulation.

pub mod sorted_map;
pub mod shared_sort;
pub mod attachment;
