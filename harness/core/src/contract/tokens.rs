//! Requests that require a valid token (a JWT), and the criteria for validity.

use super::reference::{OverlayFilter, Ref};
use super::store::SecretKey;
use crate::yaml::Located;
use serde::Deserialize;

/// The header that carries tokens.
pub const AUTHORIZATION: &str = "Authorization";

/// A request header that names another one. The response of a stand-in has it once for each value of that header, which
/// shows the [`Identity`] that the stand-in got.
pub const ECHO_HEADER: &str = "x-gauntlet-echo";

/// The response header that shows that [`ECHO_HEADER`] was understood, even if there is no value.
pub const ECHOED_HEADER: &str = "x-gauntlet-echoed";

/// A port of a workload that answers certain requests only with a valid token.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct TokenCheck {
    /// The name by which `endpoints` and `pipelines` refer to this token.
    pub name: Located<String>,
    /// The workload that answers the requests.
    pub workload: Ref,
    /// The port of its pods.
    pub port: u16,
    /// The Gateway, in the workload's namespace, that checks tokens in front of it. Without it, the pods check them.
    #[serde(default)]
    pub gateway: Option<String>,
    /// Paths that require a token, such as `/api/orders`.
    pub paths: Vec<Located<String>>,
    /// The claim `iss`. Without it, tokens of any issuer are valid.
    #[serde(default)]
    pub issuer: Option<String>,
    /// The claim `aud`. Without it, tokens for any audience are valid.
    #[serde(default)]
    pub audience: Option<String>,
    /// The location of the issuer's keys (JWKS), as configured in the program that verifies tokens.
    #[serde(default)]
    pub keys: Option<Located<String>>,
    /// In place of `keys`: the shared secret that signs tokens (HS256), in the workload's namespace.
    #[serde(default)]
    pub secret: Option<SecretKey>,
    /// How the program learns whose token it was.
    #[serde(default)]
    pub identity: Option<Identity>,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// A request header that the program trusts. The proxy must set it to the token's subject, whatever the client sent.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Identity {
    /// The name of the header.
    pub header: String,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
}
