//! Records pod changes and Kubernetes Events as run events, and saves the logs of terminating pods.

use crate::context::InspectionContext;
use crate::context::inspection::noticed::Noticed;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::namespace_ownership::RunNamespaces;
use gauntlet_cluster::ready;
use gauntlet_cluster::timeline::{self, Pods};
use gauntlet_cluster::view::{Snapshot, watches};
use gauntlet_recording::event::Event;
use k8s_openapi::api::core::v1;
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, ResourceExt};
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

/// The maximum number of terminating pods whose logs are fetched concurrently.
const AT_ONCE: usize = 4;

/// Starts recording for the current scenario. [`JoinSet::shutdown`] stops it, and waits for pending writes.
#[must_use = "nothing is recorded once it is dropped"]
pub(crate) fn start(ctx: &InspectionContext, namespaces: BTreeSet<String>) -> JoinSet<()> {
    let mut tasks = JoinSet::new();
    tasks.spawn(record_events(ctx.clone()));
    tasks.spawn(record_pods(ctx.clone()));
    tasks.spawn(follow_pods(ctx.clone()));
    tasks.spawn(keep_logs(ctx.clone(), namespaces));
    tasks
}

async fn record_pods(ctx: InspectionContext) {
    let mut run_namespaces = RunNamespaces::new(ctx.access().clone(), ctx.run.clone());
    let view = ctx.view();
    let mut changes = view.changes();
    let mut before = Pods::new();
    view.complete().await;
    loop {
        changes.mark_unchanged();
        let now = timeline::pods(&view.snapshot());
        for seen in timeline::changed(&before, &now) {
            if run_namespaces.has(&seen.namespace).await {
                ctx.emitter.emit(Event::PodChanged { scenario: Some(ctx.name.clone()), seen });
            }
        }
        before = now;
        if changes.changed().await.is_err() {
            return;
        }
    }
}

async fn follow_pods(ctx: InspectionContext) {
    let Noticed { serving_pods, pod_addresses, .. } = &ctx.noticed;
    let view = ctx.view();
    let mut changes = view.changes();
    view.complete().await;
    loop {
        changes.mark_unchanged();
        let snapshot = view.snapshot();
        let at_us = now_us();
        serving_pods.lock().observe(&ctx.endpoints, &snapshot, at_us);
        pod_addresses.lock().observe(&snapshot, at_us);
        ctx.intervals().observe(&ctx.current_workloads(), &snapshot, at_us);
        if changes.changed().await.is_err() {
            return;
        }
    }
}

/// Saves the logs of the system's pods as soon as they are terminating.
async fn keep_logs(ctx: InspectionContext, namespaces: BTreeSet<String>) {
    let view = ctx.view();
    let mut changes = view.changes();
    // Fetch within this task, so that aborting it cancels all fetches.
    let permits = Semaphore::new(AT_ONCE);
    let mut known = BTreeSet::new();
    let mut fetching = FuturesUnordered::new();
    view.complete().await;
    loop {
        changes.mark_unchanged();
        for pod in terminating(&view.snapshot(), &namespaces, &mut known) {
            let ctx = &ctx;
            let permits = &permits;
            fetching.push(async move {
                // The semaphore is never closed.
                let _permit = permits.acquire().await;
                ctx.diagnostics.save_pod_logs(ctx.access(), &pod).await;
            });
        }
        tokio::select! {
            changed = changes.changed() => if changed.is_err() { return },
            Some(()) = fetching.next() => {}
        }
    }
}

/// Terminating pods in these namespaces that are not `known` yet.
fn terminating(snapshot: &Snapshot, namespaces: &BTreeSet<String>, known: &mut BTreeSet<String>) -> Vec<Arc<v1::Pod>> {
    let is_terminating = |pod: &&Arc<v1::Pod>| {
        pod.metadata.deletion_timestamp.is_some() && pod.namespace().is_some_and(|of| namespaces.contains(&of))
    };
    let newly_terminating =
        snapshot.pods.iter().filter(is_terminating).filter(|pod| pod.uid().is_some_and(|uid| known.insert(uid)));
    newly_terminating.cloned().collect()
}

/// Records new Events about the run's namespaces and about nodes. Events that existed before the watch are skipped.
async fn record_events(ctx: InspectionContext) {
    let mut run_namespaces = RunNamespaces::new(ctx.access().clone(), ctx.run.clone());
    let api: Api<v1::Event> = Api::all(ctx.access().client.clone());
    let mut stream = std::pin::pin!(watcher(api, watches()).default_backoff());
    while let Some(event) = stream.next().await {
        match event {
            Ok(watcher::Event::Apply(event)) => {
                let seen = timeline::event_seen(&event);
                ctx.noticed.warnings.lock().notice(&event, ready::now());
                let is_about_node = event.involved_object.kind.as_deref() == Some("Node");
                if !is_about_node && !run_namespaces.has(&seen.namespace).await {
                    continue;
                }
                ctx.emitter.emit(Event::KubernetesEvent { scenario: Some(ctx.name.clone()), seen });
            }
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "the watch of event objects was interrupted"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn terminating_pod_is_returned_once() {
        let pod = |namespace: &str, name: &str, deleted: Option<&str>| {
            let metadata = json!({"namespace": namespace, "name": name, "uid": name, "deletionTimestamp": deleted});
            Arc::new(serde_json::from_value(json!({"metadata": metadata})).unwrap())
        };
        let since = Some("2026-01-01T00:00:00Z");
        let pods = vec![pod("shop", "a", since), pod("shop", "b", None), pod("gauntlet-load", "c", since)];
        let snapshot = Snapshot { pods, ..Snapshot::default() };
        let mut known = BTreeSet::new();
        let mut names = || -> Vec<String> {
            let found = terminating(&snapshot, &["shop".to_owned()].into(), &mut known);
            found.iter().map(|pod| pod.name_any()).collect()
        };
        assert_eq!(names(), ["a"]);
        assert!(names().is_empty());
    }
}
