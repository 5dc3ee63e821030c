//! Removes the values of Secrets from messages. Such values can get into a message through Flux variables and chart
//! values.

use super::inputs::Entry;
use gauntlet_core::redact::Redactor;
use gauntlet_report::lint::Report;

pub fn apply(entries: &[Entry], report: &mut Report) {
    if entries.iter().all(|entry| entry.application.declaration.is_none()) {
        return;
    }
    let manifests = || entries.iter().flat_map(Entry::manifests);
    let redactor = Redactor::with_exempt_names(
        manifests().flat_map(|manifest| [manifest.name(), manifest.namespace()]).map(str::to_owned),
    );
    redactor.learn(manifests().filter(|manifest| manifest.kind() == "Secret").map(|manifest| &manifest.object));
    let finding_messages =
        report.found.iter_mut().chain(&mut report.unchecked).map(|located| &mut located.problem.kind.message);
    for message in finding_messages.chain(report.gaps.iter_mut().map(|gap| &mut gap.error.message)) {
        *message = redactor.lines(message).trim_end().to_owned();
    }
}
