//! TCP, UDP, Unix sockets and netlink. Connections and datagrams to other hosts go through the simulator. All others stay inside the
//! host, and take no time.

pub(super) mod address;
mod options;
mod inbox;
pub(super) mod socket;
pub(super) mod bindings;
mod streams;
pub(crate) mod unsent;
mod name_server;
mod connections;
pub(super) mod interfaces;
mod datagrams;
mod endpoint;
pub(super) mod driver_stream;
pub(super) mod events;
pub(super) mod listing;
pub(crate) mod setup_calls;
pub(crate) mod option_calls;
pub(crate) mod message_calls;

pub(super) use options::Side;
