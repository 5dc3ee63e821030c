//! Decides what is left for Flux and Argo CD to deploy. Gauntlet itself deploys the applications that it has read, and
//! does not apply their declarations (such as HelmReleases), so that no controller deploys them again. An application
//! that Gauntlet could not read is left to Flux or Argo CD, but only if the manifests install that controller.

use super::{Selection, Unread, is_same};
use gauntlet_cluster::apply::name_of;
use gauntlet_findings::findings;
use gauntlet_manifests::{Manifest, Manifests, absent};

findings! {
    SyncedByController { objects: Vec<String> } = "synced-by-controller"
        => format!("not read, and left to the controller in the manifests: {}", objects.join(", "));
    FluxLeftOut = "flux-left-out" => "Flux itself is not deployed, since nothing is left for it to sync";
}

/// Whether an object declares applications.
pub fn is_declaration(manifest: &Manifest) -> bool {
    gauntlet_manifests::gitops::Tool::of(manifest).is_some()
}

/// Whether an object is part of Flux's own installation, which `flux bootstrap` writes.
pub fn is_part_of_flux(manifest: &Manifest) -> bool {
    manifest.object["metadata"]["labels"]["app.kubernetes.io/part-of"] == "flux"
}

/// Whether the declaration deploys to the cluster on which its controller runs, and not to a remote cluster.
fn stays_here(declaration: &Manifest) -> bool {
    let spec = &declaration.object["spec"];
    let destination = &spec.pointer("/template/spec").unwrap_or(spec)["destination"];
    let is_local = |key: &str, local_value: &str| {
        destination[key].as_str().is_none_or(|stated| stated.is_empty() || stated == local_value)
    };
    spec["kubeConfig"].is_null()
        && is_local("server", "https://kubernetes.default.svc")
        && is_local("name", "in-cluster")
}

impl Selection {
    /// Removes the Flux and Argo CD objects, except those that an installed controller needs in order to sync the
    /// applications that Gauntlet could not read.
    pub fn leave_to_controllers(&mut self) {
        let all = Vec::from_iter(self.units.iter().flat_map(|unit| &unit.manifests).cloned());
        let unserved = absent::resources(&Manifests::new(&all));
        let has_controller = |custom: &Manifest| !unserved.iter().any(|other| is_same(other, custom));
        let is_left_to_controller = |unread: &mut Unread| {
            let mut declared = unread.declaration.iter();
            declared.any(|declared| {
                has_controller(declared) && stays_here(declared) && all.iter().any(|other| is_same(other, declared))
            })
        };
        let left_to_controller =
            Vec::from_iter(self.unread.extract_if(.., is_left_to_controller).filter_map(|unread| unread.declaration));
        let drops_flux =
            left_to_controller.is_empty() && all.iter().any(is_declaration) && all.iter().any(is_part_of_flux);
        let stays = |manifest: &Manifest| match gauntlet_manifests::gitops::is_of_controller(manifest) {
            true if is_declaration(manifest) => left_to_controller.iter().any(|declared| is_same(declared, manifest)),
            true => !left_to_controller.is_empty() && has_controller(manifest),
            false => !(drops_flux && is_part_of_flux(manifest)),
        };
        for unit in &mut self.units {
            unit.manifests.retain(stays);
            // If a chart contained only declarations, Helm now has nothing left to install.
            unit.by.take_if(|_| unit.manifests.iter().all(|manifest| manifest.kind() == "Namespace"));
        }
        self.remarks.extend(drops_flux.then(|| FluxLeftOut.into()));
        if !left_to_controller.is_empty() {
            let objects = left_to_controller.iter().map(|manifest| name_of(&manifest.object)).collect();
            self.remarks.push(SyncedByController { objects }.into());
        }
    }
}
