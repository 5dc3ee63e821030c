//! Finds invalid and contradictory values in a contract.

use super::Validation;
use crate::contract::model::Contract;
use crate::contract::network::BUILTIN_PEERS;
use crate::contract::objective::{CLIENTS_WAIT, REQUESTS_PER_SECOND_AT_MOST, SCHEMES, WITH_PORT};
use crate::contract::workload::{ImageSource, JobPart};
use gauntlet_manifests::quantity;

pub(super) fn check(validation: &mut Validation<'_>) {
    document(validation);
    quorums(validation);
    stores(validation);
    ports(validation);
    pipelines(validation);
    images(validation);
    losses(validation);
    failovers(validation);
    endpoints(validation);
    tokens(validation);
    consensus(validation);
    network(validation);
    expected_failures(validation);
    nodes(validation);
    promises_of_other_overlays(validation);
}

/// Reports entries that name an overlay to which their promise does not apply. Such an entry would silently never be
/// checked there.
fn promises_of_other_overlays(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let entries = (contract.objects.iter().map(|x| (Some(&x.promise), &x.overlays)))
        .chain(contract.ingresses.iter().map(|x| (x.promise.as_ref(), &x.overlays)));
    for (promise, overlays) in entries {
        let Some(promise) = promise else { continue };
        for overlay in overlays {
            if contract.for_overlay(Some(overlay.as_str())).is_some_and(|deployment| !deployment.is_promised(promise)) {
                validation.add_hinted(
                    overlay,
                    format!("the promise `{}` does not apply to the overlay `{}`", promise.value, overlay.value),
                    "add the overlay to the promise's `overlays`, or remove it here",
                );
            }
        }
    }
}

/// Node sizes must be valid quantities.
fn nodes(validation: &mut Validation<'_>) {
    let Some(nodes) = &validation.contract.nodes else { return };
    for amount in [&nodes.cpu, &nodes.memory, &nodes.storage] {
        if quantity::parse(&amount.value).is_none() {
            validation.add_hinted(
                amount,
                format!("`{}` is not a valid quantity", amount.value),
                "write it as 4, 8Gi or 100G",
            );
        }
    }
}

/// Validates `documentUrl`, and the `at` of each promise. Both become links in reports, so only HTTP(S) URLs and plain
/// fragments are allowed.
fn document(validation: &mut Validation<'_>) {
    let url = validation.contract.document_url.as_ref();
    if let Some(url) = url.filter(|url| !["https://", "http://"].iter().any(|scheme| url.value.starts_with(scheme))) {
        let message = format!("`{}` is not a valid document URL", url.value);
        validation.add_hinted(url, message, "it must begin with https:// or http://");
    }
    for at in validation.contract.promises.iter().filter_map(|promise| promise.at.as_ref()) {
        if url.is_none() {
            validation.add_hinted(at, "`at` requires a document URL", "add `documentUrl` to the contract");
        } else if at.value.is_empty()
            || at.value.contains(|contract: char| !contract.is_ascii_graphic() || "<>\"".contains(contract))
        {
            let message = format!("`{}` is not a valid URL fragment", at.value);
            validation.add_hinted(at, message, "copy what follows the # of a link to the passage");
        }
    }
}

/// An expected failure needs a reason.
fn expected_failures(validation: &mut Validation<'_>) {
    for entry in &validation.contract.expected_failures {
        if entry.reason.value.trim().is_empty() {
            validation.add(&entry.reason, "an expected failure needs a reason");
        }
    }
}

fn quorums(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    for quorum in &contract.quorums {
        for overlay in validation.overlay_names(&quorum.overlays) {
            let Some(deployment) = contract.for_overlay(Some(overlay)) else { continue };
            let Some(workload) = deployment.workload(&quorum.workload) else { continue };
            let replicas = deployment.replicas(workload);
            if quorum.min_ready.value > replicas {
                let min = quorum.min_ready.value;
                let name = &quorum.workload.value;
                validation.add(
                    &quorum.min_ready,
                    format!("`{name}` needs {min} ready pods, but overlay `{overlay}` has {replicas}"),
                );
            }
        }
    }
}

