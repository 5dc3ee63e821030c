//! Invalid image names: for example, an empty tag variable leaves `web:`.

use super::Problem;
use gauntlet_findings::built_in_check::{BuiltInCheck, STARTS};
use gauntlet_findings::findings;
use gauntlet_manifests::image;
use gauntlet_manifests::workload::Workload;

findings! {
    InvalidImageName { image: String } = "invalid-image-name" => format!("invalid image name {image:?}");
}

/// Images with invalid names.
pub(super) fn images(workload: &Workload<'_>) -> Vec<(BuiltInCheck, Problem)> {
    let named = workload.all_containers().filter_map(|container| container["image"].as_str());
    let mistaken = named.filter(|name| !image::is_valid(name));
    let problem = |name: &str| Problem::new(name, InvalidImageName { image: name.to_owned() });
    mistaken.map(|name| (STARTS, problem(name))).collect()
}
