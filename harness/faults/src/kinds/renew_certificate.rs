//! `renew-certificate`: replaces the certificates in a Secret. There is nothing to heal: the new ones are as valid as
//! the old ones.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven};
use crate::kind::{Hits, Injection, Kind, Properties, Site};
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::presented::{Chain, chain_in, host_of};
use gauntlet_cluster::tls;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::certificate::first_in;
use gauntlet_model::Situation;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::{Api, ListParams, Patch, PatchParams};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

findings! {
    SecretRenewed { name: String, is_renewed: bool } = "secret-renewed"
        => format!("the Secret {name} has the {} certificate", if *is_renewed { "new" } else { "old" });
    CertificateStays = "certificate-stays" => "the new certificate stays, so there is nothing to heal";
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct RenewCertificate(pub String);

#[async_trait]
impl Kind for RenewCertificate {
    fn properties(&self) -> Properties {
        let situation =
            Situation::planned("renewed", "while certificates are renewed", "after certificates were renewed");
        Properties::new(Hits::Other).has(Effect::Renewed).at_once().during(situation)
    }

    /// Each namespace that has the Secret gets a part of its own.
    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let ctx = site.ctx;
        let name = &self.0;
        let mut files = files(ctx).await?;
        files.retain(|file| file.secret == *name);
        // Sort CA certificates last, since servers do not present them as their own.
        files.sort_by_key(|file| (file.namespace.clone(), file.key != "tls.crt", file.key.starts_with("ca")));
        let mut faults = Vec::new();
        for of_namespace in files.chunk_by(|one, other| one.namespace == other.namespace) {
            let served =
                of_namespace.iter().enumerate().filter(|(index, file)| *index == 0 || !file.key.starts_with("ca"));
            let mut changed = BTreeMap::new();
            for (_, file) in served.rev() {
                changed.extend(new_files(ctx, file)?);
            }
            faults.push(WriteCertificate {
                namespace: of_namespace[0].namespace.clone(),
                secret: name.to_owned(),
                files: changed,
            });
        }
        if faults.is_empty() {
            return Err(Error::input(format!("no Secret {name} has a certificate"))
                .hint("list it under `prerequisites.certificates`"));
        }
        Ok(Injection::of(faults))
    }
}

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

/// The files of the renewed certificate. If Gauntlet did not issue the certificate, clients would not trust a new one.
/// In that case an extra certificate is appended to the file, which still shows whether a server reloads it.
fn new_files(ctx: &LiveContext, file: &File) -> Result<BTreeMap<String, String>, Error> {
    if let Some(files) = ctx.access().signers.renewed(&file.pem)? {
        return Ok(files);
    }
    let extra_certificate = first_in(&tls::self_signed("renewed.gauntlet.test")?).unwrap_or_default();
    Ok([(file.key.clone(), format!("{}\n{extra_certificate}", file.pem.trim_end()))].into())
}

/// The certificate files of the Secrets in the workloads' namespaces.
pub async fn files(ctx: &LiveContext) -> Result<Vec<File>, Error> {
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

/// Writes new files into a Secret.
#[derive(Serialize, Deserialize)]
pub struct WriteCertificate {
    namespace: String,
    secret: String,
    /// PEM files, by their keys in the Secret. They are never written to the fault journal.
    #[serde(skip)]
    files: BTreeMap<String, String>,
}

impl WriteCertificate {
    fn api(&self, ctx: &FaultContext) -> Api<Secret> {
        Api::namespaced(ctx.cluster.access().client.clone(), &self.namespace)
    }
}

#[async_trait]
impl Disturbance for WriteCertificate {
    fn description(&self) -> String {
        format!("renew the certificate in the Secret {}/{}", self.namespace, self.secret)
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let patch = Patch::Merge(json!({"stringData": self.files}));
        let patched = self.api(ctx).patch(&self.secret, &PatchParams::default(), &patch).await;
        patched.map(drop).with_context(|| format!("cannot change the Secret {}", self.secret))
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let found = self.api(ctx).get(&self.secret).await;
        let data = found.with_context(|| format!("cannot read the Secret {}", self.secret))?.data.unwrap_or_default();
        let is_renewed =
            self.files.iter().all(|(key, file)| data.get(key).is_some_and(|stored| stored.0 == file.as_bytes()));
        let finding = SecretRenewed { name: self.secret.clone(), is_renewed }.into();
        if is_renewed { Ok(finding) } else { Err(finding) }
    }

    async fn is_healed(&self, _: &FaultContext) -> Proven {
        Ok(CertificateStays.into())
    }
}
