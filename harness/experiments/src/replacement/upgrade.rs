//! `release.upgrade`: the deployment is rolled out over the previous release, while clients use what both releases
//! have.

use super::changes::changed_fields;
use super::configuration::Configuration;
use super::new_client::{ACCESS_KEPT, check_access, dismiss_refused};
use super::{immutable, stale};
use crate::clients::{Fleet, Load, SERVED};
use crate::experiment::Stage;
use crate::experiment::faults::releases;
use gauntlet_cluster::apply::{self, Refusal, name_of};
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::{WorkloadRef, workloads};
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::checks::kinds::{MANIFESTS_ACCEPTED, STEADY_STATE};
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::manifests::selector::service_selects;
use gauntlet_core::manifests::sync;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::words::list;
use gauntlet_core::{Check, CheckKind, Error, Finding, Info, Situation, check_kinds, expectation, findings};
use gauntlet_engine::release::Release;
use gauntlet_engine::startup::NotAccepted;
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use kube::ResourceExt;
use serde_json::Value;
use std::collections::BTreeMap;

check_kinds! {
    pub SERVED_BY_RELEASE = "served-by-release", "no pod of the previous release still answers";
    SETTINGS_IN_EFFECT = "settings-in-effect", "pods run with the ConfigMaps and Secrets of the new release";
}

findings! {
    pub OldPods { services: BTreeMap<String, Vec<String>> } = "old-pods" => {
        let answered = services.iter().map(|(service, workloads)| format!("{service} by {}", list(workloads)));
        let answered: Vec<String> = answered.collect();
        format!("Services are served by workloads that are not in the release: {}", answered.join("; "))
    };
}

pub struct ReleaseUpgrade;

impl Scenario for ReleaseUpgrade {
    fn info(&self) -> Info {
        Info {
            name: "release.upgrade",
            summary: "the deployment is rolled out over the release that --from names: it comes up, Services answer",
            cluster: ClusterNeed::PreviousRelease,
            deadline: HumanDuration::from_secs(1500),
            needs_contract: false,
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        crate::lasting_pods::has_lasting_pods(deployment)?;
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(deployment.promises_of(&[expectation::UPGRADES]))])
    }
}

impl ReleaseUpgrade {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let release = ctx.next_release()?.clone();
        let before = ctx.deployed_objects();
        if !is_accepted(ctx, &release).await? {
            return Ok(());
        }
        let Some(Stage { mut fleet, control, .. }) = Stage::start(ctx, Load::USUAL).await? else { return Ok(()) };
        let upgrade = releases::next(ctx)?;
        let upgrade = if changes_anything(before, &release.objects) { upgrade.even_if_unchanged() } else { upgrade };
        let configuration = Configuration::read(ctx).await?;
        let snapshot = ctx.view().snapshot();
        fleet.enter(Situation::Upgraded);
        let observe = async {
            let is_up = ctx.check_release(&release, &check(ctx, STEADY_STATE)).await?;
            if is_up {
                fleet.await_services(SERVED).await?;
            }
            Ok(is_up)
        };
        let observed = ctx.with_fault(upgrade, &control, observe).await?;
        let is_up = observed.as_ref().is_some_and(|it| it.seen);
        let now = Configuration::read(ctx).await?;
        if is_up {
            check_stores(ctx, &mut fleet, &configuration.changed_secrets(&now)).await?;
        }
        fleet.finish_after_recovery(is_up).await?;
        if observed.is_none() {
            return Ok(());
        }
        check_old_pods(ctx, &release);
        if !is_up {
            return check_immutable_fields(ctx, &release).await;
        }
        ctx.record(check(ctx, MANIFESTS_ACCEPTED).held(AsExpected));
        let pods = ctx.view().snapshot();
        let kept: Vec<&WorkloadRef> =
            release.workloads.iter().filter(|it| stale::has_old_pod(it, &snapshot, &pods)).collect();
        for result in stale::judge(&check(ctx, SETTINGS_IN_EFFECT), &kept, &configuration, &now) {
            ctx.record(result);
        }
        Ok(())
    }
}

/// Whether an object is new or differs, such as a ConfigMap or the Job of a migration.
/// Such a release is tested even if it changes no workload.
fn changes_anything(before: &[Value], after: &[Value]) -> bool {
    let is_same = |old: &Value, new: &Value| name_of(old) == name_of(new) && changed_fields("", old, new).is_empty();
    after.iter().any(|new| !before.iter().any(|old| is_same(old, new)))
}

fn check_old_pods(ctx: &ScenarioContext, release: &Release) {
    let old = workloads(ctx.deployed_objects());
    let new = workloads(&release.objects);
    let old: Vec<&WorkloadRef> = old.iter().filter(|old| !new.contains(old)).collect();
    let services = answered_by(&old, &release.objects, &ctx.view().snapshot());
    let check = check(ctx, SERVED_BY_RELEASE);
    ctx.record(match services.is_empty() {
        true => check.held(AsExpected),
        false => check.broken(OldPods { services }),
    });
}

