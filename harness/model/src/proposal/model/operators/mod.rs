//! Finds the workloads that depend on a custom resource whose operator is absent. Gauntlet knows no operator by name.
//! Instead, a workload depends on a resource if it uses a missing object whose name is derived from the resource's name
//! or appears in the resource. A workload that calls such a workload depends on the resource too.
//!
//! - `hosts`: the hosts that a workload's settings name
//! - `resource`: what an operator may create for a resource

mod hosts;
mod resource;
#[cfg(test)]
mod tests;

use crate::connections::{Graph, Peer, declared};
use crate::contract::OverlayContract;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::address::{self, ServiceName};
use gauntlet_manifests::pod_template::{self, service_account};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, absent, list, secret_source};
use resource::Resource;
use std::collections::{BTreeMap, BTreeSet};

const TO_ADD: &str = "name the operator's chart or manifests first: gauntlet run OPERATOR APPLICATION; with a \
    contract, add them to its overlay";

findings! {
    #[derive(Debug, Clone)]
    pub OperatorAbsent {
        workload: String,
        /// What the workload uses or calls, such as `Service orders-rw`.
        needs: String,
        /// Such as `Cluster orders`.
        resource: String,
        group: String,
        /// The observed failure that the operator's absence may explain.
        seen: Option<Finding>,
    } = "operator-absent" => {
        let seen = seen.as_ref().map(|seen| format!("\n{seen}")).unwrap_or_default();
        let cause = format!("{workload} depends on {resource} through {needs}, and the operator of {group} is absent");
        format!("{cause}{seen}\nhint: {TO_ADD}")
    };
    DependentsNotJudged { workloads: Vec<String> } = "dependents-not-judged"
        => format!("not tested, since they depend on an operator that is absent: {}", workloads.join(", "));
}

/// The workloads that depend on an absent operator, each with the reason.
pub type Dependents = BTreeMap<Peer, OperatorAbsent>;

/// The custom resources of a deployment whose operator is absent, and the workloads that depend on them.
#[derive(Debug, Clone, Default)]
pub struct AbsentOperators {
    resources: Vec<Resource>,
    /// The deployment's manifests. Empty if `resources` is empty.
    manifests: Vec<Manifest>,
    dependents: Dependents,
    /// Each workload, paired with each host that its settings name.
    calls: Vec<(Peer, Peer)>,
}

impl AbsentOperators {
    pub(super) fn new(user_contract: OverlayContract<'_>, known: &Manifests<'_>) -> Self {
        // If the contract lists its prerequisites, Gauntlet itself runs the pods of custom resources that have a pod
        // template, such as Argo Rollouts. Those resources then need no operator.
        let is_run_by_gauntlet = |manifest: &Manifest| {
            user_contract.contract.origin.lists_prerequisites && pod_template::spec_path(&manifest.object).is_some()
        };
        let resources = absent::resources(known)
            .into_iter()
            .filter(|resource| !is_run_by_gauntlet(resource))
            .filter_map(Resource::new);
        let mut absent = Self { resources: resources.collect(), ..Self::default() };
        if absent.is_empty() {
            return absent;
        }
        absent.manifests = known.all.iter().copied().cloned().collect();
        let sources = secret_source::sources(known);
        let mut defined_objects: BTreeSet<[&str; 3]> =
            sources.iter().map(|source| ["Secret", source.namespace, source.name]).collect();
        defined_objects
            .extend(known.all.iter().map(|manifest| [manifest.kind(), manifest.namespace(), manifest.name()]));
        let certificates = known.by_kind("Certificate");
        defined_objects.extend(certificates.filter_map(|request| {
            Some(["Secret", request.namespace(), request.object["spec"]["secretName"].as_str()?])
        }));
        for workload in declared::workloads(known) {
            let peer = Peer::from_manifest(workload.manifest);
            let hosts = hosts::in_settings(known, &sources, &workload);
            absent.calls.extend(hosts.iter().map(|host| (peer.clone(), Peer::host(host))));
            let used = used_objects(&workload).into_iter();
            let mut missing =
                used.filter(|(kind, name)| !defined_objects.contains(&[*kind, workload.namespace, *name]));
            let reason = missing.find_map(|(kind, name)| {
                Some(absent.creator(kind, workload.namespace, name)?.needed_by(&peer, format!("{kind} {name}")))
            });
            absent.dependents.extend(reason.map(|reason| (peer, reason)));
        }
        absent.dependents = absent.dependents_with(&declared::graph(known));
        absent
    }

    pub(super) fn remark(&self) -> Option<Finding> {
        let workloads: Vec<String> = self.dependents.keys().map(Peer::to_string).collect();
        (!workloads.is_empty()).then(|| DependentsNotJudged { workloads }.into())
    }

    pub fn is_empty(&self) -> bool {
        self.resources.is_empty()
    }

    /// The workloads that depend on an absent operator, according to the manifests alone.
    pub fn dependents(&self) -> &Dependents {
        &self.dependents
    }

