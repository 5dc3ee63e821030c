//! Leaves out webhooks and aggregated APIs that cannot work on an embedded cluster. If they were applied, the API
//! server would reject objects that a real cluster accepts.

use gauntlet_cluster::images::has_stub;
use gauntlet_manifests::{Manifest, Manifests, list};
use gauntlet_model::contract::workload::Image;
use serde_json::{Value, json};

/// Removes the webhook configurations, APIServices and CRD conversion webhooks that this cluster cannot serve.
pub fn served(objects: Vec<Value>, images: &[Image]) -> Vec<Value> {
    let all = Manifest::rendered(&objects);
    let manifests = Manifests::new(&all);
    let keep = |mut object: Value| {
        let is_served = |client: &Value| can_serve(&manifests, images, &object, client);
        let is_kept = match object["kind"].as_str().unwrap_or_default() {
            "MutatingWebhookConfiguration" | "ValidatingWebhookConfiguration" => {
                list(&object, "webhooks").all(|webhook| is_served(&webhook["clientConfig"]))
            }
            // The cluster serves the metrics API itself, and its nodes expose nothing that a metrics server could
            // scrape.
            "APIService" => object["metadata"]["name"] != gauntlet_embedded::METRICS_API && is_served(&object["spec"]),
            "CustomResourceDefinition" => {
                let client = &object["spec"]["conversion"]["webhook"]["clientConfig"];
                if client.is_object() && !is_served(client) {
                    object["spec"]["conversion"] = json!({"strategy": "None"});
                }
                true
            }
            _ => true,
        };
        is_kept.then_some(object)
    };
    objects.into_iter().filter_map(keep).collect()
}

/// Whether the webhook or aggregated API that `client` refers to can work here. It cannot if it is a URL outside the
/// cluster, if a stub runs behind its Service, or if its CA bundle would come from a cert-manager that is absent. A
/// Service that the manifests lack counts as served: that may be a real defect, or an operator may create it.
fn can_serve(manifests: &Manifests<'_>, images: &[Image], object: &Value, client: &Value) -> bool {
    let mut annotations = object["metadata"]["annotations"].as_object().into_iter().flatten();
    let has_injector = manifests.workloads.iter().any(|workload| workload.name.contains("cainjector"));
    let lacks_ca_bundle = annotations.any(|(name, _)| name.starts_with("cert-manager.io/inject-")) && !has_injector;
    let is_called_service = |manifest: &Manifest| {
        client["service"]["name"] == manifest.name() && client["service"]["namespace"] == manifest.namespace()
    };
    let backend_workloads =
        manifests.workloads.iter().filter(|workload| manifests.services(workload).any(is_called_service));
    let mut image_names = backend_workloads
        .flat_map(|workload| workload.containers())
        .filter_map(|container| container["image"].as_str());
    client["url"].is_null() && !lacks_ca_bundle && !image_names.any(|name| has_stub(name, images))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_webhooks_that_nothing_can_serve_are_left_out() {
        let service = json!({"service": {"namespace": "default", "name": "hook"}});
        for (client, annotations, is_kept) in [
            (service.clone(), json!({}), true),
            (json!({"url": "https://hooks.example"}), json!({}), false),
            (service, json!({"cert-manager.io/inject-ca-from": "default/hook"}), false),
        ] {
            let metadata = json!({"name": "a", "annotations": annotations});
            let webhook = json!({
                "kind": "ValidatingWebhookConfiguration",
                "metadata": metadata,
                "webhooks": [{"clientConfig": client}],
            });
            let conversion = json!({"strategy": "Webhook", "webhook": {"clientConfig": client}});
            let definition =
                json!({"kind": "CustomResourceDefinition", "metadata": metadata, "spec": {"conversion": conversion}});
            let kept = served(vec![definition, webhook], &[]);
            assert_eq!((kept.len() == 2, kept[0]["spec"]["conversion"] == conversion), (is_kept, is_kept), "{client}");
        }
    }
}
