//! Finds Services that select no pods, and Ingresses, routes and webhooks whose traffic reaches no pod.

use super::causes::Cause;
use super::creators::Wanted;
use super::selectors::is_misspelt;
use super::{Lint, Pods, Problem, Reference, distinct, missing_port, nginx, refused_path};
use gauntlet_findings::built_in_check::{BuiltInCheck, REFERS};
use gauntlet_findings::findings;
use gauntlet_manifests::{Manifest, list, target_port};
use serde_json::Value;

findings! {
    NoEndpoints { service: String } = "no-endpoints"
        => format!("it routes to Service {service}, which has neither a selector nor endpoints");
    MissingTargetPort { port: String } = "missing-target-port"
        => format!("no container of its pods has a port named {port}");
}

impl<'a> Lint<'a, '_> {
    pub(super) fn service(&self, service: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let spec = &service.object["spec"];
        if spec["selector"].as_object().is_none_or(serde_json::Map::is_empty) {
            return vec![];
        }
        let selector = serde_json::json!({"matchLabels": spec["selector"]});
        let pods = self.selected(service.namespace(), &selector);
        if pods.is_empty() {
            return self.selects_none(service, &selector).into_iter().collect();
        }
        let problem = |port: &Value| {
            let name = port["targetPort"]
                .as_str()
                .filter(|_| pods.iter().all(|workload| workload.port(target_port(port)).is_none()))?;
            let problem = Problem::new(name, MissingTargetPort { port: name.to_owned() })
                .error_if(self.is_missed(service, port, pods[0]))
                .caused_by(Cause::Missing(format!("port {name} of {}", pods[0].manifest.name())));
            Some((REFERS, problem.unless(self.creator_of_pods(service, &selector))))
        };
        list(spec, "ports").filter_map(problem).collect()
    }

    /// Whether it does harm that this Service port's `targetPort` names no container port. It does, for example, if the
    /// port has a client, or was probably meant for a container port that now gets no traffic.
    fn is_missed(&self, service: &Manifest, port: &Value, pods: &Pods<'a>) -> bool {
        let spec = &service.object["spec"];
        let targeted_ports: Vec<u64> =
            self.service_ports(pods).iter().filter_map(|service_port| pods.port(target_port(service_port))).collect();
        // Clients of a headless Service connect straight to the pods, so `targetPort` does not matter to them. If the
        // pods declare the Service's port number, only routes and webhooks are affected.
        if spec["clusterIP"] == "None" {
            let is_declared =
                pods.declared_ports().any(|container_port| container_port["containerPort"] == port["port"]);
            let client =
                if is_declared { self.forwarder(service, Some(port)) } else { self.client(service, Some(port)) };
            return client.is_some();
        }
        let is_first = std::ptr::eq(port, &spec["ports"][0]);
        let is_intended_port = |declared: &Value| {
            let names = declared["name"].as_str().zip(port["targetPort"].as_str());
            declared["containerPort"] == port["port"]
                || names.is_some_and(|(declared_name, target)| {
                    port["name"] == declared_name || is_misspelt(target, declared_name)
                })
        };
        let gets_no_traffic =
            |declared: &&Value| !targeted_ports.iter().any(|number| declared["containerPort"] == *number);
        targeted_ports.is_empty()
            || (is_first && service.name() == pods.manifest.name())
            || pods.declared_ports().filter(gets_no_traffic).any(is_intended_port)
            || self.client(service, Some(port)).is_some()
    }

    /// Reports webhooks whose Service or Service port is missing. Such a webhook rejects every request that it matches.
    pub(super) fn webhooks(&self, configuration: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let webhook_problem = |webhook: &'a Value| {
            let called_service = &webhook["clientConfig"]["service"];
            let namespace = called_service["namespace"].as_str()?;
            let name = called_service["name"].as_str()?;
            let service_name = format!("{namespace}/{name}");
            let Some(service) = self.manifests.find("Service", namespace, name) else {
                return Some(self.missing_service(Reference::Webhook, namespace, name, &service_name));
            };
            let port = called_service["port"].as_u64().unwrap_or(443);
            let has_port = list(&service.object["spec"], "ports").any(|service_port| service_port["port"] == port);
            (!has_port).then(|| missing_port(Reference::Webhook, service_name, port.to_string()))
        };
        let mut problems: Vec<Problem> = list(&configuration.object, "webhooks").filter_map(webhook_problem).collect();
        problems.dedup();
        problems.into_iter().map(|problem| (REFERS, problem)).collect()
    }

    pub(super) fn ingress(&self, ingress: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let spec = &ingress.object["spec"];
        let paths = || list(spec, "rules").flat_map(|rule| list(&rule["http"], "paths"));
        let refused = |path: &Value| {
            let finding = refused_path(ingress, path)?;
            Some(Problem::new(path["path"].as_str()?, finding))
        };
        let mut problems: Vec<Problem> = paths().filter_map(refused).collect();
        let same_routes = nginx::routes(ingress).into_iter().filter_map(|route| self.routes.get(&route));
        let others = same_routes.flat_map(|all| all.iter().take_while(|other| !std::ptr::eq(**other, ingress)));
        problems.extend(others.flat_map(|other| nginx::duplicate_paths(ingress, other)));
        for backend in
            paths().map(|path| &path["backend"]).chain([&spec["defaultBackend"]]).map(|backend| &backend["service"])
        {
            // With the port name `use-annotation`, the AWS load balancer controller reads the backend from an
            // annotation, so no Service is needed.
            let is_annotated = backend["port"]["name"] == "use-annotation";
            let Some(name) = backend["name"].as_str().filter(|_| !is_annotated) else { continue };
            problems.extend(self.leads_nowhere(Some(ingress), ingress.namespace(), name, &backend["port"]));
        }
        distinct(problems).map(|problem| (REFERS, problem)).collect()
    }

    /// Checks the backends of a Gateway API route.
    pub(super) fn route(&self, route: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let backends = list(&route.object["spec"], "rules").flat_map(|rule| list(rule, "backendRefs"));
        let services = backends.filter(|backend| backend["kind"].as_str().is_none_or(|kind| kind == "Service"));
        let problem = |backend: &Value| {
            let stated = backend["namespace"].as_str();
            let from = Some(route).filter(|_| stated.is_none());
            let port = serde_json::json!({"number": backend["port"]});
            self.leads_nowhere(from, stated.unwrap_or(route.namespace()), backend["name"].as_str()?, &port)
        };
        services.filter_map(problem).map(|problem| (REFERS, problem)).collect()
    }

    /// Returns a problem if traffic to this Service port, given by number or name, reaches no pod. `from` is the
    /// Ingress or route that refers to the Service, or `None` if the reference states the Service's namespace.
    fn leads_nowhere(&self, from: Option<&Manifest>, namespace: &str, name: &str, port: &Value) -> Option<Problem> {
        let Some(service) = self.manifests.find("Service", namespace, name) else {
            return Some(match from {
                Some(from) => self.missing(from, Reference::Route, "Service", name),
                None => self.missing_service(Reference::Route, namespace, name, name),
            });
        };
        let spec = &service.object["spec"];
        let lacks_endpoints =
            spec["selector"].is_null() && spec["type"] != "ExternalName" && !self.has_endpoints(service);
        let no_endpoints_problem = lacks_endpoints.then(|| {
            let creator = |kind| self.creator(Wanted::named(kind, namespace, name));
            let problem = Problem::new(name, NoEndpoints { service: name.to_owned() });
            problem.unless(creator("Endpoints").or_else(|| creator("EndpointSlice")))
        });
        let is_wanted_port = |known: &Value| match port["name"].as_str() {
            Some(name) => known["name"] == name,
            None => known["port"] == port["number"],
        };
        if list(spec, "ports").any(is_wanted_port) || no_endpoints_problem.as_ref().is_some_and(Problem::is_certain) {
            return no_endpoints_problem;
        }
        let port = port["name"].as_str().map_or_else(|| port["number"].to_string(), str::to_owned);
        Some(missing_port(Reference::Route, name.to_owned(), port))
    }

    /// Whether a Service without a selector has manually defined endpoints.
    fn has_endpoints(&self, service: &Manifest) -> bool {
        const SERVICE: &str = "kubernetes.io/service-name";
        let is_of_service = |slice: &Manifest| {
            slice.namespace() == service.namespace() && slice.object["metadata"]["labels"][SERVICE] == service.name()
        };
        self.manifests.has("Endpoints", service.namespace(), service.name())
            || self.manifests.by_kind("EndpointSlice").any(is_of_service)
    }
}
