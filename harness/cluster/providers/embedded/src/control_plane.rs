//! Finds or downloads the Kubernetes control plane programs, and validates manifests with a standalone API server.

use crate::{READY_WITHIN, convert_error};
use async_trait::async_trait;
use gauntlet_cluster::validation::{self, Validator};
use gauntlet_cluster::{Access, Kubernetes};
use gauntlet_embedded::{LoneApiServer, Programs};
use gauntlet_findings::Error;
use gauntlet_machine::confinement::kernel;
use gauntlet_machine::programs::{Finder, releases};
use gauntlet_manifests::admission::Answers;
use serde_json::Value;

/// The choice of control plane, which is used both for embedded clusters and to validate manifests.
#[derive(Debug, Clone, Copy, Default)]
pub struct ControlPlane {
    /// `None` for the default version.
    pub version: Option<Kubernetes>,
    /// If set, missing programs are not downloaded.
    pub no_install: bool,
}

impl ControlPlane {
    /// The control plane programs of `version`, or else of `self.version`. They are downloaded on first use.
    ///
    /// # Errors
    /// The programs are not available. The error says what to download.
    pub async fn programs(&self, version: Option<Kubernetes>) -> Result<Programs, Error> {
        let finder = Finder::default();
        let version = match version.or(self.version) {
            Some(version) => version,
            None => {
                let default = Kubernetes::settle_default(self.no_install).await;
                Kubernetes::announce_fallback();
                default
            }
        };
        let mut found = finder.ensure(&releases::kubernetes(version), self.no_install).await?;
        found.extend(finder.ensure(&releases::etcd(), self.no_install).await?);
        let names = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
        let [etcd, api_server, controller_manager, scheduler] =
            names.map(|name| found.remove(name).unwrap_or_default());
        Ok(Programs { version: version.to_string(), etcd, api_server, controller_manager, scheduler })
    }
}

#[async_trait]
impl Validator for ControlPlane {
    async fn answers(&self, objects: &[Value], version: Option<Kubernetes>) -> Answers {
        kernel::warn_if_unconfined(kernel::ONE_PORT);
        let server = LoneApiServer::start(&self.programs(version).await?, READY_WITHIN).await.map_err(convert_error)?;
        let answers = async { validation::answers(&Access::from_kubeconfig(&server.kubeconfig).await?, objects).await };
        let answers = answers.await;
        server.stop().await;
        answers
    }
}
