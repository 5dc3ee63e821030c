//! Listeners in place of images that cannot be had, where the user asks for them; and the images that have a packaged
//! program. Listeners are written into the contract's `images`, which providers apply.

use super::stores;
use super::undecided::undecided;
use crate::Contract;
use crate::contract::workload::{Image, ImageSource};
use crate::finding::Finding;
use crate::manifests::image::{short_name, without_tag};
use crate::manifests::stores::main;
use crate::manifests::workload::{Workload, container_ports};
use crate::manifests::{Manifest, Manifests};
use crate::suggest;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Images built into embedded clusters, without the Docker Hub registry and `library/` prefix.
const BUILT_IN: [&str; 15] = [
    "postgres",
    "redis",
    "nats",
    "natsio/nats-box",
    "oliver006/redis_exporter",
    "patroni",
    "quay.io/coreos/etcd",
    "gcr.io/etcd-development/etcd",
    "registry.k8s.io/etcd",
    "edoburu/pgbouncer",
    "alpine",
    "busybox",
    "debian",
    "registry.k8s.io/pause",
    "registry.k8s.io/e2e-test-images/busybox",
];

/// Whether the real program is available without pulling the image.
pub fn is_at_hand(image: &str) -> bool {
    BUILT_IN.contains(&short_name(image))
}

/// Whether a package has the program of this image. The `nats` of nats-box is Gauntlet's own, so a contract must ask for it.
pub fn is_packaged(image: &str) -> bool {
    is_at_hand(image) && short_name(image) != "natsio/nats-box"
}

/// Whether this is an off-the-shelf image, such as a store's server, rather than the deployment's own.
pub fn is_official(image: &str) -> bool {
    is_at_hand(image) || OFFICIAL.contains(&short_name(image))
}

/// Well-known official images of Docker Hub. Short names and common words are absent, since programs of deployments have names that
/// resemble them.
const OFFICIAL: [&str; 24] = [
    "alpine",
    "busybox",
    "cassandra",
    "couchdb",
    "debian",
    "elasticsearch",
    "golang",
    "haproxy",
    "httpd",
    "influxdb",
    "mariadb",
    "memcached",
    "mongo",
    "mysql",
    "nginx",
    "postgres",
    "python",
    "rabbitmq",
    "redis",
    "tomcat",
    "traefik",
    "ubuntu",
    "wordpress",
    "zookeeper",
];

/// The official image whose name was probably misspelt. Names with another registry, a namespace or a trailing digit
/// are taken to be custom images.
pub fn official_image_meant(image: &str) -> Option<&'static str> {
    let name = short_name(image);
    suggest::misspelt(name, &OFFICIAL).filter(|_| !name.ends_with(|last: char| last.is_ascii_digit()))
}

/// Adds a listener for each of the images with these `names`, on every port that its workloads serve. A misspelt official
/// image gets none: it would run here and nowhere else. Returns a remark on what the listeners hide.
pub fn add_stand_ins(contract: &mut Contract, objects: &[Value], names: &BTreeSet<&str>) -> Option<Finding> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::of(&manifests);
    let name_of = |container: &'_ Value| without_tag(container["image"].as_str().unwrap_or_default()).to_owned();
    let is_wanted = |container: &Value| {
        let image = container["image"].as_str().unwrap_or_default();
        names.contains(image) && !is_packaged(image) && official_image_meant(image).is_none()
    };
    let mut images: BTreeMap<String, BTreeSet<u16>> = BTreeMap::new();
    let pods: Vec<Workload<'_>> = manifests.of_kind("Pod").filter_map(Workload::of_pod).collect();
    for workload in
        manifests.workloads.iter().chain(manifests.unusable.iter().map(|(workload, _)| workload)).chain(&pods)
    {
        for container in workload.all_containers().filter(|container| is_wanted(container)) {
            images.entry(name_of(container)).or_default().extend(ports(&manifests, workload, container));
        }
    }
    if contract.promises.is_empty() {
        stores::remove_replaced(contract, &manifests, |container| images.contains_key(&name_of(container)));
    }
    let listener =
        |(name, ports): (String, BTreeSet<u16>)| Image::new(name, ImageSource::Listener(ports.into_iter().collect()));
    contract.images.extend(images.into_iter().map(listener));
    undecided(&manifests, &contract.images)
}

/// The ports that a container answers on.
fn ports<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>, container: &'a Value) -> BTreeSet<u16> {
    let mut ports: BTreeSet<u16> = container_ports(container).map(|(_, port)| port).collect();
    // Ports that no container declares most likely belong to the main container.
    if main(manifests, workload) == Some(container) {
        let listed: Vec<u16> = workload.listed_ports().into_iter().map(|(_, port)| port).collect();
        let all = manifests.ports(workload).into_iter().map(|(_, port)| port);
        ports.extend(all.filter(|port| !listed.contains(port)));
    }
    ports
}

/// A container of a workload, by the workload's kind, namespace and name, and its own.
pub type ContainerId = [String; 4];

/// The ports that each container of these objects serves, as far as the objects show.
pub fn answering_ports(objects: &[Value]) -> BTreeMap<ContainerId, BTreeSet<u16>> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::of(&manifests);
    let all = manifests.workloads.iter().chain(manifests.unusable.iter().map(|(workload, _)| workload));
    let containers = all.flat_map(|workload| {
        let named = |container: &'_ Value| {
            let name = container["name"].as_str().unwrap_or_default();
            [workload.kind, workload.namespace, workload.name, name].map(str::to_owned)
        };
        workload.all_containers().map(|it| (named(it), ports(&manifests, workload, it))).collect::<Vec<_>>()
    });
    containers.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_official_image_is_known_by_its_whole_name() {
        for (image, at_hand, official) in [
            ("redis:7", true, true),
            ("docker.io/library/redis:7-alpine", true, true),
            ("mirror.example.com:5000/library/postgres@sha256:ab", true, true),
            ("quay.io/coreos/etcd:v3.5.15", true, true),
            ("nginx:1.27", false, true),
            ("bitnami/redis:7", false, false),
            ("localhost:5000/postgres", false, false),
            ("shop/web:1", false, false),
        ] {
            assert_eq!((is_at_hand(image), is_official(image)), (at_hand, official), "{image}");
        }
    }

    #[test]
    fn a_typo_in_an_official_image_name_is_recognised() {
        for (image, meant) in [
            ("ngnix:1.25", Some("nginx")),
            ("reddis:7", Some("redis")),
            ("postgress@sha256:ab", Some("postgres")),
            ("docker.io/library/postgress:16", Some("postgres")),
            ("nginx", None),
            ("web", None),
            ("python3", None),
            ("redis-exporter", None),
            ("shop/ngnix", None),
            ("localhost:5000/ngnix:1", None),
        ] {
            assert_eq!(official_image_meant(image), meant, "{image}");
        }
    }
}
