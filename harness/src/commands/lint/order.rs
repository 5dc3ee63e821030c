//! Finds errors in the deployment order: pods that need an object which is deployed only after them.

use super::inputs::Entry;
use crate::deployment::repository::Tool;
use crate::deployment::selection;
use gauntlet_engine::phases::Rules;
use gauntlet_findings::built_in_check::STARTS;
use gauntlet_findings::findings;
use gauntlet_manifests::deadlock::{self, Deadlock};
use gauntlet_model::lint::{LintFinding, Problem};

findings! {
    InLaterWave { object: String } = "in-later-wave"
        => format!("its pods need {object}, which Argo CD applies only after them or skips, so the sync hangs");
    InDependent { object: String, application: String } = "in-dependent"
        => format!("its pods need {object} of {application}, which waits for them by `dependsOn`");
}

/// The ordering errors of one application. `cluster` contains that entry and its siblings.
pub fn findings<'a>(entry: &'a Entry, cluster: &[&'a Entry]) -> Vec<LintFinding<'a>> {
    let manifests = entry.application.manifests();
    let application = &entry.application;
    let mut found = Vec::new();
    let mut add = |Deadlock { workload, object, .. }: Deadlock<'a>, finding: gauntlet_findings::Finding| {
        let has_deadlock = |entry: &&&Entry| {
            deadlock::between(manifests, entry.application.manifests()).iter().any(|deadlock| deadlock.object == object)
        };
        // Report the deadlock only if exactly one application supplies the object: another supplier might deploy it in
        // time.
        if cluster.iter().filter(has_deadlock).count() == 1 {
            found.push(LintFinding {
                breaks: STARTS,
                manifest: workload.manifest,
                problem: Problem::new(object, finding),
            });
        }
    };
    if selection::rules(application) == Rules::ArgoCd {
        for deadlock in deadlock::in_waves(manifests) {
            let finding = InLaterWave { object: deadlock.object.clone() };
            add(deadlock, finding.into());
        }
    }
    // Whether Flux waits for this application's pods before it deploys the applications that depend on it.
    let is_awaited =
        application.declaration.as_ref().map(|declaration| &declaration.object["spec"]).is_some_and(|spec| {
            spec["wait"] == true || (application.tool == Tool::HelmRelease && spec["install"]["disableWait"] != true)
        });
    let siblings = cluster.iter().filter(|sibling| is_awaited && sibling.application.tool == application.tool);
    for later in siblings.filter(|sibling| sibling.application.depends_on.contains(&application.name)) {
        for deadlock in deadlock::between(manifests, later.application.manifests()) {
            let finding = InDependent { object: deadlock.object.clone(), application: later.application.name.clone() };
            add(deadlock, finding.into());
        }
    }
    found
}
