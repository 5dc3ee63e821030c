//! Tests that embedded clusters run real container images. The tests build the images from this machine's BusyBox, and
//! serve them on loopback.
//!
//! - `build`: builds images and their archives
//! - `servers`: a registry, and a reverse proxy that makes it misbehave
//! - [`containers`]: the files and settings that a container gets from its image
//! - [`verdicts`]: the verdict when an image crashes or cannot be run
//! - [`machines`]: unusual settings and problems of the host
//! - [`reuse`]: rebuilt images on a reused cluster
//! - [`registries`]: image pulls
//! - [`cache`]: the layer cache
//! - [`hostile`]: malicious layers
//! - [`unusual`]: layers in rare formats
//! - [`environments`]: hosts behind a proxy, and hosts without apt

mod build;
mod cache;
mod containers;
mod environments;
mod hostile;
mod machines;
mod registries;
mod reuse;
mod servers;
mod unusual;
mod verdicts;

use crate::support::{Ended, Place, assert_says, finish};
use serde_json::{Value, json};
use std::process::Command;

/// A Deployment with one container, which has these fields.
fn deployment(name: &str, mut container: Value) -> Value {
    container["name"] = json!(name);
    let labels = json!({"app": name});
    let pod = json!({"terminationGracePeriodSeconds": 1, "containers": [container]});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}})
}

fn manifests(objects: &[Value]) -> String {
    objects.iter().map(|object| format!("---\n{object}\n")).collect()
}

/// The command that deploys these objects on one node. `DOCKER_CONFIG` points into the test's own directory.
fn start(place: &Place, objects: &[Value], options: &[&str]) -> Command {
    let file = tempfile::Builder::new().suffix(".yaml").tempfile_in(place.directory.path()).unwrap().keep().unwrap().1;
    std::fs::write(&file, manifests(objects)).unwrap();
    let arguments = ["run", file.to_str().unwrap(), "--nodes", "1", "--ideal", "--only", "deployment.ready"];
    let mut command = place.command(&[&arguments, options].concat());
    command.env("DOCKER_CONFIG", place.path("docker"));
    command
}

fn run(place: &Place, objects: &[Value], options: &[&str]) -> Ended {
    finish(&mut start(place, objects, options))
}

/// Objects that make a run fetch `image` and then stop before it starts a cluster, because a second image is missing.
fn only_getting(image: &str) -> Vec<Value> {
    vec![deployment("web", json!({"image": image})), deployment("absent", json!({"image": "127.0.0.1:1/absent:1"}))]
}

/// The number of layers in the cache, complete or not.
fn layers(place: &Place) -> usize {
    place.path("state/images/layers").read_dir().map_or(0, Iterator::count)
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([
        verdicts::tests(),
        containers::tests(),
        registries::tests(),
        cache::tests(),
        reuse::tests(),
        hostile::tests(),
        unusual::tests(),
        environments::tests(),
        machines::tests(),
    ])
}
