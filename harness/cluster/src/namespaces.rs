//! Creates missing namespaces, so that one of Gauntlet's pods can run in the namespace of the pod that it imitates.

use crate::access::Access;
use crate::apply;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::Namespace;
use kube::runtime::conditions::is_deleted;
use kube::runtime::wait::await_condition;
use kube::{Api, ResourceExt};
use serde_json::{Value, json};
use std::time::Duration;

/// Timeout for deleting a namespace; all its pods have to terminate first.
const GONE_WITHIN: Duration = Duration::from_secs(120);

/// Returns the manifest of a Namespace.
pub fn object(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
}

/// Creates the namespace if it is missing, and returns whether it was created. If the namespace is terminating, waits
/// until it is gone and then creates it again.
///
/// # Errors
/// An API request failed, or the namespace is still terminating after two minutes.
pub async fn ensure(access: &Access, run: &str, name: &str) -> Result<bool, Error> {
    let api: Api<Namespace> = Api::all(access.client.clone());
    let existing = api.get_opt(name).await.with_context(|| format!("cannot look for namespace {name}"))?;
    if let Some(existing) = existing {
        if existing.metadata.deletion_timestamp.is_none() {
            return Ok(false);
        }
        let uid = existing.uid().unwrap_or_default();
        let gone = await_condition(api, name, is_deleted(&uid));
        match tokio::time::timeout(GONE_WITHIN, gone).await {
            Ok(gone) => drop(gone.with_context(|| format!("cannot watch namespace {name}"))?),
            Err(_) => return Err(Error::harness(format!("namespace {name} is not gone after {GONE_WITHIN:?}"))),
        }
    }
    apply::apply(access, run, vec![object(name)]).await?;
    Ok(true)
}
