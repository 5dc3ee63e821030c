//! The Traefik of a deployment according to its manifests: its namespace and labels, and which routes it serves. Pure.

use gauntlet_manifests::image::{program, without_tag};
use gauntlet_manifests::selector::Labels;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, arguments, list};
use serde_json::Value;

/// The API group of early Traefik releases, which v3 does not support.
const LEGACY_GROUP: &str = "traefik.containo.us";

/// The settings of the deployment's Traefik. If the manifests do not include Traefik, defaults are assumed.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Instance {
    pub namespace: String,
    pub labels: Labels,
    /// `allowCrossNamespace`
    pub crosses_namespaces: bool,
    /// The entry points that its arguments define; empty if they are configured elsewhere.
    pub entry_points: Vec<String>,
    /// Its major version.
    pub release: Option<u32>,
}

/// Why Traefik serves no route of an IngressRoute.
#[derive(Debug, thiserror::Error)]
pub enum Unserved {
    #[error("this release of Traefik does not read objects of {LEGACY_GROUP}")]
    LegacyGroup,
    #[error("Traefik has none of its entry points, only {}", .0.join(", "))]
    OtherEntryPoints(Vec<String>),
}

impl Instance {
    /// Reads the Traefik in the manifests. If there is none, assumes the namespace and labels that Traefik's Helm chart
    /// usually has.
    pub fn from_manifests(manifests: &Manifests<'_>) -> Self {
        let found = manifests.workloads.iter().find_map(Self::from_workload);
        let labels = [("app.kubernetes.io/name".to_owned(), "traefik".to_owned())].into();
        found.unwrap_or_else(|| Self { namespace: "traefik".to_owned(), labels, ..Self::default() })
    }

    fn from_workload(workload: &Workload<'_>) -> Option<Self> {
        let image = |container: &Value| container["image"].as_str().unwrap_or_default().to_owned();
        let is_traefik = |container: &&Value| program(&image(container)) == "traefik";
        let container = workload.containers().find(is_traefik)?;
        let args: Vec<String> = arguments(container).map(str::to_lowercase).collect();
        let cross_namespace_flag = "--providers.kubernetescrd.allowcrossnamespace";
        let entry_point = |word: &String| word.strip_prefix("--entrypoints.")?.split('.').next().map(str::to_owned);
        let image = image(container);
        let tag = image.strip_prefix(without_tag(&image)).unwrap_or_default();
        let numbers = tag.trim_start_matches([':', 'v']).split(['.', '-', '@']).next().unwrap_or_default();
        Some(Self {
            namespace: workload.namespace.to_owned(),
            labels: workload.labels().into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
            crosses_namespaces: args
                .iter()
                .any(|word| word == cross_namespace_flag || *word == format!("{cross_namespace_flag}=true")),
            entry_points: args.iter().filter_map(entry_point).collect(),
            release: numbers.parse().ok(),
        })
    }

    /// Whether this Traefik release supports the API group of `object`.
    pub fn knows(&self, object: &Manifest) -> bool {
        object.group() != LEGACY_GROUP || self.release.is_none_or(|release| release < 3)
    }

    /// Checks that this Traefik reads the IngressRoute, and has one of its entry points.
    pub fn serves(&self, route: &Manifest) -> Result<(), Unserved> {
        if !self.knows(route) {
            return Err(Unserved::LegacyGroup);
        }
        let mut named =
            list(&route.object["spec"], "entryPoints").filter_map(|entry_point| entry_point.as_str()).peekable();
        let is_known = |name: &str| self.entry_points.contains(&name.to_lowercase());
        if self.entry_points.is_empty() || named.peek().is_none() || named.any(is_known) {
            return Ok(());
        }
        Err(Unserved::OtherEntryPoints(self.entry_points.clone()))
    }

    /// The `ruleSyntax` that routers need: `v2` for a Traefik before v3, and `None` if the default syntax applies.
    pub fn rule_syntax(&self) -> Option<&'static str> {
        self.release.is_some_and(|release| release < 3).then_some("v2")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn instance(image: &str, args: &[&str]) -> Instance {
        let container = json!({"name": "proxy", "image": image, "args": args});
        let template = json!({"metadata": {"labels": {"app": "edge"}}, "spec": {"containers": [container]}});
        let metadata = json!({"name": "edge", "namespace": "edge"});
        let objects = [json!({
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": metadata,
            "spec": {"template": template},
        })];
        Instance::from_manifests(&Manifests::new(&Manifest::rendered(&objects)))
    }

    #[test]
    fn arguments_say_which_namespaces_a_route_may_lead_to() {
        let cross_namespace_flag = |args: &[&str]| instance("traefik:v3.1", args).crosses_namespaces;
        assert!(cross_namespace_flag(&["--providers.kubernetesCRD.allowCrossNamespace=true"]));
        assert!(cross_namespace_flag(&["--providers.kubernetescrd.allowcrossnamespace"]));
        assert!(
            !cross_namespace_flag(&["--providers.kubernetescrd.allowcrossnamespace=false"])
                && !cross_namespace_flag(&[])
        );
    }

    #[test]
    fn a_route_is_served_by_a_release_that_reads_it_on_an_entry_point_that_is_there() {
        for (image, group, entry_point, is_served) in [
            ("traefik:v2.11", LEGACY_GROUP, "web", true),
            ("docker.io/traefik:3.1", LEGACY_GROUP, "web", false),
            ("traefik:v3.1", "traefik.io", "Web", true),
            ("traefik", "traefik.io", "websecure", false),
            ("nginx", "traefik.io", "websecure", true),
        ] {
            let route = json!({
                "apiVersion": format!("{group}/v1alpha1"),
                "kind": "IngressRoute",
                "spec": {"entryPoints": [entry_point]},
            });
            let route = Manifest { object: route, file: String::new() };
            let served = instance(image, &["--entryPoints.web.address=:80"]).serves(&route);
            assert_eq!(served.is_ok(), is_served, "{image} {group} {entry_point}: {served:?}");
        }
    }
}
