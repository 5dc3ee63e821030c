//! Ingresses that the ingress-nginx admission webhook rejects. Ingresses for other controllers are not checked.

use super::Problem;
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::{Manifest, list};
use serde_json::Value;
use std::collections::BTreeSet;

findings! {
    RefusedPath { path: String, path_type: String } = "refused-path" => format!(
            "ingress-nginx refuses the pattern {path} with pathType {path_type}: it needs ImplementationSpecific"
        );
    TakenPath { address: String, ingress: String } = "taken-path"
        => format!("ingress-nginx refuses {address}, which Ingress {ingress} already defines");
    UnknownAuthType { auth_type: String } = "unknown-auth-type"
        => format!("{DENIED}: auth-type is {auth_type}, which is neither basic nor digest");
    NoAuthSecret { auth_type: String } = "no-auth-secret"
        => format!("{DENIED}: auth-type is {auth_type}, and auth-secret names no Secret");
}

const ANNOTATIONS: &str = "nginx.ingress.kubernetes.io/";

/// Whether an Ingress is for ingress-nginx, judging by its class or annotations.
fn is_for_nginx(ingress: &Manifest) -> bool {
    let metadata = &ingress.object["metadata"]["annotations"];
    let classes = [&ingress.object["spec"]["ingressClassName"], &metadata["kubernetes.io/ingress.class"]];
    let mut annotations = metadata.as_object().into_iter().flatten();
    annotations.any(|(name, _)| name.starts_with(ANNOTATIONS))
        || classes.iter().any(|class| class.as_str().is_some_and(|name| name.contains("nginx")))
}

/// Why a path is refused: patterns need the type `ImplementationSpecific`.
///
/// Rule: kubernetes.github.io/ingress-nginx/faq, "Validation Of path"; the default since its release 1.12.
pub fn refused_path(ingress: &Manifest, path: &Value) -> Option<Finding> {
    const REGEX_CHARACTERS: [char; 12] = ['(', ')', '*', '[', ']', '{', '}', '+', '?', '|', '^', '$'];
    let text = path["path"].as_str()?;
    let kind = path["pathType"].as_str()?;
    let is_refused = ["Exact", "Prefix"].contains(&kind) && text.contains(REGEX_CHARACTERS) && is_for_nginx(ingress);
    is_refused.then(|| Finding::from(RefusedPath { path: text.to_owned(), path_type: kind.to_owned() }))
}

/// The credentials Secret that an Ingress requires from its own namespace. `None` if it requires none.
///
/// Rule: kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations, "Authentication".
///
/// # Errors
/// Why ingress-nginx denies the Ingress's routes, regardless of which Secrets exist.
pub fn credentials(ingress: &Manifest) -> Result<Option<&str>, Finding> {
    let annotations = &ingress.object["metadata"]["annotations"];
    let kind = format!("{ANNOTATIONS}auth-type");
    let secret = format!("{ANNOTATIONS}auth-secret");
    let Some(kind) = annotations[kind].as_str() else { return Ok(None) };
    let auth_type = kind.to_owned();
    if !["basic", "digest"].contains(&kind) {
        return Err(UnknownAuthType { auth_type }.into());
    }
    let Some(secret) = annotations[secret].as_str().filter(|name| !name.is_empty()) else {
        return Err(NoAuthSecret { auth_type }.into());
    };
    match secret.split_once('/') {
        None => Ok(Some(secret)),
        Some((namespace, name)) if namespace == ingress.namespace() => Ok(Some(name)),
        // The Secret is in another namespace. Whether that works depends on the controller's setting
        // `allow-cross-namespace-resources`.
        Some(_) => Ok(None),
    }
}

/// Reports each host and path of `ingress` that `earlier` already defines, even in another namespace. Canary Ingresses
/// are exempt, since they repeat the paths of another Ingress on purpose.
pub fn duplicate_paths(ingress: &Manifest, earlier: &Manifest) -> Vec<Problem> {
    let is_canary =
        |ingress: &Manifest| ingress.object["metadata"]["annotations"][format!("{ANNOTATIONS}canary")] == "true";
    let class = |ingress: &Manifest| ingress.object["spec"]["ingressClassName"].clone();
    let both = [ingress, earlier];
    if both.iter().any(|ingress| is_canary(ingress) || !is_for_nginx(ingress)) || class(ingress) != class(earlier) {
        return vec![];
    }
    let own_routes = routes(ingress);
    let earlier_routes = routes(earlier);
    let shared = own_routes.intersection(&earlier_routes);
    let name = format!("{}/{}", earlier.namespace(), earlier.name());
    let problem = |(host, path): &(&str, &str)| {
        let address = format!("{host}{path}");
        let ingress = name.clone();
        Problem::new(address.clone(), TakenPath { address, ingress })
    };
    shared.map(problem).collect()
}

/// Hosts and paths.
pub fn routes(ingress: &Manifest) -> BTreeSet<(&str, &str)> {
    let rules = list(&ingress.object["spec"], "rules");
    let routes = rules.flat_map(|rule| {
        let host = rule["host"].as_str().unwrap_or("*");
        list(&rule["http"], "paths").map(move |path| (host, path["path"].as_str().unwrap_or("/")))
    });
    routes.collect()
}

/// The effect on routes whose credentials ingress-nginx cannot load.
pub const DENIED: &str = "ingress-nginx answers with 503";

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn credentials_are_in_a_secret_of_the_namespace_or_the_routes_are_denied() {
        for (kind, secret, expected) in [
            (json!(null), json!("users"), Ok(None)),
            (json!("basic"), json!("users"), Ok(Some("users"))),
            (json!("digest"), json!("shop/users"), Ok(Some("users"))),
            (json!("basic"), json!(null), Err(NoAuthSecret { auth_type: "basic".to_owned() }.into())),
            (json!("basic"), json!("market/users"), Ok(None)),
            (json!("Basic"), json!("users"), Err(UnknownAuthType { auth_type: "Basic".to_owned() }.into())),
        ] {
            let annotations = json!({
                "nginx.ingress.kubernetes.io/auth-type": kind,
                "nginx.ingress.kubernetes.io/auth-secret": secret,
            });
            let metadata = json!({"name": "web", "namespace": "shop", "annotations": annotations});
            let ingress = Manifest { object: json!({"kind": "Ingress", "metadata": metadata}), file: String::new() };
            assert_eq!(credentials(&ingress), expected, "{kind} {secret}");
        }
    }
}
