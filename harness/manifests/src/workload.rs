//! One workload of the manifests: its pods, and their ports, probes, labels and dependencies.

use super::autoscaler::scaling;
use super::pod_template::{KINDS, Place};
use super::selector::selects;
use super::{Manifest, arguments, count, entries, is_tcp, list};
use serde_json::Value;
use std::collections::BTreeMap;

/// An object of the manifests that runs pods.
#[derive(Clone, Copy)]
pub struct Workload<'a> {
    pub name: &'a str,
    pub namespace: &'a str,
    pub kind: &'a str,
    pub manifest: &'a Manifest,
    /// The minimum replica count of the workload's autoscaler.
    pub scaled_from: Option<u64>,
}

/// An object that pods need in order to start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequiredObject<'a> {
    pub kind: &'static str,
    pub name: &'a str,
    /// The key of the Secret or ConfigMap, if the pods need a specific one.
    pub key: Option<&'a str>,
}

impl<'a> Workload<'a> {
    /// A Deployment, StatefulSet, DaemonSet, Job or CronJob.
    pub fn from_manifest(manifest: &'a Manifest) -> Option<Self> {
        Self::with_kind_in(&KINDS, manifest)
    }

    /// A bare pod, or the pods that KEDA creates from a ScaledJob.
    pub fn from_pod(manifest: &'a Manifest) -> Option<Self> {
        Self::with_kind_in(&["Pod", "ScaledJob"], manifest)
    }

    /// Either of [`Self::from_manifest`] and [`Self::from_pod`].
    pub fn from_any(manifest: &'a Manifest) -> Option<Self> {
        Self::from_manifest(manifest).or_else(|| Self::from_pod(manifest))
    }

    /// Returns the manifest as a workload if its pods start as soon as the manifest is applied.
    pub fn started_by(manifest: &'a Manifest) -> Option<Self> {
        let kinds = ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController", "Job", "Pod"];
        let spec = &manifest.object["spec"];
        let is_suspended = spec["suspend"] == true || spec["replicas"] == 0;
        Self::with_kind_in(&kinds, manifest).filter(|workload| !is_suspended && !workload.name.is_empty())
    }

    fn with_kind_in(kinds: &[&str], manifest: &'a Manifest) -> Option<Self> {
        let kind = Some(manifest.kind()).filter(|kind| kinds.contains(kind))?;
        Some(Self { name: manifest.name(), namespace: manifest.namespace(), kind, manifest, scaled_from: None })
    }

    /// Whether the workload is a Job that is deleted some time after it finishes.
    pub fn is_deleted_at_end(&self) -> bool {
        self.kind == "Job" && self.manifest.object["spec"]["ttlSecondsAfterFinished"].is_u64()
    }

    /// Whether this autoscaler targets the workload.
    pub fn is_scaled_by(&self, scaler: &Manifest) -> bool {
        let Some(scaling) = scaling(scaler) else { return false };
        let target = &scaling["scaleTargetRef"];
        scaler.namespace() == self.namespace && target["kind"] == self.kind && target["name"] == self.name
    }

    /// The workload with `scaled_from` set from the autoscaler that targets it.
    pub fn scaled_by(self, mut autoscalers: impl Iterator<Item = &'a Manifest>) -> Self {
        // `minReplicas` defaults to 1.
        let min_replicas = |scaler: &Manifest| count(&scaling(scaler)?["minReplicas"]).or(Some(1));
        Self { scaled_from: autoscalers.find(|scaler| self.is_scaled_by(scaler)).and_then(min_replicas), ..self }
    }

    /// Whether the workload is long-running, that is, not a Job or CronJob.
    pub fn is_serving(&self) -> bool {
        !matches!(self.kind, "Job" | "CronJob")
    }

