//! The aggregated API `metrics.k8s.io`, which metrics-server provides on other clusters.

use std::collections::HashMap;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::get;
use axum::{Json, Router};
use embedded_apimachinery::object;
use embedded_apimachinery::selector::LabelSelector;
use serde_json::{Value, json};

use super::{Parameters, values};
use crate::agent::NodeAgent;

const VERSION: &str = "metrics.k8s.io/v1beta1";

pub(super) fn routes() -> Router<NodeAgent> {
    let paths = [
        "{resource}",
        "{resource}/{name}",
        "namespaces/{namespace}/{resource}",
        "namespaces/{namespace}/{resource}/{name}",
    ];
    let router = Router::new().route(&format!("/apis/{VERSION}"), get(discovery));
    paths.into_iter().fold(router, |router, path| router.route(&format!("/apis/{VERSION}/{path}"), get(read)))
}

async fn discovery() -> Json<Value> {
    let resources = [("nodes", "NodeMetrics", false), ("pods", "PodMetrics", true)].map(|(name, kind, namespaced)| {
        json!({"name": name, "singularName": "", "kind": kind, "namespaced": namespaced, "verbs": ["get", "list"]})
    });
    Json(json!({"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": VERSION, "resources": resources}))
}

async fn read(
    State(agent): State<NodeAgent>,
    Path(path): Path<HashMap<String, String>>,
    parameters: Parameters,
) -> Result<Json<Value>, (StatusCode, Json<Value>)> {
    let (kind, mut items) = match path.get("resource").map(String::as_str) {
        Some("pods") => ("PodMetrics", agent.metrics().pods),
        Some("nodes") => ("NodeMetrics", agent.metrics().nodes),
        _ => return Err(failure(StatusCode::NOT_FOUND, "NotFound", "no such resource".to_owned())),
    };
    let selector = LabelSelector::parse(values(&parameters, "labelSelector").next().unwrap_or_default());
    let selector = selector.map_err(|why| failure(StatusCode::BAD_REQUEST, "BadRequest", why))?;
    let is_within = |item: &Value| path.get("namespace").is_none_or(|namespace| object::namespace(item) == namespace);
    items.retain(|item| is_within(item) && selector.matches_object(item));
    let Some(name) = path.get("name") else {
        return Ok(Json(json!({"kind": format!("{kind}List"), "apiVersion": VERSION, "metadata": {}, "items": items})));
    };
    let missing = || failure(StatusCode::NOT_FOUND, "NotFound", format!("{kind} \"{name}\" not found"));
    items.into_iter().find(|item| object::name(item) == name).map(Json).ok_or_else(missing)
}

fn failure(code: StatusCode, reason: &str, message: String) -> (StatusCode, Json<Value>) {
    let status = json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "reason": reason,
        "message": message, "code": code.as_u16()});
    (code, Json(status))
}
