//! The program `seaworthy-server` with its backups, its clients, and the data and clients of earlier releases.

mod lossy_proxy;
#[path = "../server_process/mod.rs"]
mod server_process;
#[path = "../start_single_server/mod.rs"]
mod start_single_server;

mod backup;
mod client_streams;
mod old_clients;
mod releases;
