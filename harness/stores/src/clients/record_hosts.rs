//! Reads from the cluster what a records client needs: the Services behind its hosts, and its secrets. A records client
//! writes and reads data through the application's API. It never sends a request to a host outside the deployment.

use super::environment::variable_of;
use gauntlet_cluster::live::LiveContext;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, suggest};
use gauntlet_manifests::dns;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::contract::records::Records;
use k8s_openapi::api::core::v1::{Secret, Service};
use kube::Api;
use serde_json::Value;
use std::collections::BTreeMap;

/// One endpoint for each host in the requests, named after the host. The host of `write` comes first.
///
/// # Errors
/// A host belongs neither to a Service of the deployment nor to an endpoint.
pub async fn hosts(ctx: &LiveContext, records: &Records) -> Result<Vec<Endpoint>, Error> {
    let mut hosts: Vec<Endpoint> = Vec::new();
    for host in records.requests().map(|request| request.host()) {
        if hosts.iter().all(|known| known.name != host) {
            let found = resolve(ctx, host).await;
            hosts.push(found.map_err(|error| error.doing(format!("cannot write the records {}", records.name.value)))?);
        }
    }
    Ok(hosts)
}

async fn resolve(ctx: &LiveContext, host: &str) -> Result<Endpoint, Error> {
    if let Some(outside) = ctx
        .endpoints
        .iter()
        .find(|endpoint| endpoint.is_outside() && endpoint.host() == host && endpoint.address.is_some())
    {
        return Ok(Endpoint { name: host.to_owned(), ..outside.clone() });
    }
    let services: Vec<(&str, &str)> = ctx.deployed_objects().iter().filter_map(service_name).collect();
    let (namespace, name) = service_of(host, &services).map_err(|error| {
        let hosts: Vec<String> = services.iter().map(|(namespace, name)| format!("{name}.{namespace}.svc")).collect();
        let error = suggest::sentence(host, hosts.iter().map(String::as_str)).into_iter().fold(error, Error::hint);
        error.hint("the host of an Ingress also needs an entry under `endpoints`")
    })?;
    let found = Api::<Service>::namespaced(ctx.access().client.clone(), namespace).get(name).await;
    let spec = found.with_context(|| format!("cannot get Service {namespace}/{name}"))?.spec.unwrap_or_default();
    if spec.external_name.is_some() {
        return Err(Error::input(format!("the Service {name} leads out of the cluster")));
    }
    let address = spec.cluster_ip.filter(|address| address != "None");
    if address.is_none() && !host.contains('.') {
        return Err(Error::input(format!("the Service {name} is headless: write its host as {name}.{namespace}.svc")));
    }
    Ok(Endpoint {
        name: host.to_owned(),
        service: name.to_owned(),
        namespace: namespace.to_owned(),
        url: format!("http://{name}.{namespace}.svc"),
        address,
        labels: spec.selector.unwrap_or_default(),
        ..Endpoint::default()
    })
}

/// The namespace and name of a Service.
fn service_name(object: &Value) -> Option<(&str, &str)> {
    let metadata = Some(&object["metadata"]).filter(|_| object["kind"] == "Service")?;
    Some((metadata["namespace"].as_str().unwrap_or("default"), metadata["name"].as_str()?))
}

/// Finds the Service that `host` names, either directly or as `POD.SERVICE`.
fn service_of<'a>(host: &str, services: &[(&'a str, &'a str)]) -> Result<(&'a str, &'a str), Error> {
    let matches_host = |service: &&(&str, &str)| {
        dns::service_of(host).is_some_and(|(name, namespace)| {
            name == service.1 && namespace.is_none_or(|namespace| namespace == service.0)
        })
    };
    match services.iter().filter(matches_host).collect::<Vec<_>>()[..] {
        [service] => Ok(*service),
        [] => Err(Error::input(format!("the host {host} is no Service of the deployment"))),
        _ => Err(Error::input(format!("several namespaces have a Service {host}: write it as {host}.NAMESPACE.svc"))),
    }
}

/// Reads the Secrets that `records` refers to from `namespace`, and returns their values as environment variables.
///
/// # Errors
/// A Secret cannot be read, or lacks its key.
pub async fn credentials(
    ctx: &LiveContext,
    records: &Records,
    namespace: &str,
) -> Result<BTreeMap<String, String>, Error> {
    let api = Api::<Secret>::namespaced(ctx.access().client.clone(), namespace);
    let mut variables = BTreeMap::new();
    for (placeholder, reference) in &records.secrets {
        let name = reference.secret.as_str();
        let key = reference.key.as_str();
        let secret = api.get(name).await.with_context(|| format!("cannot read the Secret {namespace}/{name}"))?;
        let value = secret.data.and_then(|mut data| String::from_utf8(data.remove(key)?.0).ok());
        let value =
            value.ok_or_else(|| Error::input(format!("the Secret {namespace}/{name} has no text under `{key}`")))?;
        variables.insert(variable_of(placeholder), value);
    }
    Ok(variables)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_names_one_service_of_the_deployment_or_is_refused() {
        let services = [("shop", "web"), ("shop", "db"), ("bank", "db")];
        for (host, expected) in [
            ("web", Some(("shop", "web"))),
            ("web.shop", Some(("shop", "web"))),
            ("db.bank.svc.cluster.local", Some(("bank", "db"))),
            ("db-0.db.shop.svc", Some(("shop", "db"))),
            ("db", None),
            ("web.bank.svc", None),
            ("web.example.com", None),
            ("10.0.0.1", None),
        ] {
            assert_eq!(service_of(host, &services).ok(), expected, "{host}");
        }
    }
}
