//! Applies many objects with server-side apply. If several objects are refused, all refusals are reported.

use crate::access::{Access, MANAGER, RUN_LABEL, error_message, unless_missing};
use crate::newer_kind::NewerKind;
use crate::warnings::Warnings;
use crate::{apply_order, ownership};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::admission::WITHOUT_NAME;
use gauntlet_manifests::pod_template::Place;
use gauntlet_manifests::{is_of_kubernetes, list, misspelt};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, DeleteParams, DynamicObject, Patch, PatchParams};
use kube::core::{GroupVersionKind, TypeMeta};
use kube::discovery::{ApiCapabilities, ApiResource, Discovery, Scope};
use kube::runtime::wait::{await_condition, conditions};
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// How long the API may take to serve a new kind.
const ESTABLISHED_WITHIN: Duration = Duration::from_secs(30);

/// How long the ServiceAccount controller may take to create a new namespace's default account.
const ACCOUNT_COMES_WITHIN: Duration = Duration::from_secs(10);

/// How long a webhook may stay unreachable after its pods are ready. Services and NetworkPolicies take a moment to
/// apply to a new pod.
const WEBHOOK_ANSWERS_WITHIN: Duration = Duration::from_secs(20);

/// The interval between retries. Retrying is preferred to watching for the missing object, because a watch would need
/// an extra permission.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Maps each warning from the API server to the objects that caused it, written as `Kind namespace/name`.
pub type ApiWarnings = BTreeMap<String, Vec<String>>;

/// Why objects could not be applied.
#[derive(Debug)]
pub enum NotApplied {
    /// The refused objects, and the total number of objects.
    Refused {
        refusals: Vec<Refusal>,
        of: usize,
    },
    Error(Error),
}

/// An object that the API refused.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// `Kind namespace/name`.
    pub object: String,
    pub message: String,
    /// The object itself is invalid, regardless of the cluster.
    pub is_invalid: bool,
}

impl From<NotApplied> for Error {
    fn from(error: NotApplied) -> Self {
        match error {
            NotApplied::Error(error) => error,
            NotApplied::Refused { refusals, of } => {
                let lines: Vec<String> =
                    refusals.iter().map(|refusal| format!("{}: {}", refusal.object, refusal.message)).collect();
                Self::input(format!("the API refused {} of {of} objects:\n  {}", lines.len(), lines.join("\n  ")))
            }
        }
    }
}

/// Applies objects in dependency order, labelled with the run. On a shared cluster they must be in the run's
/// namespaces.
///
/// # Errors
/// Lists every object that the API refused, with its message.
pub async fn apply(access: &Access, run: &str, objects: Vec<Value>) -> Result<(), Error> {
    apply_or_refusals(access, run, objects).await?;
    Ok(())
}

/// Like [`apply`], but returns the API's warnings, or the refusals individually.
pub async fn apply_or_refusals(access: &Access, run: &str, objects: Vec<Value>) -> Result<ApiWarnings, NotApplied> {
    apply_in(access, run, objects, false).await
}

/// Dry-runs the objects and returns those that the API would refuse as invalid. Nothing is applied.
pub async fn refusals(access: &Access, run: &str, objects: Vec<Value>) -> Result<Vec<Refusal>, Error> {
    match (Applying { access, run, among_others: false, dry_run: true }).apply(objects).await {
        Ok(_) => Ok(vec![]),
        // Other refusals may depend on objects that do not exist yet.
        Err(NotApplied::Refused { refusals, .. }) => {
            Ok(refusals.into_iter().filter(|refusal| refusal.is_invalid).collect())
        }
        Err(NotApplied::Error(error)) => Err(error),
    }
}

/// Dry-runs objects that another program, such as Helm, is going to create. A temporary refusal, for example by a
/// webhook that is not reachable yet, is retried, so that the program does not run into it. Returns the API's warnings
/// if all objects are accepted. Lasting refusals are not an error here, because the program reports them.
pub async fn dry_run_until_admitted(access: &Access, run: &str, objects: Vec<Value>) -> Result<ApiWarnings, Error> {
    match (Applying { access, run, among_others: false, dry_run: true }).apply(objects).await {
        Err(NotApplied::Refused { .. }) => Ok(ApiWarnings::new()),
        api_warnings => Ok(api_warnings?),
    }
}

