//! Decides which overlays of a repository are deployed together, and so form an *environment*. No file states this. It
//! is inferred from the overlays' paths, and from which overlays are variants of the same application.

use crate::Manifest;
use crate::gitops::kinds::Tool;
use crate::workload::Workload;
use std::collections::BTreeSet;

/// Directories whose subdirectories are environments.
const ENVIRONMENT_PARENTS: [&str; 4] = ["clusters", "overlays", "environments", "envs"];

/// Common names of environments.
pub const USUAL_NAMES: [&str; 8] = ["dev", "development", "qa", "uat", "stage", "staging", "prod", "production"];

/// The environment of each overlay, given its path and manifests. Variants of one application never share an
/// environment. The name is empty for an overlay that may be deployed together with any other.
pub fn assign(overlays: &[(&str, &[Manifest])]) -> Vec<String> {
    let identities: Vec<_> = overlays.iter().map(|(_, manifests)| identities(manifests)).collect();
    let paths: Vec<Vec<&str>> = overlays.iter().map(|(path, _)| path.split('/').collect()).collect();
    let indexes = || 0..overlays.len();
    let variants: Vec<Vec<usize>> = indexes()
        .map(|n| indexes().filter(|other| *other != n && !identities[n].is_disjoint(&identities[*other])).collect())
        .collect();
    // The first directory in which an overlay's path differs from the paths of all its variants.
    let distinguishing_directory = |n: usize| {
        let common_prefix_length =
            |other: &usize| paths[n].iter().zip(&paths[*other]).take_while(|(a, b)| a == b).count();
        paths[n].get(variants[n].iter().map(common_prefix_length).max()?).or(paths[n].last()).copied()
    };
    let own_environments: Vec<Option<&str>> =
        indexes().map(|n| by_convention(&paths[n]).or_else(|| distinguishing_directory(n))).collect();
    // An overlay without an environment of its own joins one whose name occurs in its path.
    let own_or_shared_environment = |n: usize| {
        own_environments[n].or_else(|| paths[n].iter().copied().rfind(|name| own_environments.contains(&Some(name))))
    };
    // If a variant has the same environment, the overlay's whole path serves as its environment instead.
    let name = |n: usize| match variants[n].iter().any(|other| own_environments[*other] == own_environments[n]) {
        true => overlays[n].0.to_owned(),
        false => own_or_shared_environment(n).unwrap_or_default().to_owned(),
    };
    indexes().map(name).collect()
}

fn by_convention<'a>(path: &[&'a str]) -> Option<&'a str> {
    let below_parent = path.windows(2).find(|pair| ENVIRONMENT_PARENTS.contains(&pair[0])).map(|pair| pair[1]);
    below_parent.or_else(|| path.iter().copied().find(|name| USUAL_NAMES.contains(name)))
}

/// One key for each workload or GitOps declaration of an overlay, and one for each file that defines them. Overlays
/// that share a key are variants of the same application.
fn identities(manifests: &[Manifest]) -> BTreeSet<[&str; 3]> {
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
