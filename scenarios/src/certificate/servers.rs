//! Finds the ports that present a certificate from a Secret, by connecting to them.

use futures::{StreamExt, TryStreamExt, stream};
use gauntlet_cluster::forward::Port;
use gauntlet_cluster::presented::{self, Chain, TlsPreamble, chain_in, host_of};
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::BTreeSet;

const CONCURRENCY: usize = 8;

/// A file of a Secret that has certificates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct File {
    pub namespace: String,
    pub secret: String,
    pub key: String,
    pub pem: String,
    /// Not empty.
    pub chain: Chain,
    /// A name for which its first certificate is served.
    pub host: String,
    pub is_immutable: bool,
}

/// A port of a workload's pods that presents the first certificate of a file.
pub struct Server {
    pub workload: WorkloadRef,
    pub port: u16,
    opening: TlsPreamble,
    pub file: File,
    /// What it presented when it was found.
    pub chain: Chain,
}

impl Server {
    /// The ready pods that do not present a chain that `is_new`. Without ready pods, that is the workload itself.
    pub async fn behind(&self, ctx: &ScenarioContext, is_new: impl Fn(&Chain) -> bool) -> Vec<String> {
        let pods = ready_pods(ctx, &self.workload);
        let mut behind = Vec::from_iter(pods.is_empty().then(|| self.workload.name.clone()));
        for pod in pods {
            let port = Port { namespace: &self.workload.namespace, pod: &pod, number: self.port };
            let chain = presented::chain(ctx.access(), port, self.opening, &self.file.host).await;
            behind.extend((!chain.ok().flatten().is_some_and(|chain| is_new(&chain))).then_some(pod));
        }
        behind
    }
}

fn ready_pods(ctx: &ScenarioContext, workload: &WorkloadRef) -> Vec<String> {
    workload.pods(&ctx.view().snapshot()).filter(|pod| is_ready(pod)).map(|pod| pod.name_any()).collect()
}

/// Tries every port of one pod of each workload, with a name of each certificate.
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
    let Some((opening, chain)) = found else { return Ok(None) };
    let fitting = files.iter().filter(|file| file.host == host && file.chain.first() == chain.first());
    // A certificate may also be its own authority, or be copied to the namespaces of its clients.
    let file = fitting
        .min_by_key(|file| (file.namespace != workload.namespace, file.key != "tls.crt", file.key.starts_with("ca")));
    Ok(file.map(|file| Server { workload: workload.clone(), port: number, opening, file: file.clone(), chain }))
}

fn ports(ctx: &ScenarioContext) -> Vec<(&WorkloadRef, u16)> {
    let all = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&all);
    let mut ports = Vec::new();
    for workload in ctx.workloads.iter().filter(|workload| workload.is_serving()) {
        let own =
            manifests.workloads.iter().filter(|it| (it.namespace, it.name) == (&workload.namespace, &workload.name));
        ports.extend(own.flat_map(|it| manifests.ports(it)).map(|(_, port)| (workload, port)));
    }
    ports
}

async fn files(ctx: &ScenarioContext) -> Result<Vec<File>, Error> {
    let mut files = Vec::new();
    let without_releases = ListParams::default().fields("type!=helm.sh/release.v1");
    for namespace in ctx.workloads.iter().map(|workload| &workload.namespace).collect::<BTreeSet<_>>() {
        let secrets = Api::<Secret>::namespaced(ctx.access().client.clone(), namespace).list(&without_releases).await;
        files.extend(
            secrets.with_context(|| format!("cannot list the Secrets of {namespace}"))?.iter().flat_map(files_of),
        );
    }
    Ok(files)
}

fn files_of(secret: &Secret) -> impl Iterator<Item = File> {
    secret.data.iter().flatten().filter_map(|(key, content)| {
        let chain = chain_in(&content.0);
        Some(File {
            namespace: secret.namespace()?,
            secret: secret.name_any(),
            key: key.clone(),
            pem: String::from_utf8(content.0.clone()).ok()?,
            host: host_of(chain.first()?).unwrap_or_else(|| "localhost".to_owned()),
            chain,
            is_immutable: secret.immutable == Some(true),
        })
    })
}
