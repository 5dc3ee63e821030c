//! `gauntlet lint [PATH...]`: finds problems in manifests without deploying them.
//!
//! - `inputs`: reads the paths as applications
//! - `clusters`: groups the applications that are deployed together
//! - `unread`: reports the applications and settings that could not be read
//! - `validation`: asks an API server which objects it refuses; `rules`: collects the findings of one cluster
//! - `lines`, `patches`: find the file and line of a finding
//! - `causes`: merges the findings that several applications share
//! - `order`: finds objects that are deployed after the pods that need them
//! - `redaction`: removes secrets from messages

mod causes;
mod clusters;
mod inputs;
mod lines;
mod order;
mod patches;
mod redaction;
mod rules;
mod unread;
mod validation;

use crate::cli::LintArgs;
use crate::console::{print_json, print_line};
use crate::deployment::namespace;
use crate::deployment::repository::NotRead;
use gauntlet_cluster::Kubernetes;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_model::lint::expected_finding::ExpectedFinding;
use gauntlet_provider_embedded::ControlPlane;
use gauntlet_report::lint::{Report, Summary};
use inputs::Entry;
use lines::Lines;
use std::collections::BTreeMap;

/// # Errors
/// An option is invalid, the only input cannot be read, or a file cannot be written.
pub async fn lint(mut arguments: LintArgs) -> Result<ExitCode, Error> {
    if arguments.kubernetes.is_none() && !arguments.rules_only {
        Kubernetes::settle_default(arguments.no_install).await;
    }
    arguments.chart.kube_version = Some(arguments.kubernetes.unwrap_or_default().to_string());
    let expected_findings =
        arguments.expect_failure.iter().map(|text| ExpectedFinding::parse(text)).collect::<Result<Vec<_>, Error>>()?;
    let here = std::env::current_dir().with_context(|| "cannot find the current directory")?;
    let mut lines = Lines { here, ..Lines::default() };
    let entries = inputs::read(&arguments, &mut lines).await?;
    let mut report = check(&arguments, &entries, &mut lines).await;
    mark_expected(&expected_findings, &mut report);
    report.found = causes::merged(report.found);
    report.unchecked = causes::merged(report.unchecked);
    let advice = namespace::advice(report.found.iter().map(|finding| &finding.problem));
    report.remarks.extend(advice.map(|advice| format!("hint: {advice}")));
    redaction::apply(&entries, &mut report);
    report.lines().iter().for_each(print_line);
    print_json(|| report.json());
    arguments.junit.write(|| report.junit())?;
    Ok(match report.exit_code() {
        ExitCode::Inconclusive if needs_only_other_tools(&entries) => ExitCode::BadInput,
        code => code,
    })
}

async fn check(arguments: &LintArgs, entries: &[Entry], lines: &mut Lines) -> Report {
    let mut report = Report { is_strict: arguments.strict, is_rules_only: arguments.rules_only, ..Report::default() };
    for entry in entries.iter().filter(|entry| entry.is_selected) {
        let name = &entry.application.name;
        let objects = entry.application.content.is_ok().then(|| entry.application.manifests().len());
        report.applications.push(Summary { name: name.clone(), objects });
        unread::record(entry, lines, &mut report);
    }
    report.remarks.extend(notes(entries));
    report.remarks.extend(clusters::note_on_files(entries));
    let server = ControlPlane { version: arguments.kubernetes, no_install: arguments.no_install };
    let mut clusters = clusters::all(entries);
    if !arguments.rules_only
        && let Err(error) = validation::ask_for_all(server, &mut clusters).await
    {
        report.gaps.push(validation::gap(&arguments.manifests[0], error));
        report.is_rules_only = true;
    }
    for cluster in &clusters {
        // To find the patch that made the API server refuse an object, each kustomize layer must be validated
        // separately. That is too slow for many overlays, so it is done only if there is a single application.
        let server = Some(server).filter(|_| entries.len() == 1 && !cluster.refused.is_empty());
        rules::record(cluster, server, lines, &mut report).await;
    }
    causes::tolerate_in_bases(entries, &mut report);
    report
}

/// The distinct remarks, each with the applications to which it applies.
fn notes(entries: &[Entry]) -> Vec<String> {
    let mut names: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for Entry { application, .. } in entries.iter().filter(|entry| entry.is_selected) {
        application.remarks.iter().for_each(|remark| names.entry(remark).or_default().push(&application.name));
    }
    names.into_iter().map(|(remark, names)| format!("note: {}: {remark}", names.join(", "))).collect()
}

/// Marks the findings that the user expects, and reports the ids that match no finding.
fn mark_expected(expected_findings: &[ExpectedFinding], report: &mut Report) {
    for expected in expected_findings {
        let mut matching =
            report.found.iter_mut().filter(|located| located.ids.iter().any(|id| expected.matches(id))).peekable();
        if matching.peek().is_none() {
            report.remarks.push(format!(
                "note: {} is expected to fail, but matches no finding that can be expected",
                expected.id
            ));
        }
        matching.for_each(|finding| finding.expected_because = Some(expected.reason.clone()));
    }
}

/// Whether everything in the input needs a tool that Gauntlet does not run, so that there is nothing to check.
fn needs_only_other_tools(entries: &[Entry]) -> bool {
    let selected = || entries.iter().filter(|entry| entry.is_selected);
    selected().any(|entry| matches!(entry.application.content, Err(NotRead::OtherTool(_))))
        && selected().flat_map(|entry| entry.application.manifests()).all(gauntlet_manifests::gitops::is_of_controller)
}
