//! The folder passed to `kubectl apply -k`. It holds the deployed manifests, so that their modifications are preserved:
//! mutants, and the cluster's image replacements.

use gauntlet_cluster::apply::label;
use gauntlet_cluster::images::containers;
use gauntlet_confinement::grants::Scratch;
use gauntlet_core::contract::workload::Image;
use gauntlet_core::error::WithContext;
use gauntlet_core::manifests::image::without_tag;
use gauntlet_core::manifests::pod_template;
use gauntlet_core::{Error, pattern};
use serde_json::{Value, json};
use std::path::{Component, Path};

/// The tag of a release that the system does not have yet.
pub const NEW_TAG: &str = "next-release";

/// Whether a container runs one of the system's images under its own name, so that any tag of it works.
fn is_of_system(container: &Value, images: &[Image]) -> bool {
    let name = without_tag(container["image"].as_str().unwrap_or_default());
    images.iter().any(|image| image.stand_in().is_some() && pattern::matches(&image.name.value, name))
}

/// Whether a Deployment can have a new release of the system's images.
pub fn can_be_released(objects: &[Value], namespace: &str, name: &str, images: &[Image]) -> bool {
    let is_it = |object: &&Value| {
        object["kind"] == "Deployment"
            && object["metadata"]["name"] == name
            && object["metadata"]["namespace"] == namespace
    };
    objects.iter().filter(is_it).flat_map(containers).any(|container| is_of_system(container, images))
}

/// The objects with the tag of a new release for every image of the system.
pub fn released(objects: &[Value], images: &[Image]) -> Vec<Value> {
    let mut objects = objects.to_vec();
    for object in &mut objects {
        let Some(spec) = pod_template::spec_path(object).and_then(|path| object.pointer_mut(path)) else { continue };
        for list in ["initContainers", "containers"] {
            for container in spec.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
                if is_of_system(container, images) {
                    let name = without_tag(container["image"].as_str().unwrap_or_default());
                    container["image"] = format!("{name}:{NEW_TAG}").into();
                }
            }
        }
    }
    objects
}

/// Creates a folder in which `path` is a kustomization of these objects, with the run's labels.
///
/// # Errors
/// The path points outside the folder, or the files cannot be written.
pub fn write(path: &str, objects: Vec<Value>, run: &str) -> Result<Scratch, Error> {
    let doing = || format!("cannot write the manifests of {path}");
    if !Path::new(path).components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir)) {
        return Err(Error::input(format!("{}: it is not below the folder of the contract", doing())));
    }
    let root = Scratch::new()?;
    let folder = root.path().join(path);
    std::fs::create_dir_all(&folder).with_context(doing)?;
    let mut resources = Vec::new();
    for (number, mut object) in objects.into_iter().enumerate() {
        label(&mut object, run);
        // JSON is valid YAML.
        let file = format!("{number}.yaml");
        std::fs::write(folder.join(&file), object.to_string()).with_context(doing)?;
        resources.push(file);
    }
    let kustomization =
        json!({"apiVersion": "kustomize.config.k8s.io/v1beta1", "kind": "Kustomization", "resources": resources});
    std::fs::write(folder.join("kustomization.yaml"), kustomization.to_string()).with_context(doing)?;
    Ok(root)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::yaml;

    fn objects(image: &str) -> Vec<Value> {
        let spec = json!({"containers": [{"name": "web", "image": image}, {"name": "proxy", "image": "nginx:1.27"}]});
        vec![json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop"},
            "spec": {"template": {"spec": spec}}})]
    }

    #[test]
    fn images_of_the_system_get_the_tag_of_a_new_release() {
        let images = "[{name: shop/web, runs: {listener: [80]}}, {name: nginx, runs: {image: nginx}}]";
        let images: Vec<Image> = yaml::parse("images", images).unwrap();
        assert_eq!(released(&objects("shop/web:1"), &images), objects("shop/web:next-release"));
        // A cluster that pulls images runs a replacement image, which has no other tag.
        let replaced = objects("registry.example/agent:1");
        assert_eq!(released(&replaced, &images), replaced);
        for (objects, name, expected) in
            [(objects("shop/web:1"), "web", true), (objects("shop/web:1"), "api", false), (replaced, "web", false)]
        {
            assert_eq!(can_be_released(&objects, "shop", name, &images), expected, "{name}");
        }
    }

    #[test]
    fn the_folder_has_the_path_that_is_printed() {
        let root = write("deploy/production", objects("shop/web:1"), "r1").unwrap();
        let file = |name: &str| {
            let text = std::fs::read_to_string(root.path().join("deploy/production").join(name)).unwrap();
            serde_json::from_str::<Value>(&text).unwrap()
        };
        assert_eq!(file("kustomization.yaml")["resources"], json!(["0.yaml"]));
        assert_eq!(file("0.yaml")["metadata"]["name"], "web");
        for outside in ["../other", "/etc"] {
            assert!(write(outside, vec![], "r1").is_err(), "{outside}");
        }
    }
}
