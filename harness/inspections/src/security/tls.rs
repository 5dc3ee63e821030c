//! `security.tls`: a store with client certificates must refuse all other clients. Each of its pods is probed without
//! TLS, without a certificate, with a certificate of another authority and with an expired one, on the client port and
//! on the port between members. A probe with the right certificate is the control: unless it is answered, refusals
//! prove nothing. The server's certificate must also cover the names that clients and peers use for the
//! pod, and be valid for as long as promised.
//!
//! - `dialled`: the host names that pods use for a store
//! - `probes`: which credentials are tried on which port
//! - `judge`: from replies to results

mod dialled;
mod judge;
mod probes;

use futures::future::join_all;
use gauntlet_cluster::forward::Port;
use gauntlet_cluster::mutual_tls::{Attempt, Clients, Protocol, Reply};
use gauntlet_cluster::ready;
use gauntlet_core::certificate_names::NAMES_COVERED;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::contract::workload::WorkloadEntry;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::NoReadyPod;
use gauntlet_core::{Check, CheckResult, Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{InspectionContext, Plan, Scenario};
use gauntlet_stores::driver;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use probes::{Probe, encrypted_ports, probes, route_probes};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;

check_kinds! {
    CERTIFICATE_LIFETIME = "certificate-lifetime",
        "certificates that {subject} serves are valid for as long as promised",
        "{subject} is not deployed as promised: {finding}";
    EXPIRED_CERTIFICATE_REFUSED = "expired-certificate-refused",
        "{subject} refuses clients whose certificate has expired", "{subject} does not enforce mutual TLS: {finding}";
    MUTUAL_TLS = "mutual-tls", "{subject} serves only clients with a certificate, over TLS",
        "{subject} does not enforce mutual TLS: {finding}";
}

findings! {
    ForeignAuthority { secret: String } = "foreign-authority" => format!(
            "the certificate in Secret {secret} was not signed by this run, so an expired equivalent cannot be issued"
        );
    NoClientCertificatesPromised = "no-client-certificates-promised"
        => "the contract promises no store whose clients have certificates";
}

/// The maximum number of concurrent forwarded connections to one store.
const AT_ONCE: usize = 16;

pub struct SecurityTls;

/// A store that is promised to serve clients with a certificate.
#[derive(Clone, Copy)]
struct Promised<'a> {
    store: &'a Store,
    workload: &'a WorkloadEntry,
    /// The client protocol.
    protocol: Protocol,
    /// The secret with the certificate.
    secret: &'a str,
    promise: &'a str,
}