/// Deletes objects, ignoring those that do not exist. On a shared cluster, an object with a run label is deleted only
/// if the live object belongs to that run: another owner's object of the same name may have existed first.
pub async fn delete(access: &Access, objects: &[Value]) -> Result<(), Error> {
    if objects.is_empty() {
        return Ok(());
    }
    let kinds = access.kinds().await.with_context(|| "cannot discover the API's kinds")?;
    for object in objects {
        let doing = || format!("cannot delete {}", name_of(object));
        let Some(api) = api_among(access, &kinds, object) else { continue };
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        if access.is_shared
            && let Some(run) = object["metadata"]["labels"][RUN_LABEL].as_str()
            && let Some(found) = api.get_opt(name).await.with_context(doing)?
            && !ownership::may_change(access, run, &found).await.with_context(doing)?
        {
            continue;
        }
        unless_missing(api.delete(name, &DeleteParams::default()).await).with_context(doing)?;
    }
    Ok(())
}

/// Like [`apply`], for objects in namespaces that the run does not own. Other owners' objects are not changed.
pub async fn apply_among_others(access: &Access, run: &str, objects: Vec<Value>) -> Result<(), Error> {
    apply_in(access, run, objects, true).await?;
    Ok(())
}

/// Applies objects. On a shared cluster they must be in the run's namespaces, unless `among_others` is set.
pub(crate) async fn apply_in(
    access: &Access,
    run: &str,
    objects: Vec<Value>,
    among_others: bool,
) -> Result<ApiWarnings, NotApplied> {
    Applying { access, run, among_others, dry_run: false }.apply(objects).await
}

struct Applying<'a> {
    access: &'a Access,
    run: &'a str,
    /// Allows namespaces that the run does not own.
    among_others: bool,
    /// Server-side dry run.
    dry_run: bool,
}

/// Why one object was refused: a [`Refusal`] without the object's name.
pub(crate) struct Refused {
    message: String,
    is_invalid: bool,
}

impl From<String> for Refused {
    fn from(message: String) -> Self {
        Self { message, is_invalid: false }
    }
}

impl Refused {
    fn invalid(message: impl Into<String>) -> Self {
        Self { message: message.into(), is_invalid: true }
    }

    fn by_api(error: &kube::Error) -> Self {
        let is_invalid =
            matches!(error, kube::Error::Api(status) if means_invalid_object(status.code, &status.message));
        Self { message: error_message(error), is_invalid }
    }
}

/// Whether an API error means that the object is invalid, rather than that the user lacks permission. Both admission
/// and authorization use 403 Forbidden.
fn means_invalid_object(code: u16, message: &str) -> bool {
    match code {
        400 | 422 => true,
        // Server-side apply reports unknown fields and wrong types with status 500.
        500 => message.contains("failed to create typed patch object"),
        403 => !(message.contains("User \"") && message.contains(" cannot ")),
        _ => false,
    }
}

