//! The certificates and keys of one control plane, as files in its directory.
//!
//! There are two certificate authorities. The cluster's CA signs servers, users and approved
//! CertificateSigningRequests. The internal CA signs only the API server's identity towards nodes and aggregated APIs,
//! so that no user can get that identity.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rcgen::{
    BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa, KeyPair,
    KeyUsagePurpose,
};
use rustls::server::WebPkiClientVerifier;
use serde_json::{Value, json};

use crate::error::{Doing, Result};
use crate::state::write_whole;

/// The name in the API server's client certificate.
pub(super) const API_CLIENT: &str = "kube-apiserver-client";

/// The group that may do everything.
pub(crate) const ADMINISTRATORS: &str = "system:masters";

type Authority = CertifiedIssuer<'static, KeyPair>;

pub(crate) struct Pki {
    directory: PathBuf,
    cluster: Authority,
    internal: Authority,
}

impl Pki {
    /// Generates the keys and certificates that the API server needs. `names` are its host names and addresses.
    pub fn generate(directory: &Path, names: &[String]) -> Result<Self> {
        let pki = Self {
            directory: directory.to_owned(),
            cluster: authority("kubernetes")?,
            internal: authority("internal")?,
        };
        let (server, server_key) = sign(&pki.cluster, "kube-apiserver", None, names)?;
        let (client, client_key) = sign(&pki.internal, API_CLIENT, None, &[])?;
        let accounts = KeyPair::generate().doing(|| "create the key of service accounts")?;
        for (name, text) in [
            ("ca.crt", pki.cluster.pem()),
            ("ca.key", pki.cluster.key().serialize_pem()),
            ("internal-ca.crt", pki.internal.pem()),
            ("server.crt", server.pem()),
            ("server.key", server_key.serialize_pem()),
            ("client.crt", client.pem()),
            ("client.key", client_key.serialize_pem()),
            ("accounts.pub", accounts.public_key_pem()),
            ("accounts.key", accounts.serialize_pem()),
        ] {
            pki.write(name, &text)?;
        }
        Ok(pki)
    }

    /// Returns the certificate of the cluster's CA in base64, as `caBundle` fields expect it.
    pub fn bundle(&self) -> String {
        STANDARD.encode(self.cluster.pem())
    }

    /// A kubeconfig with a new certificate of `user`. `server` is a URL.
    pub fn kubeconfig(&self, context: &str, server: &str, user: &str, group: Option<&str>) -> Result<Value> {
        let (certificate, key) = sign(&self.cluster, user, group, &[])?;
        let [certificate, key] = [certificate.pem(), key.serialize_pem()].map(|pem| STANDARD.encode(pem));
        Ok(json!({
            "apiVersion": "v1", "kind": "Config", "current-context": context,
            "clusters": [{"name": context, "cluster": {"server": server, "certificate-authority-data": self.bundle()}}],
            "contexts": [{"name": context, "context": {"cluster": context, "user": user}}],
            "users": [{"name": user, "user": {"client-certificate-data": certificate, "client-key-data": key}}],
        }))
    }

    /// Writes the kubeconfig of a control plane program. Its user is `system:<program>`, to which Kubernetes' default
    /// RBAC rules grant the program's role.
    pub fn write_kubeconfig(&self, program: &str, server: &str) -> Result<()> {
        let kubeconfig = self.kubeconfig(program, server, &format!("system:{program}"), None)?;
        self.write(&format!("{program}.conf"), &kubeconfig.to_string())
    }

    /// Returns the TLS configuration for a server that accepts only the API server as a client. `names` are the host
    /// names and addresses for the server's certificate.
    pub fn for_api_server(&self, names: &[String]) -> Result<Arc<rustls::ServerConfig>> {
        let what = || "set up TLS for the nodes";
        let (certificate, key) = sign(&self.cluster, "nodes", None, names)?;
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let mut roots = rustls::RootCertStore::empty();
        roots.add(self.internal.der().clone()).doing(what)?;
        let clients =
            WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone()).build().doing(what)?;
        let config = rustls::ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
        let config = config.doing(what)?.with_client_cert_verifier(clients);
        config.with_single_cert(vec![certificate.der().clone()], key.into()).map(Arc::new).doing(what)
    }

    fn write(&self, name: &str, text: &str) -> Result<()> {
        write_whole(&self.directory.join(name), 0o600, text)
    }
}

fn authority(name: &str) -> Result<Authority> {
    let mut parameters = subject(CertificateParams::default(), name, None);
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    parameters.key_usages.extend([KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign]);
    let authority = KeyPair::generate().and_then(|key| CertifiedIssuer::self_signed(parameters, key));
    authority.doing(|| "create a certificate authority")
}

/// Signs a server certificate for these `names`, or a client certificate if there are none.
fn sign(authority: &Authority, name: &str, group: Option<&str>, names: &[String]) -> Result<(Certificate, KeyPair)> {
    let what = || format!("create the certificate of {name}");
    let mut parameters = subject(CertificateParams::new(names).doing(what)?, name, group);
    let usage =
        if names.is_empty() { ExtendedKeyUsagePurpose::ClientAuth } else { ExtendedKeyUsagePurpose::ServerAuth };
    parameters.extended_key_usages = vec![usage];
    let key = KeyPair::generate().doing(what)?;
    Ok((parameters.signed_by(&key, authority).doing(what)?, key))
}

fn subject(mut parameters: CertificateParams, name: &str, group: Option<&str>) -> CertificateParams {
    parameters.distinguished_name = rcgen::DistinguishedName::new();
    parameters.distinguished_name.push(DnType::CommonName, name);
    group.into_iter().for_each(|group| parameters.distinguished_name.push(DnType::OrganizationName, group));
    parameters.use_authority_key_identifier_extension = true;
    parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    parameters
}