fn promised(deployment: Deployment<'_>) -> Vec<Promised<'_>> {
    let promised = deployment.stores().filter_map(|store| {
        let protocol = driver::for_store(store).mutual_tls(store)?.clients;
        let workload = deployment.workload(&store.workload.value)?;
        let secret = store.client_tls.as_ref()?.as_str();
        let promise = store.promise.as_ref()?.as_str();
        Some(Promised { store, workload, protocol, secret, promise })
    });
    promised.collect()
}

impl Scenario for SecurityTls {
    fn info(&self) -> Info {
        Info {
            name: "security.tls",
            summary: "stores with mutual TLS refuse clients without TLS, without a certificate and with a wrong one",
            deadline: HumanDuration::from_secs(240),
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(10),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let stores = promised(deployment);
        stores.first().ok_or(NoClientCertificatesPromised)?;
        Ok(vec![Plan::inspection(|ctx| self.run(ctx)).judges(stores.iter().map(|store| store.promise))])
    }
}

impl SecurityTls {
    async fn run(&self, ctx: &InspectionContext) -> Result<(), Error> {
        ctx.without_fault();
        ctx.phase(Phase::Observe);
        ctx.view().complete().await;
        let snapshot = ctx.view().snapshot();
        let stores: Vec<(Promised<'_>, Vec<Arc<Pod>>)> = promised(ctx.deployment())
            .into_iter()
            .map(|promised| {
                let mut pods = ready::pods_of(promised.workload, &snapshot);
                pods.retain(|pod| pod.metadata.deletion_timestamp.is_none());
                (promised, pods)
            })
            .collect();
        let results = join_all(stores.into_iter().map(|(promised, pods)| look_at(ctx, promised, pods))).await;
        ctx.phase(Phase::Judge);
        results.into_iter().flatten().for_each(|result| ctx.record(result));
        Ok(())
    }
}

async fn look_at(ctx: &InspectionContext, promised: Promised<'_>, pods: Vec<Arc<Pod>>) -> Vec<CheckResult> {
    let check = ctx.check(MUTUAL_TLS, promised.promise);
    let check = check.about(Subject::store(&promised.store.name.value)).when(Situation::NoFault);
    if pods.is_empty() {
        return vec![check.unknown(NoReadyPod)];
    }
    let clients = match Clients::from_secret(ctx.access(), promised.workload.namespace.as_str(), promised.secret).await
    {
        Ok(clients) => clients,
        Err(error) => return vec![check.unknown(Finding::quote(error.to_string()))],
    };
    let free = Semaphore::new(AT_ONCE);
    let mut probing = Vec::new();
    for pod in &pods {
        let dialled = dialled::names(ctx.deployed_objects(), pod, promised.store.port.value);
        let routes = route_probes(promised, pod, ctx.deployed_objects());
        for probe in probes(promised, pod, &dialled, clients.have_expired()).into_iter().chain(routes) {
            probing.push(run_probe(ctx, &clients, &free, pod, probe));
        }
    }
    let mut results = results(&check, promised, clients.have_expired(), &join_all(probing).await);
    if let Some(days) = promised.store.certificate_days {
        let mut reading = Vec::new();
        for pod in &pods {
            for (port, protocol) in encrypted_ports(promised, pod) {
                reading.push(served(ctx, &clients, &free, pod, port, protocol));
            }
        }
        let served = join_all(reading).await;
        results.push(judge::lifetimes(&check.named(CERTIFICATE_LIFETIME), days, &served));
    }
    results
}

fn results(check: &Check, promised: Promised<'_>, have_expired: bool, exchanges: &[Exchange]) -> Vec<CheckResult> {
    let expired = check.named(EXPIRED_CERTIFICATE_REFUSED);
    let expired = if have_expired {
        judge::expired(&expired, exchanges)
    } else {
        expired.not_judged(ForeignAuthority { secret: promised.secret.to_owned() })
    };
    vec![judge::clients(check, exchanges), expired, judge::names(&check.named(NAMES_COVERED), exchanges)]
}

/// The certificate on one port of a pod.
#[derive(Debug)]
struct Served {
    pod: String,
    port: u16,
    lifetime: Result<Duration, String>,
}

async fn served(
    ctx: &InspectionContext,
    clients: &Clients,
    free: &Semaphore,
    pod: &Pod,
    number: u16,
    protocol: Protocol,
) -> Served {
    // The semaphore is never closed.
    let _place = free.acquire().await;
    let namespace = pod.namespace().unwrap_or_default();
    let name = pod.name_any();
    let port = Port { namespace: &namespace, pod: &name, number };
    let lifetime = clients.lifetime(ctx.access(), port, protocol, &name).await;
    Served { pod: name, port: number, lifetime }
}

/// A probe and its reply.
#[derive(Debug)]
struct Exchange {
    pod: String,
    probe: Probe,
    reply: Result<Reply, String>,
}

async fn run_probe(ctx: &InspectionContext, clients: &Clients, free: &Semaphore, pod: &Pod, probe: Probe) -> Exchange {
    // The semaphore is never closed.
    let _place = free.acquire().await;
    let namespace = pod.namespace().unwrap_or_default();
    let name = pod.name_any();
    let port = Port { namespace: &namespace, pod: &name, number: probe.port };
    let attempt = Attempt {
        protocol: probe.protocol,
        credentials: probe.credentials,
        host: probe.name.as_deref().unwrap_or(&name),
        verifies_name: probe.name.is_some(),
    };
    let reply = match ready::is_ready(pod) {
        true => clients.probe(ctx.access(), port, attempt).await,
        false => Err("the pod is not ready".to_owned()),
    };
    Exchange { pod: name, probe, reply }
}
