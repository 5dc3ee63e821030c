//! Finds the certificates for which a container has the private key.

use super::given::Given;
use gauntlet_core::credentials::Identity;

/// Pairs each private key with the certificates whose file names are most similar. The server will reject wrong pairs.
pub fn identities(given: &Given) -> Vec<Identity> {
    let with =
        |mark: &'static str| given.files.iter().chain(&given.variables).filter(move |source| source.1.contains(mark));
    let mut all = Vec::new();
    for (name, key) in with("PRIVATE KEY-----") {
        let likeness = |other: &str| name.bytes().zip(other.bytes()).take_while(|(a, b)| a == b).count();
        let best = with("BEGIN CERTIFICATE-----").map(|(other, _)| likeness(other)).max();
        for (path, certificate) in with("BEGIN CERTIFICATE-----").filter(|(other, _)| Some(likeness(other)) == best) {
            let origin = format!("{} {path}", given.name);
            all.push(Identity { origin, certificate: certificate.clone(), key: key.clone() });
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::super::given::Relation;
    use super::*;

    #[test]
    fn a_key_belongs_to_the_certificates_with_the_most_similar_names() {
        let keys = ["/a/tls.key", "/b/key.pem"].map(|path| format!("{path}=PRIVATE KEY-----"));
        let others = ["/a/ca.crt", "/a/tls.crt", "/b/cert.pem"].map(|path| format!("{path}=BEGIN CERTIFICATE-----"));
        let items: Vec<&str> = keys.iter().chain(&others).map(String::as_str).collect();
        let found = identities(&Given::from_items(Relation::Caller, &items));
        assert_eq!(Vec::from_iter(found.iter().map(|identity| identity.origin.trim())), ["/a/tls.crt", "/b/cert.pem"]);
    }
}
