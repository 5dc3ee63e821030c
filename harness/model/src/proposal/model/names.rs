//! Finds the Services, ports, Secrets and workloads that a contract refers to, but that are missing from the manifests
//! of its overlay.
//!
//! Objects that an operator or a Job may create are checked at run time instead. If the contract promises that an
//! object exists, its absence is a failure of the deployment and not an error in the contract, so a scenario reports
//! it.

use crate::contract::OverlayContract;
use crate::contract::model::ManifestName;
use crate::contract::objective::{Pipeline, Serving, with_request_settings};
use crate::contract::own_client::OwnClient;
use crate::contract::records::Records;
use crate::contract::reference::Ref;
use crate::contract::request::Request;
use gauntlet_findings::problem::{Problem, Problems};
use gauntlet_findings::suggest;
use gauntlet_manifests::endpoint::{self, Endpoint};
use gauntlet_manifests::workload::{Workload, references};
use gauntlet_manifests::yaml::Located;
use gauntlet_manifests::{Manifest, Manifests, built_in_kinds, dns, entrance, list};
use serde_json::Value;

/// Checks the names in the contract of a [model](super::Model) against its objects.
///
/// # Errors
/// Lists each name that matches no object, with its position in the contract file.
pub fn check_names(deployment: OverlayContract<'_>, objects: &[Value]) -> Result<(), Problems> {
    let Some(file) = &deployment.contract.origin.file else { return Ok(()) };
    let all = Manifest::rendered(objects);
    let mut endpoints = with_request_settings(endpoint::endpoints(objects), deployment.endpoints());
    endpoints.extend(entrance::endpoints(objects, &endpoints, |_| true));
    let names = Names { file, deployment, manifests: Manifests::new(&all), endpoints };
    let mut problems: Vec<Problem> = deployment.records().flat_map(|records| names.check_records(records)).collect();
    problems.extend(deployment.pipelines().flat_map(|pipeline| names.check_pipeline(pipeline)));
    problems.extend(deployment.entries::<OwnClient>().flat_map(|client| names.check_client(client)));
    problems.extend(deployment.endpoints().filter_map(|entry| names.check_endpoint(entry)));
    problems.extend(deployment.manifest_names().filter_map(|name| names.check_name(name)));
    problems.sort_by_key(|problem| (problem.line, problem.column));
    if problems.is_empty() { Ok(()) } else { Err(Problems(problems)) }
}

struct Names<'a> {
    file: &'a str,
    deployment: OverlayContract<'a>,
    manifests: Manifests<'a>,
    /// What clients will request.
    endpoints: Vec<Endpoint>,
}

impl<'a> Names<'a> {
    fn check_records(&self, records: &Records) -> Vec<Problem> {
        let namespace = self.services(records.write.host()).first().map(|service| service.namespace());
        let secrets = records.secrets.values();
        let secrets = secrets
            .filter_map(|secret| self.check_secret(&secret.secret, namespace, &secret.secret, Some(&secret.key)));
        records.requests().filter_map(|request| self.check_request(request)).chain(secrets).collect()
    }

    fn check_pipeline(&self, pipeline: &Pipeline) -> Vec<Problem> {
        // A worker may exist in other overlays only.
        let is_listed =
            |name: &Ref| self.deployment.contract.workloads.iter().any(|workload| workload.name.value == name.value);
        let workloads = std::iter::once(&pipeline.workload).chain(&pipeline.workers).filter(|name| !is_listed(name));
        let unknown = workloads.filter_map(|name| self.check_name(&ManifestName::Workload(name.clone())));
        let requests = [&pipeline.submit, &pipeline.status].into_iter().filter(|_| pipeline.promise.is_none());
        unknown.chain(requests.filter_map(|request| self.check_request(request))).collect()
    }

    fn check_request(&self, request: &Located<Request>) -> Option<Problem> {
        let host = request.host();
        if self.endpoints.iter().any(|endpoint| endpoint.is_outside() && endpoint.host() == host) {
            return None;
        }
        match self.services(host)[..] {
            [service] => self.check_port(request, service),
            [] if self.is_ingress_host(host) => {
                let hint =
                    format!("name the Service behind it, or add an entry with a URL of {host} under `endpoints`");
                Some(self.problem(request, format!("`{host}` is the host of an Ingress"), Some(hint)))
            }
            [] => self.missing_service(request, host),
            _ => {
                let hint = format!("write it as {host}.NAMESPACE.svc");
                Some(self.problem(request, format!("several namespaces have a Service `{host}`"), Some(hint)))
            }
        }
    }

