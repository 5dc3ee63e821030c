//! The annotation with which a Service stands in for hosts outside of the cluster. For example, if a Service has
//! `gauntlet.test/replaces: api.example.com`, DNS resolves that host name to the Service.

use serde_json::Value;

/// The annotation's key. Its value lists domains in the syntax of [`subdomain`], separated by commas or white space.
pub const ANNOTATION: &str = "gauntlet.test/replaces";

/// The domains that a Service replaces, in lower case and without a final dot.
pub fn hosts(service: &Value) -> Vec<String> {
    let text = service["metadata"]["annotations"][ANNOTATION].as_str().unwrap_or_default();
    let words =
        text.split(|character: char| character == ',' || character.is_whitespace()).filter(|word| !word.is_empty());
    words.map(|word| word.trim_end_matches('.').to_lowercase()).collect()
}

/// Returns how specifically a Service replaces the host `name`: the length of its longest matching domain, not counting
/// `*`. Returns `None` if no domain matches. If several Services match, DNS resolves the name to the one with the
/// highest value.
pub fn closeness(service: &Value, name: &str) -> Option<usize> {
    let name = name.trim_end_matches('.').to_lowercase();
    let covering = hosts(service).into_iter().filter(|domain| subdomain(&name, domain).is_some());
    covering.map(|domain| domain.replace('*', "").len()).max()
}

/// The part of `name` before `domain`: empty for the domain itself, and `None` for a name outside of the domain. A `*`
/// in the domain matches the rest of its label. For example, the name `dumps.s3-eu.example` and the domain
/// `s3*.example` give `dumps`.
pub fn subdomain<'a>(name: &'a str, domain: &str) -> Option<&'a str> {
    domain.rsplit('.').try_fold(name, |name, wanted| {
        let (rest, label) = name.rsplit_once('.').unwrap_or(("", name));
        let fits = wanted.split_once('*').map_or(label == wanted, |(start, _)| label.starts_with(start));
        (fits && !label.is_empty()).then_some(rest)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_domain_is_compared_label_by_label() {
        for (name, expected) in [
            ("s3.north.example", Some("")),
            ("my.dumps.s3-fips.north.example", Some("my.dumps")),
            ("db.north.example", None),
            ("north.example", None),
            ("s3.north.example.svc.cluster.local", None),
        ] {
            assert_eq!(subdomain(name, "s3*.*.example"), expected, "{name}");
        }
    }
}
