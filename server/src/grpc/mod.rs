//! The network protocol of servers and clients: gRPC, defined in `proto/seaworthy.proto`.
//!
//! `service` handles incoming calls. `peer_connections` sends the messages of a server to the others, `client_endpoints`
//! the requests of clients and operators.
//! `peer_codec` and `client_codec` convert and validate the messages, `tls` authenticates,
//! `access` authorizes, and `listen` accepts connections. `connections`, `request_limits` (an `http_middleware`) and
//! `session_rate` limit what one caller can take from all others. `founding` begins a new cluster, and
//! `take_backup` takes backups. `answer_pieces` divides large answers, and `whole_answer` joins them.
//! `client_stream_pool` and `reply_stream` are the two sides of a client's streams. `reflection` describes the services.
//!
//! `application_codec` and `application_service` know the types of the application. The gRPC stack around them does not,
//! so that it is compiled only once.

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

/// Bytes of the largest message between servers: more than the limits of the core's
/// [`Config`](seaworthy_core::config::Config) allow, and the overhead of the encoding.
const PEER_MESSAGE_MAX: usize = 8 << 20;

/// Bytes of the largest request: a command with two values of a megabyte, with every byte escaped as `\xHH`.
const REQUEST_MAX: usize = 9 << 20;

/// Bytes of the largest reply: more than [`ANSWER_MAX`](seaworthy_core::kv::ANSWER_MAX), and the overhead of the encoding.
const REPLY_MAX: usize = 8 << 20;

/// The metadata with which a server marks each status that it sends. A status without it may come from a proxy or from the
/// client's own transport, after the request has run.
const OWN_STATUS: &str = "seaworthy-own-status";

// Names of the release 6d33db6, see `old_names`.
#[doc(hidden)]
pub use tls::CertificateRole as Role;
