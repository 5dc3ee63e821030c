//! Names of container images: their parts, and whether they are valid.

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

/// Returns an image's name without its tag and digest. The port of a registry, as in `localhost:5000/redis`, is kept.
pub fn without_tag(image: &str) -> &str {
    let image = image.split('@').next().unwrap_or(image);
    match image.rsplit_once(':') {
        Some((name, tag)) if !tag.contains('/') => name,
        _ => image,
    }
}

/// The name of an image without its tag, and without Docker's registry and library:
/// `redis` for `docker.io/library/redis:7`, and `acme/redis` for a third-party image.
pub fn short_name(image: &str) -> &str {
    let name = without_tag(image);
    let name = name.strip_prefix("docker.io/").unwrap_or(name);
    // Mirrors of Docker's official images keep the `library/` path.
    let name = name.rsplit_once("/library/").map_or(name, |(_, name)| name);
    name.strip_prefix("library/").unwrap_or(name)
}

/// The last part of an image's name, whatever the registry and the vendor: `redis` for `quay.io/acme/redis:7`.
pub fn program(image: &str) -> &str {
    without_tag(image).rsplit('/').next().unwrap_or_default()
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

    #[test]
    fn tags_and_digests_are_no_part_of_a_name() {
        for (image, name) in [
            ("redis:7", "redis"),
            ("redis", "redis"),
            ("localhost:5000/redis", "localhost:5000/redis"),
            ("localhost:5000/redis:7@sha256:ab", "localhost:5000/redis"),
        ] {
            assert_eq!(without_tag(image), name);
        }
    }
}
