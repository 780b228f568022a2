//! Issues the certificates for the tests.

use super::CLUSTER;
use super::start_single_server::ONE;
use rcgen::{
    BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, date_time_ymd,
};
use seaworthy_server::grpc::{CertificateRole, Tls};

/// A certificate authority.
pub(crate) struct Authority {
    issuer: Issuer<'static, KeyPair>,
    pub(crate) certificate: String,
}

impl Authority {
    pub(crate) fn new() -> Self {
        let mut params = CertificateParams::new(vec![]).expect("an empty list of names is valid");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().expect("the key can be generated");
        let certificate = params.self_signed(&key).expect("the certificate can be signed").pem();
        Self { issuer: Issuer::new(params, key), certificate }
    }

    /// TLS settings with a new certificate of this authority for these names, which trust the authority `trusted`.
    pub(crate) fn certify(&self, names: &[String], expired: bool, trusted: &Self) -> Tls {
        let (certificate, key) = self.credentials(names, expired);
        Tls::new(CLUSTER, trusted.certificate.clone(), certificate, key)
    }

    /// A new certificate for these names and its private key, in PEM format.
    pub(crate) fn credentials(&self, names: &[String], expired: bool) -> (String, String) {
        let mut params = CertificateParams::new(names).expect("the names are valid");
        if expired {
            params.not_after = date_time_ymd(2020, 1, 1);
        }
        self.sign(&params)
    }

    /// As [`credentials`](Self::credentials), for server 1 and with these extended key usages.
    pub(crate) fn server_credentials(&self, usages: &[ExtendedKeyUsagePurpose]) -> (String, String) {
        let names = [CertificateRole::Node(ONE).name(CLUSTER), format!("server.{CLUSTER}")];
        let mut params = CertificateParams::new(names).expect("the names are valid");
        params.extended_key_usages = usages.to_vec();
        self.sign(&params)
    }

    fn sign(&self, params: &CertificateParams) -> (String, String) {
        let key = KeyPair::generate().expect("the key can be generated");
        let certificate = params.signed_by(&key, &self.issuer).expect("the certificate can be signed").pem();
        (certificate, key.serialize_pem())
    }

    pub(crate) fn tls(&self, role: CertificateRole) -> Tls {
        let mut names = vec![role.name(CLUSTER)];
        if let CertificateRole::Node(_) = role {
            names.push(format!("server.{CLUSTER}"));
        }
        self.certify(&names, false, self)
    }
}
