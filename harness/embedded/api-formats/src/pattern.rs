//! Wildcard patterns in which `*` matches any text.

/// Whether a pattern matches the whole text.
///
/// ```
/// assert!(gauntlet_api_formats::pattern::matches("web:v*", "web:v1.2"));
/// assert!(!gauntlet_api_formats::pattern::matches("web", "web:v1.2"));
/// ```
pub fn matches(pattern: &str, text: &str) -> bool {
    match pattern.split_once('*') {
        None => pattern == text,
        Some((before, after)) => text.strip_prefix(before).is_some_and(|rest| {
            rest.char_indices().map(|(at, _)| at).chain([rest.len()]).any(|at| matches(after, &rest[at..]))
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stands_for_anything() {
        for (pattern, name, expected) in [
            ("cordum-*", "cordum-gateway", true),
            ("*/gateway", "example.com/team/gateway", true),
            ("cordum-*", "nexus-gateway", false),
            ("gateway", "gateway2", false),
        ] {
            assert_eq!(matches(pattern, name), expected, "{pattern} {name}");
        }
    }
}
