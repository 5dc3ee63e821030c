//! Applies the lint rules to all objects of a cluster, and assigns each finding to the applications that contain its
//! object.

use super::clusters::Cluster;
use super::inputs::Entry;
use super::lines::Lines;
use super::{order, patches, unread};
use crate::deployment::manifest_files::documents_of;
use gauntlet_cluster::chart::Apply;
use gauntlet_cluster::render;
use gauntlet_findings::built_in_check::ACCEPTED;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::Manifest;
use gauntlet_model::lint::{Findings, LintFinding, Unread, twins};
use gauntlet_provider_embedded::ControlPlane;
use gauntlet_report::lint::{Located, Report};
use gauntlet_stores::stores::needs;
use serde_json::{Value, json};
use std::collections::BTreeSet;

findings! {
    UnlessSetting { finding: Finding } = "unless-setting"
        => format!("{finding}, unless a setting that is not understood changes that");
}

/// Adds the findings of a cluster to the report. With a `server`, the API server's refusals are also traced to the
/// patches that caused them.
pub async fn record(cluster: &Cluster<'_>, server: Option<ControlPlane>, lines: &mut Lines, report: &mut Report) {
    let all = || cluster.members.iter().chain(&cluster.suppliers);
    let unread_objects: Vec<Unread> = all().flat_map(|entry| unread::supplies(entry)).collect();
    let Findings { findings, unchecked } = match all().count() {
        1 => gauntlet_model::lint::check(&cluster.manifests, &cluster.refused, needs),
        _ => gauntlet_model::lint::check_siblings(&cluster.manifests, &cluster.refused, needs, &unread_objects),
    };
    let definitions = definitions(cluster);
    let twins = twins::findings(&definitions);
    for entry in &cluster.judged {
        let name = &entry.application.name;
        let secrets = unrendered_secrets(entry, &cluster.manifests);
        let repeated = repeated_keys(entry);
        let order = order::findings(entry, &Vec::from_iter(all().copied()));
        let identities: BTreeSet<_> = entry.application.manifests().iter().filter_map(twins::identity).collect();
        let contains_object = |finding: &LintFinding<'_>| match twins::identity(finding.manifest) {
            Some(id) => identities.contains(&id),
            None => entry.application.manifests().iter().any(|candidate| candidate.object == finding.manifest.object),
        };
        let mut to_trace = Vec::new();
        let is_uncertain = |finding: &LintFinding<'_>| may_follow_from_unknown(entry, finding);
        let entry_findings = [&findings, &secrets, &repeated, &order, &twins]
            .into_iter()
            .flatten()
            .filter(|finding| contains_object(finding));
        let (uncertain, certain): (Vec<_>, Vec<_>) = entry_findings.cloned().partition(is_uncertain);
        for finding in gauntlet_model::lint::one_per_cause(certain).iter().chain(&uncertain) {
            let mut located = lines.locate(finding, name);
            if is_uncertain(finding) {
                located.problem.kind = UnlessSetting { finding: located.problem.kind }.into();
                report.unchecked.push(located);
            } else if finding.breaks == ACCEPTED && server.is_none() {
                report.found.push(located);
            } else {
                to_trace.push(located);
            }
        }
        report.found.extend(located_at_patches(entry, server, lines, to_trace).await);
        report.unchecked.extend(
            unchecked.iter().filter(|finding| contains_object(finding)).map(|finding| lines.locate(finding, name)),
        );
    }
}

/// Whether a finding may be caused by a setting that Gauntlet does not understand. This is assumed for every warning
/// about an affected object, since a warning can depend on any of the object's values.
fn may_follow_from_unknown(entry: &Entry, LintFinding { manifest, problem, .. }: &LintFinding<'_>) -> bool {
    let mut unknowns = entry.application.unknowns.iter().filter(|unknown| unknown.affects(manifest));
    unknowns.any(|unknown| problem.is_warning || unknown.may_cause(&problem.kind.to_string()))
}

/// The definitions of the objects in a cluster, without objects that depend on a setting which Gauntlet does not
/// understand. An object that is first applied to bootstrap Flux or Argo CD, and is then managed by that controller, is
/// listed only once.
fn definitions(cluster: &Cluster<'_>) -> Vec<Manifest> {
    fn origin(manifest: &Manifest) -> [&str; 3] {
        [&manifest.file, manifest.kind(), manifest.name()]
    }
    let declared = cluster.members.iter().filter(|entry| entry.application.declaration.is_some());
    let managed_by_controller: BTreeSet<[&str; 3]> =
        declared.flat_map(|entry| entry.application.manifests()).map(origin).collect();
    let mut all = Vec::new();
    for entry in &cluster.members {
        let is_applied = |manifest: &&Manifest| {
            entry.application.declaration.is_some() || !managed_by_controller.contains(&origin(manifest))
        };
        let is_known =
            |manifest: &&Manifest| !entry.application.unknowns.iter().any(|unknown| unknown.affects(manifest));
        all.extend(entry.application.manifests().iter().filter(is_applied).filter(is_known).cloned());
    }
    all
}

/// Returns an overlay's findings. Those that a patch introduced are changed to point to that patch.
async fn located_at_patches(
    entry: &Entry,
    server: Option<ControlPlane>,
    lines: &Lines,
    mut found: Vec<Located>,
) -> Vec<Located> {
    let directory = entry.application.path.as_ref().filter(|path| render::is_kustomization(path));
    if let Some(directory) = directory.filter(|_| entry.application.declaration.is_none() && !found.is_empty()) {
        patches::locate(directory, &lines.here, (entry.input.namespace.as_deref(), server), &mut found).await;
    }
    found
}

/// Runs the lint rule for what Helm's server-side apply refuses. Finds nothing in other inputs, since `kubectl apply`
/// accepts the same objects.
fn repeated_keys(entry: &Entry) -> Vec<LintFinding<'_>> {
    if entry.application.chart().is_some_and(|chart| chart.apply != Apply::ClientSide) {
        return gauntlet_model::lint::repeated_keys(entry.application.manifests());
    }
    vec![]
}

/// Runs the lint rule that looks for Secrets which a chart refers to but does not render. Finds nothing unless the
/// chart's values are known.
fn unrendered_secrets<'a>(entry: &Entry, manifests: &'a [Manifest]) -> Vec<LintFinding<'a>> {
    let Some(chart) = entry.application.chart() else { return vec![] };
    let Some(values) = values_of_chart(entry) else { return vec![] };
    gauntlet_model::lint::unrendered_secrets(manifests, &chart.name, &values)
}

/// A chart directory's default values, merged with all values that the user gave. `None` for an archive, for a release
/// that Flux or Argo CD declares, and for YAML that only Helm accepts.
fn values_of_chart(Entry { input, application, .. }: &Entry) -> Option<Value> {
    let directory = application.path.as_ref().filter(|path| path.is_dir() && application.declaration.is_none())?;
    let defaults = Some(directory.join("values.yaml")).filter(|file| file.exists());
    let files = defaults.iter().chain(&input.settings.values);
    let read = files.map(|file| documents_of(file).map(Value::from));
    let set = input.settings.set.iter().flat_map(|set| set.split(',')).filter_map(|pair| pair.split_once('='));
    read.chain(set.map(|(key, value)| Some(json!({key: value})))).collect()
}
