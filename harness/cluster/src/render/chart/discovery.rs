//! A fake API server on loopback for `helm template`. It reports a Kubernetes version and its APIs, but has no objects.
//! Without a server, Helm tells a chart that every API group compiled into Helm is available, including removed ones
//! such as `policy/v1beta1`.

use super::capabilities::parts;
use gauntlet_machine::programs::Kubernetes;
use gauntlet_manifests::built_in_kinds;
use http::{Request, Response, StatusCode, header};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use tokio::net::{TcpListener, TcpStream};

/// The Kubernetes version and the APIs that a chart sees in `.Capabilities`.
pub(in crate::render) struct Discovery {
    /// As in `1.32.3`.
    version: String,
    minor: u32,
    /// Each as `[GROUP/]VERSION[/KIND]`.
    pub apis: Vec<String>,
}

impl Discovery {
    /// The APIs of a Kubernetes version, plus `extra_apis`. The default version is that of embedded clusters.
    pub fn new(version: Option<&str>, extra_apis: &[String]) -> Self {
        let version =
            version.map_or_else(|| Kubernetes::default().to_string(), |text| text.trim_start_matches('v').to_owned());
        let minor = version.split(['.', '-', '+']).nth(1).and_then(|minor| minor.parse().ok()).unwrap_or(u32::MAX);
        let apis = built_in_kinds::served_by(minor).map(str::to_owned).chain(extra_apis.iter().cloned()).collect();
        Self { version, minor, apis }
    }

    /// Serves requests until accepting a connection fails, and returns that error.
    pub async fn serve(&self, listener: TcpListener) -> std::io::Error {
        crate::api_proxy::accept(&listener, |stream| self.serve_connection(stream)).await
    }

    /// Serves one connection. Errors are ignored here, because Helm reports a broken connection itself.
    async fn serve_connection(&self, stream: TcpStream) {
        let service = hyper::service::service_fn(|request: Request<Incoming>| {
            std::future::ready(self.response(request.uri().path()))
        });
        let _ = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
    }

    fn response(&self, path: &str) -> Result<Response<String>, http::Error> {
        let response = Response::builder().header(header::CONTENT_TYPE, "application/json");
        match self.document(path) {
            Some(document) => response.body(document.to_string()),
            None => response.status(StatusCode::NOT_FOUND).body(String::new()),
        }
    }

    /// The document at a path of the API.
    fn document(&self, path: &str) -> Option<Value> {
        let segments: Vec<&str> = path.split('/').skip(1).collect();
        Some(match segments[..] {
            ["version"] => {
                json!({"major": "1", "minor": self.minor.to_string(), "gitVersion": format!("v{}", self.version)})
            }
            // Helm also asks for this path when `lookup` lists an unknown kind, and then needs a `kind` in the answer.
            ["api"] => json!({"kind": "APIVersions", "versions": ["v1"]}),
            ["apis"] => self.groups(),
            ["api", "v1"] => self.resources("", "v1"),
            // An unknown group is served as empty and not as an error, because `lookup` may name a group that the real
            // cluster has.
            ["apis", group, version] => self.resources(group, version),
            _ => return None,
        })
    }

    fn groups(&self) -> Value {
        let mut groups: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for [group, version, _] in self.apis.iter().map(|api| parts(api)) {
            groups.entry(group).or_default().insert(version);
        }
        groups.remove("");
        let mut documents = Vec::new();
        for (group, versions) in groups {
            let entry = |version: &str| json!({"groupVersion": format!("{group}/{version}"), "version": version});
            let versions: Vec<Value> = versions.into_iter().map(entry).collect();
            documents.push(json!({"name": group, "versions": versions}));
        }
        json!({"groups": documents})
    }

    fn resources(&self, group: &str, version: &str) -> Value {
        let apis = self.apis.iter().map(|api| parts(api));
        let kinds = apis.filter(|api| api[..2] == [group, version] && !api[2].is_empty()).map(|api| api[2]);
        let resources: Vec<Value> = kinds.map(|kind| json!({"name": kind.to_lowercase(), "kind": kind})).collect();
        let name = format!("{group}/{version}");
        json!({"groupVersion": name.trim_start_matches('/'), "resources": resources})
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_apis_are_those_of_the_version_and_the_given_ones() {
        let given = ["a.example/v1", "b.example/v1/Store"].map(str::to_owned);
        let discovery = Discovery::new(Some("v1.32.7-eks-4f2"), &given);
        for (path, part, expected) in [
            ("/version", r#""v1.32.7-eks-4f2""#, Some(true)),
            ("/version", r#""32""#, Some(true)),
            ("/apis", r#""policy/v1""#, Some(true)),
            ("/apis", "policy/v1beta1", Some(false)),
            ("/apis", "resource.k8s.io", Some(false)),
            ("/apis", "a.example/v1", Some(true)),
            ("/api/v1", "ConfigMap", Some(true)),
            ("/apis/b.example/v1", "Store", Some(true)),
            ("/apis/unknown.example/v1", "kind", Some(false)),
            ("/api/v1/secret/db", "", None),
        ] {
            let found = discovery.document(path).map(|document| document.to_string().contains(part));
            assert_eq!(found, expected, "{part} at {path}");
        }
    }
}
