//! Authentication and authorization: mutual TLS 1.3, with the permissions in the names of the certificates.
//!
//! A cluster has one certificate authority. The names of a certificate (subject alternative names of type DNS)
//! determine its permissions. In a cluster with the name `demo`:
//!
//! | name | permission |
//! |---|---|
//! | `node-3.demo` | to connect to other servers as node 3, and to accept connections from them |
//! | `server.demo` | to accept connections from clients |
//! | `client.demo` | to run commands |
//! | `admin.demo` | to read the status of servers, and to change the membership |
//!
//! So the certificate of server 3 has the names `node-3.demo` and `server.demo`. It cannot run commands, and no other
//! server can send messages as node 3.

use crate::unpoisoned_lock::lock_unpoisoned;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use seaworthy_core::types::NodeId;
use std::path::Path;
use std::sync::{Arc, Mutex};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::client::WebPkiServerVerifier;
use tokio_rustls::rustls::client::danger::ServerCertVerifier;
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::server::danger::ClientCertVerifier;
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{RootCertStore, ServerConfig};
use tonic::transport::{Certificate, ClientTlsConfig, Identity};

/// This side's certificate, its private key, and the certificate authority. Clones share them, so
/// [`renew`](Self::renew) affects all clones.
#[derive(Clone)]
pub struct Tls {
    cluster: Arc<str>,
    credentials: Arc<Mutex<Credentials>>,
}

#[derive(Clone)]
struct Credentials {
    authority: String,
    certificate: String,
    key: String,
    /// Created from the other fields for the first incoming connection.
    acceptor: Option<TlsAcceptor>,
}

/// A permission that a certificate can grant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CertificateRole {
    /// Exchange messages with other servers as this node.
    Node(NodeId),
    /// Run commands.
    Client,
    /// Read the status of servers, and change the membership.
    Admin,
}

/// Why certificates cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file cannot be read.
    #[error("cannot read {path}: {source}")]
    Read {
        /// The path of the file.
        path: String,
        /// The error of the operating system.
        source: std::io::Error,
    },
    /// Users outside the group can read the private key.
    #[error(
        "other users can read the private key {0}: run `chmod 600` on it, or mount it with the mode 0440"
    )]
    InsecurePermissions(String),
    /// A certificate or key is invalid, or not suitable.
    #[error("{part}: {reason}")]
    Content {
        /// The invalid part, such as `the certificate`.
        part: &'static str,
        /// What is wrong with it.
        reason: String,
    },
}

impl CertificateRole {
    /// The name that a certificate needs for this permission.
    pub fn name(self, cluster: &str) -> String {
        match self {
            Self::Node(node) => format!("node-{}.{cluster}", node.get()),
            Self::Client => format!("client.{cluster}"),
            Self::Admin => format!("admin.{cluster}"),
        }
    }
}

impl std::fmt::Debug for Tls {
    /// Leaves out the private key.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Tls").field("cluster", &self.cluster).finish_non_exhaustive()
    }
}

impl Tls {
    /// Takes the authority's certificate, this side's certificate and its private key, all as PEM text. They are not
    /// validated yet.
    pub fn new(cluster: &str, authority: String, certificate: String, key: String) -> Self {
        let credentials = Credentials { authority, certificate, key, acceptor: None };
        Self { cluster: cluster.into(), credentials: Arc::new(Mutex::new(credentials)) }
    }

    /// Like [`new`](Self::new), but reads the certificates and the key from files.
    ///
    /// # Errors
    /// A file cannot be read, or users outside its group can read the private key.
    pub fn read(
        cluster: &str,
        authority: &Path,
        certificate: &Path,
        key_file: &Path,
    ) -> Result<Self, TlsError> {
        use std::os::unix::fs::PermissionsExt;
        let read = |path: &Path| {
            let text = std::fs::read_to_string(path);
            text.map_err(|source| TlsError::Read { path: path.display().to_string(), source })
        };
        let key = read(key_file)?;
        let mode = std::fs::metadata(key_file).map(|metadata| metadata.permissions().mode());
        // The group may read: Kubernetes gives a Secret to a pod that way.
        if mode.is_ok_and(|mode| mode & 0o007 != 0) {
            return Err(TlsError::InsecurePermissions(key_file.display().to_string()));
        }
        Ok(Self::new(cluster, read(authority)?, read(certificate)?, key))
    }

    /// Checks that other servers and clients with the same authority accept the certificate as that of this node.
    ///
    /// # Errors
    /// The certificate is invalid, expired, from another authority, or lacks a name or a key usage.
    pub fn check(&self, node: NodeId) -> Result<(), TlsError> {
        self.acceptor()?;
        let names = [CertificateRole::Node(node).name(&self.cluster), self.server_name()];
        lock_unpoisoned(&self.credentials).check(&names)
    }

    /// Replaces the certificates for all new connections. Open connections continue.
    ///
    /// # Errors
    /// The new certificates are invalid. The old ones stay in use.
    pub fn renew(&self, newer: &Self) -> Result<(), TlsError> {
        newer.acceptor()?;
        let credentials = lock_unpoisoned(&newer.credentials).clone();
        *lock_unpoisoned(&self.credentials) = credentials;
        Ok(())
    }

