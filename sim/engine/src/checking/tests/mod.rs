//! Tests of the checkers: for each property one sequence of steps that violates it, and no other property before, and
//! similar sequences that are correct.

mod scripted_cluster;
mod scripted_messages;

mod crashes;
mod elections;
mod designs;
mod every_rule;
mod abandoned_checks;
mod leases;
mod lease_promises;
mod confirmed_reads;
mod acknowledgements;
mod message_storms;
mod leader_stability;
mod availability;
pub(super) mod progress;
mod requests_answered;
mod appends_in_term;
mod logs;
mod membership;
mod checker_memory;
mod persist_before_send;
mod randomized_raft;
mod bounded_resources;
mod snapshots;
mod stale_read_mode;
mod applied_entries;
mod lost_disks;
