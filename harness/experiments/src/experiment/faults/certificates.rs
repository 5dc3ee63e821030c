//! The certificates in the deployment's Secrets, and their renewal as a fault.

use gauntlet_chaos::renewal::RenewCertificate;
use gauntlet_cluster::presented::{Chain, chain_in, host_of};
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::BTreeSet;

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

/// The renewal of the Secret with this name, in each namespace that has one.
pub(super) async fn reissued(ctx: &ScenarioContext, name: &str) -> Result<Vec<RenewCertificate>, Error> {
    let mut faults = Vec::new();
    for File { namespace, secret, pem, .. } in files(ctx).await?.into_iter().filter(|file| file.secret == name) {
        faults.extend(ctx.access().signers.renewed(&pem)?.map(|files| RenewCertificate { namespace, secret, files }));
    }
    faults.dedup_by(|one, other| one.namespace == other.namespace);
    if faults.is_empty() {
        return Err(Error::input(format!("no Secret {name} has a certificate that the run has issued"))
            .hint("list it under `prerequisites.certificates`"));
    }
    Ok(faults)
}

/// Those in the namespaces of the workloads.
///
/// # Errors
/// The Secrets cannot be listed.
pub async fn files(ctx: &ScenarioContext) -> Result<Vec<File>, Error> {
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
