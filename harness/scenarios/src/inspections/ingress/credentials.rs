//! Handles Ingresses that require authentication. As in ingress-nginx, a route is denied if the Secret with its
//! credentials is missing. Other routes are proxied as if the client were authenticated, because rejecting
//! unauthenticated clients would test only nginx, and not the deployment.

use super::table::{Annotations, Route};
use gauntlet_cluster::access::error_message;
use gauntlet_engine::ResultContext;
use gauntlet_findings::{Finding, findings};
use gauntlet_model::lint::DENIED;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use std::collections::BTreeSet;

findings! {
    MissingCredentials { secret: String } = "missing-credentials"
        => format!("{DENIED}: the Secret {secret} with its credentials is missing");
    CredentialsWithoutKey { secret: String } = "credentials-without-key"
        => format!("{DENIED}: the Secret {secret} with its credentials has no key auth");
    CredentialsUnreadable { namespace: String, secret: String, message: String } = "credentials-unreadable"
        => format!("skipped: the credentials in Secret {namespace}/{secret}, which cannot be read: {message}");
}

/// Marks routes as denied if the cluster lacks their credentials.
pub async fn deny_without(ctx: &ResultContext, routes: &mut [Route]) {
    let secret = |route: &Route| Some((route.namespace.clone(), route.secret.clone()?));
    let secrets: BTreeSet<(String, String)> = routes.iter().filter_map(secret).collect();
    for (namespace, name) in secrets {
        let api: Api<Secret> = Api::namespaced(ctx.access().client.clone(), &namespace);
        let found = match api.get_opt(&name).await {
            Ok(found) => found,
            Err(error) => {
                ctx.remark(CredentialsUnreadable { namespace, secret: name, message: error_message(&error) });
                continue;
            }
        };
        let keys = found.map(|secret| secret.data.unwrap_or_default().into_keys().collect::<BTreeSet<String>>());
        let uses_secret = |route: &&mut Route| route.namespace == namespace && route.secret.as_ref() == Some(&name);
        for route in routes.iter_mut().filter(uses_secret) {
            if let Some(why) = denial(&route.annotations, &name, keys.as_ref()) {
                route.backend = Err(why);
            }
        }
    }
}

/// Why ingress-nginx denies a route, if it does. `keys` are the keys of the route's Secret, or `None` if the Secret
/// does not exist.
fn denial(annotations: &Annotations, secret: &str, keys: Option<&BTreeSet<String>>) -> Option<Finding> {
    // In an `auth-map` Secret each key is a user.
    let is_map = annotations.get("auth-secret-type").is_some_and(|kind| kind == "auth-map");
    let secret = secret.to_owned();
    match keys {
        None => Some(Finding::from(MissingCredentials { secret })),
        Some(keys) if !is_map && !keys.contains("auth") => Some(Finding::from(CredentialsWithoutKey { secret })),
        Some(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_route_is_denied_where_its_secret_has_no_credentials() {
        let secret = || "users".to_owned();
        let missing = || Some(Finding::from(MissingCredentials { secret: secret() }));
        for (kind, keys, expected) in [
            ("auth-file", None, missing()),
            ("auth-file", Some("auth"), None),
            ("auth-file", Some("users"), Some(Finding::from(CredentialsWithoutKey { secret: secret() }))),
            ("auth-map", Some("users"), None),
            ("auth-map", None, missing()),
        ] {
            let annotations = Annotations::from([("auth-secret-type".to_owned(), kind.to_owned())]);
            let names = keys.map(|key: &str| BTreeSet::from([key.to_owned()]));
            assert_eq!(denial(&annotations, "users", names.as_ref()), expected, "{kind} {keys:?}");
        }
    }
}
