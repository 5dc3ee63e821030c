//! Volumes that pods cannot mount as requested.

use super::causes::Cause;
use super::{Lint, Problem, distinct};
use gauntlet_findings::built_in_check::{BuiltInCheck, RESTARTS, STARTS};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::list;
use gauntlet_manifests::node_count::HOSTNAME;
use gauntlet_manifests::workload::Workload;
use serde_json::Value;

findings! {
    MissingFile { config_map: String, path: String } = "missing-file"
        => format!("its pods mount {path} of ConfigMap {config_map}, which has no such file");
    SharedPvc { pvc: String } = "shared-pvc"
        => format!(
            "its pods have to run on different nodes and share the volume {pvc}, which is ReadWriteOnce: \
             only one of them starts"
        );
    PvcHeldInUpdate { pvc: String, mode: String } = "pvc-held-in-update"
        => format!(
            "an update starts the new pod while the old one holds the volume {pvc}, which is {mode}: {}; \
             use the strategy Recreate",
            if mode == ONE_POD {
                "the update never ends"
            } else {
                "on another node the new pod waits forever (Multi-Attach error)"
            }
        );
    PvcOfReplicas { pvc: String, mode: String } = "pvc-of-replicas" => format!(
        "its replicas share the volume {pvc}, which is {mode}: only {}",
        if mode == ONE_POD { "one of them starts" } else { "those on one node start (Multi-Attach error)" }
    );
}

const ONE_POD: &str = "ReadWriteOncePod";

impl<'a> Lint<'a, '_> {
    /// Reports replicas that must run on different nodes but share a ReadWriteOnce volume. Replicas that may run on the
    /// same node are left to [`Self::contested_pvc`].
    pub(super) fn shared_pvc(&self, workload: &Workload<'a>) -> Option<(BuiltInCheck, Problem)> {
        if workload.kind != "Deployment" || workload.replicas() < 2 || !must_spread(workload) {
            return None;
        }
        let (name, _) = self.pvcs_of(workload).into_iter().find(|(_, pvc)| is_for_one_node(pvc))?;
        Some((STARTS, Problem::new(name, SharedPvc { pvc: name.to_owned() })))
    }

    /// Reports a ReadWriteOnce or ReadWriteOncePod volume that two pods of a workload need at once, as replicas or
    /// during an update. ReadWriteOnce is only a warning, because it works if both pods are scheduled on the same node.
    pub(super) fn contested_pvc(&self, workload: &Workload<'a>) -> Option<(BuiltInCheck, Problem)> {
        if workload.stated_replicas() == 0 || self.shared_pvc(workload).is_some() {
            return None;
        }
        let is_exclusive =
            |pvc: &Value| pvc["accessModes"][0] == ONE_POD || (is_for_one_node(pvc) && !stays_on_a_node(workload));
        let (name, spec) = self.pvcs_of(workload).into_iter().find(|(_, pvc)| is_exclusive(pvc))?;
        let pvc = name.to_owned();
        let mode = spec["accessModes"][0].as_str()?.to_owned();
        let is_certain = mode == ONE_POD;
        let (breaks, finding) = match workload.replicas() {
            2.. => (STARTS, Finding::from(PvcOfReplicas { pvc, mode })),
            _ if workload.rollout_limits(1)?.unavailable == 0 => (RESTARTS, PvcHeldInUpdate { pvc, mode }.into()),
            _ => return None,
        };
        Some((breaks, Problem::new(name, finding).error_if(is_certain)))
    }

    /// The name and the spec of each PVC of the manifests that all pods of a workload use.
    fn pvcs_of(&self, workload: &Workload<'a>) -> Vec<(&'a str, &'a Value)> {
        let is_used = |name: &str| {
            list(workload.spec(), "volumes").any(|volume| volume["persistentVolumeClaim"]["claimName"] == name)
        };
        if list(workload.spec(), "volumes").all(|volume| volume["persistentVolumeClaim"].is_null()) {
            return vec![];
        }
        let used =
            self.manifests.in_namespace("PersistentVolumeClaim", workload.namespace).filter(|pvc| is_used(pvc.name()));
        used.map(|pvc| (pvc.name(), &pvc.object["spec"])).collect()
    }

    /// Reports `subPath` mounts of files that the ConfigMap lacks. The pods get an empty directory instead of the file.
    pub(super) fn sub_paths(&self, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
        let missing = |mount: &Value| {
            let path = mount["subPath"].as_str().map(|path| path.trim_matches('/')).filter(|path| !path.is_empty())?;
            let source = &list(workload.spec(), "volumes").find(|volume| volume["name"] == mount["name"])?["configMap"];
            let name = source["name"].as_str().filter(|_| source["optional"] != true)?;
            let map = self.manifests.find("ConfigMap", workload.namespace, name)?;
            // Assume that something outside the manifests fills an empty ConfigMap.
            if ["data", "binaryData"].iter().all(|part| map.object[*part].is_null()) {
                return None;
            }
            let finding = || Finding::from(MissingFile { config_map: name.to_owned(), path: path.to_owned() });
            let about = format!("ConfigMap {name} {path}");
            (!files(source, &map.object).any(|file| is_within(file, path)))
                .then(|| Problem::new(&about, finding()).caused_by(Cause::Missing(about.clone())))
        };
        let mounts = workload.all_containers().flat_map(|container| list(container, "volumeMounts"));
        distinct(mounts.filter_map(missing).collect()).map(|problem| (STARTS, problem)).collect()
    }
}

