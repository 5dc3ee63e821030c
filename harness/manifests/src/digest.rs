//! Digests of what was deployed, to verify that a rerun uses the same system and overlay.
//!
//! Digests are hexadecimal SHA-256. The digest of a system is computed from a list of the system's files in `sha256sum`
//! format. The digest of an overlay is computed from its rendered objects, regardless of their order.

use gauntlet_findings::Error;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;
use std::str::FromStr;

/// The number of digits of a digest that a printed command shows. So few are enough, because digests only detect
/// accidental changes.
const SHOWN_DIGITS: usize = 12;

/// The minimum number of digits that `--expect-digest` accepts. Fewer could match by chance.
const MIN_DIGITS: usize = 8;

/// The digests of one deployment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Digest {
    /// Digest of the files in the system's directory.
    pub system: String,
    /// Digest of the overlay's rendered objects, before a provider adapts them.
    pub overlay: String,
    /// Digest of the [real images](crate::resolved_image::digest) that Gauntlet has supplied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub images: Option<String>,
}

impl Digest {
    /// The `--expect-digest` option that pins a command to this deployment.
    pub fn option(&self) -> String {
        let images = self.images.as_ref().map(|images| format!(",images={}", abbreviated(images))).unwrap_or_default();
        format!("--expect-digest system={},overlay={}{images}", abbreviated(&self.system), abbreviated(&self.overlay))
    }
}

/// The first digits of a digest.
pub fn abbreviated(digest: &str) -> &str {
    digest.get(..SHOWN_DIGITS).unwrap_or(digest)
}

/// The digest prefixes given with `--expect-digest`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Expected {
    pub system: Option<String>,
    pub overlay: Option<String>,
    pub images: Option<String>,
}

impl Expected {
    /// One sentence for each digest that does not match.
    pub fn differences(&self, found: &Digest) -> Vec<String> {
        let images = found.images.clone().unwrap_or_else(|| "none".to_owned());
        let parts = [
            ("the system's directory", &self.system, &found.system),
            ("the rendered overlay", &self.overlay, &found.overlay),
            ("an image", &self.images, &images),
        ];
        let differs = |(what, expected, found): (&str, &Option<String>, &String)| {
            let expected = expected.as_ref().filter(|expected| !found.starts_with(expected.as_str()))?;
            Some(format!("{what} has changed: expected {expected}, found {}", abbreviated(found)))
        };
        parts.into_iter().filter_map(differs).collect()
    }
}

impl FromStr for Expected {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let mut expected = Self::default();
        for part in text.split(',') {
            let (what, digest) = part.split_once('=').unwrap_or((part, ""));
            let digest = digest.trim_start_matches("sha256:").to_ascii_lowercase();
            let field = match what.trim() {
                "system" => &mut expected.system,
                "overlay" => &mut expected.overlay,
                "images" => &mut expected.images,
                _ => {
                    return Err(Error::input(format!(
                        "`{part}` is neither system=DIGEST, overlay=DIGEST nor images=DIGEST"
                    )));
                }
            };
            if !(MIN_DIGITS..=64).contains(&digest.len()) || !digest.bytes().all(|byte| byte.is_ascii_hexdigit()) {
                return Err(Error::input(format!(
                    "`{digest}` is not a digest: expected {MIN_DIGITS} to 64 hexadecimal digits"
                )));
            }
            *field = Some(digest);
        }
        Ok(expected)
    }
}

/// The digest of bytes.
pub fn hash_bytes(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Lists files with their digests, in the format of `sha256sum`. The digest of a set of files is the digest of this
/// text.
pub fn listing(files: &BTreeMap<String, String>) -> String {
    files.iter().map(|(path, digest)| format!("{digest}  {path}\n")).collect()
}

/// The digest of objects, independent of object and field order.
pub fn hash_objects(objects: &[Value]) -> String {
    let mut objects = objects.to_vec();
    objects.iter_mut().for_each(Value::sort_all_objects);
    let mut lines: Vec<String> = objects.iter().map(Value::to_string).collect();
    lines.sort();
    hash_bytes(lines.join("\n").as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn digest() -> Digest {
        Digest { system: hash_bytes(b"system"), overlay: hash_bytes(b"overlay"), images: None }
    }

    #[test]
    fn digest_ignores_only_object_and_field_order() {
        let a = json!({"kind": "A", "spec": {"x": 1, "y": [1, 2]}});
        let b = json!({"kind": "B"});
        let turned = json!({"spec": {"y": [1, 2], "x": 1}, "kind": "A"});
        let of = hash_objects(&[a.clone(), b.clone()]);
        assert_eq!(of, hash_objects(&[b.clone(), turned]));
        for other in [vec![a.clone()], vec![b.clone(), json!({"kind": "A", "spec": {"x": 1, "y": [2, 1]}})]] {
            assert_ne!(of, hash_objects(&other), "{other:?}");
        }
    }

    #[test]
    fn expect_digest_option_matches_its_deployment() {
        let option = digest().option();
        let expected: Expected = option.strip_prefix("--expect-digest ").unwrap().parse().unwrap();
        assert_eq!(expected.differences(&digest()), [""; 0]);
        let other = Digest { overlay: hash_bytes(b"changed"), ..digest() };
        let differences = expected.differences(&other);
        assert_eq!(differences.len(), 1, "{differences:?}");
        assert!(differences[0].starts_with("the rendered overlay has changed: expected "), "{differences:?}");
    }

    #[test]
    fn either_part_is_optional_and_invalid_input_is_reported() {
        let only = "overlay=sha256:0123ABCDEF".parse::<Expected>().unwrap();
        assert_eq!(only, Expected { system: None, overlay: Some("0123abcdef".into()), images: None });
        for (text, says) in [
            ("", "neither system=DIGEST, overlay=DIGEST nor images=DIGEST"),
            ("0123456789ab", "neither"),
            ("system=0123", "`0123` is not a digest"),
            ("system=not-hexadecimal", "is not a digest"),
        ] {
            let error = text.parse::<Expected>().unwrap_err();
            assert!(error.message.contains(says), "{text}: {error}");
        }
    }

    #[test]
    fn listing_uses_sha256sum_format() {
        let files = BTreeMap::from([("b".to_owned(), hash_bytes(b"")), ("a/c".to_owned(), hash_bytes(b"x"))]);
        let empty = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        assert!(listing(&files).ends_with(&format!("{empty}  b\n")), "{}", listing(&files));
        assert!(listing(&files).lines().next().unwrap().ends_with("  a/c"));
    }
}