impl Applying<'_> {
    async fn apply(&self, mut objects: Vec<Value>) -> Result<ApiWarnings, NotApplied> {
        apply_order::by_dependency(&mut objects);
        let count = objects.len();
        let is_definition = |object: &Value| object["kind"] == "CustomResourceDefinition";
        let (definitions, others): (Vec<Value>, Vec<Value>) = objects.into_iter().partition(is_definition);
        let mut refusals = Vec::new();
        let mut api_warnings = ApiWarnings::new();
        if !definitions.is_empty() {
            refusals = self.apply_all(definitions.clone(), &mut api_warnings).await?;
            for definition in &definitions {
                let object = name_of(definition);
                if !self.dry_run && !refusals.iter().any(|refusal| refusal.object == object) {
                    let served = await_served(self.access, definition).await;
                    refusals.extend(served.err().map(|message| Refusal { object, message, is_invalid: false }));
                }
            }
        }
        refusals.extend(self.apply_all(others, &mut api_warnings).await?);
        if refusals.is_empty() { Ok(api_warnings) } else { Err(NotApplied::Refused { refusals, of: count }) }
    }

    /// Applies objects whose kinds the API server already serves. Any CRDs that they need must be established.
    async fn apply_all(&self, objects: Vec<Value>, api_warnings: &mut ApiWarnings) -> Result<Vec<Refusal>, NotApplied> {
        let kinds = self.access.kinds().await.with_context(|| "cannot discover the API's kinds");
        let kinds = kinds.map_err(NotApplied::Error)?;
        let mut refusals = Vec::new();
        for mut object in objects {
            label(&mut object, self.run);
            let name = name_of(&object);
            match self.apply_with_retries(&kinds, &object).await {
                Ok(warnings) => {
                    warnings.into_iter().for_each(|warning| api_warnings.entry(warning).or_default().push(name.clone()))
                }
                Err(Refused { message, is_invalid }) => refusals.push(Refusal { object: name, message, is_invalid }),
            }
        }
        Ok(refusals)
    }

    /// Applies an object, retrying while the refusal is transient. Returns the API's warnings.
    async fn apply_with_retries(&self, kinds: &Discovery, object: &Value) -> Result<Vec<String>, Refused> {
        let started = Instant::now();
        loop {
            match self.apply_one(kinds, object).await {
                Err(refused) if retry_period(&refused.message).is_some_and(|within| started.elapsed() < within) => {
                    tokio::time::sleep(RETRY_INTERVAL).await;
                }
                applied => return applied,
            }
        }
    }

    async fn apply_one(&self, kinds: &Discovery, object: &Value) -> Result<Vec<String>, Refused> {
        let (resource, capabilities) = resolve(kinds, object)?;
        let name = object["metadata"]["name"].as_str().ok_or_else(|| Refused::invalid(WITHOUT_NAME))?;
        let namespace = object["metadata"]["namespace"].as_str();
        let is_namespaced = matches!(capabilities.scope, Scope::Namespaced);
        let api = api_for(self.access, &resource, namespace.filter(|_| is_namespaced), is_namespaced);
        if self.access.is_shared {
            if is_namespaced {
                self.check_namespace(namespace).await?;
            }
            let existing = api.get_opt(name).await.map_err(|error| error_message(&error))?;
            if let Some(existing) = existing
                && !ownership::may_change(self.access, self.run, &existing)
                    .await
                    .map_err(|error| error_message(&error))?
            {
                // If another owner has already installed the CRD, use that CRD and leave it unchanged.
                let is_crd = object["kind"] == "CustomResourceDefinition";
                return if is_crd {
                    Ok(vec![])
                } else {
                    Err("it exists already and is not this run's".to_owned().into())
                };
            }
        }
        self.patch(&api, name, object).await.map_err(|error| Refused::by_api(&error))
    }

    /// Applies an object like [`Api::patch`], but also returns the API server's warnings.
    async fn patch(&self, api: &Api<DynamicObject>, name: &str, object: &Value) -> Result<Vec<String>, kube::Error> {
        let parameters = PatchParams { dry_run: self.dry_run, ..PatchParams::apply(MANAGER).force() };
        let request = kube::core::Request::new(api.resource_url()).patch(name, &parameters, &Patch::Apply(object));
        let mut request = request.map_err(kube::Error::BuildRequest)?;
        let warnings = Warnings::default();
        request.extensions_mut().insert(warnings.clone());
        self.access.client.request_text(request).await?;
        Ok(warnings.take())
    }

    /// Checks that the run may create objects in the namespace.
    async fn check_namespace(&self, namespace: Option<&str>) -> Result<(), String> {
        let Some(namespace) = namespace else {
            return Err("it names no namespace, and the context's default namespace is not this run's".to_owned());
        };
        if self.among_others
            || ownership::is_owned_by_run(self.access, self.run, namespace).await.map_err(|e| error_message(&e))?
        {
            return Ok(());
        }
        Err(format!("namespace {namespace} is not this run's"))
    }
}

