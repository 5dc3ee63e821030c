//! Creates the checks of an Ingress, each assigned to a promise of the contract, and records their results.

use super::answers::SilentRoutes;
use super::left_out;
use super::table::{ANNOTATIONS, Owner, is_about, subject};
use crate::inspections::unimplemented::{self, Setting};
use gauntlet_engine::ResultContext;
use gauntlet_findings::finding::{AsExpected, by_name};
use gauntlet_findings::{Finding, Outcome, built_in_check, findings};
use gauntlet_model::Situation;
use gauntlet_model::contract::policy::Ingress;
use gauntlet_recording::{Check, CheckKind, CheckResult};
use std::collections::BTreeMap;

findings! {
    pub IngressMistake { mistake: Finding } = "ingress-mistake" => &mistake.message;
    pub IngressMistakes { mistakes: BTreeMap<String, Vec<Finding>> } = "ingress-mistakes"
        => by_name(mistakes)
        => "{finding}";
}

/// The entries of the contract for an Ingress.
pub fn entries<'a>(ctx: &'a ResultContext, ingress: Owner<'_>) -> Vec<&'a Ingress> {
    ctx.overlay_contract().ingresses().filter(|entry| is_about(entry, ctx.deployed_objects(), ingress)).collect()
}

pub fn check(
    ctx: &ResultContext,
    ingress: Owner<'_>,
    name: CheckKind,
    is_promised: impl Fn(&Ingress) -> bool,
) -> Check {
    let mut promised = entries(ctx, ingress).into_iter();
    let promise = promised.find(|promised| is_promised(promised)).and_then(|ingress| ingress.promise.as_ref());
    let check = ctx.check(name, promise.map_or(built_in_check::INGRESS_SETTINGS.id, |promise| promise.as_str()));
    check.when(Situation::NoFault).about(subject(ctx.deployed_objects(), "Ingress", ingress))
}

pub fn has(annotation: &str) -> impl Fn(&Ingress) -> bool {
    let name = format!("{ANNOTATIONS}{annotation}");
    move |ingress: &Ingress| ingress.annotations.contains_key(&name)
}

/// Passes the check if no address or host has a finding, and fails it otherwise.
pub fn as_set(check: &Check, mistakes: BTreeMap<String, Vec<Finding>>) -> CheckResult {
    match mistakes.is_empty() {
        true => check.passed(AsExpected),
        false => check.failed(IngressMistakes { mistakes }),
    }
}

/// Records a result that was observed through Gauntlet's nginx. The check is recorded as skipped if a setting that this
/// nginx does not implement could change the result.
pub fn record(ctx: &ResultContext, ingress: Owner<'_>, result: CheckResult) {
    let settings = left_out::affecting(ctx.deployed_objects(), ingress, result.check.id.name());
    ctx.record(qualified(result, "the ingress controller", settings));
}

/// See [`unimplemented::qualified`]. A failure that is certain from the manifests stays a failure, whatever the
/// settings.
pub fn qualified(result: CheckResult, controller: &str, settings: impl IntoIterator<Item = Setting>) -> CheckResult {
    match result.outcome == Outcome::Failed && is_certain(&result.finding) {
        true => result,
        false => unimplemented::qualified(result, controller, settings),
    }
}

/// Whether a failure was read from the manifests, rather than observed through Gauntlet's proxy.
fn is_certain(finding: &Finding) -> bool {
    finding.is::<IngressMistake>() || finding.read::<SilentRoutes>().is_some_and(|routes| !routes.mistakes.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::ingress::kinds::ROUTES_ANSWER;
    use crate::inspections::ingress::table::MissingBackend;

    #[test]
    fn a_result_stands_only_if_no_setting_that_was_left_out_could_change_it() {
        let check = Check::new("ingress.routes", ROUTES_ANSWER, "routes");
        let mistakes = [("/".to_owned(), Finding::from(MissingBackend))].into();
        let certain = check.failed(SilentRoutes { mistakes, last_seen: [].into() });
        let held = check.passed(AsExpected);
        let observed = check.failed(Finding::quote("502"));
        for (result, can_repair, expected) in [
            (&held, None, Outcome::Passed),
            (&held, Some(false), Outcome::Skipped),
            (&observed, Some(false), Outcome::Failed),
            (&observed, Some(true), Outcome::Skipped),
            (&certain, Some(true), Outcome::Failed),
        ] {
            let setting = can_repair.map(|can_repair| Setting { name: "a".to_owned(), can_repair });
            assert_eq!(qualified(result.clone(), "nginx", setting).outcome, expected, "{result:?} {can_repair:?}");
        }
    }
}
