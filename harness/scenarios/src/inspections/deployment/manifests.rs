//! `deployment.manifests`: finds the errors in the manifests that can be detected without a cluster. It works without a
//! contract (the file that states what the deployment promises).

use gauntlet_engine::{InspectionContext, Plan, Scenario};
use gauntlet_findings::built_in_check::{self, ACCEPTED, BuiltInCheck, REFERS};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::finding::{AsExpected, by_name};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::Manifest;
use gauntlet_manifests::admission::Answers;
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::prerequisites::Pvc;
use gauntlet_model::lint::{EncryptedValues, Findings, LintFinding, expected_finding, twins};
use gauntlet_recording::{Check, CheckResult, Info, Subject, check_kinds};
use serde_json::{Value, json};
use std::collections::BTreeMap;

check_kinds! {
    pub MANIFESTS_CONSISTENT = "manifests-consistent", "the manifests have no lint errors";
}

findings! {
    #[derive(serde::Deserialize)]
    pub InManifests { findings: BTreeMap<String, Vec<Finding>> } = "in-manifests"
        => by_name(findings)
        => "{finding}";
    ExpectedFindingAbsent { id: String } = "expected-finding-absent"
        => format!("{id} is expected to fail, but matches no finding");
}

pub struct Manifests;

impl Scenario for Manifests {
    fn info(&self) -> Info {
        Info {
            name: "deployment.manifests",
            summary: "checks that objects are valid, references resolve, and PDBs allow drains and keep quorums",
            deadline: HumanDuration::from_secs(60),
            needs_contract: false,
            is_smoke_test: true,
            expected: HumanDuration::from_secs(8),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, _: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        Ok(vec![Plan::inspection(already_decided)])
    }

    fn asks_api_server(&self, _: OverlayContract<'_>, _: &[Value]) -> bool {
        true
    }

    fn checks_installed_charts(&self) -> bool {
        true
    }

    fn check_manifests(
        &self,
        deployment: OverlayContract<'_>,
        objects: &[Value],
        answers: &Answers,
    ) -> Option<Vec<CheckResult>> {
        let refusals = gauntlet_model::lint::refusals(answers);
        let mut manifests = Manifest::rendered(objects);
        manifests.extend(deployment.pvcs().map(pvc));
        let Findings { mut findings, mut unchecked } = gauntlet_model::lint::check(
            &manifests,
            refusals.as_deref().unwrap_or_default(),
            gauntlet_stores::stores::needs,
        );
        // Drop the findings about encrypted values: a remark of the run already says that these values were generated.
        unchecked.retain(|finding| !finding.problem.kind.is::<EncryptedValues>());
        let origin = &deployment.contract.origin;
        let definitions = Manifest::rendered(if origin.twins.is_empty() { objects } else { &origin.twins });
        findings.extend(twins::findings(&definitions));
        let (expected_findings, findings): (Vec<_>, Vec<_>) = gauntlet_model::lint::one_per_cause(findings)
            .into_iter()
            .partition(|finding| origin.expected_findings.contains(&finding.id()));
        let combine = if deployment.contract.is_written() { finding } else { with_advice };
        let (warnings, findings): (Vec<_>, Vec<_>) =
            findings.into_iter().partition(|finding| finding.problem.is_warning);
        let results = |built_in: BuiltInCheck| {
            let promise = deployment.contract.promise_of(built_in.id);
            let check = Check::new(self.info().name, MANIFESTS_CONSISTENT, promise).when(Situation::NoFault);
            let judged = match combine(&findings, built_in) {
                // Without findings, only `REFERS` passes here. The other built-in checks, such as whether workloads
                // start and nodes can be drained, need a cluster to pass.
                None => (built_in == REFERS).then(|| check.passed(AsExpected)),
                Some(finding) => Some(check.failed(finding)),
            };
            let api_server_unavailable = refusals.as_ref().err().filter(|_| built_in == ACCEPTED).map(|error| {
                let hints = error.hints.iter().map(|hint| format!("\nhint: {hint}")).collect::<String>();
                check.inconclusive(Finding::quote(format!("no API server could be asked: {error}{hints}")))
            });
            let ids = origin.expected_findings.iter().filter(|id| id.split(':').next() == Some(built_in.id));
            let expected_results: Vec<CheckResult> =
                ids.map(|id| expected_finding_result(&check, id, &expected_findings, built_in)).collect();
            judged
                .into_iter()
                .chain(expected_results)
                .chain(combine(&warnings, built_in).map(|finding| check.warning(finding)))
                .chain(api_server_unavailable)
                .chain(finding(&unchecked, built_in).map(|finding| check.skipped(finding)))
        };
        Some(built_in_check::ALL.iter().copied().flat_map(results).collect())
    }
}

/// A dummy body for a scenario whose results all come from `check_manifests`. It should never run.
pub(super) async fn already_decided(_ctx: &InspectionContext) -> Result<(), Error> {
    Err(Error::harness("this scenario is decided by the manifests alone"))
}

/// The result for the expected finding `id`. The id is also the result's subject, so that the engine applies the
/// expected failure to this result only.
fn expected_finding_result(
    check: &Check,
    id: &str,
    expected_findings: &[LintFinding<'_>],
    built_in: BuiltInCheck,
) -> CheckResult {
    let check = check.clone().about(Subject::entry(id));
    let matching: Vec<LintFinding<'_>> =
        expected_findings.iter().filter(|finding| finding.id() == id).cloned().collect();
    match finding(&matching, built_in) {
        Some(finding) if matching.iter().all(|finding| finding.problem.is_warning) => check.warning(finding),
        Some(finding) => check.failed(finding),
        None => check.skipped(ExpectedFindingAbsent { id: id.to_owned() }),
    }
}

/// Like [`finding`], but adds hints that tell the user how to mark each finding as expected.
fn with_advice(findings: &[LintFinding<'_>], built_in: BuiltInCheck) -> Option<Finding> {
    let all = finding(findings, built_in)?;
    let summary = all.message.lines().map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<&str>>().join("; ");
    let matching = findings.iter().filter(|finding| finding.breaks == built_in);
    Some(matching.fold(all.summarized(summary), |all, finding| all.hint(&expected_finding::advice(&[finding.id()]))))
}

/// Combines the lint findings that violate one built-in check into one finding, grouped by object. `None` if there are
/// none.
fn finding(findings: &[LintFinding<'_>], built_in: BuiltInCheck) -> Option<Finding> {
    let mut found: BTreeMap<String, Vec<Finding>> = BTreeMap::new();
    for finding in findings.iter().filter(|finding| finding.breaks == built_in) {
        let object = format!("{} {}", finding.manifest.kind(), finding.manifest.name());
        found.entry(object).or_default().push(finding.problem.kind.clone());
    }
    (!found.is_empty()).then_some(Finding::from(InManifests { findings: found }))
}

/// The manifest of a PVC that the contract lists as a prerequisite. The run creates it before it applies the
/// deployment.
fn pvc(pvc: &Pvc) -> Manifest {
    let metadata = json!({"name": pvc.name.value, "namespace": pvc.namespace.value});
    let object = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata});
    Manifest { object, file: String::new() }
}
