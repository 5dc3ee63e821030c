//! Finds the S3 endpoints in a Job's settings, and decides whether each is part of the deployment. Does no I/O.

use gauntlet_cluster::s3;
use gauntlet_manifests::address::service_names;
use gauntlet_manifests::{Manifest, Manifests, dns, replacement};
use std::collections::BTreeSet;

/// The hosts that S3 clients call if no endpoint is configured.
pub const AWS_HOSTS: [&str; 4] =
    ["s3*.amazonaws.com", "s3*.*.amazonaws.com", "s3*.dualstack.*.amazonaws.com", "s3*.*.amazonaws.com.cn"];

/// A setting whose name contains one of these words is about another kind of server, not about S3.
const OTHER_SERVER_WORDS: [&str; 10] =
    ["db", "database", "postgres", "mysql", "redis", "nats", "etcd", "endpoints", "otel", "proxy"];

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Endpoint {
    /// The host name. A `*` stands for a variable whose value is unknown, as in `*.r2.example` for
    /// `$ACCOUNT.r2.example`.
    pub host: String,
    /// `None` if the endpoint states neither a port nor an HTTP scheme. The client may then use port 80 or 443.
    pub port: Option<u16>,
}

/// Where an endpoint leads.
pub enum Place<'a> {
    /// A Service of the deployment.
    Service(&'a Manifest),
    /// A host outside the deployment.
    Outside(Endpoint),
    /// The endpoint is the pod itself, or names a Service that is missing from the deployment. No stub may answer in
    /// its place.
    Nowhere,
}

impl Endpoint {
    /// Reads a URL, `HOST:PORT` or a host.
    pub fn parse(word: &str) -> Option<Self> {
        let (scheme, rest) = word.split_once("://").unwrap_or(("", word));
        // Remove the credentials before splitting off the path, because a secret key may contain slashes.
        let authority = rest.rsplit('@').next()?.split(['/', '?']).next()?;
        let (host, port) = authority.split_once(':').unwrap_or((authority, ""));
        let host = host.trim_start_matches("%(bucket)s.").trim_end_matches('.').to_lowercase();
        let implied =
            [("http", 80), ("https", 443)].into_iter().find(|(name, _)| *name == scheme).map(|default| default.1);
        // The domain (the last two labels) must not depend on an unknown variable: `*.r2.example` is accepted, but
        // `s3.*` is not.
        let is_known = host.rsplit('.').take(2).all(|label| !label.contains('*'));
        let port = port.parse().ok().or(implied);
        (is_known && dns::is_subdomain(&host.replace('*', "x"))).then_some(Self { host, port })
    }

    /// Returns where the endpoint leads when a pod in `namespace` calls it.
    pub fn place<'a>(&self, manifests: &Manifests<'a>, namespace: &str) -> Place<'a> {
        let names = service_names(&self.host, namespace);
        let is_target = |manifest: &&Manifest| {
            names.iter().any(|name| (name.service, name.namespace) == (manifest.name(), manifest.namespace()))
        };
        if let Some(service) = manifests.by_kind("Service").find(is_target) {
            return match service.object["spec"]["externalName"].as_str() {
                Some(host) => Self { host: host.trim_end_matches('.').to_owned(), port: self.port }.outside(manifests),
                None => Place::Service(service),
            };
        }
        let is_deployment_namespace = |name: &str| name == namespace || manifests.namespaces().contains(name);
        if self.host.starts_with("127.") || names.last().is_some_and(|name| is_deployment_namespace(name.namespace)) {
            return Place::Nowhere;
        }
        self.clone().outside(manifests)
    }

    /// Places a host that is not the name of a Service. Such a host is outside the deployment, unless a Service stands
    /// in for it with the annotation `gauntlet.test/replaces`.
    fn outside<'a>(self, manifests: &Manifests<'a>) -> Place<'a> {
        replacement::service_for(manifests, &self.host).map_or(Place::Outside(self), Place::Service)
    }
}

/// Splits a statement at white space, `=`, commas and quotes.
pub fn words(statement: &str) -> Vec<&str> {
    statement
        .split(|character: char| character.is_whitespace() || "=,\"'`".contains(character))
        .filter(|word| !word.is_empty())
        .collect()
}

