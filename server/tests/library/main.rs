//! The store as a library. These tests start no process: a child briefly inherits the locks of open files, which could
//! disturb the tests of the storage.

#[path = "../start_single_server/mod.rs"]
mod start_single_server;

mod in_memory_cluster;
mod observability;
mod own_application;
mod persist_before_send;
mod storage;