/// Whether the pods of a workload are tied to one node, either by the node's name or by a required pod affinity.
pub(super) fn stays_on_a_node(workload: &Workload<'_>) -> bool {
    let spec = workload.spec();
    let required = |kind: &str| &spec["affinity"][kind]["requiredDuringSchedulingIgnoredDuringExecution"];
    let mut node_expressions =
        list(required("nodeAffinity"), "nodeSelectorTerms").flat_map(|term| list(term, "matchExpressions"));
    spec["nodeName"].is_string()
        || spec["nodeSelector"][HOSTNAME].is_string()
        || node_expressions.any(|expression| {
            expression["key"] == HOSTNAME && expression["operator"] == "In" && list(expression, "values").count() == 1
        })
        || required("podAffinity").as_array().into_iter().flatten().any(|term| term["topologyKey"] == HOSTNAME)
}

/// Whether no two pods of a workload may run on one node.
pub(super) fn must_spread(workload: &Workload<'_>) -> bool {
    let spec = workload.spec();
    let affinity = &workload.spec()["affinity"];
    let selects_own_pods = |selector: &Value| selector.is_object() && workload.is_selected(selector);
    let mut anti_affinity_terms = list(&affinity["podAntiAffinity"], "requiredDuringSchedulingIgnoredDuringExecution");
    if anti_affinity_terms.any(|term| term["topologyKey"] == HOSTNAME && selects_own_pods(&term["labelSelector"])) {
        return true;
    }
    // A spread constraint counts only the nodes that the pods accept, which may be a single node. So it separates the
    // pods for certain only if they accept any node.
    let takes_any_node = spec["nodeSelector"].is_null() && affinity["nodeAffinity"].is_null();
    let is_strict = |spread: &Value| spread["whenUnsatisfiable"] == "DoNotSchedule" && spread["maxSkew"] == 1;
    takes_any_node
        && list(spec, "topologySpreadConstraints").any(|spread| {
            spread["topologyKey"] == HOSTNAME && is_strict(spread) && selects_own_pods(&spread["labelSelector"])
        })
}

/// Whether a PVC can be mounted on one node only. Pre-provisioned volumes may be network file systems, which all
/// nodes can mount.
fn is_for_one_node(pvc: &Value) -> bool {
    let is_provisioned = pvc["volumeName"].is_null() && pvc["selector"].is_null() && pvc["storageClassName"] != "";
    let has_modes = list(pvc, "accessModes").next().is_some();
    is_provisioned && has_modes && list(pvc, "accessModes").all(|mode| mode == "ReadWriteOnce")
}

