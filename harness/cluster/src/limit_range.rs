//! Adapts the resources of Gauntlet's containers to a namespace's LimitRanges.

use crate::access::Access;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::quantity;
use k8s_openapi::api::core::v1::{LimitRange, LimitRangeItem};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde_json::Value;
use std::collections::BTreeMap;

/// The resources that are adapted, each with the factor that converts a quantity to millicores or bytes.
const RESOURCES: [(&str, f64); 3] = [("cpu", 1000.0), ("memory", 1.0), ("ephemeral-storage", 1.0)];

const MEBIBYTE: u128 = 1 << 20;

/// Changes the pods' requests and limits as little as possible to satisfy the LimitRanges of their namespaces. The pods
/// do not simply take a LimitRange's defaults, because those are usually larger and would use up quota that the system
/// under test needs.
pub async fn fit_pods(access: &Access, mut pods: Vec<Value>) -> Result<Vec<Value>, Error> {
    let api: Api<LimitRange> = Api::all(access.client.clone());
    let ranges = api.list(&ListParams::default()).await.with_context(|| "cannot list LimitRanges")?;
    for pod in &mut pods {
        let namespace = pod["metadata"]["namespace"].as_str().map(str::to_owned);
        let ranges_in_namespace = ranges.items.iter().filter(|range| range.namespace() == namespace);
        let items: Vec<LimitRangeItem> =
            ranges_in_namespace.filter_map(|range| range.spec.clone()).flat_map(|spec| spec.limits).collect();
        fit(pod, &items);
    }
    Ok(pods)
}

/// The combined bounds that a namespace's LimitRanges set for one resource of one container.
#[derive(Debug, Default)]
struct Bounds {
    min: u128,
    max: Option<u128>,
    /// The limit that a container gets if it specifies none.
    default_limit: Option<u128>,
    /// The largest ratio of limit to request, in thousandths; at least 1000.
    ratio: Option<u128>,
}

impl Bounds {
    /// Combines the items of LimitRanges. Bounds of type `Pod` are divided equally among the containers, because all
    /// containers of a Gauntlet pod have the same resources.
    fn from_items(items: &[LimitRangeItem], resource: &str, scale: f64, containers: u128) -> Self {
        let read = |amounts: &Option<BTreeMap<String, Quantity>>, scale: f64| -> Option<u128> {
            amount(&amounts.as_ref()?.get(resource)?.0, scale)
        };
        let smaller = |one: Option<u128>, other: Option<u128>| one.into_iter().chain(other).min();
        let mut bounds = Self::default();
        for item in items {
            let shares = match item.type_.as_str() {
                "Container" => 1,
                "Pod" => containers.max(1),
                _ => continue,
            };
            let ratio = read(&item.max_limit_request_ratio, 1000.0).map(|ratio| ratio.max(1000));
            bounds.min = bounds.min.max(read(&item.min, scale).unwrap_or(0).div_ceil(shares));
            bounds.max = smaller(bounds.max, read(&item.max, scale).map(|max| max / shares));
            bounds.default_limit = bounds.default_limit.or(read(&item.default, scale));
            bounds.ratio = smaller(bounds.ratio, ratio);
        }
        bounds
    }

    /// Returns the request and limit that are within the bounds and closest to the given ones.
    ///
    /// A missing limit is filled in here and not left to the API server. The default limit could be below the request
    /// or violate the LimitRange's own ratio, and a LimitRange with a maximum or a ratio rejects a container without a
    /// limit.
    ///
    /// If the limit is too high for `maxLimitRequestRatio`, the request is raised, because a lower limit could get the
    /// container killed.
    fn nearest(&self, request: Option<u128>, limit: Option<u128>) -> (Option<u128>, Option<u128>) {
        let min_request = request.unwrap_or(0).max(self.min);
        let limit_from_ratio = self.ratio.map(|ratio| min_request * (ratio / 1000)).filter(|limit| *limit > 0);
        let Some(limit) = limit.or(limit_from_ratio).or(self.default_limit).or(self.max) else {
            return ((min_request > 0).then_some(min_request), None);
        };
        let limit = limit.max(self.min).min(self.max.unwrap_or(u128::MAX));
        let min_request = min_request.max(self.ratio.map_or(0, |ratio| (limit * 1000).div_ceil(ratio)));
        (Some(min_request.min(limit)), Some(limit))
    }
}

fn fit(pod: &mut Value, items: &[LimitRangeItem]) {
    let Some(containers) = pod.pointer_mut("/spec/containers").and_then(Value::as_array_mut) else { return };
    for (resource, scale) in RESOURCES {
        let bounds = Bounds::from_items(items, resource, scale, containers.len() as u128);
        for container in containers.iter_mut() {
            let [stated_request, stated_limit] = ["requests", "limits"]
                .map(|field| container["resources"][field][resource].as_str().and_then(|text| amount(text, scale)));
            let (request, limit) = bounds.nearest(stated_request, stated_limit);
            for (field, stated, fitted) in [("requests", stated_request, request), ("limits", stated_limit, limit)] {
                if let Some(fitted) = fitted.filter(|fitted| stated != Some(*fitted)) {
                    container["resources"][field][resource] = Value::from(format_quantity(resource, fitted));
                }
            }
        }
    }
}