    fn check_port(&self, request: &Located<Request>, service: &Manifest) -> Option<Problem> {
        let spec = &service.object["spec"];
        let port = request.port()?.to_string();
        let ports: Vec<String> = list(spec, "ports").map(|port| port["port"].to_string()).collect();
        // A headless Service leads to every port of its pods.
        if spec["clusterIP"] == "None" || ports.is_empty() || ports.contains(&port) {
            return None;
        }
        let message = format!("the Service `{}` has no port {port}", service.name());
        Some(self.problem(request, message, Some(format!("it has {}", ports.join(", ")))))
    }

    fn check_client(&self, client: &OwnClient) -> Vec<Problem> {
        let Some(workload) = self.deployment.workload(&client.workload) else {
            return Vec::from_iter(self.check_name(&ManifestName::Workload(client.workload.clone())));
        };
        let namespace = Some(workload.namespace.as_str());
        let spec = client.pod_spec();
        let secrets = references(&spec)
            .into_iter()
            .filter(|reference| reference.object.kind == "Secret" && !reference.is_optional);
        secrets
            .map(|reference| reference.object)
            .filter_map(|secret| self.check_secret(&client.name, namespace, secret.name, secret.key))
            .collect()
    }

    fn check_endpoint(&self, entry: &Serving) -> Option<Problem> {
        let is_promised = entry.promise.is_some() || entry.rollouts.is_some();
        let name = entry.service().filter(|name| !is_promised && self.services(name).is_empty())?;
        self.missing_service(entry.place()?, name)
    }

