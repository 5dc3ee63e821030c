//! Kubernetes name validation (RFC 1123): labels for namespaces and hosts, subdomains for objects.

/// Maximum length of a label.
const MAX_LABEL_LENGTH: usize = 63;
/// Maximum length of a subdomain.
const MAX_SUBDOMAIN_LENGTH: usize = 253;

/// Whether `name` is a DNS label: lower-case letters, digits and inner dashes.
pub fn is_label(name: &str) -> bool {
    let is_part = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    !name.is_empty()
        && name.len() <= MAX_LABEL_LENGTH
        && name.chars().all(is_part)
        && !name.starts_with('-')
        && !name.ends_with('-')
}

/// Whether `name` is a DNS subdomain (dot-separated labels), as most object names must be.
pub fn is_subdomain(name: &str) -> bool {
    name.len() <= MAX_SUBDOMAIN_LENGTH && name.split('.').all(is_label)
}

/// Whether the `host` of an Ingress rule matches a DNS name. A `*` in `host` matches exactly one label.
pub fn matches_host(host: &str, name: &str) -> bool {
    match host.strip_prefix("*.") {
        Some(domain) => name.split_once('.').is_some_and(|(_, rest)| rest.eq_ignore_ascii_case(domain)),
        None => host.eq_ignore_ascii_case(name),
    }
}

/// Converts text to the closest DNS label; `None` if it has no usable letter or digit.
pub fn label_of(text: &str) -> Option<String> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let label = words.collect::<Vec<&str>>().join("-").to_ascii_lowercase();
    let label = label.get(..MAX_LABEL_LENGTH).unwrap_or(&label).trim_end_matches('-');
    (!label.is_empty()).then(|| label.to_owned())
}

/// The name of the Service in a host name, and its namespace if the host states one. The host may also be that of a pod
/// behind the Service, as in `pod.service.namespace`.
pub fn service_of(host: &str) -> Option<(&str, Option<&str>)> {
    let inside = host.strip_suffix(".svc.cluster.local").or_else(|| host.strip_suffix(".svc")).unwrap_or(host);
    match inside.split('.').collect::<Vec<_>>()[..] {
        [name] => Some((name, None)),
        [name, namespace] | [_, name, namespace] => Some((name, Some(namespace))),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_and_subdomains_are_validated() {
        let long = "a".repeat(64);
        for (name, label, subdomain) in [
            ("web", true, true),
            ("1e3", true, true),
            ("a-b", true, true),
            ("web.v1", false, true),
            ("", false, false),
            ("-a", false, false),
            ("a-", false, false),
            ("a..b", false, false),
            ("My_App.v1", false, false),
            ("{{ .Release.Name }}", false, false),
            (long.as_str(), false, false),
        ] {
            assert_eq!((is_label(name), is_subdomain(name)), (label, subdomain), "{name}");
        }
    }

    #[test]
    fn any_text_with_letters_or_digits_becomes_a_label() {
        for (text, label) in [
            ("ext-My_App.v1", Some("ext-my-app-v1")),
            ("__a  b--", Some("a-b")),
            ("größe", Some("gr-e")),
            ("_._", None),
            ("", None),
        ] {
            assert_eq!(label_of(text).as_deref(), label, "{text}");
        }
        let long = label_of(&format!("{}-b", "a".repeat(62))).unwrap();
        assert_eq!(long, "a".repeat(62));
        assert!(is_label(&long));
    }
}