fn amount(text: &str, scale: f64) -> Option<u128> {
    quantity::parse(text).map(|number| u128::from((number * scale).round() as u64))
}

/// Formats an amount in millicores or bytes as a Kubernetes quantity.
fn format_quantity(resource: &str, amount: u128) -> String {
    match (resource, amount / MEBIBYTE, amount % MEBIBYTE) {
        ("cpu", _, _) => format!("{amount}m"),
        (_, mebibytes @ 1.., 0) => format!("{mebibytes}Mi"),
        _ => amount.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Fits a pod of `containers` identical containers, each with the resources `own`, and returns the resources of the
    /// last container. LimitRange items without a type get the type `Container`.
    fn fitted(own: &Value, containers: usize, items: &Value) -> Value {
        let typed = |item: &Value| -> LimitRangeItem {
            let mut item = item.clone();
            if item["type"].is_null() {
                item["type"] = json!("Container");
            }
            serde_json::from_value(item).unwrap()
        };
        let items: Vec<LimitRangeItem> = items.as_array().unwrap().iter().map(typed).collect();
        let all = vec![json!({"resources": own}); containers];
        let mut pod = json!({"spec": {"containers": all}});
        fit(&mut pod, &items);
        pod["spec"]["containers"][containers - 1]["resources"].clone()
    }

    fn resources(resource: &str, request: &str, limit: &str) -> Value {
        json!({"requests": {resource: request}, "limits": {resource: limit}})
    }

    #[test]
    fn requests_and_limits_change_no_more_than_limit_ranges_require() {
        for (items, request, limit) in [
            (json!([]), "10m", "200m"),
            (json!([{"default": {"cpu": "500m"}, "defaultRequest": {"cpu": "100m"}}]), "10m", "200m"),
            (json!([{"max": {"cpu": "4"}, "default": {"cpu": "4"}}]), "10m", "200m"),
            (json!([{"min": {"cpu": "50m"}, "max": {"cpu": "1"}}]), "50m", "200m"),
            (json!([{"min": {"cpu": "0.5"}}]), "500m", "500m"),
            (json!([{"max": {"cpu": "100m"}}]), "10m", "100m"),
            (json!([{"max": {"cpu": "5m"}}]), "5m", "5m"),
            (json!([{"maxLimitRequestRatio": {"cpu": "20"}}]), "10m", "200m"),
            (json!([{"maxLimitRequestRatio": {"cpu": "3"}}]), "67m", "200m"),
            (json!([{"max": {"cpu": "100m"}}, {"max": {"cpu": "1"}, "min": {"cpu": "20m"}}]), "20m", "100m"),
            (json!([{"type": "PersistentVolumeClaim", "min": {"storage": "1Gi"}}]), "10m", "200m"),
        ] {
            assert_eq!(
                fitted(&resources("cpu", "10m", "200m"), 1, &items),
                resources("cpu", request, limit),
                "{items}"
            );
        }
    }

    #[test]
    fn only_a_maximum_lowers_a_memory_limit() {
        for (items, request, limit) in [
            (json!([{"max": {"memory": "1Gi"}, "default": {"memory": "128Mi"}}]), "64Mi", "256Mi"),
            (json!([{"maxLimitRequestRatio": {"memory": "2"}, "default": {"memory": "128Mi"}}]), "128Mi", "256Mi"),
            (json!([{"max": {"memory": "200M"}}]), "64Mi", "200000000"),
            (json!([{"type": "Pod", "max": {"memory": "1Gi"}}]), "64Mi", "256Mi"),
            (json!([{"type": "Pod", "max": {"memory": "512Mi"}}]), "64Mi", "128Mi"),
            (json!([{"type": "Pod", "min": {"memory": "512Mi"}}]), "128Mi", "256Mi"),
        ] {
            let found = fitted(&resources("memory", "64Mi", "256Mi"), 4, &items);
            assert_eq!(found, resources("memory", request, limit), "{items}");
        }
    }

    #[test]
    fn a_missing_limit_is_set_only_where_a_range_gives_or_requires_one() {
        let own = json!({"requests": {"cpu": "100m"}});
        for (items, expected) in [
            (json!([{"min": {"cpu": "50m"}}]), own.clone()),
            (json!([{"default": {"cpu": "500m"}, "max": {"cpu": "2"}}]), resources("cpu", "100m", "500m")),
            (json!([{"default": {"cpu": "50m"}}]), resources("cpu", "50m", "50m")),
            (json!([{"type": "Pod", "max": {"cpu": "2"}}]), resources("cpu", "100m", "2000m")),
            (json!([{"maxLimitRequestRatio": {"cpu": "4"}}]), resources("cpu", "100m", "400m")),
            (json!([{"max": {"cpu": "16"}, "maxLimitRequestRatio": {"cpu": "2"}}]), resources("cpu", "100m", "200m")),
            (
                json!([{"max": {"ephemeral-storage": "1Gi"}}]),
                json!({
                    "requests": {"cpu": "100m", "ephemeral-storage": "0"},
                    "limits": {"ephemeral-storage": "1024Mi"},
                }),
            ),
        ] {
            assert_eq!(fitted(&own, 1, &items), expected, "{items}");
        }
    }
}
