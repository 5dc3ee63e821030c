//! How many connections to a database the pods of a deployment may have at once: at the autoscalers' maximum,
//! and while a rollout adds pods.

use super::section::{Connections, Pool, PoolSize};
use gauntlet_core::contract::Deployment;
use gauntlet_core::finding::Finding;
use gauntlet_core::findings;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests};
use serde_json::Value;

findings! {
    MissingWorkload { workload: String } = "missing-workload" => format!("the manifests have no {workload}");
    MissingVariable { workload: String, variable: String } = "missing-variable"
        => format!("no container of {workload} has a variable {variable}");
    VariableNotNumber { workload: String, variable: String, value: String } = "variable-not-number"
        => format!("{variable} of {workload} is {value:?}, which is not a number");
}

/// The sum of all pools.
///
/// # Errors
/// The manifests lack a workload, or the variable that sets a pool's size.
pub fn needed(objects: &[Value], deployment: Deployment<'_>, connections: &Connections) -> Result<u32, Finding> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    connections
        .pools
        .iter()
        .try_fold(0, |sum, pool| Ok(pool_connections(&manifests, deployment, pool)?.saturating_add(sum)))
}

fn pool_connections(manifests: &Manifests<'_>, deployment: Deployment<'_>, pool: &Pool) -> Result<u32, Finding> {
    let name = pool.workload.as_str();
    let promised = deployment.workload(name);
    let is_it = |workload: &&Workload<'_>| {
        workload.name == name && promised.is_none_or(|it| it.namespace.value == workload.namespace)
    };
    let missing = || Finding::from(MissingWorkload { workload: name.to_owned() });
    let workload = manifests.workloads.iter().find(is_it).ok_or_else(missing)?;
    let size = match &pool.size {
        PoolSize::Fixed(size) => *size,
        PoolSize::Variable(variable) => {
            let value = variable_of(manifests, workload, variable);
            let workload = name.to_owned();
            let variable = variable.clone();
            match value.map(|value| (value.parse::<u32>(), value)) {
                Some((Ok(size), _)) => size,
                Some((Err(_), value)) => return Err(VariableNotNumber { workload, variable, value }.into()),
                None => return Err(MissingVariable { workload, variable }.into()),
            }
        }
    };
    Ok(pods_at_most(manifests, workload).saturating_mul(size))
}

/// Pods of a workload at its autoscaler's maximum, with those that a rollout adds.
fn pods_at_most(manifests: &Manifests<'_>, workload: &Workload<'_>) -> u32 {
    let scaler = manifests.by_kind("HorizontalPodAutoscaler").find(|scaler| workload.is_scaled_by(scaler));
    let replicas = scaler.and_then(|scaler| scaler.object["spec"]["maxReplicas"].as_u64());
    let replicas = replicas.unwrap_or_else(|| workload.stated_replicas());
    let surge = workload.rollout_limits(replicas).map_or(0, |limits| limits.surge);
    u32::try_from(replicas.saturating_add(surge)).unwrap_or(u32::MAX)
}

/// A variable that a container sets itself, or has from a ConfigMap.
fn variable_of(manifests: &Manifests<'_>, workload: &Workload<'_>, name: &str) -> Option<String> {
    workload.containers().find_map(|container| manifests.environment(workload.namespace, container).remove(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn objects(container: &Value, strategy: &Value, most: u32) -> Vec<Value> {
        let labels = json!({"app": "api"});
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
        let metadata = json!({"name": "api", "namespace": "shop"});
        vec![
            json!({
                "kind": "Deployment",
                "metadata": metadata,
                "spec": {"replicas": 2, "template": template, "strategy": strategy},
            }),
            json!({"kind": "HorizontalPodAutoscaler", "metadata": metadata, "spec": {"maxReplicas": most,
                "scaleTargetRef": {"kind": "Deployment", "name": "api"}}}),
            json!({"kind": "ConfigMap", "metadata": metadata, "data": {"POOL": "8"}}),
        ]
    }

    #[test]
    fn pod_count_includes_max_replicas_and_surge() {
        let container = json!({"name": "api"});
        for (strategy, most, pods) in [
            (json!(null), 8, 10),
            (json!({"type": "Recreate"}), 8, 8),
            (json!({"rollingUpdate": {"maxSurge": 1}}), 8, 9),
            (json!({"rollingUpdate": {"maxSurge": "100%"}}), 3, 6),
        ] {
            let manifests = Manifest::rendered(&objects(&container, &strategy, most));
            let manifests = Manifests::new(&manifests);
            assert_eq!(pods_at_most(&manifests, &manifests.workloads[0]), pods, "{strategy}");
        }
    }

    #[test]
    fn the_size_of_a_pool_is_read_as_the_container_does() {
        for (container, size) in [
            (
                json!({"env": [{"name": "POOL", "value": "3"}], "envFrom": [{"configMapRef": {"name": "api"}}]}),
                Some("3"),
            ),
            (json!({"envFrom": [{"configMapRef": {"name": "api"}}]}), Some("8")),
            (json!({"envFrom": [{"configMapRef": {"name": "api"}, "prefix": "X_"}]}), None),
            (
                json!({"env": [{"name": "POOL", "valueFrom": {"configMapKeyRef": {"name": "api", "key": "POOL"}}}]}),
                Some("8"),
            ),
            (json!({"env": [{"name": "OTHER", "value": "3"}]}), None),
        ] {
            let manifests = Manifest::rendered(&objects(&container, &json!(null), 1));
            let manifests = Manifests::new(&manifests);
            assert_eq!(variable_of(&manifests, &manifests.workloads[0], "POOL").as_deref(), size, "{container}");
        }
    }
}
