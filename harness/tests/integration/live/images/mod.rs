//! Embedded clusters run real images. They are built here from this machine's BusyBox, and served on loopback.
//!
//! - `build`: images and their archives; `servers`: Debian's registry, and a front for it that misbehaves
//! - [`containers`]: what a container of an image gets; [`verdicts`]: what follows when one does not run
//! - [`machines`]: unusual callers, and faults of the machine; [`reuse`]: rebuilt images on a retained cluster
//! - [`registries`]: pulls; [`cache`]: what is kept of them; [`hostile`]: layers that attack
//! - [`unusual`]: layers of rare builders; [`environments`]: behind a proxy, and without apt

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

use crate::support::{Ended, Place, assert_says, ended};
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
    ended(start(place, objects, options).output().unwrap())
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
