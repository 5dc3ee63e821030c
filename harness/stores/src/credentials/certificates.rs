//! Finds the certificates for which a container has the private key.

use super::given::Given;
use gauntlet_model::credentials::Identity;

/// Pairs each private key with the certificates whose file names are most similar. The server will reject wrong pairs.
pub fn identities(container: &Given) -> Vec<Identity> {
    let containing = |mark: &'static str| {
        container.files.iter().chain(&container.variables).filter(move |source| source.1.contains(mark))
    };
    let mut all = Vec::new();
    for (name, key) in containing("PRIVATE KEY-----") {
        let common_prefix_length = |other: &str| name.bytes().zip(other.bytes()).take_while(|(a, b)| a == b).count();
        let best = containing("BEGIN CERTIFICATE-----").map(|(other, _)| common_prefix_length(other)).max();
        for (path, certificate) in
            containing("BEGIN CERTIFICATE-----").filter(|(other, _)| Some(common_prefix_length(other)) == best)
        {
            let origin = format!("{} {path}", container.name);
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
