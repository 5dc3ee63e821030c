//! Finds failed network calls that explain why a workload failed. A call fails if a NetworkPolicy drops it, if its host
//! name or port does not exist, or if the Kubernetes API denies it.

use super::fields::with_value;
use super::suspects::FailedCheck;
use crate::clients::checks::SERVICE_ANSWERS;
use gauntlet_checks::startup::NotStarted;
use gauntlet_checks::startup::symptoms::{End, Symptom, Symptoms};
use gauntlet_engine::evidence::has_defect;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::field::Field;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, list};
use gauntlet_recording::cause::Cause;

findings! {
    CallFails { caller: String, obstacle: Finding } = "call-fails" => format!("{caller}: {obstacle}");
    LacksPermission { account: String, has_role: bool } = "lacks-permission" => match has_role {
        true => format!("the roles of ServiceAccount {account} lack this permission"),
        false => format!("no role of the manifests is bound to ServiceAccount {account}"),
    };
}

/// The maximum number of failed calls to report for one workload. When one call fails, the workload's other calls often
/// fail too, so a longer list adds little.
const MAX_CALLS: usize = 2;

pub(super) fn failed(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let is_failing = failed_check.is_of_pods() || failed_check.result.check.is(SERVICE_ANSWERS);
    if has_defect(failed_check.result) {
        return vec![];
    }
    // A program that has stated another error may have done without the call.
    let log = failed_check.result.finding.read::<NotStarted>().map(|failure| failure.log).unwrap_or_default();
    let is_guess = matches!(Symptoms::new(&log, End::Exited(None)).symptom, Symptom::Schema | Symptom::Other);
    let causes_for = |workload: &Workload<'_>| {
        let calls = failed_check.failure.facts.calls.iter();
        let observed_calls = calls.filter(|call| {
            call.is_observed && call.from.name == workload.name && call.from.namespace == workload.namespace
        });
        let cause = |obstacle: &Finding| {
            let finding =
                CallFails { caller: format!("{} {}", workload.kind, workload.name), obstacle: obstacle.clone() };
            Cause { is_guess, ..Cause::new(finding, field(failed_check, workload, obstacle)) }
        };
        observed_calls.flat_map(|call| &call.obstacles).take(MAX_CALLS).map(cause).collect::<Vec<Cause>>()
    };
    failed_check.workloads.iter().filter(|_| is_failing).flat_map(causes_for).collect()
}

/// Explains why the Kubernetes API denied a workload's request: its ServiceAccount lacks the permission. `None` if
/// `finding` is not about a denied request.
pub(super) fn denied(failed_check: &FailedCheck<'_>, caller: &Manifest, finding: &Finding) -> Option<Cause> {
    let account = finding.values.get("account").filter(|_| finding.values.contains_key("request"))?.as_str()?;
    let workload = failed_check.manifests.workloads.iter().find(|workload| std::ptr::eq(workload.manifest, caller))?;
    let lacks = LacksPermission { account: account.to_owned(), has_role: role_of(failed_check, account).is_some() };
    Some(Cause::new(lacks, field(failed_check, workload, finding)))
}

/// The manifest field that blocks a call: a NetworkPolicy's rules, a role's rules, or the setting with the wrong host.
fn field(failed_check: &FailedCheck<'_>, workload: &Workload<'_>, obstacle: &Finding) -> Option<Field> {
    let text = |key: &str| obstacle.values.get(key)?.as_str();
    if let Some(denying_rules) = text("by") {
        let is_mentioned =
            |policy: &&Manifest| denying_rules.split([' ', ',', '/', '(', ')']).any(|word| word == policy.name());
        let policy = failed_check.manifests.by_kind("NetworkPolicy").find(is_mentioned)?;
        let is_egress_of_caller = workload.is_selected(&policy.object["spec"]["podSelector"])
            && denying_rules.to_lowercase().contains("egress");
        return Some(Field::new(policy, if is_egress_of_caller { "spec.egress" } else { "spec.ingress" }));
    }
    if let Some(account) = text("account") {
        return Some(role_of(failed_check, account).map_or_else(
            || Field::new(workload.manifest, "template.spec.serviceAccountName"),
            |role| Field::new(role, "rules"),
        ));
    }
    let host = text("name").or_else(|| text("service"))?.split(['.', '/']).next()?;
    let has_host = |value: &str| {
        value.split(|character: char| !character.is_alphanumeric() && character != '-').any(|word| word == host)
    };
    let config_maps = failed_check
        .manifests
        .by_kind("ConfigMap")
        .filter(|map| workload.needs().iter().any(|need| need.name == map.name()));
    [workload.manifest].into_iter().chain(config_maps).find_map(|manifest| with_value(manifest, &has_host))
}

/// The first role that is bound to a ServiceAccount.
fn role_of<'a>(failed_check: &FailedCheck<'a>, account: &str) -> Option<&'a Manifest> {
    let name = account.rsplit(['/', ':']).next()?;
    let mut bindings = failed_check
        .manifests
        .all
        .iter()
        .filter(|binding| list(&binding.object, "subjects").any(|subject| subject["name"] == name));
    bindings.find_map(|binding| {
        let role = &binding.object["roleRef"];
        failed_check.manifests.by_kind(role["kind"].as_str()?).find(|manifest| role["name"] == manifest.name())
    })
}
