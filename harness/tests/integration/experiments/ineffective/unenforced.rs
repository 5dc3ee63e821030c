//! An API client that turns faults into no-ops: each write of a network policy or of a StatefulSet's replicas and each
//! deletion of a PVC becomes a dry run, and a command that wipes a store is replaced by `echo OK`. With `pods_stay`,
//! pod deletions, workload restarts and releases become dry runs too.

use gauntlet_cluster::Access;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use http::header::CONTENT_TYPE;
use http::{Method, Request, Uri};
use kube::client::{Body, ClientBuilder};
use kube::config::{KubeConfigOptions, Kubeconfig};
use tower::util::MapRequestLayer;

/// Returns access to the same cluster through a client that turns faults into no-ops.
///
/// # Errors
/// No client can be built from the cluster's kubeconfig.
pub async fn access(real: &Access, pods_stay: bool) -> Result<Access, Error> {
    let doing = || format!("cannot use the kubeconfig {}", real.kubeconfig.display());
    let kubeconfig = Kubeconfig::read_from(&real.kubeconfig).with_context(doing)?;
    let options = KubeConfigOptions::default();
    let mut config = kube::Config::from_custom_kubeconfig(kubeconfig, &options).await.with_context(doing)?;
    config.default_retry = false;
    let layer = MapRequestLayer::new(move |request| dry(request, pods_stay));
    let client = ClientBuilder::try_from(config).with_context(doing)?.with_layer(&layer).build();
    Ok(Access { client, ..real.clone() })
}

fn dry(mut request: Request<Body>, pods_stay: bool) -> Request<Body> {
    let path = request.uri().path().to_owned();
    if request.method() == Method::DELETE && is_own(&path) {
        return request;
    }
    let query = request.uri().query().unwrap_or_default().to_owned();
    let is_without_effect = is_without_effect(request.method(), &path) || (pods_stay && replaces_pods(&request, &path));
    // A DELETE with a body reads its options from the body only.
    if is_without_effect && request.method() == Method::DELETE {
        *request.body_mut() = Body::from(br#"{"dryRun": ["All"]}"#.to_vec());
    }
    let instead = match () {
        () if is_without_effect => Some(format!("{query}&dryRun=All")),
        () if path.ends_with("/exec") => harmless(&query),
        () => None,
    };
    if let Some(uri) = instead.and_then(|query| format!("{path}?{}", query.trim_start_matches('&')).parse::<Uri>().ok())
    {
        let mut parts = request.uri().clone().into_parts();
        parts.path_and_query = uri.into_parts().path_and_query;
        if let Ok(uri) = Uri::from_parts(parts) {
            *request.uri_mut() = uri;
        }
    }
    request
}

/// Whether the object belongs to Gauntlet, such as the pod and the PVC of the self-test. Deleting such an object is not
/// a fault, so the request must take effect.
fn is_own(path: &str) -> bool {
    path.rsplit('/').next().is_some_and(|name| name.starts_with("gauntlet-"))
}

/// Whether the request would inject a fault, and so must become a dry run.
fn is_without_effect(method: &Method, path: &str) -> bool {
    let writes = [Method::POST, Method::PUT, Method::PATCH].contains(method);
    (writes && path.contains("/networkpolicies"))
        || (writes && path.contains("/statefulsets/") && path.ends_with("/scale"))
        || (method == Method::DELETE && path.contains("/persistentvolumeclaims/"))
}

/// Whether the request would replace pods, by deleting a pod or by patching a workload for a restart or a release. Only
/// merge patches count, since the initial deployment uses another type of patch.
fn replaces_pods(request: &Request<Body>, path: &str) -> bool {
    let is_merged =
        request.headers().get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().ends_with(b"merge-patch+json"));
    (request.method() == Method::DELETE && path.contains("/pods/"))
        || (request.method() == Method::PATCH && path.starts_with("/apis/apps/v1/") && is_merged)
}

/// If the query of an exec request has a command that wipes a store, returns the query with `echo OK` instead.
fn harmless(query: &str) -> Option<String> {
    let is_command = |part: &&str| part.starts_with("command=");
    let wipes = query.split('&').filter(is_command).any(|part| WIPES.contains(&part));
    let others = query.split('&').filter(|part| !is_command(part));
    wipes.then(|| others.chain(["command=echo", "command=OK"]).collect::<Vec<_>>().join("&"))
}

/// Words of commands that delete everything in a store.
const WIPES: [&str; 2] = ["command=FLUSHALL", "command=wipe"];
