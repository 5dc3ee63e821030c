//! What must exist before the overlay is applied, such as the Secrets that an installation guide tells the user to
//! create by hand.

use super::reference::{OverlayFilter, Ref};
use gauntlet_manifests::yaml::Located;
use serde::Deserialize;
use std::collections::BTreeMap;

/// Everything that Gauntlet creates before the overlay.
#[derive(Debug, Clone, Default, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "camelCase")]
pub struct Prerequisites {
    /// Namespaces to create, besides those of the contract's entries and of the manifests. A run refuses an existing
    /// cluster that has one of them already.
    pub namespaces: Vec<Located<String>>,
    /// The id of the promise that pods use the Secrets and certificates listed here, with the same names and keys.
    /// Without this id, Gauntlet does not check how pods use them.
    pub promise: Option<Ref>,
    /// Files of CustomResourceDefinitions that the manifests need.
    pub crds: Vec<CrdFile>,
    /// Certificate authorities, generated for every run.
    pub authorities: Vec<Authority>,
    /// TLS Secrets, generated for every run.
    pub certificates: Vec<Certificate>,
    /// Secrets that the manifests use and do not contain.
    pub secrets: Vec<Secret>,
    /// PersistentVolumeClaims that the manifests use and do not contain.
    pub pvcs: Vec<Pvc>,
    /// The Secrets that are created in place of their sources in the manifests, such as SealedSecrets. Set only once
    /// the contract is combined with its manifests.
    #[serde(skip)]
    pub sourced: Vec<SourcedSecret>,
}

/// A file of CustomResourceDefinitions.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct CrdFile {
    /// The file, relative to the contract.
    pub path: Located<String>,
    /// The program that installs these definitions in a real cluster.
    pub from: String,
}

/// A certificate authority.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Authority {
    /// The name by which certificates refer to it.
    pub name: Located<String>,
    /// The common name (CN) in its certificate.
    pub common_name: String,
}

/// A TLS secret with a certificate signed by an authority.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Certificate {
    /// The name of the Secret.
    pub secret: Located<String>,
    /// The namespace of the Secret.
    pub namespace: Ref,
    /// The entry of `authorities` that signs the certificate.
    pub authority: Ref,
    /// The common name (CN) in the certificate.
    pub common_name: String,
    /// The host names that the certificate is valid for.
    #[serde(default)]
    pub dns_names: Vec<String>,
    /// The ends of a TLS connection that may present the certificate.
    pub usage: Vec<KeyUsage>,
    /// The keys that the Secret gets. A Secret for an Ingress usually has no `ca.crt`.
    #[serde(default = "all_tls_keys")]
    pub keys: Vec<TlsKey>,
    /// For a generated Secret: further keys under which pods expect the same values.
    #[serde(skip)]
    pub aliases: BTreeMap<String, TlsKey>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

fn all_tls_keys() -> Vec<TlsKey> {
    vec![TlsKey::Certificate, TlsKey::PrivateKey, TlsKey::Authority]
}

/// What a certificate may be used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum KeyUsage {
    Server,
    Client,
}

/// A key of a TLS secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, serde::Serialize, schemars::JsonSchema)]
pub enum TlsKey {
    #[serde(rename = "tls.crt")]
    Certificate,
    #[serde(rename = "tls.key")]
    PrivateKey,
    #[serde(rename = "ca.crt")]
    Authority,
}

impl TlsKey {
    pub fn name(self) -> &'static str {
        match self {
            Self::Certificate => "tls.crt",
            Self::PrivateKey => "tls.key",
            Self::Authority => "ca.crt",
        }
    }
}

/// A Secret, with the values that it gets.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Secret {
    /// The name of the Secret.
    pub name: Located<String>,
    /// The namespace of the Secret.
    pub namespace: Ref,
    /// The keys of the Secret, each with the source of its value.
    pub values: BTreeMap<String, SecretValue>,
    /// Pods may mark their reference to this Secret as optional, and so start without it.
    #[serde(default)]
    pub optional: bool,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// Where the value of a key comes from.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SecretValue {
    /// This many random bytes in hexadecimal, as `openssl rand -hex N` gives them.
    RandomHex(u16),
    /// A fixed, non-secret value.
    Literal(String),
}

/// A Secret that a run creates in place of its [source](gauntlet_manifests::secret_source), such as a SealedSecret. If
/// `secrets` or `certificates` has an entry with the same name, the Secret gets the keys of that entry too.
#[derive(Debug, Clone)]
pub struct SourcedSecret {
    pub namespace: String,
    pub name: String,
    /// The `type` of the Secret, such as `Opaque`.
    pub secret_type: String,
    pub labels: BTreeMap<String, String>,
    pub values: BTreeMap<String, Vec<Piece>>,
}

/// A piece of a value of a [`SourcedSecret`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Piece {
    /// Text that is copied from the manifests. It may be secret.
    Given(String),
    /// Text that the run generates. Pieces with the same `id` get the same text.
    Generated { id: String, value: SecretValue },
}

impl Piece {
    pub fn generated(&self) -> Option<&SecretValue> {
        match self {
            Self::Given(_) => None,
            Self::Generated { value, .. } => Some(value),
        }
    }
}

/// A PersistentVolumeClaim.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Pvc {
    /// The name of the PVC.
    pub name: Located<String>,
    /// The namespace of the PVC.
    pub namespace: Ref,
    /// The size that the PVC requests, as a Kubernetes quantity.
    pub storage: String,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}
