//! The program `seaworthy-server` with its backups, its clients, and the data of earlier releases.

mod lossy_proxy;
#[path = "../server_process/mod.rs"]
mod server_process;
#[path = "../start_single_server/mod.rs"]
mod start_single_server;

mod backup;
mod identity;
mod client_streams;
mod large_answers;
mod releases;