    /// The workloads that depend on an absent operator, according to the manifests and the calls in `graph`.
    pub fn dependents_with(&self, graph: &Graph) -> Dependents {
        let known = Manifests::new(&self.manifests);
        let calls = self.calls.iter().map(|(from, to)| (from, to));
        let mut dependents = self.dependents.clone();
        let mut dependencies = Vec::new();
        for (from, to) in calls.chain(graph.edges().iter().map(|edge| (&edge.from, &edge.to))) {
            dependencies.push((from, to.clone()));
            for name in services(&known, from, to) {
                let behind = behind(&known, name);
                if let Some(resource) = self.server(&known, name).filter(|_| behind.is_empty()) {
                    let reason = resource.needed_by(from, format!("Service {}", name.service));
                    dependents.entry(from.clone()).or_insert(reason);
                }
                dependencies.extend(behind.into_iter().map(|callee| (from, callee)));
            }
        }
        // A workload that calls a dependent is a dependent too. Repeat until no workload is added.
        while let Some((from, to)) =
            dependencies.iter().find(|(from, to)| dependents.contains_key(to) && !dependents.contains_key(*from))
        {
            let reason = OperatorAbsent { workload: from.to_string(), needs: to.to_string(), ..dependents[to].clone() };
            dependents.insert((*from).clone(), reason);
        }
        dependents
    }

    /// Whether one of the operators may create this object.
    pub fn may_create(&self, kind: &str, namespace: &str, name: &str) -> bool {
        self.creator(kind, namespace, name).is_some()
    }

    /// The workloads behind the Service of this namespace and name.
    pub fn behind(&self, namespace: &str, service: &str) -> Vec<Peer> {
        behind(&Manifests::new(&self.manifests), ServiceName { pod: None, service, namespace })
    }

    fn creator(&self, kind: &str, namespace: &str, name: &str) -> Option<&Resource> {
        self.resources.iter().find(|resource| resource.may_yield(kind, namespace, name))
    }

    /// The custom resource whose operator would provide this Service. If the manifests lack the Service, the operator
    /// would create the Service itself. Otherwise it would create the Service's pods, or the target of its
    /// `externalName`.
    fn server(&self, known: &Manifests<'_>, name: ServiceName<'_>) -> Option<&Resource> {
        let creator_of_service = |name: ServiceName<'_>| self.creator("Service", name.namespace, name.service);
        let Some(service) = known.find("Service", name.namespace, name.service) else {
            return creator_of_service(name);
        };
        let spec = &service.object["spec"];
        if let Some(host) = spec["externalName"].as_str().filter(|host| address::is_qualified(host)) {
            let names = address::service_names(host, name.namespace).into_iter();
            return names
                .filter(|name| !known.has("Service", name.namespace, name.service))
                .find_map(creator_of_service);
        }
        let mut labels = spec["selector"].as_object()?.values();
        labels.find_map(|value| self.creator("Pod", name.namespace, value.as_str()?))
    }
}

/// The kinds and names of the objects that a workload's pods need in order to start.
fn used_objects<'a>(workload: &Workload<'a>) -> Vec<(&'a str, &'a str)> {
    let account = Some(service_account(workload.spec())).filter(|name| *name != "default");
    let drivers = list(workload.spec(), "volumes").filter_map(|volume| volume["csi"]["driver"].as_str());
    let mut used: Vec<(&str, &str)> = workload.needs().into_iter().map(|need| (need.kind, need.name)).collect();
    used.extend(account.map(|name| ("ServiceAccount", name)));
    used.extend(drivers.map(|name| ("CSIDriver", name)));
    used
}

/// The Services that a peer may refer to. `orders.com` is not a Service, unless a namespace `com` exists.
fn services<'a>(known: &Manifests<'_>, from: &'a Peer, to: &'a Peer) -> Vec<ServiceName<'a>> {
    let mut names = match to.kind.as_str() {
        "host" => address::service_names(&to.name, &from.namespace),
        "Service" => vec![ServiceName { pod: None, service: &to.name, namespace: &to.namespace }],
        _ => vec![],
    };
    let exists = |namespace: &str| known.all.iter().any(|manifest| manifest.namespace() == namespace);
    // In `web.shop`, the second label is a namespace rather than a Service.
    let is_namespace =
        |name: &ServiceName<'_>| to.name.ends_with(name.service) && name.pod.is_some() && exists(name.service);
    names.retain(|name| address::is_qualified(&to.name) || (exists(name.namespace) && !is_namespace(name)));
    names
}

fn behind(known: &Manifests<'_>, name: ServiceName<'_>) -> Vec<Peer> {
    let workloads = declared::workloads(known).into_iter();
    let is_named = |service: &Manifest| (service.namespace(), service.name()) == (name.namespace, name.service);
    let selected = workloads.filter(|workload| known.services(workload).any(is_named));
    selected.map(|workload| Peer::from_manifest(workload.manifest)).collect()
}
