//! Decides which applications of a repository a run deploys, including their dependencies, and in which order. Does no
//! I/O.
//!
//! - [`choice`]: the applications that the command line selects
//! - `needs`: the sibling applications that supply objects which the selected ones refer to
//! - `surroundings`: single objects of other applications that affect the selected ones
//! - `order`: which application waits for which
//! - [`controllers`]: what is left for Flux and Argo CD to deploy

pub mod choice;
pub mod controllers;
mod needs;
mod order;
mod surroundings;
#[cfg(test)]
mod tests;

use super::repository::{Application, NotRead, Tool};
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::render::Renderer;
use gauntlet_engine::phases::Rules;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::selector::service_selects;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, sync};
use needs::Supplier;
use std::collections::{BTreeMap, BTreeSet};

findings! {
    pub ApplicationsDeployed { names: Vec<String>, of: usize } = "applications-deployed"
        => format!("{} of {of} applications, in this order: {}", names.len(), names.join(", "));
    pub BaseReplaced { base: String, overlay: String } = "base-replaced"
        => format!("{base} is tested only as {overlay} changes it, since they cannot run side by side");
    ApplicationNote { applications: Vec<String>, text: String } = "application-note"
        => format!("{}: {text}", applications.join(", "));
    ObjectsOfOthers { objects: Vec<String> } = "objects-of-others"
        => format!("taken from other applications, since they affect these: {}", objects.join(", "));
}

/// Manifests that are deployed as a whole: one application, or a command-line input that declares no applications.
pub struct Unit {
    pub manifests: Vec<Manifest>,
    /// How the manifests were rendered; `None` if the unit has nothing of its own to deploy.
    pub by: Option<Renderer>,
    pub rules: Rules,
    /// The Flux or Argo CD object that declares the unit.
    pub declaration: Option<Manifest>,
    /// The indices of the earlier units that must be ready before this unit is deployed.
    pub after: Vec<usize>,
}

/// An application that a run needs, and that was not read in full.
pub struct Unread {
    pub declaration: Option<Manifest>,
    pub error: Error,
}

#[derive(Default)]
pub struct Selection {
    pub units: Vec<Unit>,
    pub unread: Vec<Unread>,
    pub remarks: Vec<Finding>,
}

impl Selection {
    /// Selects the applications at the indices `named`, the applications that they declare, and all their dependencies.
    ///
    /// # Errors
    /// The applications cannot share one cluster.
    pub fn new(all: &[Application], named: &[usize]) -> Result<Self, Error> {
        let mut selection = Self::default();
        let suppliers = needs::suppliers(all);
        let mut reasons = closure(all, named, &suppliers);
        selection.drop_replaced_bases(all, &mut reasons);
        let chosen = Vec::from_iter(reasons.keys().copied());
        check_conflicts(all, &chosen)?;
        let ordered = order::ordered(all, &chosen, &suppliers);
        let names = ordered.iter().map(|(at, _)| all[*at].name.clone()).collect();
        selection.remarks.push(ApplicationsDeployed { names, of: all.len() }.into());
        selection.remarks.extend(notes(all, &reasons));
        let manifests = surroundings::objects(all, &chosen);
        if !manifests.is_empty() {
            let objects = manifests.iter().map(|manifest| name_of(&manifest.object)).collect();
            selection.remarks.push(ObjectsOfOthers { objects }.into());
            selection.units.push(Unit { manifests, by: None, rules: Rules::Plain, declaration: None, after: vec![] });
        }
        let first = selection.units.len();
        for (at, after) in ordered {
            let after = (0..first).chain(after.iter().map(|at| at + first)).collect();
            selection.add(&all[at], after, reasons[&at].as_deref());
        }
        Ok(selection)
    }

    fn drop_replaced_bases(&mut self, all: &[Application], reasons: &mut Reasons) {
        let chosen: Vec<&Application> = reasons.keys().map(|at| &all[*at]).collect();
        reasons.retain(|at, _| {
            let base = &all[*at];
            let replaces = |application: &&&Application| {
                base.overlays.contains(&application.name) && conflict(base, application).is_some()
            };
            let Some(overlay) = chosen.iter().find(replaces) else { return true };
            self.remarks.push(BaseReplaced { base: base.name.clone(), overlay: overlay.name.clone() }.into());
            false
        });
    }

    fn add(&mut self, application: &Application, after: Vec<usize>, reason: Option<&str>) {
        let manifests = application.manifests().to_vec();
        let rules = rules(application);
        let by = application.content.as_ref().ok().map(|content| content.by.clone());
        self.units.push(Unit { manifests, by, rules, declaration: application.declaration.clone(), after });
        let name = reason.map_or(application.name.clone(), |reason| format!("{} ({reason})", application.name));
        if let Err(why) = &application.content {
            let make_error = if matches!(why, NotRead::Unavailable(_)) { Error::harness } else { Error::input };
            let error = make_error(format!("{name} was not read: {}", why.error().message));
            let error = Error { hints: why.error().hints.clone(), ..error };
            self.unread.push(Unread { declaration: application.declaration.clone(), error });
        }
        for unknown in &application.unknowns {
            self.unread
                .push(Unread { declaration: None, error: Error::harness(format!("{name}: {}", unknown.setting)) });
        }
    }
}

