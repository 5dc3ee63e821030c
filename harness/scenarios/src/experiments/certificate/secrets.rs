//! The certificates in the deployment's Secrets, and their renewal as a fault.

use gauntlet_cluster::presented::{Chain, chain_in, host_of};
use gauntlet_cluster::tls;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::renewal::RenewCertificate;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::certificate::first_in;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::{BTreeMap, BTreeSet};

/// A key of a Secret whose value contains certificates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct File {
    pub namespace: String,
    pub secret: String,
    pub key: String,
    pub pem: String,
    /// The certificates in the file; never empty.
    pub chain: Chain,
    /// A host name for which the first certificate is valid.
    pub host: String,
    pub is_immutable: bool,
}

impl File {
    /// Whether both files are the same key of the same Secret, even if their content differs.
    pub fn is_at(&self, other: &Self) -> bool {
        (&self.namespace, &self.secret, &self.key) == (&other.namespace, &other.secret, &other.key)
    }
}

/// The faults that renew the certificate in the Secret with this name: one fault for each namespace that has the
/// Secret.
///
/// # Errors
/// No Secret of that name has a certificate.
pub async fn renewed(ctx: &ScenarioContext, name: &str) -> Result<Vec<RenewCertificate>, Error> {
    let mut files = files(ctx).await?;
    files.retain(|file| file.secret == name);
    // Sort CA certificates last, since servers do not present them as their own.
    files.sort_by_key(|file| (file.namespace.clone(), file.key != "tls.crt", file.key.starts_with("ca")));
    let mut faults = Vec::new();
    for of_namespace in files.chunk_by(|one, other| one.namespace == other.namespace) {
        let served = of_namespace.iter().enumerate().filter(|(index, file)| *index == 0 || !file.key.starts_with("ca"));
        let mut changed = BTreeMap::new();
        for (_, file) in served.rev() {
            changed.extend(new_files(ctx, file)?);
        }
        faults.push(RenewCertificate {
            namespace: of_namespace[0].namespace.clone(),
            secret: name.to_owned(),
            files: changed,
        });
    }
    if faults.is_empty() {
        return Err(Error::input(format!("no Secret {name} has a certificate"))
            .hint("list it under `prerequisites.certificates`"));
    }
    Ok(faults)
}

/// The files of the renewed certificate. If Gauntlet did not issue the certificate, clients would not trust a new one.
/// In that case an extra certificate is appended to the file, which still shows whether a server reloads it.
fn new_files(ctx: &ScenarioContext, file: &File) -> Result<BTreeMap<String, String>, Error> {
    if let Some(files) = ctx.access().signers.renewed(&file.pem)? {
        return Ok(files);
    }
    let extra_certificate = first_in(&tls::self_signed("renewed.gauntlet.test")?).unwrap_or_default();
    Ok([(file.key.clone(), format!("{}\n{extra_certificate}", file.pem.trim_end()))].into())
}

/// The certificate files of the Secrets in the workloads' namespaces.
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
