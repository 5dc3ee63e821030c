//! Invalid image names: for example, an empty tag variable leaves `web:`.

use regex::Regex;
use std::sync::LazyLock;

/// The grammar of github.com/distribution/reference.
static REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
    const PART: &str = "[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?";
    const PATH: &str = r"[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*";
    const DIGEST: &str = "[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}";
    let host = format!(r"{PART}(?:\.{PART})*(?::[0-9]+)?");
    let tag = r"[\w][\w.-]{0,127}";
    Regex::new(&format!("^(?:{host}/)?{PATH}(?:/{PATH})*(?::{tag})?(?:@{DIGEST})?$")).expect("it is a pattern")
});

/// Whether `name` is a valid image reference.
pub fn is_valid(name: &str) -> bool {
    REFERENCE.is_match(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn image_references_are_validated() {
        let digest = "a".repeat(64);
        for name in [
            "nginx",
            "nginx:1.27",
            "library/nginx",
            "localhost:5000/team/web_1.2:v1-RC",
            "Host/app:1",
            &format!("ghcr.io/a/b:1@sha256:{digest}"),
        ] {
            assert!(is_valid(name), "{name}");
        }
        for name in [
            "",
            "nginx:",
            "Nginx:1",
            "ghcr.io/Org/app:1",
            "${IMAGE}",
            "nginx@sha256:abc",
            "app:v1+build",
            "a//b",
            "a b",
        ] {
            assert!(!is_valid(name), "{name}");
        }
    }
}
