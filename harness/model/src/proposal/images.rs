//! Replaces unavailable images with stubs that only listen on ports, if the user asks for stubs. The stubs are written
//! into the contract's `images`, which cluster providers apply.

use super::stores;
use super::undecided::undecided;
use crate::Contract;
use crate::contract::workload::{Image, ImageSource};
use gauntlet_findings::finding::Finding;
use gauntlet_manifests::image::without_tag;
use gauntlet_manifests::known_images::{is_packaged, official_image_meant};
use gauntlet_manifests::served_ports::served_ports;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Adds a stub for each image in `names`. The stub listens on every port that the image's workloads serve. A misspelt
/// official image gets no stub, since the deployment would then start here but on no real cluster. Returns a remark on
/// the behaviour that the stubs leave untested.
pub fn add_stubs(contract: &mut Contract, objects: &[Value], names: &BTreeSet<&str>) -> Option<Finding> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let name_of = |container: &'_ Value| without_tag(container["image"].as_str().unwrap_or_default()).to_owned();
    let is_wanted = |container: &Value| {
        let image = container["image"].as_str().unwrap_or_default();
        names.contains(image) && !is_packaged(image) && official_image_meant(image).is_none()
    };
    let mut images: BTreeMap<String, BTreeSet<u16>> = BTreeMap::new();
    let pods: Vec<Workload<'_>> = manifests.by_kind("Pod").filter_map(Workload::from_pod).collect();
    for workload in
        manifests.workloads.iter().chain(manifests.unusable.iter().map(|(workload, _)| workload)).chain(&pods)
    {
        for container in workload.all_containers().filter(|container| is_wanted(container)) {
            images.entry(name_of(container)).or_default().extend(served_ports(&manifests, workload, container));
        }
    }
    let listener =
        |(name, ports): (String, BTreeSet<u16>)| Image::new(name, ImageSource::Listener(ports.into_iter().collect()));
    contract.images.extend(images.into_iter().map(listener));
    stores::remove_replaced(contract, &manifests);
    undecided(&manifests, &contract.images)
}
