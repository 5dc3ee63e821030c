//! Resolves an object in a test file against the cluster: finds its kind, its namespace, and the objects that it
//! selects.

use crate::experiments::matching::text_of;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::{apply, ownership};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, suggest};
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, DynamicObject, ListParams};
use kube::discovery::{Discovery, Scope};
use serde_json::{Value, json};

/// An object from the test file, completed with its `apiVersion` and its namespace.
pub(super) struct Selection {
    pub object: Value,
    pub api: Api<DynamicObject>,
}

impl Selection {
    /// Completes an object from the test file. If it has no namespace, it gets the namespace of the deployed object
    /// with the same kind and name, or else the [default](default_namespace) namespace.
    ///
    /// # Errors
    /// The cluster has no such kind.
    pub async fn new(ctx: &ScenarioContext, written: &Value) -> Result<Self, Error> {
        let kinds = ctx.access().kinds().await.with_context(|| "cannot list the kinds of the cluster")?;
        let is_same = |other: &&Value| {
            other["kind"] == written["kind"] && other["metadata"]["name"] == written["metadata"]["name"]
        };
        let deployed = ctx.deployed_objects().iter().find(is_same).unwrap_or(&Value::Null);
        let version = written["apiVersion"].as_str().or(deployed["apiVersion"].as_str());
        let (version, scope) = kind(&kinds, written["kind"].as_str().unwrap_or_default(), version)?;
        let mut object = written.clone();
        object["apiVersion"] = version.into();
        if scope == Scope::Cluster {
            object.get_mut("metadata").and_then(Value::as_object_mut).map(|metadata| metadata.remove("namespace"));
        } else if written["metadata"]["namespace"].is_null() {
            let namespace = deployed["metadata"]["namespace"].as_str().unwrap_or(default_namespace(ctx));
            object["metadata"]["namespace"] = namespace.into();
        }
        let api = apply::api_among(ctx.access(), &kinds, &object);
        Ok(Self { api: api.ok_or_else(|| Error::harness(format!("{} is not served", object["kind"])))?, object })
    }

    /// Checks that the namespace exists. In a misspelt namespace, no object would ever match.
    ///
    /// # Errors
    /// Neither the manifests nor the cluster have the namespace.
    pub async fn ensure_namespace(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let deployed = ownership::namespaces(ctx.deployed_objects());
        let Some(name) = self.object["metadata"]["namespace"].as_str() else { return Ok(()) };
        if deployed.contains(name) || name == default_namespace(ctx) {
            return Ok(());
        }
        let found = Api::<Namespace>::all(ctx.access().client.clone()).get_opt(name).await;
        let found = found.map_err(|error| error_message(&error));
        if found.with_context(|| format!("cannot read the namespace {name}"))?.is_some() {
            return Ok(());
        }
        let error = Error::input(format!("the cluster has no namespace {name}, so this step cannot fail"));
        Err(suggest::sentence(name, deployed.iter().map(String::as_str)).into_iter().fold(error, Error::hint))
    }

    pub fn kind(&self) -> &str {
        self.object["kind"].as_str().unwrap_or_default()
    }

    pub fn name(&self) -> Option<&str> {
        self.object["metadata"]["name"].as_str()
    }

    /// List parameters that select the object by name, or by labels if it has no name.
    pub fn parameters(&self) -> ListParams {
        match self.name() {
            Some(name) => ListParams::default().fields(&format!("metadata.name={name}")),
            None => ListParams::default().labels(&labels(&self.object)),
        }
    }

    /// # Errors
    /// The API does not answer.
    pub async fn list(&self) -> Result<Vec<DynamicObject>, Error> {
        let list = self.api.list(&self.parameters()).await.map_err(|error| error_message(&error));
        let types = serde_json::from_value(json!({"apiVersion": self.object["apiVersion"], "kind": self.kind()})).ok();
        let items = list.with_context(|| format!("cannot list {}", description(&self.object)))?.items;
        Ok(items.into_iter().map(|item| DynamicObject { types: types.clone(), ..item }).collect())
    }
}

/// The namespace of the first workload.
pub(super) fn default_namespace(ctx: &ScenarioContext) -> &str {
    ctx.workloads.first().map_or("default", |workload| &workload.namespace)
}

/// The `apiVersion` and the scope of a kind. If no `version` is given and several API groups have the kind, the core
/// group is preferred.
fn kind(kinds: &Discovery, name: &str, version: Option<&str>) -> Result<(String, Scope), Error> {
    let groups = kinds.groups_alphabetical();
    let served = groups.iter().flat_map(|group| match version {
        Some(_) => group.versions().flat_map(|version| group.versioned_resources(version)).collect(),
        None => group.resources_by_stability(),
    });
    let mut served: Vec<_> = served.collect();
    served.retain(|(resource, _)| version.is_none_or(|version| resource.api_version == version));
    let found = served.iter().find(|(resource, _)| resource.kind == name);
    found.map(|(resource, capabilities)| (resource.api_version.clone(), capabilities.scope.clone())).ok_or_else(|| {
        let place = version.map_or(String::new(), |version| format!(" in {version}"));
        let closest = suggest::sentence(name, served.iter().map(|(resource, _)| resource.kind.as_str()));
        closest.into_iter().fold(Error::input(format!("the cluster has no kind {name}{place}")), Error::hint)
    })
}

/// The object's labels as a label selector. A label whose value is an operator, such as `{$matches: ...}`, cannot be
/// part of a selector. It is left out here, and is compared after the objects are fetched.
fn labels(object: &Value) -> String {
    let labels = object["metadata"]["labels"].as_object().into_iter().flatten();
    let pair = |(key, value): (&String, &Value)| Some(format!("{key}={}", text_of(value)?));
    labels.filter_map(pair).collect::<Vec<_>>().join(",")
}

/// A short description of the object, such as `Deployment shop/web` or `Pod app=web`.
pub(super) fn description(object: &Value) -> String {
    if object["metadata"]["name"].is_string() {
        return apply::name_of(object);
    }
    let namespace = object["metadata"]["namespace"].as_str().map(|namespace| format!("in {namespace}"));
    let parts = [object["kind"].as_str().unwrap_or_default().to_owned(), labels(object), namespace.unwrap_or_default()];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}
