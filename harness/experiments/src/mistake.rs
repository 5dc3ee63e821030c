//! A mistake in one object, as symptoms and schedules describe it: its fault, and whether it can be taken back.

use gauntlet_chaos::mistake::{Mistake, Restarted};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::Error;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::cause::{Cause, CauseKind};
use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::workload::WorkloadKind;
use gauntlet_engine::ScenarioContext;
use serde_json::{Map, Value};

/// # Errors
/// As [`Mistake::new`].
pub async fn fault(ctx: &ScenarioContext, cause: &Cause) -> Result<Mistake, Error> {
    let restarts = restarted(ctx.deployment(), cause).map(|workload| Restarted::new(workload.kind, workload.name));
    Mistake::new(ctx.access(), &ctx.run, cause, restarts).await
}

/// The workload that is restarted to pick up a cause.
pub fn restarted(deployment: Deployment<'_>, cause: &Cause) -> Option<WorkloadRef> {
    let workload = deployment.workload(cause.restarts.as_ref()?.as_str())?;
    Some(WorkloadRef::new(workload.kind.as_str(), cause.namespace.as_str(), workload.name.as_str()))
}

/// Reports a mistake that is empty or cannot be taken back.
pub fn validate(validation: &mut Validation<'_>, cause: &Cause) {
    check_restart(validation, cause);
    check_patch(validation, cause);
}

fn check_restart(validation: &mut Validation<'_>, cause: &Cause) {
    let Some(restarts) = &cause.restarts else { return };
    let hint = "name a Deployment, a DaemonSet or a Job";
    let started = validation.contract.workloads.iter().find(|workload| workload.name.value == restarts.value);
    if started.is_some_and(|workload| workload.namespace.value != cause.namespace.value) {
        validation.add(restarts, format!("{} is in another namespace than the cause", restarts.value));
    }
    match started.map(|workload| workload.kind) {
        Some(WorkloadKind::StatefulSet) => validation.add_hinted(restarts, KEEPS_ITS_POD, hint),
        Some(WorkloadKind::CronJob) => validation.add_hinted(restarts, "a CronJob starts by its schedule", hint),
        _ => {}
    }
}

/// Why a StatefulSet cannot be restarted or patched by a cause.
const KEEPS_ITS_POD: &str = "a StatefulSet keeps a pod that never became ready, also once the mistake is corrected";

fn check_patch(validation: &mut Validation<'_>, cause: &Cause) {
    let patch = cause.patch();
    let is_empty = |part: &Value| part.as_object().is_none_or(Map::is_empty);
    if is_empty(&patch) || patch.as_object().into_iter().flatten().any(|(_, part)| is_empty(part)) {
        validation.add(&cause.name, "`spec`, `metadata` and `data` name no field that is wrong");
    } else if has_directive(&patch) {
        validation.add(&cause.name, "the patch has a directive, such as `$patch`, which cannot be reverted");
    }
    let only_scales =
        || cause.metadata.is_null() && cause.spec.as_object().is_some_and(|it| it.keys().eq(["replicas"]));
    if cause.kind == CauseKind::StatefulSet && !only_scales() {
        validation.add_hinted(
            &cause.name,
            KEEPS_ITS_POD,
            "change only its `replicas`, or name a Deployment or a DaemonSet",
        );
    }
    if cause.kind == CauseKind::Job && !(cause.metadata.is_null() && cause.data.is_null()) {
        validation.add(&cause.name, "only the `spec` of a Job can be changed");
    }
}

fn has_directive(patch: &Value) -> bool {
    match patch {
        Value::Object(fields) => fields.iter().any(|(key, value)| key.starts_with('$') || has_directive(value)),
        Value::Array(items) => items.iter().any(has_directive),
        _ => false,
    }
}
