//! The gRPC protocol that servers and clients speak, as defined in `proto/seaworthy.proto`.
//!
//! - `listen` accepts connections, `tls` authenticates them, `access` authorizes calls, and `service` handles them.
//!   `reflection` describes the services.
//! - `peer_connections` sends a server's messages to its peers, and `client_endpoints` sends client and operator
//!   requests.
//! - `peer_codec` and `client_codec` convert and validate messages.
//! - `connections`, `request_limits` (an `http_middleware`) and `session_rate` stop one caller from starving the
//!   others.
//! - `founding` starts a new cluster, `admission` keeps the servers of other clusters out, and `take_backup` takes backups.
//! - `cluster_mark` keeps a client from straying into another cluster.
//! - `answer_pieces` splits large answers, and `whole_answer` reassembles them.
//! - `client_stream_pool` and `reply_stream` are the two ends of a client's streams.
//!
//! Only `application_codec` and `application_service` know the application's types, so the rest of the gRPC stack is
//! compiled just once.

mod peer_codec;
mod client_codec;
mod application_codec;
mod tls;
mod connections;
mod session_rate;
mod listen;
mod http_middleware;
mod request_limits;
mod access;
mod admission;
mod cluster_mark;
mod reflection;
mod founding;
mod take_backup;
mod answer_pieces;
mod reply_stream;
mod application_service;
mod whole_answer;
mod service;
mod peer_connections;
mod client_stream_pool;
mod client_endpoints;

pub(crate) use admission::Admission;
pub use client_endpoints::{Endpoints, TypedEndpoints};
pub use founding::{ClusterExists, Founder};
pub use peer_connections::Peers;
pub(crate) use service::spawn;
pub use service::{ServeError, Service, serve};
pub use tls::{CertificateRole, Tls, TlsError};

/// Generated from `proto/seaworthy.proto`.
mod proto {
    #![allow(missing_docs, unreachable_pub, clippy::all)]
    tonic::include_proto!("seaworthy.v1");
}

/// The maximum size of a message between servers, in bytes. It covers what the core's
/// [`Config`](seaworthy_core::config::Config) allows, plus the overhead of the encoding.
const PEER_MESSAGE_MAX: usize = 8 << 20;

/// The maximum size of a request, in bytes. It fits a command with two values of a megabyte, with every byte escaped as
/// `\xHH`.
const REQUEST_MAX: usize = 9 << 20;

/// The maximum size of a reply, in bytes. It covers [`ANSWER_MAX`](seaworthy_core::kv::ANSWER_MAX), plus the overhead
/// of the encoding.
const REPLY_MAX: usize = 8 << 20;

/// The metadata with which a server marks each status that it sends. A status without it may come from a proxy or from the
/// client's own transport, after the request has run.
const OWN_STATUS: &str = "seaworthy-own-status";
