//! Faults on one container of each victim.

use super::victims::Victim;
use super::{Pause, Site};
use gauntlet_cluster::Stress;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::crash::CrashContainer;
use gauntlet_faults::followed::Followed;
use gauntlet_faults::pause::PauseProcess;
use gauntlet_faults::skew::SkewClock;
use gauntlet_faults::stress::StressContainer;
use kube::ResourceExt;

/// A crash for each victim: of the `sidecar` container if one is given, or else of the main containers.
pub(super) fn crashed(site: Site<'_>, sidecar: Option<&String>) -> Vec<CrashContainer> {
    let crash = |victim: &Victim| {
        let container = sidecar.cloned().unwrap_or_else(|| main_container(site.ctx, victim));
        CrashContainer::new(&victim.workload.namespace, victim.pod.name_any(), container)
    };
    site.resolved.victims.iter().map(crash).collect()
}

pub(super) fn paused(site: Site<'_>, settings: &Pause) -> Vec<PauseProcess> {
    let pause = |victim: &Victim| {
        let container = main_container(site.ctx, victim);
        PauseProcess::new(victim.workload.namespace.clone(), victim.pod.name_any(), container, settings.process.clone())
    };
    site.resolved.victims.iter().map(pause).collect()
}

pub(super) fn stressed(site: Site<'_>, stress: Stress) -> Vec<StressContainer> {
    site.resolved.victims.iter().map(|victim| StressContainer::new(followed(site.ctx, victim), stress)).collect()
}

pub(super) fn skewed(site: Site<'_>, offset_ms: i64) -> Vec<SkewClock> {
    site.resolved.victims.iter().map(|victim| SkewClock::new(followed(site.ctx, victim), offset_ms)).collect()
}

fn followed(ctx: &ScenarioContext, victim: &Victim) -> Followed {
    Followed::new(&victim.workload.namespace, victim.pod.name_any(), main_container(ctx, victim))
}

/// The container that the target or the contract names, or else the pod's first container.
pub fn main_container(ctx: &ScenarioContext, victim: &Victim) -> String {
    if let Some(container) = &victim.container {
        return container.clone();
    }
    let mut containers =
        victim.pod.spec.iter().flat_map(|spec| &spec.containers).map(|container| container.name.as_str());
    let named = ctx.overlay_contract().workload(&victim.workload.name).map(|workload| workload.main_container());
    let main = containers.clone().find(|container| Some(*container) == named);
    main.or_else(|| containers.next()).unwrap_or_default().to_owned()
}
