//! Checks that LimitRanges apply, by creating a pod without requests and limits in a server-side dry run. The manifests
//! alone do not show the result: the cluster may have other LimitRanges, or webhooks that set resources.

use gauntlet_checks::conformance::admitted_resources;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::agent_pod::{self, AGENT_LABEL};
use gauntlet_engine::ResultContext;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Situation;
use gauntlet_recording::{Check, CheckResult, Subject, check_kinds};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, PostParams};
use serde_json::{Value, json};

check_kinds! {
    LIMITS_APPLIED = "limits-applied", "a container without resources gets the promised defaults in {subject}",
        "{subject} is not deployed as promised: {finding}";
}

findings! {
    DryRunRefused { message: String } = "dry-run-refused" => format!("a pod was refused in a dry run: {message}");
}

/// The name of the pod and of its container.
const NAME: &str = "gauntlet-limits";

/// Parts of the messages with which Kubernetes' LimitRanger refuses a container. Messages about the bounds for a whole
/// pod are not matched: the test pod has one container, so it may violate a bound that the deployment's pods meet.
const LIMIT_RANGER_PHRASES: [&str; 2] = [" usage per Container ", " ratio per Container "];

/// Records a result for each namespace for which the contract promises default requests or limits.
pub async fn check(ctx: &ResultContext) -> Result<(), Error> {
    for promised in ctx.overlay_contract().default_resources().collect::<Vec<_>>() {
        let check = ctx.check(LIMITS_APPLIED, promised.promise.as_str()).when(Situation::NoFault);
        let admitted = dry_run(ctx, promised.namespace).await?;
        ctx.record(judge(&check.about(Subject::object(promised.namespace)), promised.item, admitted));
    }
    Ok(())
}

/// The `resources` that the container would get, or why the pod would be refused.
async fn dry_run(ctx: &ResultContext, namespace: &str) -> Result<Result<Value, DryRunRefused>, Error> {
    let container = agent_pod::container(NAME, ctx.cluster().agent_image());
    let pod = json!({
        "metadata": {"name": NAME, "labels": {AGENT_LABEL: "limits"}},
        "spec": {
            "automountServiceAccountToken": false,
            "securityContext": agent_pod::security(),
            "containers": [container],
        },
    });
    let pod: Pod = serde_json::from_value(pod).with_context(|| "cannot build a pod without resources")?;
    let api: Api<Pod> = Api::namespaced(ctx.access().client.clone(), namespace);
    let pod = match api.create(&PostParams { dry_run: true, ..PostParams::default() }, &pod).await {
        Err(error @ kube::Error::Api(_)) => return Ok(Err(DryRunRefused { message: error_message(&error) })),
        created => created.with_context(|| format!("cannot check the default limits of the namespace {namespace}"))?,
    };
    // A webhook may have added sidecars.
    let container = pod.spec.into_iter().flat_map(|spec| spec.containers).find(|container| container.name == NAME);
    Ok(Ok(json!(container.and_then(|container| container.resources))))
}

fn judge(check: &Check, promised: &Value, admitted: Result<Value, DryRunRefused>) -> CheckResult {
    match admitted {
        Ok(resources) => admitted_resources(check, promised, &resources),
        Err(DryRunRefused { message }) if LIMIT_RANGER_PHRASES.iter().any(|part| message.contains(part)) => {
            check.failed(Finding::quote(message))
        }
        Err(refused) => check.skipped(refused),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome::{Failed, Passed, Skipped};

    #[test]
    fn a_container_must_get_the_promised_defaults_and_be_allowed_to_have_them() {
        let promised =
            json!({"defaultRequest": {"cpu": "100m", "memory": "1Gi"}, "default": {"cpu": 1, "memory": "2Gi"}});
        let with_limits = |limits: Value| Ok(json!({"requests": {"cpu": "0.1", "memory": "1Gi"}, "limits": limits}));
        for (admitted, expected) in [
            (with_limits(json!({"cpu": "1000m", "memory": "2Gi"})), Passed),
            (with_limits(json!({"cpu": "1", "memory": "2G"})), Failed),
            (with_limits(json!({"cpu": "1"})), Failed),
            (Ok(Value::Null), Failed),
            (Err("maximum cpu usage per Container is 500m, but limit is 1"), Failed),
            (Err("cpu max limit to request ratio per Container is 4, but provided ratio is 10.000000"), Failed),
            (Err("minimum cpu usage per Pod is 200m, but request is 100m"), Skipped),
            (Err("exceeded quota: compute, requested: pods=1"), Skipped),
        ] {
            let check = Check::new("deployment.ready", LIMITS_APPLIED, "limits");
            let result =
                judge(&check, &promised, admitted.clone().map_err(|message| DryRunRefused { message: message.into() }));
            assert_eq!(result.outcome, expected, "{admitted:?}");
        }
    }
}
