//! Manifests that install correctly, but cause problems at the next upgrade.

use super::Problem;
use gauntlet_findings::built_in_check::{BuiltInCheck, SCALES, UPGRADES};
use gauntlet_findings::findings;
use gauntlet_manifests::list;
use gauntlet_manifests::workload::Workload;

findings! {
    VersionInImmutableField { field: String, label: String } = "version-in-immutable-field"
        => format!(
            "{field} is immutable and has a version in the label {label}: the API server refuses an upgrade that \
             changes it"
        );
    ReplicasBesideAutoscaler { replicas: u64 } = "replicas-beside-autoscaler"
        => format!(
            "it has an autoscaler but also sets replicas, so each release scales it back to {replicas}: remove replicas"
        );
}

/// The labels that conventionally hold the version of the chart or the application.
const VERSION_LABELS: [&str; 3] = ["helm.sh/chart", "chart", "app.kubernetes.io/version"];

/// Reports version labels in selectors and PVC templates, which are immutable. A workload with the version in its name
/// is exempt, since it is replaced rather than updated.
pub(super) fn frozen_versions(workload: &Workload<'_>) -> Vec<(BuiltInCheck, Problem)> {
    let spec = &workload.manifest.object["spec"];
    let pvcs = list(spec, "volumeClaimTemplates").map(|pvc| ("spec.volumeClaimTemplates", &pvc["metadata"]["labels"]));
    let changes_with_release = |value: &str| {
        let version = value.trim_start_matches(|letter: char| !letter.is_ascii_digit());
        version.contains('.') && !workload.name.replace('.', "-").contains(&version.replace('.', "-"))
    };
    let problems = pvcs.chain([("spec.selector", &spec["selector"]["matchLabels"])]).filter_map(|(field, labels)| {
        let label =
            VERSION_LABELS.into_iter().find(|label| labels[*label].as_str().is_some_and(changes_with_release))?;
        let finding = VersionInImmutableField { field: field.to_owned(), label: label.to_owned() };
        // This is an error only if the label evidently follows the chart's version. Otherwise its value may have been
        // pinned to avoid this problem.
        let workload_labels = &workload.manifest.object["metadata"]["labels"];
        let follows_chart = workload_labels[label] == labels[label]
            && (workload_labels["app.kubernetes.io/managed-by"] == "Helm" || workload_labels["heritage"] == "Helm");
        Some((UPGRADES, Problem::new(field, finding).error_if(follows_chart)))
    });
    let mut problems: Vec<_> = problems.collect();
    problems.dedup();
    problems
}

/// Reports a workload that sets `replicas` and also has an autoscaler. Each apply then resets the autoscaler's replica
/// count, unless the deployment tool is configured to ignore the field.
pub(super) fn fixed_replicas(workload: &Workload<'_>) -> Option<(BuiltInCheck, Problem)> {
    let replicas = workload.scaled_from.and(workload.manifest.object["spec"]["replicas"].as_u64())?;
    Some((SCALES, Problem::warning("replicas", ReplicasBesideAutoscaler { replicas })))
}

#[cfg(test)]
mod tests {
    use crate::lint::tests::warned;

    #[test]
    fn what_the_next_release_must_change_or_would_reset_is_a_warning() {
        let scaler = "{kind: HorizontalPodAutoscaler, metadata: {name: a}, spec: {scaleTargetRef: {kind: StatefulSet, \
                      name: scaled}}}";
        for (name, spec, expected) in [
            ("db", "selector: {matchLabels: {helm.sh/chart: db-1.2.0}},", 1),
            ("db", "volumeClaimTemplates: [{metadata: {labels: {app.kubernetes.io/version: v1.2}}}],", 1),
            ("db", "selector: {matchLabels: {chart: db}},", 0),
            ("db-1-2", "selector: {matchLabels: {app.kubernetes.io/version: v1.2}},", 0),
            ("db", "replicas: 2,", 0),
            ("scaled", "replicas: 2,", 1),
            ("scaled", "", 0),
        ] {
            let scaler = if name == "scaled" { scaler } else { "{kind: ConfigMap, metadata: {name: a}}" };
            let template = "template: {metadata: {labels: {app: db}}}";
            let text = format!(
                "{{kind: StatefulSet, metadata: {{name: {name}}}, spec: {{{spec} {template}}}}}\n---\n{scaler}"
            );
            assert_eq!(warned(&text).len(), expected, "{text}");
        }
    }
}
