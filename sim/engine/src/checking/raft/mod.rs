//! The properties that need Raft's state: terms, votes, logs and configurations.

pub(super) mod election_safety;
pub(super) mod vote_once;
pub(super) mod leader_quorum;
pub(super) mod received_votes;
pub(super) mod lease_exclusivity;
pub(super) mod lease_promises;
pub(super) mod confirmed_reads;
pub(super) mod leader_append_only;
pub(super) mod leader_completeness;
pub(super) mod log_matching;
pub(super) mod commit_justified;
pub(super) mod match_soundness;
pub(super) mod acknowledgements;
pub(super) mod state_machine_safety;
pub(super) mod durability;
pub(super) mod persist_before_send;
pub(super) mod monotonicity;
pub(super) mod index_order;
pub(super) mod membership_safety;
pub(super) mod only_voters_campaign;
pub(super) mod snapshot_matches_log;
pub(super) mod log_size_after_snapshots;
pub(super) mod lost_disks;
pub(super) mod appends_in_term;
