//! Helpers with which drivers recognise their servers in manifests, and find the servers' addresses.

use gauntlet_manifests::container::Container;
use gauntlet_manifests::endpoint::is_headless;
use gauntlet_manifests::workload::{PROBES, container_ports};
use gauntlet_manifests::{Manifest, list, target_port};
use gauntlet_model::contract::candidate::{Candidate, Redundancy};
use gauntlet_model::contract::store::Inferred;
use serde_json::{Value, json};

/// An upper bound on a store's members, since a manifest may state any number of replicas.
const MAX_MEMBERS: u64 = 1_000;

pub const TOO_FEW_VOTERS: &str = "its pods are not three or more with names from a headless Service";
pub const UNKNOWN_PRIMARY: &str = "cannot determine which member is the primary";

/// The signs that a container is a server of one kind of store. Any one sign makes the container a candidate.
pub struct ServerSignature {
    /// The names of the server's process.
    pub programs: &'static [&'static str],
    /// Typical names of the server's ports and images.
    pub names: &'static [&'static str],
    /// Programs that the server's probes typically run.
    pub probes: &'static [&'static str],
    /// The server's default port.
    pub port: u16,
}

impl ServerSignature {
    /// Describes the container as a candidate for a single-server store, without a `kind`. `None` if the container
    /// matches no sign or has no port.
    pub fn candidate(&self, server: &Container<'_>) -> Option<Candidate> {
        // Some images have the release in their name, such as `postgresql-16`.
        let image = server.image().trim_end_matches(|c: char| c.is_ascii_digit() || c == '-');
        let is_named = server.starts(self.programs) || self.names.contains(&image);
        let port = self.port_of(server, is_named)?;
        let endpoints = Vec::from_iter(service(server, port));
        let container = server.name().to_owned();
        let is_cache = !server.has_pvc();
        Some(Candidate {
            inferred: Inferred { container, programs: self.programs, is_named, is_cache, ..Inferred::default() },
            port,
            obstacle: endpoints.is_empty().then(|| "no Service routes to it".to_owned()),
            endpoints,
            ..Candidate::default()
        })
    }

    /// The port on which the container serves; `None` unless it is a server, rather than a helper with the same image.
    pub fn served_port(&self, server: &Container<'_>) -> Option<u16> {
        let is_first = server.workload.containers().next().is_some_and(|first| std::ptr::eq(first, server.spec));
        let is_started =
            server.starts(self.programs) || (server.spec["command"].is_null() && self.names.contains(&server.image()));
        let may_serve = is_started || is_first || container_ports(server.spec).next().is_some();
        self.candidate(server).filter(|_| may_serve).map(|candidate| candidate.port).or(is_started.then_some(self.port))
    }

    /// Finds the server's port: the default port, or else a port with a typical name. Falls back to the first port, but
    /// only if the probes suggest a server, or if the command or image does (`is_named`).
    fn port_of(&self, server: &Container<'_>, is_named: bool) -> Option<u16> {
        let listed = server.workload.listed_ports();
        let unlisted = server.manifests.ports(server.workload).into_iter().filter(|port| !listed.contains(port));
        let ports: Vec<(String, u16)> = container_ports(server.spec).chain(unlisted).collect();
        let commands = PROBES.map(|probe| server.spec[probe]["exec"].to_string()).concat();
        // An application's probes may also query its database, but an application seldom has a PVC.
        let is_probed = server.has_pvc() && self.probes.iter().any(|program| commands.contains(program));
        let default_port = ports.iter().find(|(_, port)| *port == self.port);
        let named = || ports.iter().find(|(name, _)| self.names.contains(&name.trim_start_matches("tcp-")));
        default_port.or_else(named).or(ports.first().filter(|_| is_named || is_probed)).map(|(_, port)| *port)
    }
}

