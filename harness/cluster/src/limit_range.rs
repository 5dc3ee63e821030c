//! Adapts the resources of Gauntlet's containers to a namespace's LimitRanges.

use crate::access::Access;
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use k8s_openapi::api::core::v1::{LimitRange, LimitRangeItem};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde_json::{Value, json};

/// The pods with the smallest resources that their namespaces' LimitRanges admit, since Gauntlet's pods share quotas
/// with the system under test. If a range sets a minimum, they request it. If it bounds containers in another way, the
/// range's defaults apply, which lie within its bounds (Kubernetes, `pkg/apis/core/v1/defaults.go`).
///
/// # Errors
/// The LimitRanges cannot be listed.
pub async fn obeyed(access: &Access, mut pods: Vec<Value>) -> Result<Vec<Value>, Error> {
    let api: Api<LimitRange> = Api::all(access.client.clone());
    let ranges = api.list(&ListParams::default()).await.with_context(|| "cannot list LimitRanges")?;
    for pod in &mut pods {
        let namespace = pod["metadata"]["namespace"].as_str().map(str::to_owned);
        let here = ranges.items.iter().filter(|range| range.namespace() == namespace);
        let limits = here.filter_map(|range| range.spec.as_ref()).flat_map(|spec| &spec.limits);
        limits.filter(|limit| limit.type_ == "Container").for_each(|limit| fit(pod, limit));
    }
    Ok(pods)
}

fn fit(pod: &mut Value, limit: &LimitRangeItem) {
    let is_bounded = limit.max.is_some() || limit.max_limit_request_ratio.is_some();
    for container in pod["spec"]["containers"].as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut) {
        match &limit.min {
            _ if is_bounded => drop(container.remove("resources")),
            Some(min) => drop(container.insert("resources".to_owned(), json!({"requests": min}))),
            None => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn containers_request_no_more_than_a_limit_range_makes_them() {
        let own = json!({"requests": {"cpu": "10m"}, "limits": {"cpu": "200m"}});
        for (limit, expected) in [
            (json!({"default": {"cpu": "500m"}, "defaultRequest": {"cpu": "100m"}}), own.clone()),
            (json!({"min": {"cpu": "50m"}}), json!({"requests": {"cpu": "50m"}})),
            (json!({"min": {"cpu": "50m"}, "max": {"cpu": "1"}}), Value::Null),
            (json!({"maxLimitRequestRatio": {"cpu": "2"}}), Value::Null),
        ] {
            let mut item = limit.clone();
            item["type"] = json!("Container");
            let mut pod = json!({"spec": {"containers": [{"name": "c", "resources": own}]}});
            fit(&mut pod, &serde_json::from_value(item).unwrap());
            assert_eq!(pod["spec"]["containers"][0]["resources"], expected, "{limit}");
        }
    }
}