    fn template(&self) -> &'a Value {
        Place::for_kind(self.kind).template(&self.manifest.object)
    }

    pub fn spec(&self) -> &'a Value {
        &self.template()["spec"]
    }

    /// An annotation of the workload's pods.
    pub fn annotation(&self, name: &str) -> Option<&'a str> {
        self.template()["metadata"]["annotations"][name].as_str()
    }

    /// The pod labels. A Job whose template has none gets its job-name label.
    pub fn labels(&self) -> BTreeMap<&'a str, &'a str> {
        let mut labels: BTreeMap<&str, &str> = entries(&self.template()["metadata"]["labels"]).collect();
        if labels.is_empty() && self.kind == "Job" {
            labels.insert("batch.kubernetes.io/job-name", self.name);
        }
        labels
    }

    /// Whether a label selector matches the workload's pods.
    pub fn is_selected(&self, selector: &Value) -> bool {
        selects(selector, &self.labels())
    }

    pub fn containers(&self) -> impl Iterator<Item = &'a Value> + use<'a> {
        list(self.spec(), "containers")
    }

    /// The containers that run together: the regular ones, and init containers with `restartPolicy: Always`.
    pub fn containers_and_sidecars(&self) -> impl Iterator<Item = &'a Value> + use<'a> {
        self.containers()
            .chain(list(self.spec(), "initContainers").filter(|container| container["restartPolicy"] == "Always"))
    }

    pub fn all_containers(&self) -> impl Iterator<Item = &'a Value> + use<'a> {
        list(self.spec(), "initContainers").chain(self.containers())
    }

    /// The replica count in the manifest, raised to the autoscaler's minimum.
    pub fn replicas(&self) -> u64 {
        self.stated_replicas().max(self.scaled_from.unwrap_or(1))
    }

    pub fn stated_replicas(&self) -> u64 {
        match self.kind {
            "Deployment" | "StatefulSet" | "Pod" => count(&self.manifest.object["spec"]["replicas"]).unwrap_or(1),
            _ => 1,
        }
    }

    /// The replica count with which the workload is first deployed: `spec.replicas` if it is set, or else the
    /// autoscaler's minimum.
    pub fn initial_replicas(&self) -> u64 {
        count(&self.manifest.object["spec"]["replicas"]).or(self.scaled_from).unwrap_or(1)
    }

    /// TCP ports that containers list.
    pub fn listed_ports(&self) -> Vec<(String, u16)> {
        self.containers_and_sidecars().flat_map(container_ports).collect()
    }

    /// Resolves a port that is given by number or by name to its number.
    pub fn port(&self, port: &Value) -> Option<u16> {
        match port.as_str() {
            Some(name) => self.listed_ports().into_iter().find(|(known, _)| known == name).map(|(_, number)| number),
            None => port.as_u64().and_then(|number| u16::try_from(number).ok()),
        }
    }

    fn probes(&self) -> impl Iterator<Item = &'a Value> + use<'a> {
        self.containers_and_sidecars().flat_map(|container| PROBES.map(|kind| &container[kind]))
    }

    pub fn probed_ports(&self) -> impl Iterator<Item = u16> {
        self.probes().filter_map(|probe| self.port_of_probe(probe))
    }

    /// The probes' actions of one kind, such as `httpGet`, on a port.
    pub(super) fn probes_on(&self, action: &str, port: u16) -> impl Iterator<Item = &'a Value> {
        self.probes().map(move |probe| &probe[action]).filter(move |action| self.port(&action["port"]) == Some(port))
    }

    /// The port of a probe; `None` for an exec probe.
    fn port_of_probe(&self, probe: &Value) -> Option<u16> {
        ["httpGet", "tcpSocket", "grpc"].into_iter().find_map(|action| self.port(&probe[action]["port"]))
    }

    /// The command and arguments of each container, one line per container.
    pub fn commands(&self) -> String {
        let line = |container: &'a Value| arguments(container).collect::<Vec<&str>>().join(" ");
        self.all_containers().map(line).collect::<Vec<String>>().join("\n")
    }

    /// Secrets, ConfigMaps and PVCs that the workload's pods cannot start without.
    pub fn needs(&self) -> Vec<RequiredObject<'a>> {
        references(self.spec())
            .into_iter()
            .filter(|reference| !reference.is_optional)
            .map(|reference| reference.object)
            .collect()
    }

    /// Secrets that the pods use, including optional ones.
    pub fn secrets(&self) -> impl Iterator<Item = RequiredObject<'a>> {
        references(self.spec()).into_iter().map(|reference| reference.object).filter(|needed| needed.kind == "Secret")
    }

    /// Optional Secrets of the pods.
    pub fn optional_secrets(&self) -> impl Iterator<Item = RequiredObject<'a>> {
        let all = references(self.spec()).into_iter();
        all.filter(|reference| reference.is_optional && reference.object.kind == "Secret")
            .map(|reference| reference.object)
    }
}

/// A reference from the spec of a pod to a Secret, a ConfigMap or a PVC.
#[derive(Debug, Clone, Copy)]
pub struct PodReference<'a> {
    pub object: RequiredObject<'a>,
    pub is_optional: bool,
}

/// The objects that the spec of a pod refers to.
pub fn references<'a>(spec: &'a Value) -> Vec<PodReference<'a>> {
    let mut needs = Vec::new();
    let mut need = |kind, source: &'a Value, field: &str, key: Option<&'a str>| {
        let name = source[field].as_str().filter(|name| !name.is_empty());
        needs.extend(name.map(|name| PodReference {
            object: RequiredObject { kind, name, key },
            is_optional: source["optional"] == true,
        }));
    };
    let volumes = || list(spec, "volumes");
    let projected = volumes().flat_map(|volume| list(&volume["projected"], "sources"));
    for (volume, secret_name) in
        volumes().map(|volume| (volume, "secretName")).chain(projected.map(|source| (source, "name")))
    {
        for (kind, source, field) in [
            ("Secret", &volume["secret"], secret_name),
            ("ConfigMap", &volume["configMap"], "name"),
            ("PersistentVolumeClaim", &volume["persistentVolumeClaim"], "claimName"),
        ] {
            let keys: Vec<Option<&str>> = list(source, "items").map(|item| item["key"].as_str()).collect();
            let keys = if keys.is_empty() { vec![None] } else { keys };
            keys.into_iter().for_each(|key| need(kind, source, field, key));
        }
    }
    for container in list(spec, "initContainers").chain(list(spec, "containers")) {
        for variable in list(container, "env") {
            let secret = &variable["valueFrom"]["secretKeyRef"];
            let map = &variable["valueFrom"]["configMapKeyRef"];
            need("Secret", secret, "name", secret["key"].as_str());
            need("ConfigMap", map, "name", map["key"].as_str());
        }
        for source in list(container, "envFrom") {
            need("Secret", &source["secretRef"], "name", None);
            need("ConfigMap", &source["configMapRef"], "name", None);
        }
    }
    needs
}

/// The names of a container's probe fields, in the order in which they are searched for a port's protocol and path.
pub const PROBES: [&str; 3] = ["readinessProbe", "livenessProbe", "startupProbe"];

/// TCP ports of a container, with names.
pub fn container_ports(container: &Value) -> impl Iterator<Item = (String, u16)> {
    list(container, "ports").filter(|port| is_tcp(port)).filter_map(|port| {
        let number = u16::try_from(port["containerPort"].as_u64()?).ok()?;
        Some((port["name"].as_str().map_or_else(|| format!("port-{number}"), str::to_owned), number))
    })
}