/// Running clients keep their credentials, so new clients try the Secrets that have `changed`.
async fn check_stores(ctx: &ScenarioContext, fleet: &mut Fleet<'_>, changed: &[String]) -> Result<(), Error> {
    let stores: Vec<_> = ctx.deployment().stores().filter(|_| !changed.is_empty()).collect();
    for store in stores {
        check_access(ctx, &check(ctx, ACCESS_KEPT), store, changed).await?;
    }
    for (store, why) in dismiss_refused(ctx, fleet, Situation::Upgraded, changed).await? {
        ctx.cannot_test(store, why);
    }
    Ok(())
}

/// Names the immutable fields that keep a release from being rolled out. Helm only repeats the API's message.
async fn check_immutable_fields(ctx: &ScenarioContext, release: &Release) -> Result<(), Error> {
    let updated = release.objects.iter().filter(|it| !sync::is_hook(it));
    let updated: Vec<Value> = updated.cloned().collect();
    let refusals = apply::refusals(ctx.access(), &ctx.run, updated).await?;
    let explained =
        |it: &Refusal| Some((it.object.clone(), immutable::explained(it, ctx.deployed_objects(), &release.objects)?));
    let messages: BTreeMap<String, String> = refusals.iter().filter_map(explained).collect();
    if !messages.is_empty() {
        ctx.record(check(ctx, MANIFESTS_ACCEPTED).broken(NotAccepted { messages }));
    }
    Ok(())
}

fn check(ctx: &ScenarioContext, name: CheckKind) -> Check {
    ctx.check(name, expectation::UPGRADES.id).when(Situation::Upgraded)
}

/// Prepares the release, and checks that the API would accept all of it.
async fn is_accepted(ctx: &ScenarioContext, release: &Release) -> Result<bool, Error> {
    ctx.prepare_release(release).await?;
    let refusals = ctx.release_refusals(release).await?;
    let explained = |it: Refusal| {
        let message = immutable::explained(&it, ctx.deployed_objects(), &release.objects);
        (it.object, message.unwrap_or(it.message))
    };
    let messages: BTreeMap<String, String> = refusals.into_iter().map(explained).collect();
    if messages.is_empty() {
        return Ok(true);
    }
    ctx.without_fault();
    ctx.record(check(ctx, MANIFESTS_ACCEPTED).broken(NotAccepted { messages }));
    Ok(false)
}

/// The workloads of `old` whose pods still answer Services of these objects, by Service.
pub(super) fn answered_by(
    old: &[&WorkloadRef],
    objects: &[Value],
    snapshot: &Snapshot,
) -> BTreeMap<String, Vec<String>> {
    let services = objects.iter().filter(|object| object["kind"] == "Service");
    let answered = services.filter_map(|service| {
        let selector = &service["spec"]["selector"];
        let namespace = service["metadata"]["namespace"].as_str().unwrap_or("default");
        let answers = |workload: &&&WorkloadRef| {
            workload.namespace == namespace
                && workload
                    .pods(snapshot)
                    .filter(|pod| is_ready(pod))
                    .any(|pod| service_selects(selector, pod.labels()))
        };
        let workloads = old.iter().filter(answers).map(|workload| format!("{} {}", workload.kind, workload.name));
        let workloads: Vec<String> = workloads.collect();
        (!workloads.is_empty())
            .then(|| (service["metadata"]["name"].as_str().unwrap_or_default().to_owned(), workloads))
    });
    answered.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    #[test]
    fn a_release_changes_something_if_any_object_is_new_or_differs() {
        let job =
            |name: &str, image: &str| json!({"kind": "Job", "metadata": {"name": name}, "spec": {"image": image}});
        let before = [job("migrate", "shop:1"), job("seed", "shop:1")];
        for (after, expected) in
            [(job("migrate", "shop:1"), false), (job("migrate", "shop:2"), true), (job("other", "shop:1"), true)]
        {
            assert_eq!(changes_anything(&before, std::slice::from_ref(&after)), expected, "{after}");
        }
    }

    #[test]
    fn pods_of_workloads_that_a_release_lacks_are_found_behind_its_services() {
        let pod = |owner: &str, is_ready: bool| {
            let status = if is_ready { "True" } else { "False" };
            let pod = json!({"metadata": {"name": "p", "namespace": "shop", "labels": {"app": "db"},
                "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": owner, "uid": "u"}]},
                "status": {"conditions": [{"type": "Ready", "status": status}]}});
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        let service = |selector: Value| {
            json!({
                "kind": "Service",
                "metadata": {"name": "db", "namespace": "shop"},
                "spec": {"selector": selector},
            })
        };
        let old = WorkloadRef::new("StatefulSet", "shop", "old-db");
        for (pods, selector, expected) in [
            (vec![pod("old-db", true)], json!({"app": "db"}), 1),
            (vec![pod("old-db", false)], json!({"app": "db"}), 0),
            (vec![pod("new-db", true)], json!({"app": "db"}), 0),
            (vec![pod("old-db", true)], json!({"app": "web"}), 0),
            (vec![pod("old-db", true)], json!({}), 0),
        ] {
            let snapshot = Snapshot { pods, ..Snapshot::default() };
            assert_eq!(answered_by(&[&old], &[service(selector)], &snapshot).len(), expected);
        }
    }
}
