//! Compares the major and minor versions that programs report with those in image tags.

use super::programs::{NATS, REDIS};
use super::pypi;
use crate::images;
use serde_json::Value;
use std::collections::BTreeMap;

/// The host program that runs for each image name, on a cluster that runs host programs.
const PROGRAMS: [(&str, &str); 3] = [("redis", REDIS[0].name), ("nats", NATS[0].name), ("envoy", pypi::ENVOY.program)];

/// Major and minor of the first version in a text.
pub(crate) fn numbers(text: &str) -> Option<(u32, u32)> {
    let mut numbers = version(text)?.split('.').map(|number| number.parse().ok());
    Some((numbers.next()??, numbers.next()??))
}

/// The first version in a text.
fn version(text: &str) -> Option<&str> {
    let is_number = |number: &str| number.parse::<u32>().is_ok();
    let words = text.split(|c: char| !c.is_ascii_digit() && c != '.').map(|word| word.trim_end_matches('.'));
    words.into_iter().find(|word| word.contains('.') && word.split('.').take(2).all(is_number))
}

/// The images whose tag names a different release than the program that runs in their place, with that program's
/// version. `versions` are those of the running programs; it is empty for a cluster that pulls images, so nothing is
/// reported.
pub fn others(objects: &[Value], versions: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let wanted = objects.iter().flat_map(images::containers).filter_map(|container| container["image"].as_str());
    wanted.filter_map(|image| Some((image.to_owned(), other(image, versions)?))).collect()
}

fn other(image: &str, versions: &BTreeMap<String, String>) -> Option<String> {
    let name = images::without_tag(image);
    let short = name.rsplit('/').next().unwrap_or(name);
    let (_, program) = PROGRAMS.iter().find(|(known, _)| *known == short)?;
    let tag = image.strip_prefix(name)?.split('@').next()?;
    let (reported, wanted) = (versions.get(*program)?, numbers(tag)?);
    (numbers(reported)? != wanted).then(|| version(reported).map(str::to_owned)).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn versions_are_found_in_program_output_and_tags() {
        for (text, found) in [
            ("Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.2.1 bits=64", Some((7, 0))),
            ("nats-server: v2.14.1-RC.1", Some((2, 14))),
            (":7.2-alpine", Some((7, 2))),
            (":7", None),
            (":latest", None),
            ("envoy  version: b2d89e0ae53916f28770771fbdd49c5c99c5c5a2/1.40.2/Clean/RELEASE/BoringSSL", Some((1, 40))),
            ("", None),
        ] {
            assert_eq!(numbers(text), found, "{text}");
        }
    }

    #[test]
    fn only_version_mismatches_are_reported() {
        let versions: BTreeMap<String, String> =
            [("redis-server", "Redis server v=7.0.15"), ("nats-server", "nats-server: v2.12.8")]
                .map(|(program, reported)| (program.to_owned(), reported.to_owned()))
                .into();
        let pod = |image: &str| json!({"kind": "Pod", "spec": {"containers": [{"image": image}]}});
        for (image, expected) in [
            ("redis:7.2", Some("7.0.15")),
            ("registry.example:5000/library/redis:7.2-alpine@sha256:abc", Some("7.0.15")),
            ("redis:7.0.11", None),
            ("redis:7", None),
            ("redis", None),
            ("nats:2.12-alpine", None),
            ("nats:2.10", Some("2.12.8")),
            ("natsio/nats-box:0.14", None),
        ] {
            assert_eq!(others(&[pod(image)], &versions).get(image).map(String::as_str), expected, "{image}");
            assert!(others(&[pod(image)], &BTreeMap::new()).is_empty(), "{image}");
        }
    }
}
