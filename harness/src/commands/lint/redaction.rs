//! Removes the values of Secrets and settings from messages. A message may quote such a value, as the API server's
//! refusals do.

use super::inputs::Entry;
use gauntlet_recording::redact::Redactor;
use gauntlet_report::lint::Report;

pub fn apply(entries: &[Entry], report: &mut Report) {
    let findings =
        report.found.iter_mut().chain(&mut report.unchecked).map(|located| &mut located.problem.kind.message);
    let messages: Vec<&mut String> = findings.chain(report.gaps.iter_mut().map(|gap| &mut gap.error.message)).collect();
    if messages.is_empty() {
        return;
    }
    let manifests = || entries.iter().flat_map(|entry| entry.application.manifests());
    let redactor = Redactor::with_exempt_names(
        manifests().flat_map(|manifest| [manifest.name(), manifest.namespace()]).map(str::to_owned),
    );
    redactor.learn(manifests().map(|manifest| &manifest.object));
    for message in messages {
        *message = redactor.values(message);
    }
}
