//! Detects settings that the Kubernetes API accepts, but that have no effect on embedded nodes.
//!
//! The fields that do take effect are listed, so that a field that Kubernetes adds is named until a node handles it.

use gauntlet_cluster::apply::name_of;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::pod_template::spec_path;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

findings! {
    NotEnforced { settings: BTreeMap<String, Vec<String>> } = "not-enforced" => {
        let settings = settings.iter().map(|(setting, objects)| format!("{setting} ({})", objects.join(", ")));
        format!("this cluster ignores {}", settings.collect::<Vec<_>>().join("; "))
    };
}

/// The fields of each part of a pod that the nodes or the control plane act on. In `field:part`, the fields of the
/// value, or of its items, are those of that part. Other values count as handled with all that they contain.
const HANDLED: [(&str, &str); 17] = [
    (
        "pod",
        "activeDeadlineSeconds affinity automountServiceAccountToken containers:container dnsConfig dnsPolicy
        enableServiceLinks hostAliases hostNetwork hostname hostnameOverride imagePullSecrets initContainers:container
        nodeName nodeSelector os overhead preemptionPolicy priority priorityClassName readinessGates restartPolicy
        schedulerName schedulingGates securityContext:pod-security serviceAccount serviceAccountName setHostnameAsFQDN
        subdomain terminationGracePeriodSeconds tolerations topologySpreadConstraints volumes:volume",
    ),
    (
        "container",
        "args command env:variable envFrom image imagePullPolicy lifecycle:lifecycle livenessProbe:handler name ports
        readinessProbe:handler resizePolicy resources:resources restartPolicy restartPolicyRules
        securityContext:security startupProbe:handler stdin stdinOnce terminationMessagePath terminationMessagePolicy
        tty volumeMounts:mount workingDir",
    ),
    (
        "pod-security",
        "fsGroup fsGroupChangePolicy runAsGroup runAsNonRoot runAsUser seccompProfile:seccomp supplementalGroups
        supplementalGroupsPolicy sysctls",
    ),
    (
        "security",
        "allowPrivilegeEscalation capabilities privileged readOnlyRootFilesystem runAsGroup runAsNonRoot runAsUser
        seccompProfile:seccomp",
    ),
    ("seccomp", "type"),
    ("resources", "limits requests"),
    ("variable", "name value valueFrom:variable-source"),
    ("variable-source", "configMapKeyRef fieldRef fileKeyRef resourceFieldRef secretKeyRef"),
    ("lifecycle", "postStart:handler preStop:handler"),
    (
        "handler",
        "exec failureThreshold grpc:endpoint httpGet:endpoint initialDelaySeconds periodSeconds sleep successThreshold
        tcpSocket terminationGracePeriodSeconds timeoutSeconds",
    ),
    ("endpoint", "host httpHeaders path port scheme service"),
    ("mount", "mountPath name readOnly subPath subPathExpr"),
    (
        "volume",
        "configMap:files downwardAPI:files emptyDir:empty ephemeral hostPath image name persistentVolumeClaim
        projected:files secret:files",
    ),
    ("empty", "medium sizeLimit"),
    ("files", "defaultMode items:file name optional secretName sources:source"),
    ("file", "fieldRef key mode path resourceFieldRef"),
    ("source", "clusterTrustBundle configMap:files downwardAPI:files podCertificate secret:files serviceAccountToken"),
];

/// A remark for the report that lists the ignored settings of these objects. `None` if they use no such setting.
pub fn remark(objects: &[Value]) -> Option<Finding> {
    let mut settings: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for object in objects {
        let mut found = BTreeSet::new();
        unhandled(pod(object), "pod", "", &mut found);
        for setting in found {
            let setting = if setting == "resources" { "resources of a whole pod".to_owned() } else { setting };
            settings.entry(setting).or_default().push(name_of(object));
        }
    }
    (!settings.is_empty()).then_some(Finding::from(NotEnforced { settings }))
}

fn pod(object: &Value) -> &Value {
    spec_path(object).and_then(|path| object.pointer(path)).unwrap_or(&Value::Null)
}

/// Adds the paths of the fields of `value` that are set and not handled. `value` is the `part` at `path`, or a list of
/// such parts.
fn unhandled(value: &Value, part: &str, path: &str, found: &mut BTreeSet<String>) {
    for item in value.as_array().into_iter().flatten() {
        unhandled(item, part, path, found);
    }
    let handled = HANDLED.iter().filter(|(name, _)| *name == part).flat_map(|(_, fields)| fields.split_whitespace());
    for (field, value) in value.as_object().into_iter().flatten() {
        match handled.clone().find(|entry| entry.split(':').next() == Some(field)).map(|entry| entry.split_once(':')) {
            Some(Some((_, inner))) => unhandled(value, inner, &format!("{path}{field}."), found),
            None if !is_default(field, value) => drop(found.insert(format!("{path}{field}"))),
            _ => {}
        }
    }
}

/// Whether the value says no more than an absent field does.
fn is_default(field: &str, value: &Value) -> bool {
    let default = match field {
        "hostUsers" => json!(true),
        "procMount" => json!("Default"),
        "mountPropagation" => json!("None"),
        "recursiveReadOnly" => json!("Disabled"),
        _ => json!(false),
    };
    [default, Value::Null, json!(""), json!([]), json!({})].contains(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_fields_without_effect_are_named() {
        let mount = json!({"name": "a", "mountPath": "/a", "mountPropagation": "HostToContainer"});
        let container = json!({"ports": [{"hostPort": 80}], "volumeMounts": [mount], "inventedLater": 1});
        for (spec, expected) in [
            (
                json!({"containers": [container]}),
                &["containers.inventedLater", "containers.volumeMounts.mountPropagation"][..],
            ),
            (json!({"shareProcessNamespace": true, "hostUsers": false}), &["hostUsers", "shareProcessNamespace"]),
            (
                json!({"shareProcessNamespace": false, "hostUsers": true, "securityContext": {"seLinuxOptions": {}}}),
                &[],
            ),
        ] {
            let mut found = BTreeSet::new();
            unhandled(&spec, "pod", "", &mut found);
            assert_eq!(Vec::from_iter(found), expected, "{spec}");
        }
    }
}
