//! The kinds of checks of `ingress.routes`.

use gauntlet_recording::check_kinds;

check_kinds! {
    pub ROUTES_ANSWER = "routes-answer", "every route of the Ingress {subject} leads to a pod that answers";
    pub SLOW_RESPONSE_ARRIVES = "slow-response-arrives",
        "the Ingress {subject} waits more than a minute for an HTTP response";
    pub WEBSOCKET_STAYS = "websocket-stays", "a WebSocket through the Ingress {subject} stays open while it is idle";
    pub HTTPS_REDIRECT = "https-redirect", "the Ingress {subject} redirects HTTP to HTTPS";
    pub SESSION_AFFINITY = "session-affinity", "the Ingress {subject} routes a returning client to the same pod";
    pub TIMEOUTS_AS_SET = "timeouts-as-set",
        "the Ingress {subject} keeps idle connections open for its configured timeouts";
    pub TLS_VERSIONS = "tls-versions", "the Ingress {subject} offers exactly the configured TLS versions";
    pub CERTIFICATE_FITS = "certificate-fits", "certificates of the Ingress {subject} are valid and match its hosts";
    pub CORS_AS_SET = "cors-as-set",
        "the Ingress {subject} allows CORS requests from the configured origins and no others";
    pub RATE_LIMITED = "rate-limited", "the Ingress {subject} refuses requests above its limit, and none below";
    pub CERTIFICATE_SERVED = "certificate-served",
        "TLS clients of the Ingress {subject} get a valid certificate for their host";
}
