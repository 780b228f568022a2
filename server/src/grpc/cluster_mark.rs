//! Keeps a client with the cluster that it first reached, even if another cluster takes over an address.
//!
//! A server marks each response with its cluster. The client sends the marks back with each request, and a server of another
//! cluster refuses such a request before it runs.

use super::http_middleware::HttpAnswer;
use super::request_limits::mark_status;
use super::{Peers, proto};
use crate::lineage::Lineage;
use crate::unpoisoned_lock::lock_unpoisoned;
use prost::Message as _;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{BoxFuture, Service, http};
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::transport::Channel;

const METADATA: &str = "seaworthy-cluster-bin";

// These limits keep a mark well below the 8 KiB that a request's headers may take.
const DIRECTORIES_MAX: usize = 64;
const TERMS_MAX: usize = 32;

const OTHER_CLUSTER: &str = "this server belongs to another cluster than the one that was reached first";

/// Enough of a cluster's identity to recognize its servers.
#[derive(Clone, Debug)]
struct ClusterMark {
    directories: BTreeSet<u64>,
    lineage: Lineage,
}

impl ClusterMark {
    /// Builds this server's mark. A server that is waiting to be added to a cluster has none.
    fn of_server(peers: &Peers) -> Option<Self> {
        let Some(admission) = peers.admission() else {
            return Some(Self {
                directories: [peers.identity().cluster].into(),
                lineage: Lineage::default(),
            });
        };
        let roster = admission.roster();
        let roster = roster.borrow();
        // Keep the smallest ids, so that all members of a large cluster choose the same ones.
        let directories = BTreeSet::from_iter(roster.entries().map(|(_, id)| *id));
        (!roster.is_blank()).then(|| Self {
            directories: directories.into_iter().take(DIRECTORIES_MAX).collect(),
            lineage: roster.lineage.as_ref().map(|lineage| lineage.latest(TERMS_MAX)).unwrap_or_default(),
        })
    }

    fn is_of_same_cluster(&self, other: &Self) -> bool {
        !self.directories.is_disjoint(&other.directories) && !self.lineage.has_forked_from(&other.lineage)
    }

    fn merged(&self, other: &Self) -> Self {
        Self {
            directories: self.directories.union(&other.directories).copied().take(DIRECTORIES_MAX).collect(),
            lineage: self.lineage.merged(&other.lineage).latest(TERMS_MAX),
        }
    }

    fn read(headers: &http::HeaderMap) -> Option<Self> {
        let own = http::HeaderMap::from_iter([(
            http::HeaderName::from_static(METADATA),
            headers.get(METADATA)?.clone(),
        )]);
        let bytes = MetadataMap::from_headers(own).get_bin(METADATA)?.to_bytes().ok()?;
        let mark = proto::ClusterMark::decode(bytes).ok()?;
        let lineage = mark.lineage.as_ref().map(Lineage::from).unwrap_or_default();
        Some(Self { directories: mark.directories.into_iter().collect(), lineage })
    }

    fn write(&self, headers: &mut http::HeaderMap) {
        let directories = self.directories.iter().copied().collect();
        let mark = proto::ClusterMark { directories, lineage: Some((&self.lineage).into()) };
        let mut metadata = MetadataMap::new();
        metadata.insert_bin(METADATA, MetadataValue::from_bytes(&mark.encode_to_vec()));
        headers.extend(metadata.into_headers());
    }
}

/// Passes a request on to `serve` unless it is meant for another cluster, and marks the response.
pub(super) fn check_mark(
    request: http::Request<Body>,
    peers: &Peers,
    serve: impl FnOnce(http::Request<Body>) -> HttpAnswer,
) -> HttpAnswer {
    let wanted = ClusterMark::read(request.headers());
    let is_welcome =
        wanted.and_then(|wanted| Some(ClusterMark::of_server(peers)?.is_of_same_cluster(&wanted)));
    let answered = (is_welcome != Some(false)).then(|| serve(request));
    let peers = peers.clone();
    Box::pin(async move {
        let mut response = match answered {
            Some(answered) => answered.await?,
            None => Status::failed_precondition(OTHER_CLUSTER).into_http(),
        };
        mark_status(response.headers_mut());
        if let Some(mark) = ClusterMark::of_server(&peers) {
            mark.write(response.headers_mut());
        }
        Ok(response)
    })
}

/// What a client knows about its cluster. Clones share it.
#[derive(Clone, Debug, Default)]
pub(super) struct KnownCluster(Arc<Mutex<Known>>);

#[derive(Debug, Default)]
struct Known {
    /// The cluster's mark, once a server has sent one.
    mark: Option<ClusterMark>,
    /// The addresses at which another cluster has answered, and that have not been reported yet.
    strangers: BTreeSet<String>,
}

impl KnownCluster {
    pub(super) fn take_strangers(&self) -> BTreeSet<String> {
        std::mem::take(&mut lock_unpoisoned(&self.0).strangers)
    }

    /// Takes in the mark of the server at `address`. Returns whether it belongs to this cluster.
    fn learn(&self, address: &str, theirs: ClusterMark) -> bool {
        let mut known = lock_unpoisoned(&self.0);
        match &known.mark {
            None => known.mark = Some(theirs),
            Some(own) if own.is_of_same_cluster(&theirs) => known.mark = Some(own.merged(&theirs)),
            Some(_) => {
                known.strangers.insert(address.to_owned());
                return false;
            }
        }
        true
    }
}

/// A connection that only reaches the [`KnownCluster`].
#[derive(Clone, Debug)]
pub(super) struct MarkedChannel {
    pub(super) channel: Channel,
    pub(super) address: Arc<str>,
    pub(super) cluster: KnownCluster,
}

impl Service<http::Request<Body>> for MarkedChannel {
    type Response = http::Response<Body>;
    type Error = tonic::transport::Error;
    type Future = BoxFuture<Self::Response, Self::Error>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.channel.poll_ready(context)
    }

    fn call(&mut self, mut request: http::Request<Body>) -> Self::Future {
        if let Some(mark) = &lock_unpoisoned(&self.cluster.0).mark {
            mark.write(request.headers_mut());
        }
        let answered = self.channel.call(request);
        let cluster = self.cluster.clone();
        let address = Arc::clone(&self.address);
        Box::pin(async move {
            let response = answered.await?;
            let is_ours =
                ClusterMark::read(response.headers()).is_none_or(|mark| cluster.learn(&address, mark));
            if is_ours || response.headers().contains_key(Status::GRPC_STATUS) {
                return Ok(response);
            }
            // The request left before the first mark had arrived, so the server may have run it.
            Ok(Status::failed_precondition(OTHER_CLUSTER).into_http())
        })
    }
}
