//! `--reuse`: one cluster is retained for each deployment, and the next run rolls out only what has changed. If reuse
//! might affect the result, that run says why and replaces the cluster with a new one.
//!
//! - `record`: what is on the cluster; `inspection`: whether the cluster still matches the record
//! - `changes`: what has to be rolled out; [`rollout`]: removes old clients, and checks the images

mod changes;
mod inspection;
mod record;
pub mod rollout;

use crate::bus::Emitter;
use crate::options::Options;
use crate::plan::Planned;
use crate::release::Release;
use crate::retained::{self, Keep};
use crate::{phases, removal};
use changes::{Changes, Contents, Entry};
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::{Cluster, Provider, prerequisites};
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::digest::hash_objects;
use gauntlet_manifests::pod_template::spec_path;
use gauntlet_manifests::resolved_image::ResolvedImage;
use gauntlet_manifests::sync;
use gauntlet_model::connections::{Edge, Graph, Peer};
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::Info;
use gauntlet_recording::scenario::ClusterNeed;
use parking_lot::Mutex;
use record::{Record, RecordFile};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

findings! {
    ClusterReused { cluster: String, rolled_out: Vec<String> } = "cluster-reused" => {
        let objects = if rolled_out.is_empty() { "nothing".to_owned() } else { rolled_out.join(", ") };
        format!("reused cluster {cluster}, which holds the data of earlier runs; rolled out: {objects}")
    };
    ClusterNotReused { why: String } = "cluster-not-reused" => format!("deployed on a new cluster: {why}");
}

/// The timeout for checking a retained cluster and taking it over.
const ANSWERS_WITHIN: Duration = Duration::from_secs(30);

/// A run's exclusive access to the cluster that is retained for its deployment.
pub(crate) struct Reuse {
    file: RecordFile,
    emitter: Emitter,
    /// The record of the cluster that this run last took over or launched.
    record: Mutex<Option<Record>>,
}

/// A cluster from an earlier run that has been given this run's images.
pub(crate) struct Reused {
    pub cluster: Arc<dyn Cluster>,
    pub changes: Changes,
    pub earlier_runs: u32,
    /// See [`Cluster::found`].
    pub found: BTreeMap<String, String>,
    /// The connections that earlier runs observed from pods that are not replaced. These connections are already open,
    /// so this run would not observe them.
    pub calls: Vec<Edge>,
}

impl Reuse {
    /// `None` if the run is not to reuse a cluster, or cannot.
    pub fn from_options(options: &Options, emitter: &Emitter) -> Option<Self> {
        if options.keep != Keep::Reuse {
            return None;
        }
        let directory = std::env::current_dir().unwrap_or_default();
        let deployment = format!("{directory:?} {} {}", options.system.contract.name.value, options.system.overlay);
        let file = RecordFile::lock(&options.state_dir, &deployment)
            .inspect_err(|error| emitter.remark(ClusterNotReused { why: error.message.clone() }));
        Some(Self { file: file.ok()?, emitter: emitter.clone(), record: Mutex::default() })
    }

    /// Takes over the retained cluster if it is usable. Otherwise deletes it to make way for the `wanted` cluster.
    ///
    /// # Errors
    /// The record cannot be written, or the old cluster cannot be deleted.
    pub async fn take(
        &self,
        options: &Options,
        planned: &Planned,
        release: &Release,
        wanted: &ClusterSpec,
    ) -> Result<Option<Reused>, Error> {
        let provider = options.provider.as_ref();
        let contents = contents(provider, release, wanted).await?;
        if let Some(old) = self.file.read() {
            self.file.write(&Record { is_intact: false, ..old.clone() })?;
            let taken = match self.obstacle(&old, options, planned) {
                Some(why) => Err(Error::harness(why)),
                None => tokio::time::timeout(ANSWERS_WITHIN, take_over(&old, &contents, provider, release, wanted))
                    .await
                    .unwrap_or_else(|_| Err(Error::harness("the retained cluster does not answer"))),
            };
            match taken {
                Ok(reused) => {
                    let rolled_out = Vec::from_iter(reused.changes.names());
                    self.emitter.remark(ClusterReused { cluster: old.cluster.clone(), rolled_out });
                    *self.record.lock() = Some(Record { contents, runs: old.runs + 1, is_intact: false, ..old });
                    return Ok(Some(reused));
                }
                Err(error) => self.emitter.remark(ClusterNotReused { why: error.message }),
            }
            provider.discard(&old.cluster).await?;
            retained::forget(&options.state_dir, &old.cluster);
        }
        let new = Record { cluster: wanted.id.clone(), contents, runs: 1, ..Record::default() };
        self.file.write(&new)?;
        *self.record.lock() = Some(new);
        Ok(None)
    }

    /// Why earlier runs have made the cluster unsuitable for this run, if they have.
    fn obstacle(&self, old: &Record, options: &Options, planned: &Planned) -> Option<String> {
        let mut applying = options.scenarios.iter().filter(|scenario| scenario.applies(&options.system).is_ok());
        if self.record.lock().is_some() || planned.cluster(&options.system) != ClusterNeed::Shared {
            Some(format!("{} cannot follow other scenarios on the retained one", planned.name()))
        } else if !old.is_intact {
            Some("the last run was broken off, or has left no running deployment".to_owned())
        } else if old.has_operators {
            Some("it is not known how changes affect what operators have created".to_owned())
        } else {
            let deployment = options.system.overlay_contract()?;
            let affected = applying.find(|scenario| sees_history(scenario, deployment, old.has_had_faults))?;
            Some(format!("{} would be affected by what earlier runs have done to the pods", affected.name()))
        }
    }

