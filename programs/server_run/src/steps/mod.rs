//! The steps of programs: the events that they get, and the calls with which they answer.

mod starts;
mod first_starts;
pub(crate) mod calls;
pub(crate) mod client_hosts;
mod clients;
mod packets;
mod container_dns;
mod leader_polls;
mod file_calls;
mod mapped_stores;
mod shared_volumes;
mod machine_calls;
mod memory;
mod operator_results;
mod marks;
mod sdk_notices;
mod features;
mod requests;
mod repeated_work;
