//! Finds Services that have no endpoints because they select a label that is set at run time, such as the label of a
//! leader, and no pod has received that label.

use gauntlet_checks::kinds::SERVICE_ANSWERS;
use gauntlet_cluster::ready::lacks_role;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::{built_in_check, findings};
use gauntlet_manifests::Manifest;
use gauntlet_model::Situation;
use gauntlet_recording::Subject;

findings! {
    NoPodWithLabels { service: String, labels: Vec<String> } = "no-pod-with-labels"
        => format!("Service {service} has no endpoints, because no ready pod has the label {}", labels.join(" and "))
        => "{finding}";
}

/// Records a warning for each Service that selects a run-time label which no ready pod has. This is not a failure: a
/// Service that selects standbys is rightly empty if the store has a single replica.
pub(super) fn check(ctx: &InspectionContext) {
    let snapshot = ctx.view().snapshot();
    let manifests = Manifest::rendered(ctx.deployed_objects());
    for endpoint in ctx.deployed_release().endpoints.iter().filter(|endpoint| lacks_role(endpoint, &snapshot)) {
        // Warn only of Services that lint left unchecked. If nothing can set a Service's label, lint has already
        // reported that Service.
        let unchecked = gauntlet_model::lint::check(&manifests, &[], gauntlet_stores::stores::needs).unchecked;
        let mut objects = unchecked.iter().map(|finding| (finding.manifest.kind(), finding.manifest.name()));
        if objects.any(|object| object == ("Service", endpoint.service.as_str())) {
            let labels = endpoint.role.iter().map(|(key, value)| format!("{key}={value}")).collect();
            let check = ctx.check(SERVICE_ANSWERS, built_in_check::ANSWERS.id).when(Situation::NoFault);
            let finding = NoPodWithLabels { service: endpoint.service.clone(), labels };
            ctx.record(check.about(Subject::client(&endpoint.name)).warning(finding));
        }
    }
}