/// The S3 endpoints in the statements that `Settings::statements` returns.
pub fn in_statements(statements: &[String]) -> BTreeSet<Endpoint> {
    statements.iter().flat_map(|statement| in_statement(statement)).collect()
}

fn in_statement(statement: &str) -> Vec<Endpoint> {
    let words = words(statement);
    let is_signed = statement.contains("sigv4") || statement.contains("AWS");
    // Scripts also use `curl` and `wget` to download tools and to notify monitoring services. So such a command counts
    // as a call to S3 only if it signs its request.
    let is_for_s3 =
        if words.contains(&"curl") || words.contains(&"wget") { is_signed } else { s3::is_mentioned(statement) };
    let endpoint = |(previous_word, word): (&str, &str)| {
        // restic names a repository as `s3:HOST/BUCKET`.
        let repository =
            word.strip_prefix("s3:").filter(|repository| repository.contains("://") || has_domain(repository));
        let is_url = word.starts_with("http://") || word.starts_with("https://");
        let follows_setting = is_endpoint_setting(previous_word) || (previous_word == "--host" && is_for_s3);
        let is_endpoint = if is_url { follows_setting || is_for_s3 } else { follows_setting && !word.contains("://") };
        Endpoint::parse(repository.or(is_endpoint.then_some(word))?)
    };
    std::iter::once("").chain(words.iter().copied()).zip(words.iter().copied()).filter_map(endpoint).collect()
}

fn has_domain(path: &str) -> bool {
    path.split('/').next().is_some_and(|host| host.contains('.'))
}

/// Whether an option or a variable of this name has an endpoint as its value.
fn is_endpoint_setting(name: &str) -> bool {
    let name = name.trim_end_matches(':').to_lowercase();
    let has = |wanted: &[&str]| name.split(['_', '-', '.']).any(|word| wanted.contains(&word));
    let is_host = has(&["host", "hostname", "server", "url"]) && (s3::is_mentioned(&name) || has(&["bucket"]));
    let is_other = has(&OTHER_SERVER_WORDS) && !s3::is_mentioned(&name);
    (has(&["endpoint"]) || name == "host_base" || is_host) && !is_other && !name.contains('/')
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn endpoints_are_found_as_each_client_is_told_them() {
        for (statement, expected) in [
            ("aws --endpoint-url=https://*.r2.example s3 cp a.gz s3://b", Some(("*.r2.example", Some(443)))),
            ("MC_HOST_x=http://key:se/cret@minio:9000", Some(("minio", Some(9000)))),
            ("mc alias set x http://192.168.1.5 key se.cret", Some(("192.168.1.5", Some(80)))),
            ("endpoint = objects.example", Some(("objects.example", None))),
            ("host_bucket = %(bucket)s.objects.example", Some(("objects.example", None))),
            ("RESTIC_REPOSITORY=s3:objects.example/dumps", Some(("objects.example", None))),
            ("curl --aws-sigv4 aws:amz -T a https://objects.example/b/a", Some(("objects.example", Some(443)))),
            ("curl -O https://downloads.example/mc", None),
            ("S3_URL=s3://my.dumps/a", None),
            ("DB_ENDPOINT=db.example", None),
            ("aws s3 ls --endpoint-url https://*", None),
        ] {
            let expected = expected.map(|(host, port)| Endpoint { host: host.to_owned(), port });
            assert_eq!(in_statement(statement), Vec::from_iter(expected), "{statement}");
        }
    }

    #[test]
    fn nothing_answers_for_a_misspelt_service() {
        let service = |name, spec| {
            let metadata = json!({"name": name, "namespace": "shop"});
            json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec})
        };
        let all =
            Manifest::rendered(&[service("minio", json!({})), service("far", json!({"externalName": "a.example"}))]);
        for (host, expected) in [
            ("minio.shop.svc", "minio"),
            ("far", "a.example"),
            ("b.example", "b.example"),
            ("minio.storage.svc", "minio.storage.svc"),
            ("mino", ""),
            ("mino.shop", ""),
        ] {
            let found = match Endpoint::parse(host).unwrap().place(&Manifests::new(&all), "shop") {
                Place::Service(service) => service.name().to_owned(),
                Place::Outside(endpoint) => endpoint.host,
                Place::Nowhere => String::new(),
            };
            assert_eq!(found, expected, "{host}");
        }
    }
}
