//! Which overlays of a repository are deployed together. No file says so: it follows from their paths, and from
//! which of them are variants of the same thing.

use crate::kinds::Tool;
use gauntlet_core::manifests::Manifest;
use gauntlet_core::manifests::workload::Workload;
use std::collections::BTreeSet;

/// Directories whose subdirectories are environments.
const PARENTS: [&str; 4] = ["clusters", "overlays", "environments", "envs"];

/// What environments are often called.
pub const USUAL_NAMES: [&str; 8] = ["dev", "development", "qa", "uat", "stage", "staging", "prod", "production"];

/// The environment of each overlay, given its path and manifests. Variants of one application never share an
/// environment. The name is empty for an overlay that may be deployed together with any other.
pub fn assign(overlays: &[(&str, &[Manifest])]) -> Vec<String> {
    let marks: Vec<_> = overlays.iter().map(|(_, manifests)| marks(manifests)).collect();
    let paths: Vec<Vec<&str>> = overlays.iter().map(|(path, _)| path.split('/').collect()).collect();
    let all = || 0..overlays.len();
    let variants: Vec<Vec<usize>> =
        all().map(|n| all().filter(|other| *other != n && !marks[n].is_disjoint(&marks[*other])).collect()).collect();
    let distinction = |n: usize| {
        let shared = |other: &usize| paths[n].iter().zip(&paths[*other]).take_while(|(a, b)| a == b).count();
        paths[n].get(variants[n].iter().map(shared).max()?).or(paths[n].last()).copied()
    };
    let own: Vec<Option<&str>> = all().map(|n| by_convention(&paths[n]).or_else(|| distinction(n))).collect();
    let joined = |n: usize| own[n].or_else(|| paths[n].iter().copied().rfind(|name| own.contains(&Some(name))));
    let name = |n: usize| match variants[n].iter().any(|other| own[*other] == own[n]) {
        true => overlays[n].0.to_owned(),
        false => joined(n).unwrap_or_default().to_owned(),
    };
    all().map(name).collect()
}

fn by_convention<'a>(path: &[&'a str]) -> Option<&'a str> {
    let below_parent = path.windows(2).find(|pair| PARENTS.contains(&pair[0])).map(|pair| pair[1]);
    below_parent.or_else(|| path.iter().copied().find(|name| USUAL_NAMES.contains(name)))
}

/// The marks by which two overlays are recognised as variants: a shared workload or declaration, or the file of one.
fn marks(manifests: &[Manifest]) -> BTreeSet<[&str; 3]> {
    let main =
        manifests.iter().filter(|manifest| Tool::of(manifest).is_some() || Workload::from_manifest(manifest).is_some());
    main.flat_map(|manifest| {
        [[manifest.kind(), manifest.namespace(), manifest.name()], ["", "", manifest.file.as_str()]]
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn variants_are_apart_and_their_neighbours_join_them() {
        let table = [
            ("shop/overlays/eu", "shop", "eu"),
            ("shop/overlays/us", "shop", "us"),
            ("cart/eu", "cart", "eu"),
            ("secure/web", "web", "secure"),
            ("open/web", "web", "open"),
            ("secure/common", "common", "secure"),
            ("prod/one", "mail", "prod/one"),
            ("prod/two", "mail", "prod/two"),
            ("platform", "database", ""),
        ];
        let manifests = table.map(|(path, name, _)| {
            let object = json!({"apiVersion": "argoproj.io/v1", "kind": "Application", "metadata": {"name": name}});
            [Manifest { object, file: path.to_owned() }]
        });
        let overlays: Vec<_> = manifests.iter().map(|own| (own[0].file.as_str(), &own[..])).collect();
        assert_eq!(assign(&overlays), table.map(|(.., expected)| expected));
    }
}
