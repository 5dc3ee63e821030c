//! Checks a run's permissions before it starts, and reports all missing permissions together. The run fails if it lacks
//! a *base permission*, which every run needs. Other permissions are needed only for a *capability*, such as draining
//! nodes. If such a permission is missing, the scenarios that use the capability are skipped.
//!
//! - [`table`]: the required verbs

mod table;

use futures::{StreamExt, TryStreamExt};
use gauntlet_cluster::access::{Access, error_message};
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use k8s_openapi::api::authorization::v1::{ResourceAttributes, SelfSubjectAccessReview, SelfSubjectAccessReviewSpec};
use kube::Api;
use kube::api::PostParams;
use kube::core::{GroupVersionKind, TypeMeta};
use kube::discovery::Discovery;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The number of concurrent access reviews.
const CONCURRENT_REVIEWS: usize = 8;

/// The text before the list of missing permissions.
const DENIED_PREFIX: &str = "the cluster does not allow you to";

/// One permission, required in every namespace.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Need {
    group: String,
    resource: String,
    subresource: &'static str,
    verb: &'static str,
}

impl Need {
    fn new(verb: &'static str, group: &str, resource: &str, subresource: &'static str) -> Self {
        Self { group: group.to_owned(), resource: resource.to_owned(), subresource, verb }
    }

    /// The resource, with its subresource and group.
    fn object(&self) -> String {
        let Self { group, resource, subresource, .. } = self;
        let slash = if subresource.is_empty() { "" } else { "/" };
        let group = if group.is_empty() { String::new() } else { format!(" ({group})") };
        format!("{resource}{slash}{subresource}{group}")
    }
}

impl fmt::Display for Need {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.verb, self.object())
    }
}

/// Capabilities that are denied, and why.
pub type Denials = BTreeMap<Capability, String>;

/// Checks the permissions that every run with these objects needs, and returns the capabilities that are denied.
///
/// # Errors
/// A base permission is missing (all missing permissions are listed), or the access review failed.
pub async fn check(access: &Access, objects: &[&Value], capabilities: &BTreeSet<Capability>) -> Result<Denials, Error> {
    let kinds = access.kinds().await;
    let kinds =
        kinds.map_err(|error| Error::input(format!("cannot discover the API's kinds: {}", error_message(&error))))?;
    let mut base_needs = table::always();
    base_needs.extend(for_objects(&kinds, objects));
    let capabilities: BTreeMap<Capability, BTreeSet<Need>> =
        capabilities.iter().map(|capability| (*capability, table::for_capability(*capability))).collect();
    let all_needs: BTreeSet<Need> = capabilities.values().flatten().chain(&base_needs).cloned().collect();
    let denied: BTreeSet<Need> = futures::stream::iter(all_needs)
        .map(async |need| Ok::<_, Error>((!is_allowed(access, &need).await?).then_some(need)))
        .buffered(CONCURRENT_REVIEWS)
        .try_filter_map(async |denied| Ok(denied))
        .try_collect()
        .await?;
    denied_capabilities(&base_needs, &capabilities, &denied)
}

/// The capabilities that lack a permission. Returns an error if a permission in `base_needs` is denied.
fn denied_capabilities(
    base_needs: &BTreeSet<Need>,
    capabilities: &BTreeMap<Capability, BTreeSet<Need>>,
    denied: &BTreeSet<Need>,
) -> Result<Denials, Error> {
    if denied.iter().any(|need| base_needs.contains(need)) {
        return Err(Error::input(format!(
            "{DENIED_PREFIX}:\n  {}",
            gaps(base_needs, capabilities, denied).join("\n  ")
        ))
        .hint("ask for a role that allows it, or name a context with one"));
    }
    let denial_of = |(capability, needs): (&Capability, &BTreeSet<Need>)| {
        let gaps: Vec<String> = needs.iter().filter(|need| denied.contains(need)).map(ToString::to_string).collect();
        (!gaps.is_empty()).then(|| (*capability, format!("{DENIED_PREFIX}: {}", gaps.join(", "))))
    };
    Ok(capabilities.iter().filter_map(denial_of).collect())
}

/// Formats the denied verbs, with one line per resource. Verbs that only some capabilities need get a separate line,
/// which names these capabilities.
fn gaps(
    base_needs: &BTreeSet<Need>,
    capabilities: &BTreeMap<Capability, BTreeSet<Need>>,
    denied: &BTreeSet<Need>,
) -> Vec<String> {
    let only_for = |need: &Need| {
        let needed_by = capabilities.iter().filter(|(_, needs)| needs.contains(need) && !base_needs.contains(need));
        let needed_by: Vec<String> = needed_by.map(|(capability, _)| capability.to_string()).collect();
        if needed_by.is_empty() { String::new() } else { format!(", only for {}", needed_by.join(" and ")) }
    };
    let mut lines: BTreeMap<(String, String), Vec<&str>> = BTreeMap::new();
    for need in denied {
        lines.entry((need.object(), only_for(need))).or_default().push(need.verb);
    }
    lines.iter().map(|((object, only_for), verbs)| format!("{} {object}{only_for}", verbs.join(", "))).collect()
}

