//! Replaces a deployment's images with other images (`--image`) or with stubs (`--stubs`).

use gauntlet_cluster::images::names;
use gauntlet_engine::system::System;
use gauntlet_findings::{Error, suggest};
use gauntlet_manifests::image::{short_name, without_tag};
use gauntlet_manifests::resolved_image::{ResolvedImage, ResolvedImages};
use gauntlet_model::contract::workload::{Image, ImageSource};
use gauntlet_model::proposal::add_stubs;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Applies `--image NAME=IMAGE` to the system. The previous release keeps its own images.
///
/// # Errors
/// The manifests do not render, or have no image of such a name.
pub async fn replaced(mut system: System, replacements: &[(String, String)]) -> Result<System, Error> {
    for (name, image) in replacements {
        let objects = system.all_objects().await?;
        let used: BTreeSet<&str> = objects.iter().flat_map(names).map(without_tag).collect();
        let is_match = |used: &&&str| without_tag(name) == name && short_name(used) == short_name(name);
        let entry = |used: &&str| Image::new((*used).to_owned(), ImageSource::Image(image.clone()));
        let entries: Vec<Image> = used.iter().filter(is_match).map(entry).collect();
        if entries.is_empty() {
            let error =
                Error::input(format!("--image: `{name}` is not the name, without a tag, of an image of the manifests"));
            let all =
                || format!("name one of these, without a tag: {}", Vec::from_iter(used.iter().copied()).join(", "));
            return Err(error.hint(suggest::sentence(name, used.iter().copied()).unwrap_or_else(all)));
        }
        let images = &mut Arc::make_mut(&mut system.contract).images;
        images.retain(|known| entries.iter().all(|entry| entry.name.value != known.name.value));
        images.splice(..0, entries);
    }
    Ok(system)
}

/// Replaces each unavailable image, in the system and in its previous release, with a stub that only listens on the
/// container's ports.
pub async fn with_stubs(mut system: System, resolved_images: &ResolvedImages) -> System {
    let unavailable = resolved_images
        .iter()
        .filter(|(_, resolved)| matches!(resolved, ResolvedImage::Unavailable { .. } | ResolvedImage::Missing { .. }));
    let unavailable: BTreeSet<&str> = unavailable.map(|(name, _)| name.as_str()).collect();
    if let Some(previous) = &mut system.previous {
        add(Arc::make_mut(previous), &unavailable).await;
    }
    add(&mut system, &unavailable).await;
    system
}

async fn add(system: &mut System, names: &BTreeSet<&str>) {
    // The run itself reports an overlay that does not render.
    let Ok(objects) = system.all_objects().await else { return };
    let remark = add_stubs(Arc::make_mut(&mut system.contract), &objects, names);
    system.remarks.extend(remark);
}
