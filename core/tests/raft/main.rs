//! The tests of the protocol. They are one program, so that the generic node and the test cluster are compiled once.

mod cluster;
mod etcd_test_data;

mod paper;
mod scripts;
mod random_walks;
mod arbitrary_messages;
mod client_requests;
mod snapshot_triggers;
mod reported_usage;
mod quorum_properties;
mod quorum_against_etcd;
mod membership_properties;
mod membership_against_etcd;
