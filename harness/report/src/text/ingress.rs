//! Text for Ingress findings.

use super::words::milliseconds;
use gauntlet_core::ingress::{CertificateProblem, IngressMistake, NoSilence};
use std::collections::BTreeMap;

/// Describes a mistake in one sentence, without naming the Ingress.
pub fn ingress_mistake(mistake: &IngressMistake) -> String {
    match mistake {
        IngressMistake::CorsNotEnabled { annotation } => {
            format!("{annotation} has no effect without enable-cors: \"true\", and no CORS header is sent")
        }
        IngressMistake::OriginRefused { origin, allowed } => {
            format!("{origin} is not allowed: Access-Control-Allow-Origin is {}", or_absent(allowed.as_ref()))
        }
        IngressMistake::OriginAllowed { origin, allowed } => {
            format!("{origin} is allowed although no annotation lists it: Access-Control-Allow-Origin is {allowed}")
        }
        IngressMistake::OtherMethods { origin, allowed, meant } => {
            format!("{origin} may use the methods {allowed:?}, expected {meant}")
        }
        IngressMistake::LimitNotNumber { limit } => {
            format!("limit-rps is `{limit}`, which is not a number: no request is refused")
        }
        IngressMistake::LimitBelowLoad { annotation, limit, load } => {
            format!("{annotation} is {limit}, but clients send {load} requests per second")
        }
        IngressMistake::RedirectedElsewhere { location } => {
            format!("plain HTTP is redirected to {location:?}, which is not HTTPS")
        }
        IngressMistake::NotRedirected { status } => {
            format!("plain HTTP is answered with {status} and not redirected to HTTPS")
        }
        IngressMistake::NoCookie { affinity } => {
            let found = or_absent(affinity.as_ref());
            format!("the affinity annotation is {found}, not cookie: no cookie is set")
        }
        IngressMistake::ServiceChoosesPod => {
            "service-upstream leaves the choice of a pod to the Service, which ignores cookies".to_owned()
        }
        IngressMistake::CookieForPattern { path } => {
            format!("clients do not send the cookie back: its path is the pattern {path}")
        }
        IngressMistake::OtherTimeout { annotation, wanted, directive, found } => {
            let found = or_absent(found.as_ref());
            format!("{annotation} should be {wanted}, but nginx's {directive} is {found}")
        }
        IngressMistake::Certificate { secret, problem } => format!("the Secret {secret} {}", certificate(problem)),
        IngressMistake::DefaultCertificate => {
            "clients get the controller's default certificate: the Ingress names no Secret with a certificate for this host and its key".to_owned()
        }
        IngressMistake::ServedCertificate { problem } => format!("the server {}", certificate(problem)),
    }
}

fn or_absent(found: Option<&String>) -> &str {
    found.map_or("absent", String::as_str)
}

/// Describes the problem of a TLS Secret.
fn certificate(problem: &CertificateProblem) -> String {
    match problem {
        CertificateProblem::NoCertificate => "has no tls.crt".to_owned(),
        CertificateProblem::NoPrivateKey => "has no tls.key".to_owned(),
        CertificateProblem::UnreadableCertificate { message } => {
            format!("has no PEM certificate in tls.crt: {message}")
        }
        CertificateProblem::UnreadablePrivateKey { message } => {
            format!("has no PEM private key in tls.key: {message}")
        }
        CertificateProblem::OtherHost { message } => {
            format!("has a certificate that does not match the host: {message}")
        }
        CertificateProblem::Expired { days_ago } => format!("has a certificate that expired {days_ago} days ago"),
        CertificateProblem::NotYetValid { days_left } => {
            format!("has a certificate that is not valid for another {days_left} days")
        }
        CertificateProblem::OtherPrivateKey => "has a tls.key that does not match its tls.crt".to_owned(),
    }
}

/// One line per address or host with mistakes.
pub fn ingress_mistakes(mistakes: &BTreeMap<String, Vec<IngressMistake>>) -> Vec<String> {
    let describe = |all: &[IngressMistake]| all.iter().map(ingress_mistake).collect::<Vec<String>>().join("; ");
    mistakes.iter().map(|(place, all)| format!("{place}: {}", describe(all))).collect()
}

/// Describes how many of one client's requests were rejected under a rate limit.
pub fn rate_limit(refused: u32, of: u32, within_us: u64, per_second: u32) -> String {
    let within = milliseconds(within_us);
    format!("{refused} of {of} requests within {within} were refused; the limit is {per_second} per second")
}

/// Compares the number of pods that served a returning client with the number that served new clients.
pub fn session_affinity(returning: usize, new: usize) -> String {
    match (returning, new) {
        (0, _) => "it is not known which pod answered the returning client".to_owned(),
        (1, 2..) => format!("one pod answered a returning client, and {new} answered new ones"),
        (1, _) => "new clients also reached only one pod, so the cookie may have had no effect".to_owned(),
        _ => format!("{returning} pods answered one client that sent its cookies back"),
    }
}

/// Describes the TLS versions that the controller offers, and the `wanted` ones if they differ.
pub fn tls_versions(found: &str, is_default: bool, wanted: Option<&str>) -> String {
    match (wanted, is_default) {
        (None, false) => format!("only {found} are accepted, as the controller's ConfigMap sets"),
        (None, true) => format!(
            "only {found} are accepted, by the controller's default: the manifests do not set this, and a cluster's controller may differ"
        ),
        (Some(wanted), false) => {
            format!("{wanted} is expected, but {found} are accepted, as the controller's ConfigMap sets")
        }
        (Some(wanted), true) => {
            format!("{wanted} is expected, but ingress-nginx has no annotation for it: its default is {found}")
        }
    }
}

/// Explains why timeouts were checked only in the nginx configuration, and not with an idle connection.
pub fn timeouts_configured(reason: NoSilence) -> String {
    let why = match reason {
        NoSilence::WebsocketPromised => "a promised WebSocket is tested separately",
        NoSilence::NoTimeLeft => "there was no time left for it",
        NoSilence::AtMostMinute => "no read timeout is longer than about a minute",
        NoSilence::NoWebsocket => "no pod accepts a WebSocket there",
    };
    format!("checked only in the nginx configuration; no idle connection was tested, since {why}")
}

#[cfg(test)]
#[path = "ingress_tests.rs"]
mod tests;
