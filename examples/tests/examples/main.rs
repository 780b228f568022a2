//! Tests of the examples, and through them of everything that the simulator does for systems other than its own.

mod applications;
mod application_mistakes;
mod custom_properties;
mod replica_without_raft_state;
mod replica_with_raft_state;
mod leaders_of_terms;
mod raft_starter;
mod full_raft;
mod raft_library;
mod library_designs;
mod proptest_and_insta;
mod marks_and_fault_points;
mod convergent_counter;
mod roles_and_requests;
mod sweeps;
mod campaign;
mod by_hand;
mod command_line;
mod own_words;
mod real_servers;
mod releases;
mod documentation;
