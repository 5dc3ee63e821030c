//! Makes `helm install` see the APIs that the user has named with `--api-versions`. Unlike `helm template`,
//! `helm install` has no such option and asks the cluster. So while it runs, placeholder CRDs define the APIs that the
//! cluster lacks.

use crate::access::Access;
use crate::apply::{self, await_served};
use crate::poll::poll_until;
use crate::progress::Quiet;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::custom::open_definition;
use gauntlet_manifests::is_of_kubernetes;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, DeleteParams, PostParams};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const GONE_WITHIN: Duration = Duration::from_secs(60);

/// The names of the placeholder CRDs that were created.
#[must_use]
pub(super) struct Placeholders(Vec<String>);

impl Placeholders {
    /// Creates a placeholder CRD for each of these APIs that the cluster lacks.
    ///
    /// # Errors
    /// An API is missing and the cluster is shared, or the missing API is built into Kubernetes.
    pub(super) async fn create(access: &Access, run: &str, api_versions: &[String]) -> Result<Self, Error> {
        let mut names = Vec::new();
        for ([group, kind], versions) in lacking(access, api_versions).await? {
            let doing = || format!("--api-versions: cannot define {group} for Helm");
            let mut object = open_definition(group, kind, &format!("gauntlet-{}", kind.to_lowercase()), versions);
            apply::label(&mut object, run);
            let typed: CustomResourceDefinition = serde_json::from_value(object.clone()).with_context(doing)?;
            Api::all(access.client.clone()).create(&PostParams::default(), &typed).await.with_context(doing)?;
            await_served(access, &object).await.with_context(doing)?;
            names.extend(typed.metadata.name);
        }
        Ok(Self(names))
    }

    /// Deletes the placeholders, so that a chart or manifest that is applied later can install the real CRDs.
    pub(super) async fn remove(self, access: &Access) -> Result<(), Error> {
        let api = &Api::<CustomResourceDefinition>::all(access.client.clone());
        for name in &self.0 {
            let doing = || format!("cannot delete the definition {name}");
            api.delete(name, &DeleteParams::default()).await.with_context(doing)?;
            let is_gone = || async move {
                let found = api.get_opt(name).await.map_err(|error| error.to_string())?;
                found.map_or(Ok(()), |_| Err("it still exists".to_owned()))
            };
            poll_until(&Quiet, "its deletion", GONE_WITHIN, is_gone).await.with_context(doing)?;
        }
        Ok(())
    }
}

/// The versions to define for each group and kind.
type Lacking<'a> = BTreeMap<[&'a str; 2], BTreeSet<&'a str>>;

async fn lacking<'a>(access: &Access, api_versions: &'a [String]) -> Result<Lacking<'a>, Error> {
    let mut lacking = Lacking::new();
    if api_versions.is_empty() {
        return Ok(lacking);
    }
    let kinds = access.kinds().await.with_context(|| "cannot discover the API's kinds")?;
    for api_version in api_versions {
        let [group, version, kind] = parts(api_version);
        let served = kinds.get(group).map(|group| group.versioned_resources(version)).unwrap_or_default();
        if served.iter().any(|(resource, _)| kind.is_empty() || resource.kind == kind) {
            continue;
        }
        let error = Error::input(format!("--api-versions: `helm install` asks the cluster, which lacks {api_version}"));
        if is_of_kubernetes(group) {
            return Err(error.hint("choose a version of Kubernetes that has it, with --kubernetes"));
        }
        if access.is_shared {
            return Err(error.hint("install its definitions, or use a cluster of the run's own"));
        }
        lacking.entry([group, if kind.is_empty() { "Placeholder" } else { kind }]).or_default().insert(version);
    }
    Ok(lacking)
}

/// Splits `[GROUP/]VERSION[/KIND]` into group, version and kind. Absent parts are empty.
pub(super) fn parts(api: &str) -> [&str; 3] {
    let (rest, kind) =
        api.rsplit_once('/').filter(|(_, kind)| kind.starts_with(char::is_uppercase)).unwrap_or((api, ""));
    let (group, version) = rest.split_once('/').unwrap_or(("", rest));
    [group, version, kind]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_api_may_lack_a_group_and_may_name_a_kind() {
        assert_eq!(parts("a.example/v1"), ["a.example", "v1", ""]);
        assert_eq!(parts("a.example/v1/Store"), ["a.example", "v1", "Store"]);
        assert_eq!(parts("v1/Pod"), ["", "v1", "Pod"]);
    }
}