/// Waits until a CRD is established, and API discovery lists its kind.
pub(crate) async fn await_served(access: &Access, definition: &Value) -> Result<(), String> {
    let text = |pointer| definition.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
    let api: Api<CustomResourceDefinition> = Api::all(access.client.clone());
    let served = async {
        await_condition(api, text("/metadata/name"), conditions::is_crd_established()).await?;
        for version in list(&definition["spec"], "versions").filter(|version| version["served"] == true) {
            let version = format!("{}/{}", text("/spec/group"), version["name"].as_str().unwrap_or_default());
            // Discovery lists the kind a moment after the CRD is established. It cannot be watched, so poll it.
            while !is_discovered(access, &version, text("/spec/names/kind")).await {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        }
        Ok::<_, kube::runtime::wait::Error>(())
    };
    match timeout(ESTABLISHED_WITHIN, served).await {
        Ok(served) => served.map_err(|error| format!("it cannot be watched: {error}")),
        Err(_) => Err(format!("its kind was not served within {} s", ESTABLISHED_WITHIN.as_secs())),
    }
}

async fn is_discovered(access: &Access, group_version: &str, kind: &str) -> bool {
    let (groups, kinds) =
        tokio::join!(access.client.list_api_groups(), access.client.list_api_group_resources(group_version));
    groups.is_ok_and(|list| {
        list.groups.iter().flat_map(|group| &group.versions).any(|version| version.group_version == group_version)
    }) && kinds.is_ok_and(|list| list.resources.iter().any(|resource| resource.kind == kind))
}

/// Sets the run label on an object and on its templates.
pub fn label(object: &mut Value, run: &str) {
    set_label(object, run);
    for template in [Place::Controller.path(), "/spec/jobTemplate", Place::CronJob.path()] {
        if let Some(template) = object.pointer_mut(template).filter(|template| template.is_object()) {
            set_label(template, run);
        }
    }
    let pvcs = object.pointer_mut("/spec/volumeClaimTemplates").and_then(Value::as_array_mut);
    for pvc in pvcs.into_iter().flatten() {
        set_label(pvc, run);
    }
}

/// Sets the run label. Metadata or labels that are not a map are left unchanged, since the API refuses such an object.
fn set_label(object: &mut Value, run: &str) {
    let is_map = |value: &Value| value.is_object() || value.is_null();
    if is_map(object) && is_map(&object["metadata"]) && is_map(&object["metadata"]["labels"]) {
        object["metadata"]["labels"][RUN_LABEL] = Value::from(run);
    }
}

/// Returns how long to retry after a refusal with this message, or `None` if the refusal is permanent. The message is
/// the only way to tell which admission plugin has refused the object.
fn retry_period(why: &str) -> Option<Duration> {
    // A new namespace has no default ServiceAccount yet. Other ServiceAccounts are not created automatically.
    let lacks_account =
        why.contains("error looking up service account") && why.contains("serviceaccount \"default\" not found");
    let lacks_webhook = why.contains("failed calling webhook") || why.contains("conversion webhook for");
    lacks_account.then_some(ACCOUNT_COMES_WITHIN).or(lacks_webhook.then_some(WEBHOOK_ANSWERS_WITHIN))
}

/// The API for an object's kind in its namespace; `None` if the cluster does not serve that kind.
///
/// # Errors
/// The cluster's kinds cannot be listed.
pub async fn api_of(access: &Access, object: &Value) -> Result<Option<Api<DynamicObject>>, Error> {
    let kinds = access.kinds().await.with_context(|| "cannot list the kinds of the cluster")?;
    Ok(api_among(access, &kinds, object))
}

/// As [`api_of`], for a caller that has listed the kinds.
pub fn api_among(access: &Access, kinds: &Discovery, object: &Value) -> Option<Api<DynamicObject>> {
    let (resource, capabilities) = resolve(kinds, object).ok()?;
    let is_namespaced = capabilities.scope == Scope::Namespaced;
    let namespace = object["metadata"]["namespace"].as_str().filter(|_| is_namespaced);
    Some(api_for(access, &resource, namespace, is_namespaced))
}

pub(crate) fn api_for(
    access: &Access,
    resource: &ApiResource,
    namespace: Option<&str>,
    is_namespaced: bool,
) -> Api<DynamicObject> {
    access.dynamic(resource, namespace.or(is_namespaced.then(|| access.client.default_namespace())))
}

/// Looks up the API resource for an object's `apiVersion` and `kind`.
pub(crate) fn resolve(kinds: &Discovery, object: &Value) -> Result<(ApiResource, ApiCapabilities), Refused> {
    let types = TypeMeta {
        api_version: object["apiVersion"].as_str().unwrap_or_default().to_owned(),
        kind: object["kind"].as_str().unwrap_or_default().to_owned(),
    };
    let gvk = GroupVersionKind::try_from(&types).map_err(|error| error.to_string())?;
    kinds.resolve_gvk(&gvk).ok_or_else(|| {
        let message = format!("the cluster has no kind {} in {}", types.kind, types.api_version);
        if let Some(advice) = misspelt::advice(object) {
            return Refused::invalid(format!("{message}: {advice}"));
        }
        if let Some(newer) = NewerKind::of(object) {
            return Refused::invalid(format!("{message}: {newer}"));
        }
        // A missing kind makes the object invalid only if its group is built into Kubernetes. Other kinds come from an
        // operator, which a cluster may lack.
        Refused { message, is_invalid: is_of_kubernetes(&gvk.group) }
    })
}

/// `Kind namespace/name`, for use in messages.
pub fn name_of(object: &Value) -> String {
    let kind = object["kind"].as_str().unwrap_or("object");
    let name = object["metadata"]["name"].as_str().unwrap_or("without a name");
    match object["metadata"]["namespace"].as_str() {
        Some(namespace) => format!("{kind} {namespace}/{name}"),
        None => format!("{kind} {name}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn admission_errors_are_invalid_but_rbac_errors_are_not() {
        let violates = "pods \"web\" is forbidden: violates PodSecurity \"restricted:latest\": host namespaces";
        let may_not = "pods is forbidden: User \"jane\" cannot create resource \"pods\" in API group \"\"";
        for (code, message, expected) in
            [(422, "", true), (400, "", true), (403, violates, true), (403, may_not, false), (500, "", false)]
        {
            assert_eq!(means_invalid_object(code, message), expected, "{code} {message}");
        }
    }

    #[test]
    fn templates_get_the_run_label() {
        let mut object = json!({"kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
            "template": {"metadata": {"labels": {"app": "db"}}, "spec": {}},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
        }});
        label(&mut object, "r1");
        let labels_at = |path: &str| object.pointer(path).unwrap()["labels"].clone();
        assert_eq!(labels_at("/metadata"), json!({RUN_LABEL: "r1"}));
        assert_eq!(labels_at("/spec/template/metadata"), json!({"app": "db", RUN_LABEL: "r1"}));
        assert_eq!(labels_at("/spec/volumeClaimTemplates/0/metadata"), json!({RUN_LABEL: "r1"}));
        let mut cron = json!({"kind": "CronJob", "spec": {"jobTemplate": {"spec": {"template": {"spec": {}}}}}});
        label(&mut cron, "r1");
        assert_eq!(cron["spec"]["jobTemplate"]["spec"]["template"]["metadata"]["labels"][RUN_LABEL], "r1");
        let mut policy = json!({"kind": "ConfigMap", "spec": {"template": "text"}});
        label(&mut policy, "r1");
        assert_eq!(policy["spec"]["template"], "text");
    }

    #[test]
    fn transient_refusals_are_retried() {
        let refusal = |account: &str| {
            format!(
                "pods \"a\" is forbidden: error looking up service account n/{account}: \
                 serviceaccount \"{account}\" not found"
            )
        };
        let quota = "pods \"a\" is forbidden: exceeded quota: q, requested: pods=1, used: pods=50, limited: pods=50";
        for (why, expected) in [
            (refusal("b"), None),
            (refusal("default"), Some(ACCOUNT_COMES_WITHIN)),
            (quota.to_owned(), None),
            ("namespaces \"n\" not found".to_owned(), None),
        ] {
            assert_eq!(retry_period(&why), expected, "{why}");
        }
    }

    #[test]
    fn labels_that_are_no_map_are_left_for_the_api_to_refuse() {
        let given = json!({
            "metadata": {"labels": ["a"]},
            "spec": {"template": {"metadata": 1}, "volumeClaimTemplates": ["a"]},
        });
        let mut object = given.clone();
        label(&mut object, "run");
        assert_eq!(object, given);
    }
}
