//! What differs between the inputs of two runs.

use crate::model::RunModel;
use gauntlet_manifests::digest::abbreviated;
use gauntlet_manifests::resolved_image::ResolvedImage;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of objects that one change lists.
const MAX_LISTED_OBJECTS: usize = 6;

/// The inputs of a run. A value is absent if the run did not record it: for example, a run without a cluster records no
/// images.
pub(super) struct Inputs<'a> {
    pub commit: Option<String>,
    objects: Option<&'a BTreeMap<String, String>>,
    /// The digest of all objects together. Unlike the digests in `objects`, it covers the values of Secrets.
    overlay: Option<&'a str>,
    /// The command-line options with their values, without the leading dashes.
    options: BTreeSet<&'a str>,
    /// Whether Gauntlet itself fetched the containers' images, and therefore knows exactly which images ran.
    knows_images: bool,
    /// The contract, images and versions, by name.
    others: BTreeMap<String, String>,
}

impl<'a> Inputs<'a> {
    pub fn from_run(run: &'a RunModel) -> Self {
        let header = run.header.as_ref();
        let digest = run.deployed.as_ref().map(|(digest, _)| digest);
        let images = run.resolved_images.iter().filter_map(|(name, resolved)| match resolved {
            ResolvedImage::Real { digest, .. } => {
                Some((format!("image {name}"), abbreviated(digest.trim_start_matches("sha256:")).to_owned()))
            }
            ResolvedImage::Packaged { .. } => Some((format!("image {name}"), "a packaged program".to_owned())),
            _ => None,
        });
        let mut others: BTreeMap<String, String> =
            header.iter().flat_map(|header| header.versions.clone()).filter(|(name, _)| name != "kubernetes").collect();
        others.extend(images.chain(run.kubernetes.clone().map(|version| ("Kubernetes".to_owned(), version))));
        others
            .extend(digest.map(|digest| ("the system's directory".to_owned(), abbreviated(&digest.system).to_owned())));
        Self {
            commit: header.and_then(|header| header.commit.as_ref()).map(ToString::to_string),
            objects: run.contents.as_ref().map(|contents| &contents.objects),
            overlay: digest.map(|digest| digest.overlay.as_str()),
            options: header.iter().flat_map(|header| header.options.split(" --").skip(1)).collect(),
            knows_images: !run.resolved_images.is_empty(),
            others,
        }
    }

    /// One entry for each input that both runs recorded, and that differs.
    pub fn changes(&self, next: &Self) -> Vec<String> {
        let commit = self.commit.as_ref().zip(next.commit.as_ref()).filter(|(old, new)| old != new);
        let mut changes = Vec::from_iter(commit.map(|(old, new)| format!("commit {old} → {new}")));
        changes.extend(self.deployed_changes(next));
        if self.objects == next.objects && self.overlay.zip(next.overlay).is_some_and(|(old, new)| old != new) {
            changes
                .push(if self.objects.is_some() { "values of Secrets, or checksums" } else { "manifests" }.to_owned());
        }
        changes
    }

    /// Whether both runs deployed the same thing. Their commits may differ only if both runs know their images and have
    /// identical manifests. Otherwise a commit could have changed the image behind a tag, or the value of a Secret.
    pub fn is_same(&self, other: &Self) -> bool {
        let may_ignore_commit = self.knows_images && other.knows_images && self.overlay == other.overlay;
        // `deployed_changes` compares the digest of each object. If those digests were not recorded, compare the
        // digests of the whole overlays instead.
        let are_manifests_comparable = self.objects.is_some() || self.overlay == other.overlay;
        are_manifests_comparable
            && (may_ignore_commit || self.commit == other.commit)
            && self.deployed_changes(other).is_empty()
    }

    /// The changes of options, objects, images and versions, without the commit.
    fn deployed_changes(&self, next: &Self) -> Vec<String> {
        let added = next.options.difference(&self.options).map(|option| format!("now with --{option}"));
        let removed = self.options.difference(&next.options).map(|option| format!("no longer with --{option}"));
        let objects = self.objects.zip(next.objects).and_then(|(old, new)| changed_objects(old, new));
        let others = self.others.iter().filter_map(|(name, old)| {
            next.others.get(name).filter(|new| *new != old).map(|new| format!("{name} {old} → {new}"))
        });
        added.chain(removed).chain(objects).chain(others).collect()
    }
}

fn changed_objects(old: &BTreeMap<String, String>, new: &BTreeMap<String, String>) -> Option<String> {
    let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    let changed = names.into_iter().filter_map(|name| match (old.get(name), new.get(name)) {
        (None, _) => Some(format!("{name} (new)")),
        (_, None) => Some(format!("{name} (removed)")),
        (old, new) => (old != new).then(|| name.clone()),
    });
    let mut changed: Vec<String> = changed.collect();
    if changed.len() > MAX_LISTED_OBJECTS {
        let more = changed.split_off(MAX_LISTED_OBJECTS).len();
        changed.push(format!("and {more} more"));
    }
    (!changed.is_empty()).then(|| format!("manifests: {}", changed.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_secret_values_are_a_change_unless_the_same_commit_generated_them() {
        let objects = BTreeMap::from([("Secret shop/db".to_owned(), "digest".to_owned())]);
        let inputs = |commit: &str, overlay| Inputs {
            commit: Some(commit.to_owned()),
            objects: Some(&objects),
            overlay: Some(overlay),
            options: BTreeSet::new(),
            knows_images: true,
            others: BTreeMap::new(),
        };
        let first = inputs("first commit", "first password");
        for (commit, overlay, expected) in [
            ("second commit", "first password", true),
            ("first commit", "second password", true),
            ("second commit", "second password", false),
        ] {
            assert_eq!(first.is_same(&inputs(commit, overlay)), expected, "{commit}, {overlay}");
        }
    }
}