/// Returns the paths of the files in a volume that mounts the ConfigMap `map`. `source` is the volume's `configMap`
/// field.
fn files<'v>(source: &'v Value, map: &'v Value) -> impl Iterator<Item = &'v str> {
    let chosen = list(source, "items").filter_map(|item| item["path"].as_str());
    let parts = ["data", "binaryData"].into_iter().filter(move |_| source["items"].is_null());
    let keys = parts.flat_map(move |part| map[part].as_object().into_iter().flatten()).map(|(key, _)| key.as_str());
    chosen.chain(keys)
}

/// Whether `path` is `file` itself or a directory that contains it.
fn is_within(file: &str, path: &str) -> bool {
    file.strip_prefix(path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lint::tests::{found, warned};
    use serde_json::json;

    #[test]
    fn two_pods_cannot_count_on_a_volume_for_one_node() {
        for (mode, spec, pod, errors_and_warnings) in [
            ("ReadWriteOnce", "", "", (0, 1)),
            ("ReadWriteOncePod", "", "nodeName: a,", (1, 0)),
            ("ReadWriteMany", "", "", (0, 0)),
            ("ReadWriteOnce", "strategy: {type: Recreate},", "", (0, 0)),
            ("ReadWriteOnce", "strategy: {type: Recreate}, replicas: 2,", "", (0, 1)),
            ("ReadWriteOnce", "strategy: {rollingUpdate: {maxUnavailable: 1}},", "", (0, 0)),
            ("ReadWriteOnce", "", "nodeSelector: {kubernetes.io/hostname: a},", (0, 0)),
        ] {
            let text = format!(
                "{{kind: PersistentVolumeClaim, metadata: {{name: data}}, spec: {{accessModes: [{mode}]}}}}\n\
                 ---\n{{kind: Deployment, metadata: {{name: web}}, spec: {{{spec} template: {{metadata: {{labels: \
                 {{app: web}}}}, spec: {{{pod} volumes: [{{persistentVolumeClaim: {{claimName: data}}}}]}}}}}}}}"
            );
            assert_eq!((found(&text).len(), warned(&text).len()), errors_and_warnings, "{text}");
        }
    }

    #[test]
    fn dynamically_provisioned_read_write_once_pvcs_are_single_node() {
        for (pvc, expected) in [
            (json!({"accessModes": ["ReadWriteOnce"]}), true),
            (json!({"accessModes": ["ReadWriteOnce"], "storageClassName": "fast"}), true),
            (json!({"accessModes": ["ReadWriteMany"]}), false),
            (json!({"accessModes": ["ReadWriteOnce", "ReadWriteMany"]}), false),
            (json!({"accessModes": ["ReadWriteOnce"], "storageClassName": ""}), false),
            (json!({"accessModes": ["ReadWriteOnce"], "volumeName": "nfs"}), false),
            (json!({}), false),
        ] {
            assert_eq!(is_for_one_node(&pvc), expected, "{pvc}");
        }
    }

    #[test]
    fn sub_path_matches_a_file_or_its_directory() {
        let map = json!({"data": {"app.yaml": ""}, "binaryData": {"logo": ""}});
        let items = json!({"items": [{"key": "app.yaml", "path": "conf/app.toml"}]});
        for (source, path, expected) in [
            (&json!({}), "app.yaml", true),
            (&json!({}), "logo", true),
            (&json!({}), "app.toml", false),
            (&json!({}), "app", false),
            (&items, "conf/app.toml", true),
            (&items, "conf", true),
            (&items, "app.yaml", false),
        ] {
            assert_eq!(files(source, &map).any(|file| is_within(file, path)), expected, "{source} {path}");
        }
    }
}
