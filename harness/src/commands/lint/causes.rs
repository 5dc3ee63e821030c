//! Merges findings, so that a problem in a file that several applications share is reported once.

use super::inputs::Entry;
use super::patches::kind_and_name;
use gauntlet_findings::{Finding, findings};
use gauntlet_report::lint::{Located, Report};

findings! {
    UnlessOverlay { finding: Finding } = "unless-overlay"
        => format!("{finding}, unless it is deployed only through its overlays");
}

/// One finding for each cause, sorted by file and line.
pub fn merged(mut found: Vec<Located>) -> Vec<Located> {
    found.sort_by(|a, b| (&a.file, a.line).cmp(&(&b.file, b.line)));
    let mut causes: Vec<Located> = Vec::new();
    for next in found {
        let is_same_finding = |located: &&mut Located| {
            is_same_cause(located, &next)
                && (&located.expected_because, located.problem.is_warning)
                    == (&next.expected_because, next.problem.is_warning)
                && next.applications.iter().all(|name| !located.applications.contains(name))
        };
        let on_line = causes.partition_point(|located| (&located.file, located.line) < (&next.file, next.line));
        let Some(cause) = causes[on_line..].iter_mut().find(is_same_finding) else {
            causes.push(next);
            continue;
        };
        cause.applications.extend(next.applications);
        cause.ids.retain(|id| !next.ids.contains(id));
        cause.ids.extend(next.ids);
    }
    causes
}

/// A kustomize base need not work on its own. So each finding in a base is moved to the report's `unchecked` list,
/// unless one of the base's overlays has the same finding.
pub fn tolerate_in_bases(entries: &[Entry], report: &mut Report) {
    let selected = || entries.iter().filter(|entry| entry.is_selected).map(|entry| &entry.application);
    for base in selected().filter(|base| selected().any(|application| base.overlays.contains(&application.name))) {
        let is_in_overlay = |located: &&Located| located.applications.iter().any(|name| base.overlays.contains(name));
        let overlay_findings: Vec<Located> = report.found.iter().filter(is_in_overlay).cloned().collect();
        let is_tolerated = |located: &mut Located| {
            located.applications.contains(&base.name)
                && !overlay_findings.iter().any(|other| is_same_cause(located, other))
        };
        for mut tolerated in report.found.extract_if(.., is_tolerated) {
            tolerated.problem.kind = UnlessOverlay { finding: tolerated.problem.kind }.into();
            report.unchecked.push(tolerated);
        }
    }
}

/// Whether two findings report the same problem at the same place, ignoring the name and namespace that an overlay
/// gives to the object.
fn is_same_cause(one: &Located, other: &Located) -> bool {
    if (&one.file, one.line, one.breaks) != (&other.file, other.line, other.breaks) {
        return false;
    }
    let [one_object, other_object] = [one, other].map(|located| kind_and_name(&located.object));
    // Line 1 does not identify an object: it is also the fallback when the line is unknown.
    let is_same_object = one_object == other_object || (one_object.0 == other_object.0 && one.line > 1);
    let message_without_names = |located: &Located| {
        let names = located.object.split([' ', '/']).skip(1);
        names.fold(located.problem.kind.message.clone(), |message, name| message.replace(name, ""))
    };
    is_same_object
        && (one.problem.kind == other.problem.kind || message_without_names(one) == message_without_names(other))
}