/// The rules by which the objects of an application are ordered.
pub fn rules(application: &Application) -> Rules {
    match application.tool {
        Tool::ArgoCd => Rules::ArgoCd,
        Tool::FluxKustomization | Tool::HelmRelease => Rules::Flux,
        Tool::Overlay => Rules::from_manifests(application.manifests(), application.chart().is_some()),
    }
}

/// Returns notes that say why each dependency is deployed, and that repeat the applications' own remarks. Applications
/// with the same text share one note.
fn notes(all: &[Application], reasons: &Reasons) -> Vec<Finding> {
    let mut notes: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (at, reason) in reasons {
        for text in reason.iter().map(|reason| format!("deployed too, since {reason}")).chain(all[*at].remarks.clone())
        {
            notes.entry(text).or_default().push(all[*at].name.clone());
        }
    }
    notes.into_iter().map(|(text, applications)| ApplicationNote { applications, text }.into()).collect()
}

/// The selected applications by index. If an application is deployed only as a dependency, its value says why.
type Reasons = BTreeMap<usize, Option<String>>;

/// The `named` applications, those that they declare, and all of their direct and indirect dependencies.
fn closure(all: &[Application], named: &[usize], suppliers: &[Vec<Supplier>]) -> Reasons {
    let selected = (0..all.len()).filter(|at| lineage(all, *at).any(|ancestor| named.contains(&ancestor)));
    let mut reasons: Reasons = selected.map(|at| (at, None)).collect();
    let mut unvisited = Vec::from_iter(reasons.keys().copied());
    while let Some(at) = unvisited.pop() {
        let name = &all[at].name;
        let declared =
            dependencies(all, at).into_iter().map(|dependency| (dependency, format!("{name} depends on it")));
        let required = suppliers[at].iter().filter(|supplier| supplier.is_required);
        for (needed, reason) in
            declared.chain(required.map(|supplier| (supplier.at, format!("{name} needs {}", supplier.of))))
        {
            reasons.entry(needed).or_insert_with(|| {
                unvisited.push(needed);
                Some(reason)
            });
        }
    }
    reasons
}

fn position(all: &[Application], name: &str) -> Option<usize> {
    all.iter().position(|application| application.name == name)
}

/// The indices of an application and of its ancestors, nearest first. An application's parent is the one that declares
/// it.
fn lineage(all: &[Application], at: usize) -> impl Iterator<Item = usize> {
    std::iter::successors(Some(at), |at| position(all, all[*at].parent.as_ref()?)).take(all.len())
}

/// The dependencies of an application and of its ancestors.
fn dependencies(all: &[Application], at: usize) -> BTreeSet<usize> {
    lineage(all, at).flat_map(|ancestor| &all[ancestor].depends_on).filter_map(|name| position(all, name)).collect()
}

/// Returns the reason why two applications cannot be deployed to the same cluster, or `None` if they can.
fn conflict(one: &Application, other: &Application) -> Option<String> {
    let [first, second] = [&one.name, &other.name];
    if let Some(found) = shared_object(one, other) {
        return Some(format!("{} is defined twice: by {first} and by {second}", name_of(&found.object)));
    }
    let service = (one.cluster != other.cluster).then(|| shared_service(one.manifests(), other.manifests()))??;
    Some(format!("{} selects the pods of both {first} and {second}", name_of(&service.object)))
}

/// A Service that would select pods from both sets of manifests.
pub fn shared_service<'a>(one: &'a [Manifest], other: &'a [Manifest]) -> Option<&'a Manifest> {
    let selects = |service: &Manifest, among: &[Manifest]| {
        let mut in_namespace =
            among.iter().filter_map(Workload::started_by).filter(|workload| workload.namespace == service.namespace());
        in_namespace.any(|workload| service_selects(&service.object["spec"]["selector"], &workload.labels()))
    };
    one.iter()
        .chain(other)
        .find(|manifest| manifest.kind() == "Service" && selects(manifest, one) && selects(manifest, other))
}

/// Finds an object that both applications define, with different content. If both are Helm releases, equal content is a
/// conflict too, since Helm refuses an object that belongs to another release.
fn shared_object<'a>(one: &'a Application, other: &Application) -> Option<&'a Manifest> {
    let are_releases = one.chart().is_some() && other.chart().is_some();
    let may_be_shared = |manifest: &Manifest| {
        ["Namespace", "CustomResourceDefinition"].contains(&manifest.kind())
            || (are_releases && sync::is_hook(&manifest.object))
            || gauntlet_manifests::gitops::is_of_controller(manifest)
    };
    one.manifests().iter().filter(|manifest| !may_be_shared(manifest)).find(|candidate| {
        other
            .manifests()
            .iter()
            .any(|manifest| is_same(candidate, manifest) && (are_releases || manifest.object != candidate.object))
    })
}

fn is_same(one: &Manifest, other: &Manifest) -> bool {
    [Manifest::name, Manifest::kind, Manifest::namespace, Manifest::group].iter().all(|part| part(one) == part(other))
}

fn check_conflicts(all: &[Application], chosen: &[usize]) -> Result<(), Error> {
    for (count, one) in chosen.iter().map(|at| &all[*at]).enumerate() {
        for other in chosen[..count].iter().map(|at| &all[*at]) {
            let Some(error) = conflict(other, one).map(Error::input) else { continue };
            return Err(error.hint(match one.cluster == other.cluster {
                true => "leave it to one of them",
                false => "they are alternatives, and a run has one cluster: name one with --app, or `lint` all at once",
            }));
        }
    }
    Ok(())
}
