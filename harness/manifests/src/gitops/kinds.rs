//! Recognizes the Kubernetes resource kinds of Flux and Argo CD.

use crate::Manifest;

/// What deploys an application.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
pub enum Tool {
    /// A kustomization, a chart or a directory that no Flux or Argo CD object deploys.
    #[strum(to_string = "overlay")]
    Overlay,
    #[strum(to_string = "Flux Kustomization")]
    FluxKustomization,
    HelmRelease,
    #[strum(to_string = "Argo CD Application")]
    ArgoCd,
}

impl Tool {
    /// `None` if the object declares no application.
    pub fn of(manifest: &Manifest) -> Option<Self> {
        match (manifest.group(), manifest.kind()) {
            ("kustomize.toolkit.fluxcd.io", "Kustomization") | ("fluxcd.controlplane.io", "ResourceSet") => {
                Some(Self::FluxKustomization)
            }
            ("helm.toolkit.fluxcd.io" | "helm.fluxcd.io", "HelmRelease") | ("helm.cattle.io", "HelmChart") => {
                Some(Self::HelmRelease)
            }
            ("argoproj.io", "Application" | "ApplicationSet") => Some(Self::ArgoCd),
            _ => None,
        }
    }
}

/// Whether the object tells Flux where files or charts are.
pub fn is_source(manifest: &Manifest) -> bool {
    ["source.toolkit.fluxcd.io", "source.extensions.fluxcd.io"].contains(&manifest.group())
}

/// Whether only Flux or Argo CD reads the object.
pub fn is_of_controller(manifest: &Manifest) -> bool {
    let is_project = manifest.group() == "argoproj.io" && manifest.kind() == "AppProject";
    is_project || manifest.group().ends_with(".fluxcd.io") || Tool::of(manifest).is_some()
}
