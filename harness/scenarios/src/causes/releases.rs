//! Locates the fields that made an upgrade fail. The upgrade's findings already name the cause.

use super::fields::{references_to, spec_field};
use super::lint_findings::named_path;
use super::suspects::FailedCheck;
use gauntlet_checks::releases::StaleSettings;
use gauntlet_checks::startup::{NotStarted, StartupCause};
use gauntlet_cluster::apply::name_of;
use gauntlet_engine::startup::NotAccepted;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::field::Field;
use gauntlet_recording::cause::Cause;
use serde_json::Value;

/// Finds the fields that caused the API server to reject objects.
pub(super) fn refused(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let finding = &failed_check.result.finding;
    let Some(messages) = finding.values.get("messages").filter(|_| finding.is::<NotAccepted>()) else { return vec![] };
    let cause_for = |manifest: &&Manifest| {
        let mut with_namespace = manifest.object.clone();
        with_namespace["metadata"]["namespace"] = manifest.namespace().into();
        let message =
            [&manifest.object, &with_namespace].into_iter().find_map(|object| messages[name_of(object)].as_str())?;
        Some(Cause::at(Field::new(manifest, named_path(message).unwrap_or_default())))
    };
    failed_check.manifests.all.iter().filter_map(cause_for).collect()
}

/// For a workload that was not restarted after its ConfigMap or Secret changed, finds the field that refers to that
/// ConfigMap or Secret.
pub(super) fn stale(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let finding = &failed_check.result.finding;
    let object = finding.values.get("object").and_then(Value::as_str).filter(|_| finding.is::<StaleSettings>());
    let Some((_, name)) = object.and_then(|object| object.split_once(' ')) else { return vec![] };
    references_to(&failed_check.workloads, name)
}

/// The keys of Secrets that a release has changed. Findings list each as `Secret db (password, token)`.
pub(super) fn regenerated(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let changed = failed_check.result.finding.values.get("changed").and_then(Value::as_array).into_iter().flatten();
    let cause_for = |changed: &Value| {
        let mut words =
            changed.as_str()?.strip_prefix("Secret ")?.split([' ', '(', ',', ')']).filter(|word| !word.is_empty());
        let name = words.next()?;
        Some(Cause::at(Field::new(
            failed_check.manifests.by_kind("Secret").find(|secret| secret.name() == name)?,
            words.next()?,
        )))
    };
    changed.filter_map(cause_for).collect()
}

/// Finds the field that makes a new pod start while another pod holds its volume: `strategy` during an update, and
/// `replicas` otherwise.
pub(super) fn held_volume(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let cause = failed_check.result.finding.read::<NotStarted>().map(|not_started| not_started.cause);
    let Some(StartupCause::VolumeInUse { is_update, .. }) = cause else { return vec![] };
    failed_check
        .workloads
        .iter()
        .map(|workload| Cause::at(spec_field(workload.manifest, &[if is_update { "strategy" } else { "replicas" }])))
        .collect()
}
