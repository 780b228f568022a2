//! The properties of any replicated system.

pub(super) mod application_checker;
pub(super) mod application_mistakes;
pub(super) mod linearizable;
pub(super) mod linearizable_in_applied_order;
pub(super) mod linearizable_by_search;
pub(super) mod stale_read_mode;
pub(super) mod workloads;
mod power_losses;
pub(super) mod exactly_once;
pub(super) mod session_lifetime;
pub(super) mod replicas_agree;
pub(super) mod facts_agree;
pub(super) mod leaders_of_terms;
pub(super) mod bounded_resources;
pub(super) mod message_storms;
pub(super) mod crash_consistency;
pub(super) mod unneeded_files_deleted;
pub(super) mod without_raft_state;
