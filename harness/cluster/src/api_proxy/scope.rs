//! Decides which API requests a command may send to a cluster that has other users. Does no I/O.
//!
//! The forms of the paths are documented at kubernetes.io/docs/reference/using-api/api-concepts, under "Resource URIs".

use http::Method;
use std::collections::BTreeSet;

/// The parts of the API that one command may use.
#[derive(Debug, Clone)]
pub struct Scope {
    /// The run's namespaces.
    pub namespaces: BTreeSet<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    Allow,
    /// The path names a cluster-scoped object. The request is allowed only if the object has the run's label.
    AllowIfOwned,
    Refuse,
}

impl Scope {
    pub fn decide(&self, method: &Method, path: &str) -> Decision {
        let parts: Vec<&str> = path.trim_matches('/').split('/').collect();
        // Refuse paths with `..`, `.`, empty segments or escapes such as `%2F`. The server may normalize such a path,
        // and then serve a different one than was checked here.
        if path.to_lowercase().contains("%2") || parts.iter().any(|part| ["", ".", ".."].contains(part)) {
            return Decision::Refuse;
        }
        let is_read = method == Method::GET;
        let resource = match parts.as_slice() {
            ["api", _, resource @ ..] | ["apis", _, _, resource @ ..] => resource,
            ["api" | "apis" | "openapi" | "version" | "livez" | "readyz" | "healthz", ..] => &[],
            _ => return Decision::Refuse,
        };
        let is_allowed = match resource {
            // Discovery.
            [] => is_read,
            ["namespaces", namespace, ..] if self.namespaces.contains(*namespace) => true,
            ["selfsubjectaccessreviews" | "selfsubjectrulesreviews"] => true,
            ["nodes"] | ["nodes", _] => is_read,
            ["namespaces", ..] => false,
            [_, _] => return Decision::AllowIfOwned,
            _ => false,
        };
        if is_allowed { Decision::Allow } else { Decision::Refuse }
    }
}

#[cfg(test)]
mod tests {
    use super::Decision::{Allow, AllowIfOwned, Refuse};
    use super::*;

    #[test]
    fn requests_keep_to_the_namespaces_of_the_run() {
        for (request, expected) in [
            ("GET /apis/apps/v1", Allow),
            ("GET /openapi/v3/apis/apps/v1", Allow),
            ("DELETE /api/v1/namespaces/shop/configmaps/cache", Allow),
            ("POST /api/v1/namespaces/shop/pods/web/exec", Allow),
            ("GET /api/v1/nodes", Allow),
            ("PATCH /apis/rbac.authorization.k8s.io/v1/clusterroles/reader", AllowIfOwned),
            ("PATCH /api/v1/nodes/a", Refuse),
            ("GET /api/v1/pods", Refuse),
            ("POST /api/v1/namespaces/market/pods/web/eviction", Refuse),
            ("DELETE /api/v1/nodes/a", Refuse),
            ("GET /api/v1/nodes/a/proxy/pods", Refuse),
            ("DELETE /api/v1/namespaces/market/pods/web", Refuse),
            ("DELETE /api/v1/namespaces/market", Refuse),
            ("GET /api/v1/secrets", Refuse),
            ("GET /api/v1/watch/namespaces/market/secrets", Refuse),
            ("POST /apis/rbac.authorization.k8s.io/v1/clusterrolebindings", Refuse),
            ("GET /api/v1/namespaces/shop/../market/secrets", Refuse),
            ("GET /api/v1/namespaces/shop/%2E%2E/market/secrets", Refuse),
            ("GET /logs/audit.log", Refuse),
        ] {
            let (method, path) = request.split_once(' ').unwrap();
            let scope = Scope { namespaces: ["shop".to_owned()].into() };
            assert_eq!(scope.decide(&method.parse().unwrap(), path), expected, "{request}");
        }
    }
}