    /// Notes that the deployment is in its steady state.
    pub async fn deployed(&self, cluster: &dyn Cluster, release: &Release) {
        let Some(mut record) = self.record.lock().clone() else { return };
        let live = inspection::live_digests(cluster.access(), &record.contents).await;
        let Ok(live) = live.inspect_err(|error| self.note_not_kept(&error.message)) else { return };
        record.found.extend(cluster.found());
        let has_operators = release.deployed.len() > release.objects.len();
        *self.record.lock() = Some(Record { live, has_operators, is_intact: true, ..record });
    }

    /// Notes that a scenario has run on a cluster. `is_complete` is whether it has ended and healed without an error.
    pub fn used(&self, cluster: &str, scenario: Info, is_complete: bool) {
        if let Some(record) = self.record.lock().as_mut().filter(|record| record.cluster == cluster) {
            record.has_had_faults |= !scenario.disturbs_nothing;
            if !is_complete || scenario.spends_deployment {
                record.is_intact = false;
                self.note_not_kept(&format!("{} may have left it in another state", scenario.name));
            }
        }
    }

    /// Saves the record, so that the next run can take over the cluster. Returns whether the cluster is fit for reuse.
    pub fn retain(&self, cluster: &str, calls: &Graph) -> bool {
        let Some(record) = self.record.lock().clone().filter(|record| record.cluster == cluster && record.is_intact)
        else {
            return false;
        };
        let calls =
            calls.edges().iter().filter(|edge| edge.is_observed && edge.obstacles.is_empty()).cloned().collect();
        self.file.write(&Record { calls, ..record }).inspect_err(|error| self.note_not_kept(&error.message)).is_ok()
    }

    fn note_not_kept(&self, why: &str) {
        self.emitter.note(format!("the cluster is not kept for --reuse: {why}"));
    }
}

/// Whether earlier use of the cluster could affect the scenario's result. That is the case if the scenario depends on
/// how pods are spread over nodes, or if it checks for pod restarts on a cluster that has had faults.
fn sees_history(planned: &Planned, deployment: OverlayContract<'_>, has_had_faults: bool) -> bool {
    planned.takes_nodes(deployment) || (has_had_faults && planned.scenario.info().disturbs_nothing)
}

/// # Errors
/// The reason why a new cluster is needed.
async fn take_over(
    old: &Record,
    contents: &Contents,
    provider: &dyn Provider,
    release: &Release,
    wanted: &ClusterSpec,
) -> Result<Reused, Error> {
    let cluster = provider.find(&old.cluster).await?.ok_or_else(|| Error::harness("the retained one has ended"))?;
    let changes = Changes::between(&old.contents, contents, &release.objects).map_err(Error::harness)?;
    inspection::check(cluster.as_ref(), old, release, &changes).await?;
    provider.renew_images(&ClusterSpec { id: old.cluster.clone(), ..wanted.clone() }).await?;
    rollout::delete_clients(cluster.access()).await?;
    cluster.forget_activity().await?;
    let mut calls = old.calls.clone();
    for workload in changes.objects().map(removal::workload) {
        let caller = Peer { kind: workload.kind, namespace: workload.namespace, name: workload.name };
        calls.retain(|call| call.from != caller);
    }
    Ok(Reused { cluster: cluster.into(), changes, earlier_runs: old.runs, found: old.found.clone(), calls })
}

/// The contents that a new cluster would have.
async fn contents(provider: &dyn Provider, release: &Release, wanted: &ClusterSpec) -> Result<Contents, Error> {
    let system = &release.system;
    let deployment = system.known_deployment()?;
    let pvcs = Vec::from_iter(release.objects.iter().filter_map(|object| object.pointer("/spec/volumeClaimTemplates")));
    let mut fixed = provider.fixed_settings(wanted).await?;
    fixed
        .push(("a namespace or another prerequisite", json!(prerequisites::described(deployment, &system.directory)?)));
    fixed.push(("a PVC of a StatefulSet", json!(pvcs)));
    fixed.push(("a hook of a chart", json!(system.later_hooks())));
    let version = |resolved: &ResolvedImage| match resolved {
        ResolvedImage::Real { digest, .. } => digest.clone(),
        ResolvedImage::Packaged { version: Some(version), .. } => version.clone(),
        _ => String::new(),
    };
    let images: BTreeMap<String, String> =
        system.resolved_images.iter().map(|(name, image)| (name.clone(), version(image))).collect();
    let is_ordered = |object: &Value| {
        phases::is_synced(object, &system.inputs) && (sync::is_hook(object) || sync::wave(object) != 0)
    };
    let synced = release.objects.iter().any(is_ordered).then_some((&release.objects, &images));
    fixed.push(("something that is synced with hooks or in waves", json!(synced)));
    fixed.push(("the order of the applications", system.inputs.iter().map(|input| json!(input.after)).collect()));
    let entry = |object: &Value| {
        let is_store = spec_path(object).is_some()
            && deployment.stores().any(|store| object["metadata"]["name"] == store.workload.value);
        (name_of(object), Entry::new(object, release.chart_of(object).is_some(), is_store))
    };
    Ok(Contents {
        fixed: fixed.into_iter().map(|(name, value)| (name.to_owned(), hash_objects(&[value]))).collect(),
        images,
        objects: release.objects.iter().map(entry).collect(),
    })
}