/// The permissions needed for the kinds of the objects to be created.
fn for_objects(kinds: &Discovery, objects: &[&Value]) -> BTreeSet<Need> {
    let (definitions, others): (Vec<&Value>, Vec<&Value>) =
        objects.iter().partition(|object| object["kind"] == "CustomResourceDefinition");
    let resource = |object: &&Value| {
        let text = |field: &str| object[field].as_str().unwrap_or_default().to_owned();
        let types = TypeMeta { api_version: text("apiVersion"), kind: text("kind") };
        let gvk = GroupVersionKind::try_from(&types).ok()?;
        let served = kinds.resolve_gvk(&gvk).map(|(resource, _)| (resource.group, resource.plural));
        served.or_else(|| definitions.iter().find_map(|definition| defined(definition, &gvk)))
    };
    let resources: BTreeSet<(String, String)> = others.iter().filter_map(resource).collect();
    let owned =
        resources.iter().flat_map(|(group, resource)| table::OWNED.map(|verb| Need::new(verb, group, resource, "")));
    let is_served = |definition: &&Value| {
        let group = &definition["spec"]["group"];
        let kind = &definition["spec"]["names"]["kind"];
        let group = kinds.get(group.as_str().unwrap_or_default());
        group.is_some_and(|group| group.recommended_kind(kind.as_str().unwrap_or_default()).is_some())
    };
    owned.chain(definitions.iter().flat_map(|definition| crd_needs(is_served(definition)))).collect()
}

/// The permissions that a run needs for a CRD in the manifests. If the cluster already serves the CRD, the run only
/// reads it. Otherwise the run creates the CRD and waits for it.
fn crd_needs(is_served: bool) -> Vec<Need> {
    let verbs: &[&'static str] = if is_served { &["get"] } else { &table::OWNED };
    let verbs = verbs.iter().chain(&["watch"]);
    verbs.map(|verb| Need::new(verb, "apiextensions.k8s.io", "customresourcedefinitions", "")).collect()
}

/// The group and plural of the kind `gvk`, if `definition` is its CRD.
fn defined(definition: &Value, gvk: &GroupVersionKind) -> Option<(String, String)> {
    let spec = &definition["spec"];
    let defines_kind = spec["group"] == gvk.group.as_str() && spec["names"]["kind"] == gvk.kind.as_str();
    let plural = spec["names"]["plural"].as_str().filter(|_| defines_kind)?;
    Some((gvk.group.clone(), plural.to_owned()))
}

async fn is_allowed(access: &Access, need: &Need) -> Result<bool, Error> {
    let attributes = ResourceAttributes {
        verb: Some(need.verb.to_owned()),
        group: Some(need.group.clone()),
        resource: Some(need.resource.clone()),
        subresource: Some(need.subresource.to_owned()).filter(|subresource| !subresource.is_empty()),
        ..ResourceAttributes::default()
    };
    let spec =
        SelfSubjectAccessReviewSpec { resource_attributes: Some(attributes), ..SelfSubjectAccessReviewSpec::default() };
    let review = SelfSubjectAccessReview { spec, ..SelfSubjectAccessReview::default() };
    let api: Api<SelfSubjectAccessReview> = Api::all(access.client.clone());
    let answer = api.create(&PostParams::default(), &review).await;
    let answer =
        answer.map_err(|error| Error::input(format!("cannot check permissions: {}", error_message(&error))))?;
    Ok(answer.status.is_some_and(|status| status.allowed))
}

#[cfg(test)]
mod tests {
    use super::*;
    use Capability::{DrainNodes, EnterPods};
    use serde_json::json;

    fn judged(denied: &[(&'static str, &str, &'static str)]) -> Result<Denials, Error> {
        let capabilities =
            [DrainNodes, EnterPods].map(|capability| (capability, table::for_capability(capability))).into();
        let denied: BTreeSet<Need> =
            denied.iter().map(|(verb, resource, subresource)| Need::new(verb, "", resource, subresource)).collect();
        denied_capabilities(&table::always(), &capabilities, &denied)
    }

    #[test]
    fn a_missing_optional_permission_denies_only_its_capability() {
        assert_eq!(judged(&[]).unwrap(), Denials::new());
        let denials = judged(&[("patch", "nodes", ""), ("create", "pods", "eviction")]).unwrap();
        let why = "the cluster does not allow you to: patch nodes, create pods/eviction";
        assert_eq!(denials, [(DrainNodes, why.to_owned())].into());
    }

    #[test]
    fn a_missing_base_permission_fails_and_lists_all_missing_ones() {
        let denied =
            [("list", "pods", ""), ("create", "pods", ""), ("get", "pods", "log"), ("create", "pods", "eviction")];
        let error = judged(&denied);
        let error = error.unwrap_err();
        assert_eq!(error.exit_code().code(), 2);
        let gaps: Vec<&str> = error.message.lines().skip(1).map(str::trim).collect();
        assert_eq!(gaps, ["create, list pods", "create pods/eviction, only for drain-nodes", "get pods/log"]);
    }

    #[test]
    fn permissions_are_displayed_in_rbac_terms() {
        assert_eq!(Need::new("create", "", "pods", "eviction").to_string(), "create pods/eviction");
        assert_eq!(Need::new("list", "apps", "deployments", "").to_string(), "list deployments (apps)");
    }

    #[test]
    fn kinds_are_resolved_from_new_crds() {
        let names = json!({"kind": "Rule", "plural": "rules"});
        let definition =
            json!({"kind": "CustomResourceDefinition", "spec": {"group": "monitoring.example", "names": names}});
        let lookup = |group: &str, kind: &str| defined(&definition, &GroupVersionKind::gvk(group, "v1", kind));
        assert_eq!(lookup("monitoring.example", "Rule"), Some(("monitoring.example".to_owned(), "rules".to_owned())));
        assert_eq!(lookup("monitoring.example", "Other"), None);
        assert_eq!(lookup("other.example", "Rule"), None);
    }

    #[test]
    fn a_served_crd_needs_only_read_access() {
        let verbs = |is_served| crd_needs(is_served).iter().map(|need| need.verb).collect::<Vec<&str>>();
        assert_eq!(verbs(true), ["get", "watch"]);
        assert_eq!(verbs(false), ["get", "list", "create", "patch", "delete", "watch"]);
    }
}
