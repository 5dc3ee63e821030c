//! A stand-in for the controller of Argo Rollouts, which the canary of KOSMOS needs:
//! `PROGRAM standin rollouts-controller`.
//!
//! It takes a Rollout through `setWeight` and `pause` steps: it scales a ReplicaSet for each version, points the stable
//! and the canary Service at them, and writes the weights of the TraefikService. Every timed pause lasts 5 s, whatever
//! its duration. It has no analyses, experiments, aborts or other traffic routers.
//!
//! It acts only in `WATCH_NAMESPACE`, which must be set: Rollouts elsewhere may belong to the real controller.
//! `TRAEFIK_API_GROUP` names the API group of TraefikServices (`traefik.io`), as Argo's `--traefik-api-group` does.
//!
//! - `plan`: what a Rollout needs next. Pure

mod plan;

use anyhow::{Context, Result};
use gauntlet_agent::{lifecycle, settings};
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt};
use plan::{HASH_LABEL, Plan};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// The name of the stand-in in a contract.
pub const ROLLOUTS_CONTROLLER: &str = "rollouts-controller";

/// The interval at which every Rollout is reconciled.
const RESYNC: Duration = Duration::from_secs(1);

const PAUSE: Duration = Duration::from_secs(5);

/// Runs the controller until TERM. The exit code is 1 without `WATCH_NAMESPACE` or credentials for the API.
pub fn run_rollouts_controller() -> ExitCode {
    lifecycle::run_program(ROLLOUTS_CONTROLLER, "info", async {
        let client = Client::try_default().await.context("cannot connect to the Kubernetes API")?;
        let traefik_group = settings::env("TRAEFIK_API_GROUP").unwrap_or_else(|| "traefik.io".to_owned());
        let namespace = settings::required("WATCH_NAMESPACE")?;
        let mut controller = Controller { client, namespace, traefik_group, paused_since: BTreeMap::new() };
        let shutdown = lifecycle::shutdown_on_signal()?;
        let mut resync = tokio::time::interval(RESYNC);
        while shutdown.run_until_cancelled(resync.tick()).await.is_some() {
            if let Err(error) = controller.reconcile_all().await {
                tracing::warn!("{error:#}");
            }
        }
        Ok(ExitCode::SUCCESS)
    })
}

struct Controller {
    client: Client,
    namespace: String,
    traefik_group: String,
    /// When the current pause began, by the UID of the Rollout.
    paused_since: BTreeMap<String, Instant>,
}

impl Controller {
    fn api(&self, [group, version, kind]: [&str; 3]) -> Api<DynamicObject> {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        Api::namespaced_with(self.client.clone(), &self.namespace, &resource)
    }

    async fn reconcile_all(&mut self) -> Result<()> {
        let rollouts = self.api(["argoproj.io", "v1alpha1", "Rollout"]);
        for rollout in rollouts.list(&ListParams::default()).await.context("cannot list Rollouts")? {
            let name = rollout.name_any();
            let status = self.reconcile(&rollout).await.with_context(|| format!("Rollout {name}"))?;
            rollouts.patch_status(&name, &PatchParams::default(), &Patch::Merge(json!({"status": status}))).await?;
        }
        Ok(())
    }

    /// Carries out the plan for a Rollout, and returns its new status.
    async fn reconcile(&mut self, rollout: &DynamicObject) -> Result<Value> {
        let uid = rollout.uid().unwrap_or_default();
        let replica_sets = self.api(["apps", "v1", "ReplicaSet"]);
        let all = replica_sets.list(&ListParams::default().labels(HASH_LABEL)).await?;
        let own = all.iter().filter(|set| set.owner_references().iter().any(|owner| owner.uid == uid));
        let available = |set: &DynamicObject| set.data["status"]["availableReplicas"].as_u64().unwrap_or(0);
        let available = own.map(|set| (set.labels()[HASH_LABEL].clone(), available(set))).collect();
        let has_waited = self.paused_since.get(&uid).is_some_and(|since| since.elapsed() >= PAUSE);
        let rollout = json!(rollout);
        let plan = Plan::new(&rollout, &available, has_waited);
        self.route(&rollout["spec"]["strategy"]["canary"], &plan).await?;
        for (hash, replicas) in &plan.replicas {
            let name = format!("{}-{hash}", rollout["metadata"]["name"].as_str().unwrap_or_default());
            if available.contains_key(hash) {
                let scale = Patch::Merge(json!({"spec": {"replicas": replicas}}));
                replica_sets.patch(&name, &PatchParams::default(), &scale).await?;
            } else {
                let set = Patch::Apply(plan::replica_set(&rollout, &name, hash, *replicas));
                replica_sets.patch(&name, &PatchParams::apply(ROLLOUTS_CONTROLLER), &set).await?;
            }
        }
        match plan.is_paused() {
            true => drop(self.paused_since.entry(uid).or_insert_with(Instant::now)),
            false => drop(self.paused_since.remove(&uid)),
        }
        Ok(plan.status)
    }

    /// Points both Services at their versions, and writes their weights.
    async fn route(&self, canary: &Value, plan: &Plan) -> Result<()> {
        let Some(routing) = &plan.routing else { return Ok(()) };
        let [stable, new] = ["stableService", "canaryService"].map(|key| canary[key].as_str());
        for (name, hash) in [(stable, &routing.stable), (new, &routing.canary)] {
            let Some(name) = name else { continue };
            let selector = Patch::Merge(json!({"spec": {"selector": {HASH_LABEL: hash}}}));
            self.api(["", "v1", "Service"]).patch(name, &PatchParams::default(), &selector).await?;
        }
        let Some(name) = canary["trafficRouting"]["traefik"]["weightedTraefikServiceName"].as_str() else {
            return Ok(());
        };
        let api = self.api([&self.traefik_group, "v1alpha1", "TraefikService"]);
        let mut weighted = api.get(name).await?.data["spec"]["weighted"].take();
        for (service, weight) in [(stable, 100 - routing.weight), (new, routing.weight)] {
            let mut services = weighted["services"].as_array_mut().into_iter().flatten();
            let found = services.find(|it| it["name"].as_str() == service);
            found.with_context(|| format!("the TraefikService {name} lacks {service:?}"))?["weight"] = weight.into();
        }
        api.patch(name, &PatchParams::default(), &Patch::Merge(json!({"spec": {"weighted": weighted}}))).await?;
        Ok(())
    }
}
