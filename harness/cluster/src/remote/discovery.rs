//! Discovers the features of an existing cluster through its API.

use super::nodes::Nodes;
use crate::access::{Access, error_message};
use k8s_openapi::api::networking::v1::IngressClass;
use k8s_openapi::api::storage::v1::StorageClass;
use kube::api::{Api, ListParams};
use kube::{Resource, ResourceExt};
use std::collections::BTreeMap;

/// Returns a description of each feature, by name: for example, `standard (default)` for `storage classes`. If a query
/// fails, the description is the error message.
pub async fn discover(access: &Access, nodes: &Nodes) -> BTreeMap<String, String> {
    let (storage, ingress, kinds) = tokio::join!(
        classes::<StorageClass>(access, "storageclass.kubernetes.io/is-default-class"),
        classes::<IngressClass>(access, "ingressclass.kubernetes.io/is-default-class"),
        served(access),
    );
    let schedulable_count = nodes.workers.len() + usize::from(nodes.quiet.is_some());
    let reserved_note =
        nodes.quiet.as_ref().map_or("none is reserved".to_owned(), |node| format!("{node} is reserved"));
    let mut found: BTreeMap<String, String> = kinds.into_iter().collect();
    found.insert("storage classes".to_owned(), storage);
    found.insert("ingress classes".to_owned(), ingress);
    found.insert("nodes that take pods".to_owned(), format!("{schedulable_count}; {reserved_note}"));
    found
}

/// Lists the names of all StorageClasses or IngressClasses, as in `fast, standard (default)`.
async fn classes<K>(access: &Access, default_annotation: &str) -> String
where
    K: Resource<DynamicType = ()> + Clone + std::fmt::Debug + serde::de::DeserializeOwned,
{
    match Api::<K>::all(access.client.clone()).list(&ListParams::default()).await {
        Ok(list) => {
            let is_default =
                |class: &K| class.annotations().get(default_annotation).is_some_and(|value| value == "true");
            named(list.items.iter().map(|class| (class.name_any(), is_default(class))))
        }
        Err(error) => format!("query failed: {}", error_message(&error)),
    }
}

/// Lists classes, each given by its name and whether it is the default.
fn named(classes: impl Iterator<Item = (String, bool)>) -> String {
    let names = classes.map(|(name, is_default)| if is_default { format!("{name} (default)") } else { name });
    match names.collect::<Vec<String>>() {
        names if names.is_empty() => "none".to_owned(),
        names => names.join(", "),
    }
}

/// Optional API groups, each with its display name.
const GROUPS: [(&str, &str); 2] =
    [("metrics API", "metrics.k8s.io"), ("kinds of the Prometheus operator", "monitoring.coreos.com")];

async fn served(access: &Access) -> Vec<(String, String)> {
    let groups = access.client.list_api_groups().await;
    let core = access.client.list_core_api_resources("v1").await;
    let has_group = |group: &str| groups.as_ref().map(|list| list.groups.iter().any(|served| served.name == group));
    let ephemeral =
        core.as_ref().map(|list| list.resources.iter().any(|resource| resource.name == "pods/ephemeralcontainers"));
    let answers =
        GROUPS.map(|(what, group)| (what, has_group(group))).into_iter().chain([("ephemeral containers", ephemeral)]);
    answers.map(|(what, is_served)| (what.to_owned(), served_or_not(is_served))).collect()
}

fn served_or_not(is_served: Result<bool, &kube::Error>) -> String {
    match is_served {
        Ok(true) => "served".to_owned(),
        Ok(false) => "not served".to_owned(),
        Err(error) => format!("query failed: {}", error_message(error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classes_are_named_and_the_default_one_is_marked() {
        assert_eq!(named([].into_iter()), "none");
        let classes = [("fast".to_owned(), false), ("standard".to_owned(), true)];
        assert_eq!(named(classes.into_iter()), "fast, standard (default)");
    }
}