fn stores(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    for store in &contract.stores {
        for endpoint in &store.endpoints {
            let port = endpoint.rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
            match port {
                None => validation.add(endpoint, format!("`{}` is not host:port", endpoint.value)),
                Some(port) if port != store.port.value && !store.kind.is_indirect => validation
                    .add(endpoint, format!("`{}` is not on the store's port {}", endpoint.value, store.port.value)),
                Some(_) => {}
            }
        }
        if store.endpoints.is_empty() {
            validation.add(&store.name, format!("store `{}` has no endpoints", store.name.value));
        }
    }
}

fn ports(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let routes = contract.ingresses.iter().flat_map(|i| i.routes.iter().map(|r| (&r.workload, &r.port)));
    let targets = contract.monitoring.iter().flat_map(|m| m.targets.iter().map(|t| (&t.workload, &t.port)));
    let members = contract.stores.iter().map(|s| (&s.workload, &s.port));
    for (name, port) in routes.chain(targets).chain(members) {
        if !may_listen(contract, name, port.value) {
            validation.add(port, format!("workload `{}` has no port {}", name.value, port.value));
        }
    }
}

/// Whether a workload of this name has the port, or the contract has no such workload.
fn may_listen(contract: &Contract, name: &str, port: u16) -> bool {
    let mut named = contract.workloads.iter().filter(|workload| workload.name.value == name).peekable();
    named.peek().is_none() || named.flat_map(|workload| &workload.ports).any(|known| known.port.value == port)
}

fn images(validation: &mut Validation<'_>) {
    for image in &validation.contract.images {
        let is_allowed = |part: &JobPart| match image.runs {
            ImageSource::Listener(_) => true,
            ImageSource::Stub(_) => part.ends(),
            _ => false,
        };
        if !image.jobs.iter().all(is_allowed) {
            validation.add(&image.name, "`jobs` is for images that run a listener; another stub may only `migrate`");
        }
    }
}

fn pipelines(validation: &mut Validation<'_>) {
    for pipeline in &validation.contract.pipelines {
        if pipeline.token.is_some() && (pipeline.key.is_some() || pipeline.key_header.is_some()) {
            validation
                .add(&pipeline.name, "clients send either a token or a key: remove `token`, or `key` and `keyHeader`");
        }
        if !pipeline.final_states.contains(&pipeline.done_state) {
            let message = format!("doneState `{}` is not among finalStates", pipeline.done_state);
            validation.add(&pipeline.name, message);
        }
    }
    let limits = validation.contract.objectives.drain.iter().flat_map(|drain| &drain.unavailable_at_most);
    for limit in limits.filter(|limit| limit.interrupted_at_most.is_some()) {
        if validation.contract.stores.iter().any(|store| store.name.value == limit.of.value) {
            validation
                .add(&limit.of, format!("`interruptedAtMost` is for pipelines, and `{}` is a store", limit.of.value));
        }
    }
}

fn losses(validation: &mut Validation<'_>) {
    let objectives = &validation.contract.objectives;
    let failovers = objectives.failover.iter().map(|f| (&f.promise, f.plain_loss_percent));
    let drains = objectives.drain.iter().map(|drain| (&drain.promise, drain.plain_loss_percent));
    for (promise, percent) in failovers.chain(drains) {
        if !(0.0..=100.0).contains(&percent) {
            validation.add(promise, format!("plainLossPercent {percent} is not between 0 and 100"));
        }
    }
}

/// A failover budget must not be zero.
fn failovers(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    for objective in &contract.objectives.failover {
        if objective.budget.at_most.0.is_zero() {
            validation.add(&objective.store, "`atMost` must be greater than 0");
        }
    }
}

