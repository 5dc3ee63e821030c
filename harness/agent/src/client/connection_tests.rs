//! Tests of URL to address mapping and certificate verification.

use super::*;
use std::time::Duration;

#[test]
fn address_replaces_the_host_and_the_scheme_sets_the_default_port() {
    let known = Some("10.96.0.9".parse().unwrap());
    for (url, address, expected) in [
        ("tcp://web.shop.svc:81", known, "10.96.0.9:81"),
        ("ws://web.shop.svc/chat", None, "web.shop.svc:80"),
        ("https://shop.example/cart", known, "10.96.0.9:443"),
        ("wss://shop.example", None, "shop.example:443"),
        ("h2://shop.example:8443/", known, "10.96.0.9:8443"),
        ("h2c://shop.example/", known, "10.96.0.9:80"),
    ] {
        assert_eq!(address_of(url, address), expected, "{url}");
    }
    assert_eq!(host("http://web.shop.svc:80/health"), Some("web.shop.svc"));
}

#[test]
fn a_certificate_is_right_for_its_host_while_it_is_valid() {
    let _ = rustls::crypto::ring::default_provider().install_default();
    let made = || rcgen::generate_simple_self_signed(["shop.example".to_owned()]).unwrap().cert;
    let own = made();
    let other = made();
    let algorithms = ClientConfig::builder().crypto_provider().signature_verification_algorithms;
    let verifier = Verifier { by_host: HashMap::new(), algorithms };
    let one_of = |known: &[&rcgen::Certificate]| {
        ServerCertificate::OneOf(known.iter().map(|certificate| certificate.pem()).collect())
    };
    // The certificates that rcgen generates are valid from 1975 to 4096. These times are in Unix seconds.
    let early = 0;
    let now = 1_800_000_000;
    let late = 70_000_000_000;
    for (expected, host, at, wrong) in [
        (ServerCertificate::ForHost, "shop.example", now, None),
        (ServerCertificate::ForHost, "other.example", now, Some("not valid for name")),
        (ServerCertificate::ForHost, "shop.example", late, Some("expired")),
        (ServerCertificate::ForHost, "shop.example", early, Some("not valid yet")),
        (one_of(&[&other, &own]), "shop.example", now, None),
        (one_of(&[&own]), "shop.example", late, Some("expired")),
        (one_of(&[&other]), "shop.example", now, Some("not that of the Secret")),
        (one_of(&[]), "shop.example", now, Some("not that of the Secret")),
    ] {
        let name = ServerName::try_from(host).unwrap();
        let time = UnixTime::since_unix_epoch(Duration::from_secs(at));
        let found = verifier.check(own.der(), &expected, &name, time).err().map(|error| error.to_string());
        let is_right = match (&found, wrong) {
            (None, None) => true,
            (Some(found), Some(wrong)) => found.contains(wrong),
            _ => false,
        };
        assert!(is_right, "{host} at {at}: {found:?}, not {wrong:?}");
    }
}
