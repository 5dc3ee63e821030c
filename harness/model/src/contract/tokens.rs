//! The tokens (JWT) with which clients and tests authenticate.

use super::reference::{OverlayFilter, Ref};
use super::store::SecretKey;
use gauntlet_manifests::yaml::Located;
use serde::Deserialize;

/// The header that carries tokens.
pub const AUTHORIZATION: &str = "Authorization";

/// A token that a workload accepts.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Token {
    /// The name by which `endpoints`, `pipelines` and the `http` steps of tests refer to this token.
    pub name: Located<String>,
    /// The workload that accepts the token.
    pub workload: Ref,
    /// The claim `iss`.
    pub issuer: Option<String>,
    /// The claim `aud`.
    pub audience: Option<String>,
    /// The location of the issuer's keys (JWKS), as configured in the program that verifies tokens.
    pub keys: Option<Located<String>>,
    /// In place of `keys`: the shared secret that signs tokens (HS256), in the workload's namespace.
    pub secret: Option<SecretKey>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}
