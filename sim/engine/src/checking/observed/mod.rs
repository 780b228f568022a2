//! The record of a run that all checkers share.

pub(super) mod per_index;
pub(super) mod nodes_by_term;
pub(super) mod hash_chain;
pub(super) mod observed_configurations;
pub(super) mod observed_snapshots;
pub(super) mod observed_cluster;
mod commit_quorums;
mod observed_node;
mod observed_state;
pub(super) mod observed_committed_log;
pub(super) mod observed_environment;
pub(super) mod view_summary;
pub(super) mod heard;
mod recent_configurations;
mod provisional_leaders;
mod read_quorums;
pub(super) mod open_requests;
pub(super) mod inflight_messages;
pub(super) mod obsolete_leader;
pub(super) mod node_and_membership_text;
