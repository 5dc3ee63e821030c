//! Checks that a policy denies pods access to other pods' volumes, by creating such a pod in a server-side dry run.
//!
//! Such policies are enforced by an engine that a cluster may lack. Then the Kyverno CLI evaluates a Kyverno policy
//! for the same pods, if it is installed. Otherwise only the policy's text can be judged, and the result says so.

use super::kyverno::{self, Kyverno};
use super::own;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::agent_pod::AGENT_LABEL;
use gauntlet_cluster::{apply, limit_range};
use gauntlet_core::error::WithContext;
use gauntlet_core::manifests::selector::Labels;
use gauntlet_core::property::Compared;
use gauntlet_core::{Check, CheckResult, Error, Finding, Outcome, findings};
use gauntlet_engine::DeploymentContext;
use gauntlet_stores::volumes::section::{ClosedVolume, Policy};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt;
use kube::api::{Api, DynamicObject, PostParams};
use serde_json::{Value, json};

findings! {
    NoClaim = "no-claim" => "there is no PersistentVolumeClaim";
    OwnerRefused { message: String } = "owner-refused"
        => format!("a pod that may mount the volume is refused, too: {message}");
    NoPolicyEngine { policy: String } = "no-policy-engine"
        => format!(
            "this cluster has no policy engine that enforces {policy}: only its text is compared, \
             by deployment.conformance; a Kyverno policy is evaluated if the Kyverno CLI is installed"
        );
    VolumeOpen { policy: String, policy_exists: bool } = "volume-open" => match policy_exists {
        true => format!("{policy} admits it"),
        false => format!("there is no {policy}, and nothing else refuses it"),
    };
}

/// The state of the policy engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Engine {
    /// An engine has written the policy's status, or evaluates it offline.
    Works,
    /// No engine has processed the policy.
    Absent,
    /// There is no such policy.
    WithoutPolicy,
}

pub async fn judge(
    ctx: &DeploymentContext,
    check: &Check,
    claims: &[PersistentVolumeClaim],
    closed: &ClosedVolume,
) -> Result<CheckResult, Error> {
    let rendered = ctx.rendered_objects().await?;
    let written = rendered.iter().chain(ctx.left_out()).find(|object| is(&closed.by, object));
    let engine = engine(ctx, &closed.by, written.is_some()).await?;
    let offline = written.filter(|_| engine == Engine::Absent).and_then(Kyverno::for_policy);
    let engine = if offline.is_some() { Engine::Works } else { engine };
    let policy = format!("{} {}", closed.by.kind, closed.by.name);
    let mut last = None;
    for claim in claims {
        let owner = refusal(ctx, offline.as_ref(), claim, &closed.but_not_to).await?;
        let stranger = refusal(ctx, offline.as_ref(), claim, &closed.to).await?;
        let result = decide(check, &policy, engine, owner, stranger);
        if result.outcome != Outcome::Held {
            return Ok(result);
        }
        last = Some(result);
    }
    Ok(last.unwrap_or_else(|| check.unknown(NoClaim)))
}

/// `owner` and `stranger` are the API server's refusals, if any, of an authorized and an unauthorized pod.
fn decide(check: &Check, policy: &str, engine: Engine, owner: Option<String>, stranger: Option<String>) -> CheckResult {
    let policy = policy.to_owned();
    match (owner, stranger, engine) {
        (Some(message), ..) => check.unknown(OwnerRefused { message }),
        // Reported as a setting, so that the promise is configured, not proven: the cluster itself admits the pod.
        (None, Some(why), _) if why.starts_with(kyverno::DENIED) => {
            check.held(Compared { properties: vec![why], differences: vec![] })
        }
        (None, Some(why), _) if is_denial(&why) => check.held(Finding::quote(why)),
        // The request was throttled or exceeded a quota, for example: the policy may not have been asked.
        (None, Some(why), _) => check.unknown(Finding::quote(why)),
        (None, None, Engine::Absent) => check.not_judged(NoPolicyEngine { policy }),
        (None, None, Engine::Works | Engine::WithoutPolicy) => {
            let policy_exists = engine == Engine::Works;
            check.broken(VolumeOpen { policy, policy_exists })
        }
    }
}

/// Whether an admission webhook or a ValidatingAdmissionPolicy denied a request. They choose their own status codes.
fn is_denial(message: &str) -> bool {
    [("admission webhook ", " denied the request"), ("ValidatingAdmissionPolicy ", " denied request")]
        .iter()
        .any(|(who, what)| message.contains(who) && message.contains(what))
}

