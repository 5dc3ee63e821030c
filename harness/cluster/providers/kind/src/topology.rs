//! Builds the kind configuration of a cluster, which lists its nodes and their images. The configuration is based on
//! the user's file, or else on a bundled file.

use crate::programs::Version;
use gauntlet_cluster::render::version_in;
use gauntlet_findings::{Error, suggest};
use gauntlet_manifests::yaml;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

const BUNDLED: &str = include_str!("../../../../../kind/cluster.yaml");

const IMAGES: &str = include_str!("../../../../../kind/images.yaml");

/// No minimum version: every kind release can delete clusters.
pub const ANY_KIND: Version = (0, 0, 0);

/// `kind/images.yaml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Images {
    default: String,
    versions: BTreeMap<String, Pinned>,
}

/// A node image, and the oldest kind that may use it.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
struct Pinned {
    image: String,
    kind: String,
}

/// The choice of node image.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeImage<'a> {
    /// The image that is pinned for the default Kubernetes version, unless the user's kind configuration names an
    /// image.
    Default,
    /// The image that is pinned for a Kubernetes version such as `1.35`. Overrides the kind configuration.
    Of(&'a str),
    /// The user's own image. Overrides the kind configuration. Gauntlet does not check that the installed kind supports
    /// this image.
    Own(&'a str),
}

/// The configuration from which clusters are created.
#[derive(Debug, Clone, PartialEq)]
pub struct Topology {
    /// kind's own configuration.
    config: Value,
    /// Whether the run decides the number of worker nodes.
    pub scales: bool,
    /// The oldest version of kind that supports the node images.
    pub oldest_kind: Version,
}

impl Topology {
    /// Reads the kind configuration from `file`, or else uses the bundled configuration, and sets the nodes' images.
    ///
    /// # Errors
    /// There is no such file or version, or the file is not a kind configuration.
    pub fn choose(file: Option<&str>, image: NodeImage<'_>) -> Result<Self, Error> {
        let mut config = match file {
            Some(file) => parse(file, &read(file)?)?,
            None => parse("kind/cluster.yaml", BUNDLED)?,
        };
        let oldest_kind = set_images(nodes(&mut config), image)?;
        Ok(Self { config, scales: file.is_none(), oldest_kind })
    }

    /// The configuration of one cluster, and its total number of nodes. `workers` is ignored if the user's file fixes
    /// the nodes.
    pub fn cluster(&self, name: &str, workers: u8) -> (Value, usize) {
        let mut config = self.config.clone();
        config["name"] = name.into();
        if self.scales {
            scale(nodes(&mut config), usize::from(workers));
        }
        let count = nodes(&mut config).len();
        (config, count)
    }
}

fn read(file: &str) -> Result<String, Error> {
    std::fs::read_to_string(file)
        .map_err(|error| Error::input(format!("cannot read the configuration of the cluster {file}: {error}")))
}

fn parse(name: &str, text: &str) -> Result<Value, Error> {
    let config: Value = yaml::parse(name, text).map_err(|problem| Error::input(problem.to_string()))?;
    let is_kind_config = config["kind"] == "Cluster"
        && config["apiVersion"].as_str().is_some_and(|version| version.starts_with("kind.x-k8s.io/"));
    if !is_kind_config {
        return Err(Error::input(format!("{name} is not a kind configuration"))
            .hint("it must have `kind: Cluster` and `apiVersion: kind.x-k8s.io/v1alpha4`"));
    }
    if config["nodes"].as_array().is_none_or(Vec::is_empty) {
        return Err(Error::input(format!("{name} names no nodes")).hint("list them under `nodes`, with their roles"));
    }
    Ok(config)
}

fn nodes(config: &mut Value) -> &mut Vec<Value> {
    // `parse` rejects a configuration without nodes.
    config["nodes"].as_array_mut().expect("a configuration has nodes")
}

fn is_worker(node: &Value) -> bool {
    node["role"] == "worker"
}

/// Removes worker nodes, or adds copies of the last worker, until there are `wanted` workers.
fn scale(nodes: &mut Vec<Value>, wanted: usize) {
    let mut worker_count = 0;
    nodes.retain(|node| {
        worker_count += usize::from(is_worker(node));
        !is_worker(node) || worker_count <= wanted
    });
    if let Some(last) = nodes.iter().rfind(|node| is_worker(node)).cloned() {
        nodes.extend(std::iter::repeat_n(last, wanted.saturating_sub(worker_count)));
    }
}

/// Sets the nodes' images. Returns the oldest version of kind that supports the pinned image, or `ANY_KIND` if no node
/// uses that image.
fn set_images(nodes: &mut [Value], image: NodeImage<'_>) -> Result<Version, Error> {
    let (version, keeps_configured_images) = match image {
        NodeImage::Own(own) => {
            nodes.iter_mut().for_each(|node| node["image"] = own.into());
            return Ok(ANY_KIND);
        }
        NodeImage::Of(version) => (Some(version), false),
        NodeImage::Default => (None, true),
    };
    let pinned = pinned(version)?;
    let mut oldest_kind = ANY_KIND;
    for node in nodes.iter_mut().filter(|node| !keeps_configured_images || node["image"].is_null()) {
        node["image"] = pinned.image.as_str().into();
        oldest_kind = version_in(&pinned.kind).unwrap_or_default();
    }
    Ok(oldest_kind)
}

/// The image that is pinned for a version, or for the default one.
fn pinned(version: Option<&str>) -> Result<Pinned, Error> {
    let images: Images =
        yaml::parse("kind/images.yaml", IMAGES).map_err(|problem| Error::harness(problem.to_string()))?;
    let wanted = version.unwrap_or(&images.default).trim_start_matches('v');
    images.versions.get(wanted).cloned().ok_or_else(|| {
        let known: Vec<&str> = images.versions.keys().map(String::as_str).collect();
        let invalid = Error::input(format!("no node image of Kubernetes {wanted} is known"));
        let invalid = suggest::sentence(wanted, known.iter().copied()).into_iter().fold(invalid, Error::hint);
        invalid.hint(format!("known versions are {}; --node-image takes an image of your own", known.join(", ")))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn roles(config: &Value) -> Vec<&str> {
        config["nodes"].as_array().unwrap().iter().map(|node| node["role"].as_str().unwrap()).collect()
    }

    #[test]
    fn every_version_is_pinned_by_digest_with_a_matching_tag() {
        let images: Images = yaml::parse("images.yaml", IMAGES).unwrap();
        assert!(images.versions.contains_key(&images.default));
        for (version, Pinned { image, kind }) in images.versions {
            let (tag, digest) = image.strip_prefix("kindest/node:v").unwrap().split_once("@sha256:").unwrap();
            assert!(tag.starts_with(&format!("{version}.")), "{version}: {image}");
            assert!(digest.len() == 64 && digest.bytes().all(|b| b.is_ascii_hexdigit()), "{image}");
            assert!(version_in(&kind).is_some(), "{kind}");
        }
    }

    #[test]
    fn the_number_of_workers_follows_the_run() {
        let topology = Topology::choose(None, NodeImage::Default).unwrap();
        for workers in [1, 3, 5] {
            let (config, count) = topology.cluster("g", workers);
            assert_eq!(count, usize::from(workers) + 1);
            assert_eq!(roles(&config).len(), count);
        }
        let (config, _) = topology.cluster("g", 2);
        assert_eq!(config["name"], "g");
        assert_eq!(roles(&config), ["control-plane", "worker", "worker"]);
        assert_eq!(config["nodes"][1]["extraPortMappings"][0]["containerPort"], 80);
    }

    #[test]
    fn one_worker_has_the_ports_of_an_ingress_controller_and_its_label() {
        for workers in [1, 3, 5] {
            let (config, _) = Topology::choose(None, NodeImage::Default).unwrap().cluster("g", workers);
            let nodes = config["nodes"].as_array().unwrap();
            let with_ports: Vec<&Value> = nodes.iter().filter(|node| !node["extraPortMappings"].is_null()).collect();
            assert_eq!(with_ports.len(), 1, "{config}");
            assert_eq!(with_ports[0]["role"], "worker");
            assert_eq!(with_ports[0]["labels"], json!({"ingress-ready": "true"}));
            assert_eq!(nodes.iter().filter(|node| !node["labels"].is_null()).count(), 1, "{config}");
        }
    }

    fn file(nodes: &Value) -> tempfile::NamedTempFile {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mine = json!({"kind": "Cluster", "apiVersion": "kind.x-k8s.io/v1alpha4", "nodes": nodes});
        std::fs::write(file.path(), mine.to_string()).unwrap();
        file
    }

    #[test]
    fn requested_images_override_the_file_and_pinned_images_set_the_oldest_kind() {
        let mine = "example.com/mine:1";
        let own = "example.com/node:1";
        let some = json!([{"role": "control-plane"}, {"role": "worker", "image": own}]);
        let all = json!([{"role": "control-plane", "image": own}, {"role": "worker", "image": own}]);
        let default = ":v1.36.";
        let old = ":v1.30.";
        for (nodes, image, images, oldest_kind) in [
            (&some, NodeImage::Default, [default, own], (0, 33, 0)),
            (&some, NodeImage::Of("1.30"), [old, old], (0, 25, 0)),
            (&some, NodeImage::Own(mine), [mine, mine], ANY_KIND),
            (&all, NodeImage::Default, [own, own], ANY_KIND),
            (&all, NodeImage::Of("v1.30"), [old, old], (0, 25, 0)),
            (&all, NodeImage::Own(mine), [mine, mine], ANY_KIND),
        ] {
            let file = file(nodes);
            let topology = Topology::choose(file.path().to_str(), image).unwrap();
            assert_eq!(topology.oldest_kind, oldest_kind, "{nodes} {image:?}");
            let (config, count) = topology.cluster("g", 7);
            assert_eq!(count, 2);
            for (node, expected) in config["nodes"].as_array().unwrap().iter().zip(images) {
                assert!(node["image"].as_str().unwrap().contains(expected), "{image:?}: {config}");
            }
        }
        let (config, _) = Topology::choose(None, NodeImage::Own(mine)).unwrap().cluster("g", 7);
        assert!(config["nodes"].as_array().unwrap().iter().all(|node| node["image"] == mine), "{config}");
    }

    #[test]
    fn an_unknown_version_is_invalid_input_and_lists_the_choices() {
        let invalid = Topology::choose(None, NodeImage::Of("1.12")).unwrap_err();
        assert_eq!(invalid.exit_code(), gauntlet_findings::ExitCode::BadInput);
        assert!(invalid.hints.iter().any(|hint| hint.contains("known versions are 1.30,")), "{:?}", invalid.hints);
    }
}
