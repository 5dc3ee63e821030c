//! What scenarios can do with the deployed release, and with the one to upgrade to.

use super::ScenarioContext;
use crate::diagnostics;
use crate::release::{Release, adapted};
use crate::startup::{NotUp, Start};
use crate::system::System;
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::diagnostics::learn_secrets;
use gauntlet_cluster::prerequisites;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::manifests::undeclared::UndeclaredPort;
use gauntlet_core::{Check, CheckResult, Error};
use serde_json::Value;
use std::path::Path;
use std::sync::Arc;

impl ScenarioContext {
    /// A copy of the context with the contract and overlay of the release that was deployed first.
    #[must_use]
    pub fn before_release(&self) -> Self {
        let System { contract, overlay, .. } = &self.release.system;
        Self { contract: contract.clone(), overlay: overlay.clone(), ..self.clone() }
    }

    /// The objects that a contract step applies: the manifests at a path relative to the contract, adapted to the
    /// cluster. The overlay's path yields the release, and objects that the release also has are taken from it, so that
    /// mutants affect every step.
    ///
    /// # Errors
    /// The manifests do not render.
    pub async fn objects_of(&self, path: &str) -> Result<Vec<Value>, Error> {
        let release = self.next.as_ref().unwrap_or(&self.release);
        if release.system.known_deployment()?.overlay.path.value == path {
            return Ok(release.objects.clone());
        }
        let objects = release.system.render_steps().await?.get(path).cloned();
        let objects = objects.ok_or_else(|| Error::harness(format!("no migration step applies {path}")))?;
        Ok(as_released(adapted(self.provider.as_ref(), objects, &release.system), &release.objects))
    }

    /// The folder of the contract, to which paths in it and in commands of the document are relative.
    pub fn contract_folder(&self) -> &Path {
        &self.release.system.folder
    }

    /// The mutant's folder, if one is deployed in place of the overlay at `path`, which is relative to the contract.
    pub fn mutant_of(&self, path: &str) -> Option<&Path> {
        let system = &self.release.system;
        let is_overlay = system.deployment().is_some_and(|it| it.overlay.path.value == path);
        system.mutant.as_deref().filter(|_| is_overlay)
    }

    /// Ports of the deployment on which stand-ins answer and the real programs may not: nothing is judged of them.
    pub fn undeclared_ports(&self) -> &[UndeclaredPort] {
        &self.release.undeclared_ports
    }

    /// The custom resources for which nothing was created, as `Kind namespace/name`, and whether each has a status.
    pub fn unserved_resources(&self) -> &[(String, bool)] {
        &self.release.unserved
    }

    /// The release that is to take the place of the deployed one.
    ///
    /// # Errors
    /// The scenario does not start from a previous release.
    pub fn next_release(&self) -> Result<&Arc<Release>, Error> {
        self.next.as_ref().ok_or_else(|| Error::harness("there is no release to upgrade to"))
    }

    /// Creates the release's missing prerequisites.
    ///
    /// # Errors
    /// An API request fails.
    pub async fn prepare_release(&self, release: &Release) -> Result<(), Error> {
        let system = &release.system;
        prerequisites::complete(self.access(), &self.run, system.known_deployment()?, &system.folder).await?;
        let namespaces = diagnostics::namespaces(system);
        learn_secrets(self.access(), &self.redactor, &namespaces).await.map_err(Error::harness)
    }

    /// Waits until a release that was rolled out is up, and records whether it is, or why it will not be.
    ///
    /// # Errors
    /// The cluster or the harness keeps it from coming up.
    pub async fn check_release(&self, release: &Release, check: &Check) -> Result<bool, Error> {
        let namespaces = diagnostics::namespaces(&release.system);
        let start = Start {
            scenario: self.info.name,
            system: &release.system,
            workloads: &release.workloads,
            namespaces: &namespaces,
            has_given_size: false,
            cluster: self.cluster(),
            view: self.view(),
            redactor: &self.redactor,
        };
        match start.finish(self.progress()).await {
            Ok(()) => self.record(check.held(AsExpected)),
            Err(NotUp::Error(error)) => return Err(error),
            Err(NotUp::Broken(results)) => {
                for result in results {
                    let check =
                        Check { promise: check.promise.clone(), situation: check.situation.clone(), ..result.check };
                    self.record(CheckResult { check, ..result });
                }
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// These objects, each replaced by the release's version if it has one.
fn as_released(objects: Vec<Value>, release: &[Value]) -> Vec<Value> {
    let released = |object: Value| {
        let found = release.iter().find(|it| name_of(it) == name_of(&object)).cloned();
        found.unwrap_or(object)
    };
    objects.into_iter().map(released).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn step_objects_are_taken_from_the_release() {
        let object =
            |name: &str, data: &str| json!({"kind": "ConfigMap", "metadata": {"name": name}, "data": {"a": data}});
        let applied =
            as_released(vec![object("one", "1"), object("two", "1")], &[object("two", "2"), object("three", "2")]);
        assert_eq!(applied, [object("one", "1"), object("two", "2")]);
    }
}
