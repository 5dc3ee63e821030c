//! Which API requests a command may send to a cluster that has other users. Pure.
//!
//! Rule: kubernetes.io/docs/reference/using-api/api-concepts, "Resource URIs".

use http::Method;
use std::collections::BTreeSet;

/// What one command may use.
#[derive(Debug, Clone)]
pub struct Scope {
    /// The run's namespaces.
    pub namespaces: BTreeSet<String>,
    /// The nodes that the command cordons or drains.
    pub nodes: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    Allow,
    /// The path is that of an object without a namespace, which must have the run's label.
    AllowIfOwned,
    Refuse,
}

impl Scope {
    pub fn decide(&self, method: &Method, path: &str) -> Decision {
        let parts: Vec<&str> = path.trim_matches('/').split('/').collect();
        // A server may resolve these, and so serve another path than the one that was judged.
        if path.to_lowercase().contains("%2") || parts.iter().any(|part| ["", ".", ".."].contains(part)) {
            return Decision::Refuse;
        }
        let is_read = method == Method::GET;
        let drains = !self.nodes.is_empty();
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
            ["nodes", node] if self.nodes.iter().any(|chosen| chosen == node) => is_read || method == Method::PATCH,
            ["nodes"] | ["nodes", _] => is_read,
            // A drain lists the pods of its node, and evicts those of other users too.
            ["pods"] | ["namespaces", _, "pods" | "daemonsets", _] => drains && is_read,
            ["namespaces", _, "pods", _, "eviction"] => drains,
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
    fn requests_keep_to_the_namespaces_of_the_run_and_only_a_drain_touches_other_pods() {
        for (request, usually, in_drain) in [
            ("GET /apis/apps/v1", Allow, Allow),
            ("GET /openapi/v3/apis/apps/v1", Allow, Allow),
            ("DELETE /api/v1/namespaces/shop/configmaps/cache", Allow, Allow),
            ("POST /api/v1/namespaces/shop/pods/web/exec", Allow, Allow),
            ("GET /api/v1/nodes", Allow, Allow),
            ("PATCH /apis/rbac.authorization.k8s.io/v1/clusterroles/reader", AllowIfOwned, AllowIfOwned),
            ("PATCH /api/v1/nodes/a", Refuse, Allow),
            ("GET /api/v1/pods", Refuse, Allow),
            ("POST /api/v1/namespaces/market/pods/web/eviction", Refuse, Allow),
            ("PATCH /api/v1/nodes/b", Refuse, Refuse),
            ("DELETE /api/v1/nodes/a", Refuse, Refuse),
            ("GET /api/v1/nodes/a/proxy/pods", Refuse, Refuse),
            ("DELETE /api/v1/namespaces/market/pods/web", Refuse, Refuse),
            ("DELETE /api/v1/namespaces/market", Refuse, Refuse),
            ("GET /api/v1/secrets", Refuse, Refuse),
            ("GET /api/v1/watch/namespaces/market/secrets", Refuse, Refuse),
            ("POST /apis/rbac.authorization.k8s.io/v1/clusterrolebindings", Refuse, Refuse),
            ("GET /api/v1/namespaces/shop/../market/secrets", Refuse, Refuse),
            ("GET /api/v1/namespaces/shop/%2E%2E/market/secrets", Refuse, Refuse),
            ("GET /logs/audit.log", Refuse, Refuse),
        ] {
            let (method, path) = request.split_once(' ').unwrap();
            let decide =
                |nodes| Scope { namespaces: ["shop".to_owned()].into(), nodes }.decide(&method.parse().unwrap(), path);
            assert_eq!((decide(vec![]), decide(vec!["a".to_owned()])), (usually, in_drain), "{request}");
        }
    }
}
