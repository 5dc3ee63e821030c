//! Replaces the certificates in a Secret. There is nothing to heal: the new ones are as valid as the old ones.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, findings};
use gauntlet_recording::Proof;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Api, Patch, PatchParams};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;
use std::sync::Arc;

findings! {
    SecretRenewed { name: String, is_renewed: bool } = "secret-renewed"
        => format!("the Secret {name} has the {} certificate", if *is_renewed { "new" } else { "old" });
    CertificateStays = "certificate-stays" => "the new certificate stays, so there is nothing to heal";
}

/// Writes new files into a Secret. The files are never written to the fault journal.
pub struct RenewCertificate {
    pub namespace: String,
    pub secret: String,
    /// PEM files, by their keys in the Secret.
    pub files: BTreeMap<String, String>,
}

impl RenewCertificate {
    fn api(&self, fault_context: &FaultContext) -> Api<Secret> {
        Api::namespaced(fault_context.cluster.access().client.clone(), &self.namespace)
    }
}

#[async_trait]
impl Fault for RenewCertificate {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(CertificateRenewed { namespace: self.namespace.clone(), secret: self.secret.clone() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let patch = Patch::Merge(json!({"stringData": self.files}));
        let patched = self.api(fault_context).patch(&self.secret, &PatchParams::default(), &patch).await;
        patched.map(drop).with_context(|| format!("cannot change the Secret {}", self.secret))
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let found = self.api(fault_context).get(&self.secret).await;
        let data = match found.with_context(|| format!("cannot read the Secret {}", self.secret)) {
            Ok(secret) => secret.data.unwrap_or_default(),
            Err(error) => return Proof::Missing(error.into()),
        };
        let is_renewed =
            self.files.iter().all(|(key, file)| data.get(key).is_some_and(|stored| stored.0 == file.as_bytes()));
        let finding = SecretRenewed { name: self.secret.clone(), is_renewed }.into();
        if is_renewed { Proof::Shown(finding) } else { Proof::Missing(finding) }
    }

    async fn is_healed(&self, _: &FaultContext) -> Proof {
        Proof::Shown(CertificateStays.into())
    }
}

/// A Secret has a new certificate.
#[derive(Debug, Serialize, Deserialize)]
pub struct CertificateRenewed {
    pub namespace: String,
    pub secret: String,
}

#[async_trait]
impl Disturbance for CertificateRenewed {
    fn name() -> &'static str {
        "renew-certificate"
    }

    fn description(&self) -> String {
        format!("renew the certificate in the Secret {}/{}", self.namespace, self.secret)
    }

    async fn heal(&self, _: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }
}
