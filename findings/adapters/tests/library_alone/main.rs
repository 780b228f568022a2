//! Each finding in `findings/`, reproduced with the library alone: no simulator and no adapter.
//!
//! A test passes while the library behaves as reported. All messages are made by the library; a test only delivers,
//! delays or drops them. To run one elsewhere, copy its file and the `cluster.rs` beside it.

#![forbid(unsafe_code)]

mod raft_rs {
    mod cluster;
    mod sole_voter_leads_at_once;
    mod learner_becomes_leader;
    mod election_while_installing;
    mod removed_leader_stays;
    mod next_index_at_match_index;
    mod duplicate_read_index;
    mod stale_candidate_is_ignored;
    mod commit_of_a_removal_is_lost;
    mod commit_of_a_change_is_lost;
    mod leader_on_a_hanging_disk;
    mod lease_of_a_paused_leader;
}

mod raft_rs_0_4 {
    mod cluster;
    mod term_is_forgotten;
    mod lease_without_check_quorum;
    mod learner_confirms_a_read;
    mod removed_voter_blocks_election;
}

mod omni_paxos {
    mod cluster;
    mod memory_storage;
    mod periodic_sending_skips_an_entry;
    mod late_accept_sync;
    mod late_prepare_req;
    mod promise_to_itself;
    mod snapshot_of_undecided_entries;
    mod resent_promise_restarts_sync;
}
