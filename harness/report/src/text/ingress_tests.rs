//! Tests of the text of Ingress findings.

use super::*;

fn text(text: &str) -> String {
    text.to_owned()
}

#[test]
fn each_mistake_reports_actual_and_expected_values() {
    let shop = || text("https://shop.example");
    let timeout = |found: Option<&str>| IngressMistake::OtherTimeout {
        annotation: text("proxy-read-timeout"),
        wanted: text("3600"),
        directive: text("proxy_read_timeout"),
        found: found.map(text),
    };
    for (mistake, expected) in [
        (
            IngressMistake::CorsNotEnabled { annotation: text("cors-allow-origin") },
            "cors-allow-origin has no effect without enable-cors: \"true\", and no CORS header is sent",
        ),
        (
            IngressMistake::OriginRefused { origin: shop(), allowed: None },
            "https://shop.example is not allowed: Access-Control-Allow-Origin is absent",
        ),
        (
            IngressMistake::OriginRefused { origin: shop(), allowed: Some(text("https://b.example")) },
            "https://shop.example is not allowed: Access-Control-Allow-Origin is https://b.example",
        ),
        (
            IngressMistake::OriginAllowed { origin: shop(), allowed: text("*") },
            "https://shop.example is allowed although no annotation lists it: Access-Control-Allow-Origin is *",
        ),
        (
            IngressMistake::OtherMethods { origin: shop(), allowed: text("GET"), meant: text("GET, POST") },
            "https://shop.example may use the methods \"GET\", expected GET, POST",
        ),
        (
            IngressMistake::LimitNotNumber { limit: text("10r/s") },
            "limit-rps is `10r/s`, which is not a number: no request is refused",
        ),
        (
            IngressMistake::LimitBelowLoad { annotation: text("limit-rpm"), limit: 100, load: 2 },
            "limit-rpm is 100, but clients send 2 requests per second",
        ),
        (
            IngressMistake::RedirectedElsewhere { location: text("/login") },
            "plain HTTP is redirected to \"/login\", which is not HTTPS",
        ),
        (IngressMistake::NotRedirected { status: 200 }, "plain HTTP is answered with 200 and not redirected to HTTPS"),
        (
            IngressMistake::NoCookie { affinity: Some(text("Cookie")) },
            "the affinity annotation is Cookie, not cookie: no cookie is set",
        ),
        (
            IngressMistake::NoCookie { affinity: None },
            "the affinity annotation is absent, not cookie: no cookie is set",
        ),
        (
            IngressMistake::ServiceChoosesPod,
            "service-upstream leaves the choice of a pod to the Service, which ignores cookies",
        ),
        (
            IngressMistake::CookieForPattern { path: text("/api/.*") },
            "clients do not send the cookie back: its path is the pattern /api/.*",
        ),
        (timeout(Some("60s")), "proxy-read-timeout should be 3600, but nginx's proxy_read_timeout is 60s"),
        (timeout(None), "proxy-read-timeout should be 3600, but nginx's proxy_read_timeout is absent"),
    ] {
        assert_eq!(ingress_mistake(&mistake), expected);
    }
}

#[test]
fn an_invalid_certificate_is_reported_with_its_secret() {
    let message = || text("no items found");
    for (problem, expected) in [
        (CertificateProblem::NoCertificate, "has no tls.crt"),
        (CertificateProblem::NoPrivateKey, "has no tls.key"),
        (
            CertificateProblem::UnreadableCertificate { message: message() },
            "has no PEM certificate in tls.crt: no items found",
        ),
        (
            CertificateProblem::UnreadablePrivateKey { message: message() },
            "has no PEM private key in tls.key: no items found",
        ),
        (
            CertificateProblem::OtherHost { message: text("not valid for name") },
            "has a certificate that does not match the host: not valid for name",
        ),
        (CertificateProblem::Expired { days_ago: 2 }, "has a certificate that expired 2 days ago"),
        (CertificateProblem::NotYetValid { days_left: 31 }, "has a certificate that is not valid for another 31 days"),
        (CertificateProblem::OtherPrivateKey, "has a tls.key that does not match its tls.crt"),
    ] {
        let text_of_mistake = ingress_mistake(&IngressMistake::Certificate { secret: text("shop-tls"), problem });
        assert_eq!(text_of_mistake, format!("the Secret shop-tls {expected}"));
    }
}

#[test]
fn mistakes_are_grouped_by_address() {
    let http = |status: u16| IngressMistake::NotRedirected { status };
    let mistakes = [(text("b"), vec![http(404)]), (text("a"), vec![http(200), IngressMistake::ServiceChoosesPod])];
    assert_eq!(
        ingress_mistakes(&mistakes.into()),
        [
            "a: plain HTTP is answered with 200 and not redirected to HTTPS; service-upstream leaves the choice of a pod to the \
             Service, which ignores cookies",
            "b: plain HTTP is answered with 404 and not redirected to HTTPS",
        ]
    );
}

#[test]
fn rejected_requests_are_reported_with_the_limit() {
    let message = rate_limit(0, 600, 900_000, 50);
    assert_eq!(message, "0 of 600 requests within 900 ms were refused; the limit is 50 per second");
}

#[test]
fn affinity_is_reported_by_the_number_of_pods() {
    for (returning, new, expected) in [
        (1, 2, "one pod answered a returning client, and 2 answered new ones"),
        (2, 2, "2 pods answered one client that sent its cookies back"),
        (2, 1, "2 pods answered one client that sent its cookies back"),
        (1, 1, "new clients also reached only one pod, so the cookie may have had no effect"),
        (0, 2, "it is not known which pod answered the returning client"),
    ] {
        assert_eq!(session_affinity(returning, new), expected, "{returning} {new}");
    }
}

#[test]
fn tls_versions_are_reported_with_their_source() {
    let (new, old) = ("TLSv1.2 TLSv1.3", "TLSv1.1 TLSv1.2");
    for (found, is_default, wanted, expected) in [
        (new, false, None, "only TLSv1.2 TLSv1.3 are accepted, as the controller's ConfigMap sets"),
        (
            new,
            true,
            None,
            "only TLSv1.2 TLSv1.3 are accepted, by the controller's default: the manifests do not set this, and a cluster's controller may differ",
        ),
        (
            old,
            false,
            Some(new),
            "TLSv1.2 TLSv1.3 is expected, but TLSv1.1 TLSv1.2 are accepted, as the controller's ConfigMap sets",
        ),
        (
            new,
            true,
            Some("TLSv1.3"),
            "TLSv1.3 is expected, but ingress-nginx has no annotation for it: its default is TLSv1.2 TLSv1.3",
        ),
    ] {
        assert_eq!(tls_versions(found, is_default, wanted), expected);
    }
}

#[test]
fn untested_timeouts_are_reported_with_the_reason() {
    for (reason, expected) in [
        (NoSilence::WebsocketPromised, "since a promised WebSocket is tested separately"),
        (NoSilence::NoTimeLeft, "since there was no time left for it"),
        (NoSilence::AtMostMinute, "since no read timeout is longer than about a minute"),
        (NoSilence::NoWebsocket, "since no pod accepts a WebSocket there"),
    ] {
        let message = timeouts_configured(reason);
        assert!(
            message.starts_with("checked only in the nginx configuration; ") && message.ends_with(expected),
            "{message}"
        );
    }
}