    /// Accepts incoming connections, if the caller has a certificate of the authority.
    pub(super) fn acceptor(&self) -> Result<TlsAcceptor, TlsError> {
        let mut credentials = lock_unpoisoned(&self.credentials);
        let acceptor = credentials.acceptor.clone().map_or_else(|| credentials.acceptor(), Ok)?;
        credentials.acceptor = Some(acceptor.clone());
        Ok(acceptor)
    }

    /// The settings for outgoing connections: to this node, or if it is `None`, to any server of the cluster.
    pub(super) fn connector(&self, node: Option<NodeId>) -> ClientTlsConfig {
        let name = match node {
            Some(node) => CertificateRole::Node(node).name(&self.cluster),
            None => self.server_name(),
        };
        let credentials = lock_unpoisoned(&self.credentials);
        ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(&credentials.authority))
            .identity(Identity::from_pem(&credentials.certificate, &credentials.key))
            .domain_name(name)
    }

    /// The name that the certificates of all servers have.
    fn server_name(&self) -> String {
        format!("server.{}", self.cluster)
    }

    /// The name that a certificate needs for this permission.
    pub(super) fn name(&self, role: CertificateRole) -> String {
        role.name(&self.cluster)
    }

    /// Whether a certificate grants this permission. The handshake has already checked that the authority signed it.
    pub(super) fn allows(&self, certificate: &CertificateDer<'_>, role: CertificateRole) -> bool {
        has_name(certificate, &self.name(role))
    }
}

/// Whether a certificate has this name.
fn has_name(certificate: &CertificateDer<'_>, name: &str) -> bool {
    let Ok(name) = ServerName::try_from(name) else { return false };
    webpki::EndEntityCert::try_from(certificate)
        .is_ok_and(|certificate| certificate.verify_is_valid_for_subject_name(&name).is_ok())
}

/// Creates the errors for a part of the credentials.
fn invalid(part: &'static str) -> impl Fn(&dyn std::fmt::Display) -> TlsError {
    move |error| TlsError::Content { part, reason: error.to_string() }
}

impl Credentials {
    fn acceptor(&self) -> Result<TlsAcceptor, TlsError> {
        let key = PrivateKeyDer::from_pem_slice(self.key.as_bytes());
        let key = key.map_err(|error| invalid("the private key")(&error))?;
        let config = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])
            .map_err(|error| invalid("TLS 1.3")(&error))?
            .with_client_cert_verifier(self.verifier()?)
            .with_single_cert(self.chain()?, key);
        let mut config = config.map_err(|error| invalid("the certificate")(&error))?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        Ok(TlsAcceptor::from(Arc::new(config)))
    }

    /// Checks that the authority signed this side's certificate, that it has all of these names, and that it is valid
    /// at both ends of a connection.
    fn check(&self, names: &[String]) -> Result<(), TlsError> {
        let invalid = invalid("the certificate");
        let chain = self.chain()?;
        let (own, intermediates) = chain.split_first().expect("`chain` returns at least one certificate");
        self.verifier()?
            .verify_client_cert(own, intermediates, UnixTime::now())
            .map_err(|error| invalid(&format!("other servers and clients would reject it: {error}")))?;
        let callers = WebPkiServerVerifier::builder_with_provider(self.roots()?, provider()).build();
        let callers = callers.map_err(|error| invalid(&error))?;
        for name in names {
            if !has_name(own, name) {
                return Err(invalid(&format!("it lacks the name {name} (subject alternative name)")));
            }
            let name = ServerName::try_from(name.as_str()).map_err(|error| invalid(&error))?;
            callers
                .verify_server_cert(own, intermediates, &name, &[], UnixTime::now())
                .map_err(|error| invalid(&format!("nobody could connect to a server with it: {error}")))?;
        }
        Ok(())
    }

    /// Accepts certificates that the authority has signed.
    fn verifier(&self) -> Result<Arc<dyn ClientCertVerifier>, TlsError> {
        let verifier = WebPkiClientVerifier::builder_with_provider(self.roots()?, provider()).build();
        verifier.map_err(|error| invalid("the certificate of the authority")(&error))
    }

    /// The certificates of the authority.
    fn roots(&self) -> Result<Arc<RootCertStore>, TlsError> {
        let invalid = invalid("the certificate of the authority");
        let mut roots = RootCertStore::empty();
        for certificate in CertificateDer::pem_slice_iter(self.authority.as_bytes()) {
            roots.add(certificate.map_err(|error| invalid(&error))?).map_err(|error| invalid(&error))?;
        }
        Ok(Arc::new(roots))
    }

    /// This side's certificate, followed by the intermediate ones up to the authority.
    fn chain(&self) -> Result<Vec<CertificateDer<'static>>, TlsError> {
        let invalid = invalid("the certificate");
        let chain =
            CertificateDer::pem_slice_iter(self.certificate.as_bytes()).collect::<Result<Vec<_>, _>>();
        let chain = chain.map_err(|error| invalid(&error))?;
        if chain.is_empty() { Err(invalid(&"the file contains none")) } else { Ok(chain) }
    }
}

#[expect(
    deprecated,
    reason = "aws-lc has post-quantum key exchange, but adds minutes of C to every first build"
)]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}
