//! Finds the ports that present a certificate from a Secret, by connecting to them.

use futures::{StreamExt, TryStreamExt, stream};
use gauntlet_cluster::forward::Port;
use gauntlet_cluster::presented::{self, Chain, TlsPreamble};
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::kinds::renew_certificate::{File, files};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::{Manifest, Manifests};
use kube::ResourceExt;
use std::collections::BTreeSet;

const CONCURRENCY: usize = 8;

/// A port of a workload's pods that presents the first certificate of a file.
pub struct Server {
    pub workload: WorkloadRef,
    pub port: u16,
    preamble: TlsPreamble,
    pub file: File,
    /// The chain that the port presented when it was found.
    pub chain: Chain,
}

impl Server {
    /// The names of the ready pods whose chain does not satisfy `is_new`. If no pod is ready, the name of the workload.
    pub async fn behind(&self, ctx: &ScenarioContext, is_new: impl Fn(&Chain) -> bool) -> Vec<String> {
        let pods = ready_pods(ctx, &self.workload);
        let mut behind = Vec::from_iter(pods.is_empty().then(|| self.workload.name.clone()));
        for pod in pods {
            let port = Port { namespace: &self.workload.namespace, pod: &pod, number: self.port };
            let chain = presented::chain(ctx.access(), port, self.preamble, &self.file.host).await;
            behind.extend((!chain.ok().flatten().is_some_and(|chain| is_new(&chain))).then_some(pod));
        }
        behind
    }
}

fn ready_pods(ctx: &ScenarioContext, workload: &WorkloadRef) -> Vec<String> {
    workload.pods(&ctx.view().snapshot()).filter(|pod| is_ready(pod)).map(|pod| pod.name_any()).collect()
}

/// Finds the TLS servers. Connects to every port of one pod of each workload, once for each certificate's host name.
///
/// # Errors
/// The Secrets cannot be listed, or a port cannot be forwarded.
pub async fn find(ctx: &ScenarioContext) -> Result<Vec<Server>, Error> {
    let files = files(ctx).await?;
    let hosts: BTreeSet<&str> = files.iter().map(|file| file.host.as_str()).collect();
    let mut attempts = Vec::new();
    for (workload, port) in ports(ctx) {
        attempts.extend(hosts.iter().map(|host| server(ctx, workload, port, host, &files)));
    }
    let found: Vec<Option<Server>> = stream::iter(attempts).buffered(CONCURRENCY).try_collect().await?;
    Ok(found.into_iter().flatten().collect())
}

async fn server(
    ctx: &ScenarioContext,
    workload: &WorkloadRef,
    number: u16,
    host: &str,
    files: &[File],
) -> Result<Option<Server>, Error> {
    let Some(pod) = ready_pods(ctx, workload).pop() else { return Ok(None) };
    let port = Port { namespace: &workload.namespace, pod: &pod, number };
    let found =
        presented::discover(ctx.access(), port, host).await.with_context(|| format!("cannot connect to {port}"))?;
    let Some((preamble, chain)) = found else { return Ok(None) };
    let matching = files.iter().filter(|file| file.host == host && file.chain.first() == chain.first());
    // Several files may match: a certificate may be its own CA, or be copied to its clients' namespaces.
    let file = matching
        .min_by_key(|file| (file.namespace != workload.namespace, file.key != "tls.crt", file.key.starts_with("ca")));
    Ok(file.map(|file| Server { workload: workload.clone(), port: number, preamble, file: file.clone(), chain }))
}

fn ports(ctx: &ScenarioContext) -> Vec<(&WorkloadRef, u16)> {
    let all = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&all);
    let mut ports = Vec::new();
    for workload in ctx.workloads.iter().filter(|workload| workload.is_serving()) {
        let own_manifests = manifests
            .workloads
            .iter()
            .filter(|manifest| (manifest.namespace, manifest.name) == (&workload.namespace, &workload.name));
        ports.extend(own_manifests.flat_map(|manifest| manifests.ports(manifest)).map(|(_, port)| (workload, port)));
    }
    ports
}