/// `host:port` of a Service that leads to this port and to no other workload. Prefers a Service with a cluster IP.
fn service(server: &Container<'_>, port: u16) -> Option<String> {
    let Container { manifests, workload, .. } = *server;
    let is_exclusive = |service: &&Manifest| {
        let spec = &service.object["spec"];
        let namespace = service.namespace();
        let selector = json!({"matchLabels": spec["selector"]});
        let mut others = manifests.selected(namespace, &selector).filter(|other| other.name != workload.name);
        spec["type"] != "ExternalName" && !others.any(|other| other.is_serving() && other.initial_replicas() > 0)
    };
    let address = |service: &Manifest| {
        let matching_port = list(&service.object["spec"], "ports")
            .find(|service_port| workload.port(target_port(service_port)) == Some(port));
        let exposed_port = if is_headless(service) { u64::from(port) } else { matching_port?["port"].as_u64()? };
        Some((is_headless(service), format!("{}.{}.svc:{exposed_port}", service.name(), service.namespace())))
    };
    let found = manifests.services(workload).filter(is_exclusive).filter_map(address).min().map(|(_, address)| address);
    found.or_else(|| members(server, port)?.into_iter().next())
}

/// `host:port` of each pod of a StatefulSet; `None` unless a headless Service gives the pods DNS names.
pub fn members(server: &Container<'_>, port: u16) -> Option<Vec<String>> {
    let workload = server.workload;
    let spec = &server.workload.manifest.object["spec"];
    let service = server
        .manifests
        .services(workload)
        .find(|service| is_headless(service) && spec["serviceName"] == service.name())?;
    let ordinals = (0..workload.replicas().min(MAX_MEMBERS))
        .map(|n| n.saturating_add(spec["ordinals"]["start"].as_u64().unwrap_or(0)));
    Some(
        ordinals
            .map(|n| format!("{}-{n}.{}.{}.svc:{port}", workload.name, service.name(), workload.namespace))
            .collect(),
    )
}

/// The value of the first of these environment variables that is set. If the variable is set but the manifests do not
/// contain its value, records that in the candidate's `doubt`.
pub fn setting(server: &Container<'_>, names: &[&str], candidate: &mut Candidate) -> Option<String> {
    let text = server.variable(names)?.text;
    if text.is_none() {
        candidate.doubt = Some(format!("the manifests do not specify its {}: put it into `kind`", names[0]));
    }
    text
}

/// The text of a candidate's `doubt` when the server's password is not found.
pub fn no_password(variable: &str) -> String {
    format!("the manifests do not specify its {variable}: add `password: {{secret: NAME, key: KEY}}`")
}

/// The default objective for a failover that may take as long as `budget`.
pub fn failover(budget: Value, plain_loss_percent: u8, rejoin_within: &str) -> Redundancy {
    Redundancy::Failover(vec![
        ("budget", budget),
        ("plainLossPercent", plain_loss_percent.into()),
        ("replicatedLoss", 0.into()),
        ("rejoinWithin", rejoin_within.into()),
    ])
}

/// Makes the candidate a consensus store with the default objective, if it has at least three members and clients can
/// reach each.
pub fn voting(server: &Container<'_>, candidate: Candidate) -> Candidate {
    let Some(endpoints) = members(server, candidate.port).filter(|members| members.len() >= 3) else {
        let is_replicated = server.workload.replicas() > 1;
        let why = is_replicated.then(|| TOO_FEW_VOTERS.to_owned());
        return Candidate { obstacle: candidate.obstacle.or(why), ..candidate };
    };
    Candidate { endpoints, redundancy: Some(consensus()), ..candidate }
}

/// The default objective for a store whose members vote.
pub fn consensus() -> Redundancy {
    Redundancy::Consensus(vec![
        ("resume", json!({"elections": 2, "plus": "6s", "atMost": "30s"})),
        ("restore", json!({"elections": 3, "plus": "34s", "atMost": "40s"})),
        ("wholeWithin", "90s".into()),
        ("forgottenAcksWithin", "1s".into()),
    ])
}
