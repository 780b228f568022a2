//! Decides which calls are permitted.

use super::connections::Kind;
use super::listen::Caller;
use super::tls::{CertificateRole, Tls};
use super::{admission, peer_codec, proto};
use crate::application_name::ApplicationName;
use seaworthy_core::journal::Identity;
use seaworthy_core::types::NodeId;
use tonic::{Request, Status};

/// The server that is called, and what a caller must prove.
#[derive(Clone, Debug)]
pub(super) struct Access {
    pub(super) application: ApplicationName,
    pub(super) identity: Identity,
    /// The certificates. Without them, every caller has all permissions.
    pub(super) tls: Option<Tls>,
}

impl Access {
    /// Checks that the caller's certificate grants `role`. The connection of a peer or an operator then counts toward
    /// the limit for its kind.
    pub(super) fn check<T>(&self, request: &Request<T>, role: CertificateRole) -> Result<(), Status> {
        let caller = request.extensions().get::<Caller>();
        if let Some(tls) = &self.tls {
            let certificate = caller.and_then(|caller| caller.certificate.as_ref());
            if !certificate.is_some_and(|certificate| tls.allows(certificate, role)) {
                return Err(Status::permission_denied(format!(
                    "permission denied: the certificate lacks the name {}",
                    tls.name(role)
                )));
            }
        }
        let kind = match role {
            CertificateRole::Node(_) => Kind::Peer,
            CertificateRole::Admin => Kind::Operator,
            CertificateRole::Client => return Ok(()),
        };
        caller.iter().for_each(|caller| caller.connection.set_kind(kind));
        Ok(())
    }

    /// Checks that a peer has the same application and cluster name, wants to reach this server, and may speak for its
    /// node, whose id is returned.
    pub(super) fn check_peer<T>(
        &self,
        request: &Request<T>,
        hello: Option<&proto::Hello>,
    ) -> Result<NodeId, Status> {
        let hello = hello.ok_or_else(|| Status::invalid_argument("the Hello is missing"))?;
        let same = self.application.check("the calling server", &hello.application);
        same.map_err(|error| Status::failed_precondition(error.to_string()))?;
        if !admission::has_same_name(hello, self.identity) {
            return Err(Status::failed_precondition("this server belongs to another cluster"));
        }
        if hello.to != self.identity.node.get() {
            return Err(Status::failed_precondition(format!(
                "this server is {}, not n{}",
                self.identity.node, hello.to
            )));
        }
        let from =
            peer_codec::node(hello.from).map_err(|error| Status::invalid_argument(error.to_string()))?;
        if from == self.identity.node {
            return Err(Status::failed_precondition(format!("{from} is the id of this server itself")));
        }
        self.check(request, CertificateRole::Node(from))?;
        Ok(from)
    }
}
