//! Findings about an Ingress other than routing, as data that reports turn into sentences. They are serialized in
//! recorded runs, so variants and fields must keep their names.

use serde::{Deserialize, Serialize};

/// How an Ingress deviates from its configuration or from a contract. Annotation names omit the ingress-nginx prefix.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum IngressMistake {
    /// A CORS annotation is set, but CORS is not enabled.
    CorsNotEnabled { annotation: String },
    /// This origin should be allowed, but is refused. `allowed` is `Access-Control-Allow-Origin`.
    OriginRefused {
        origin: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        allowed: Option<String>,
    },
    /// This origin is allowed although no annotation names it. `allowed` is `Access-Control-Allow-Origin`.
    OriginAllowed { origin: String, allowed: String },
    /// The methods allowed for this origin differ from the intended ones.
    OtherMethods { origin: String, allowed: String, meant: String },

    /// The controller ignores this value of `limit-rps`.
    LimitNotNumber { limit: String },
    /// Clients send more requests per second than a rate limit allows.
    LimitBelowLoad { annotation: String, limit: u32, load: u32 },

    /// Plain HTTP is redirected to something other than HTTPS.
    RedirectedElsewhere { location: String },
    /// Plain HTTP is answered.
    NotRedirected { status: u16 },

    /// The `affinity` annotation is absent or is not `cookie`.
    NoCookie {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        affinity: Option<String>,
    },
    /// With `service-upstream` a Service chooses the pod.
    ServiceChoosesPod,
    /// The path of the cookie is this pattern.
    CookieForPattern { path: String },

    /// An nginx timeout is missing or differs from the requested one.
    OtherTimeout {
        annotation: String,
        wanted: String,
        directive: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        found: Option<String>,
    },

    /// A Secret's certificate for a host would be rejected by every client.
    Certificate { secret: String, problem: CertificateProblem },
    /// A handshake presented the controller's default certificate.
    DefaultCertificate,
    /// A handshake presented a certificate that every client would reject.
    ServedCertificate { problem: CertificateProblem },
}

/// Why a TLS Secret is invalid for a host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum CertificateProblem {
    NoCertificate,
    NoPrivateKey,
    /// `tls.crt` holds no PEM certificate, with the parser's error.
    UnreadableCertificate {
        message: String,
    },
    /// `tls.key` holds no PEM private key, with the parser's error.
    UnreadablePrivateKey {
        message: String,
    },
    /// The certificate does not match the host, with the verifier's error.
    OtherHost {
        message: String,
    },
    Expired {
        days_ago: u64,
    },
    NotYetValid {
        days_left: u64,
    },
    /// The private key belongs to another certificate.
    OtherPrivateKey,
}

/// Why nginx's timeout was not tested with an idle connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum NoSilence {
    /// Another check tests it with a promised WebSocket.
    WebsocketPromised,
    /// Other connections used up the available time.
    NoTimeLeft,
    /// nginx waits for a minute at most.
    AtMostMinute,
    NoWebsocket,
}