fn endpoints(validation: &mut Validation<'_>) {
    for serving in &validation.contract.endpoints {
        let Some(location) = serving.place() else {
            validation.add(&validation.contract.name, "an entry of `endpoints` has neither a `name` nor a `url`");
            continue;
        };
        if serving.service().is_none() {
            validation.add_hinted(
                location,
                "cannot determine the Service from the endpoint's URL",
                "add `service:` with the name of the Service behind that host",
            );
        }
        if let Some(rate) = serving.requests_per_second.filter(|rate| !(1..=REQUESTS_PER_SECOND_AT_MOST).contains(rate))
        {
            let message = format!("requestsPerSecond {rate} is not between 1 and {REQUESTS_PER_SECOND_AT_MOST}");
            validation.add(location, message);
        }
        if let Some(status) = serving.expect.filter(|status| !(100..600).contains(status)) {
            validation.add(location, format!("expect: {status} is not an HTTP status code"));
        }
        if serving.planned.p99.is_some_and(|limit| limit.0.is_zero() || limit >= CLIENTS_WAIT) {
            // Clients give up at their timeout, so they could never measure a latency above it.
            validation.add(location, format!("p99 is not between 0 and {CLIENTS_WAIT}, the client timeout"));
        }
        let Some(url) = &serving.url else { continue };
        let scheme = url.value.split_once("://").filter(|(_, rest)| !rest.is_empty()).map(|(scheme, _)| scheme);
        match scheme.filter(|scheme| SCHEMES.contains(scheme)) {
            None => validation.add(url, format!("the URL must begin with one of {}", SCHEMES.join("://, ") + "://")),
            _ if !is_address(&url.value) => {
                validation.add_hinted(url, "invalid endpoint URL", "write it as http://shop.web.svc:8080/cart");
            }
            Some(scheme) if WITH_PORT.contains(&scheme) && serving.expect.is_some() => {
                validation.add(url, "`expect` is an HTTP status code and does not apply to this URL scheme");
            }
            Some(scheme) if WITH_PORT.contains(&scheme) && serving.token.is_some() => {
                validation.add(url, "`token` is for HTTP requests and does not apply to this URL scheme");
            }
            Some(_) => {}
        }
    }
}

fn tokens(validation: &mut Validation<'_>) {
    for token in validation.contract.tokens.iter().filter(|token| token.keys.is_some() == token.secret.is_some()) {
        validation.add(&token.name, "tokens are verified either with the issuer's `keys` or with a `secret`: give one");
    }
}

/// Whether a URL has a host, and a port if its scheme requires one.
fn is_address(url: &str) -> bool {
    let Some((scheme, rest)) = url.split_once("://") else { return false };
    let authority = rest.split('/').next().unwrap_or_default();
    let (host, port) = authority.split_once(':').map_or((authority, None), |(host, port)| (host, Some(port)));
    let has_port = port.map_or(!WITH_PORT.contains(&scheme), |port| port.parse().is_ok_and(|port: u16| port > 0));
    !host.is_empty() && has_port && !url.contains(char::is_whitespace)
}

fn consensus(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    for objective in &contract.objectives.consensus {
        if objective.resume.elections == 0 || objective.restore.elections == 0 {
            validation.add(&objective.store, "`elections` must be at least 1");
        }
    }
}

/// Finds rules with a port that no destination has, and peers whose name is already taken.
fn network(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let Some(network) = &contract.network else { return };
    for (n, peer) in network.peers.iter().enumerate() {
        let name = peer.name.value.as_str();
        let is_duplicate = network.peers[..n].iter().any(|other| other.name.value == name);
        if is_duplicate || BUILTIN_PEERS.contains(&name) || contract.workloads.iter().any(|w| w.name.value == name) {
            validation.add(&peer.name, format!("`{name}` is already the name of a workload or peer"));
        }
    }
    for rule in network.rules() {
        for port in &rule.ports {
            if !rule.to.is_empty() && !rule.to.iter().any(|to| may_listen(contract, to, port.value)) {
                validation.add(port, format!("no destination of this row has a port {}", port.value));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::is_address;

    #[test]
    fn url_needs_a_host_and_some_schemes_need_a_port() {
        for (url, expected) in [
            ("http://shop.web.svc/cart", true),
            ("tcp://shop.web.svc:80", true),
            ("tcp://shop.web.svc", false),
            ("http://a b/", false),
            ("http:///cart", false),
            ("http://shop:99999/", false),
            ("shop", false),
        ] {
            assert_eq!(is_address(url), expected, "{url}");
        }
    }
}