/// Why the API server or `offline` would refuse a pod with these labels that mounts the claim;
/// `None` if it is admitted.
async fn refusal(
    ctx: &DeploymentContext,
    offline: Option<&Kyverno<'_>>,
    claim: &PersistentVolumeClaim,
    labels: &Labels,
) -> Result<Option<String>, Error> {
    let namespace = claim.namespace().unwrap_or_default();
    let claim = claim.name_any();
    let mut metadata = json!({"name": "gauntlet-volumes", "namespace": namespace, "labels": labels});
    metadata["labels"][AGENT_LABEL] = "volumes".into();
    let spec = own::idle(ctx.cluster().agent_image(), Some(&claim));
    let mut fitted = limit_range::fit_pods(ctx.access(), vec![json!({"metadata": metadata, "spec": spec})]).await?;
    let pod: Pod = serde_json::from_value(fitted.pop().unwrap_or_default())
        .with_context(|| "cannot build a pod that mounts a volume")?;
    let api: Api<Pod> = Api::namespaced(ctx.access().client.clone(), &namespace);
    match api.create(&PostParams { dry_run: true, ..PostParams::default() }, &pod).await {
        Ok(admitted) => match offline {
            Some(kyverno) => kyverno.refusal(&admitted).await,
            None => Ok(None),
        },
        Err(kube::Error::Api(status)) if (400..500).contains(&status.code) => {
            Ok(Some(error_message(&kube::Error::Api(status))))
        }
        Err(error) => {
            Err(Error::harness(format!("cannot check whether {claim} may be mounted: {}", error_message(&error))))
        }
    }
}

fn is(policy: &Policy, object: &Value) -> bool {
    object["kind"] == policy.kind.as_str() && object["metadata"]["name"] == policy.name.as_str()
}

/// Whether an engine enforces the policy: engines write its status once they have processed it.
async fn engine(ctx: &DeploymentContext, policy: &Policy, is_written: bool) -> Result<Engine, Error> {
    let Some(deployed) = ctx.deployed_objects().iter().find(|object| is(policy, object)) else {
        // Objects that would have no effect on this cluster are not deployed.
        return Ok(if is_written { Engine::Absent } else { Engine::WithoutPolicy });
    };
    let Some(api) = apply::api_of(ctx.access(), deployed).await? else { return Ok(Engine::Absent) };
    let found = api.get_opt(&policy.name).await;
    let found = found.with_context(|| format!("cannot read {} {}", policy.kind, policy.name))?;
    let has_status =
        |object: &DynamicObject| object.data["status"].as_object().is_some_and(|status| !status.is_empty());
    Ok(match found {
        Some(object) if has_status(&object) => Engine::Works,
        Some(_) => Engine::Absent,
        None => Engine::WithoutPolicy,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refusal_of_the_stranger_alone_shows_that_a_volume_is_closed() {
        let check = Check::new("volumes.promises", "volumes-closed", "p");
        let taken = None;
        let refused = Some("admission webhook \"validate.kyverno.svc\" denied the request: p");
        let built_in = Some("ValidatingAdmissionPolicy 'p' with binding 'b' denied request: not the owner");
        for (owner, stranger, engine, expected) in [
            (taken, refused, Engine::Works, Outcome::Held),
            (taken, refused, Engine::Absent, Outcome::Held),
            (taken, built_in, Engine::Works, Outcome::Held),
            (refused, refused, Engine::Works, Outcome::Unknown),
            (taken, Some("too many requests (429 TooManyRequests)"), Engine::Works, Outcome::Unknown),
            (taken, Some("pods \"a\" is forbidden: exceeded quota: q"), Engine::Works, Outcome::Unknown),
            (taken, taken, Engine::Works, Outcome::Broken),
            (taken, taken, Engine::WithoutPolicy, Outcome::Broken),
            (taken, taken, Engine::Absent, Outcome::NotJudged),
        ] {
            let result = decide(&check, "Policy p", engine, owner.map(str::to_owned), stranger.map(str::to_owned));
            assert_eq!(result.outcome, expected, "{owner:?} {stranger:?} {engine:?}");
        }
    }

    #[test]
    fn a_refusal_by_the_kyverno_cli_is_reported_as_a_setting() {
        let check = Check::new("volumes.promises", "volumes-closed", "p");
        let result = decide(&check, "Policy p", Engine::Works, None, Some(format!("{}: not yours", kyverno::DENIED)));
        assert!(result.outcome == Outcome::Held && result.finding.is::<Compared>(), "{result:?}");
    }
}