    fn check_name(&self, name: &ManifestName) -> Option<Problem> {
        match name {
            ManifestName::Workload(name) => {
                let known = self.deployment.workloads().map(|workload| workload.name.as_str());
                self.deployment.workload(name).is_none().then(|| self.missing(name, "workload", name, known))
            }
            ManifestName::Replicated(name) => {
                let is_scaled =
                    |workload: &Workload<'_>| workload.kind == "DaemonSet" || workload.scaled_from.is_some();
                self.check_property(name, "has one pod, and so no replica and no peer", |workload| {
                    workload.replicas() > 1 || is_scaled(workload)
                })
            }
            ManifestName::WithPvcs(name) => {
                let has_pvcs = |workload: &Workload<'_>| {
                    list(&workload.manifest.object["spec"], "volumeClaimTemplates").next().is_some()
                };
                self.check_property(name, "has no `volumeClaimTemplates`, and so no volume of one member", has_pvcs)
            }
            ManifestName::Endpoint(name) => {
                let known = || self.endpoints.iter().map(|endpoint| endpoint.name.as_str());
                let exists = known().any(|known| known == name.value) || self.may_be_created("Service", None, name);
                (!exists).then(|| self.missing(name, "Service with an address and pods", name, known()))
            }
            ManifestName::Kind(name) => self.check_kind(name),
        }
    }

    fn check_kind(&self, name: &Ref) -> Option<Problem> {
        let definitions = self.manifests.by_kind("CustomResourceDefinition");
        let defined = definitions.filter_map(|definition| definition.object["spec"]["names"]["kind"].as_str());
        let deployed = self.manifests.all.iter().map(|manifest| manifest.kind());
        let mut known: Vec<&str> = built_in_kinds::names().collect();
        known.extend(defined.chain(deployed));
        if known.contains(&name.as_str()) {
            return None;
        }
        let closest = suggest::closest(name, known).map(|closest| format!("; or did you mean `{closest}`?"));
        let hint = format!("a custom resource needs its `apiVersion`{}", closest.unwrap_or_default());
        let message = format!("neither Kubernetes nor the manifests have the kind `{}`", name.value);
        Some(self.problem(name, message, Some(hint)))
    }

    /// Reports a workload that lacks a property. A workload that is not in the manifests is not reported, since it may
    /// have any property.
    fn check_property(
        &self,
        name: &Ref,
        complaint: &str,
        has_property: impl Fn(&Workload<'a>) -> bool,
    ) -> Option<Problem> {
        let mut named = self.manifests.workloads.iter().filter(|workload| workload.name == name.value).peekable();
        named.peek()?;
        (!named.any(has_property))
            .then(|| self.problem(name, format!("the workload `{}` {complaint}", name.value), None))
    }

    /// Checks that a Secret and its key exist. Without a `namespace`, the Secret may be in any namespace.
    fn check_secret(&self, at: &Ref, namespace: Option<&str>, name: &str, key: Option<&str>) -> Option<Problem> {
        let mut secrets = self.secrets();
        secrets.retain(|secret| namespace.is_none_or(|wanted| wanted == secret.namespace));
        let named: Vec<&Secret<'_>> = secrets.iter().filter(|secret| secret.name == name).collect();
        // Add-ons create Secrets for kinds such as SealedSecret, ExternalSecret and Certificate.
        let asks_for_secret = |manifest: &Manifest| {
            let spec = &manifest.object["spec"];
            manifest.name() == name || spec["secretName"] == name || spec["target"]["name"] == name
        };
        if self.manifests.undefined().any(asks_for_secret) || self.may_be_created("Secret", namespace, name) {
            return None;
        }
        if named.is_empty() {
            return Some(self.missing(at, "Secret", name, secrets.iter().map(|secret| secret.name)));
        }
        // A Secret without keys, such as that of a token, is filled on the cluster.
        let keys: Vec<&str> = named.iter().flat_map(|secret| secret.keys.iter().copied()).collect();
        let key = key.filter(|key| !keys.is_empty() && !keys.contains(key))?;
        Some(self.problem(at, format!("the Secret `{name}` has no key `{key}`"), suggest::sentence(key, keys)))
    }

    /// The Secrets of the manifests and those that a run creates.
    fn secrets(&self) -> Vec<Secret<'a>> {
        let from_manifests = self.manifests.by_kind("Secret").map(|secret| {
            let values = ["data", "stringData"].into_iter().filter_map(|field| secret.object[field].as_object());
            let keys = values.flat_map(|values| values.keys()).map(String::as_str).collect();
            Secret { namespace: secret.namespace(), name: secret.name(), keys }
        });
        let created = self.deployment.secrets().map(|secret| Secret {
            namespace: &secret.namespace,
            name: &secret.name,
            keys: secret.values.keys().map(String::as_str).collect(),
        });
        let certificates = self.deployment.certificates().map(|certificate| Secret {
            namespace: &certificate.namespace,
            name: &certificate.secret,
            keys: certificate.keys.iter().map(|key| key.name()).collect(),
        });
        let sourced = self.deployment.contract.prerequisites.sourced.iter().map(|secret| Secret {
            namespace: &secret.namespace,
            name: &secret.name,
            keys: secret.values.keys().map(String::as_str).collect(),
        });
        from_manifests.chain(created).chain(certificates).chain(sourced).collect()
    }

    fn services(&self, host: &str) -> Vec<&'a Manifest> {
        let Some((name, namespace)) = dns::service_of(host) else { return vec![] };
        let named = self.manifests.named("Service", name);
        named.filter(|service| namespace.is_none_or(|wanted| wanted == service.namespace())).collect()
    }

    fn is_ingress_host(&self, host: &str) -> bool {
        let mut rules = self.manifests.by_kind("Ingress").flat_map(|ingress| list(&ingress.object["spec"], "rules"));
        rules.any(|rule| rule["host"] == host)
    }

    fn may_be_created(&self, kind: &str, namespace: Option<&str>, name: &str) -> bool {
        let namespaces = namespace.map_or_else(|| self.manifests.namespaces(), |namespace| [namespace].into());
        namespaces.into_iter().any(|namespace| crate::lint::may_be_created(&self.manifests, kind, namespace, name))
    }

    fn missing_service<T>(&self, at: &Located<T>, host: &str) -> Option<Problem> {
        if dns::service_of(host).is_some_and(|(name, namespace)| self.may_be_created("Service", namespace, name)) {
            return None;
        }
        let host_of = |service: &Manifest| match host.contains('.') {
            true => format!("{}.{}.svc", service.name(), service.namespace()),
            false => service.name().to_owned(),
        };
        let known: Vec<String> = self.manifests.by_kind("Service").map(host_of).collect();
        Some(self.missing(at, "Service", host, known.iter().map(String::as_str)))
    }

    fn missing<'k, T>(&self, at: &Located<T>, what: &str, name: &str, known: impl Iterator<Item = &'k str>) -> Problem {
        let message = format!("no {what} is called `{name}` in the overlay {}", self.deployment.overlay_name);
        self.problem(at, message, suggest::sentence(name, known.collect::<Vec<&str>>()))
    }

    fn problem<T>(&self, at: &Located<T>, message: String, suggestion: Option<String>) -> Problem {
        Problem { suggestion, ..at.problem(self.file, message) }
    }
}

struct Secret<'a> {
    namespace: &'a str,
    name: &'a str,
    keys: Vec<&'a str>,
}
