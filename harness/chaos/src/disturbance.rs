//! Serializable descriptions of faults, with enough data for another process to heal them.

use crate::commands::Before;
use crate::database_migration::DatabaseMigration;
use crate::load::Scaled;
use crate::mistake::Changed;
use crate::outage::Outage;
use crate::release::Release;
use futures::future::{join_all, try_join_all};
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::claims::{Claim, MOUNT};
use gauntlet_cluster::traffic::{Effect, Party, TrafficFault};
use gauntlet_cluster::{Cluster, jobs, nodes, volumes};
use gauntlet_core::Error;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::fault::FaultDescription;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::Api;
use kube::api::DeleteParams;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A reversible disturbance of a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "disturbance")]
pub enum Disturbance {
    /// The container's process is killed and kept from starting.
    HoldContainer { namespace: String, pod: String, container: String },
    /// The nodes are powered off, frozen, or disconnected from the network.
    NodeOutage { nodes: Vec<String>, outage: Outage },
    /// The API server is stopped. `pods` were force-deleted just before, which needs no healing.
    ApiOutage { pods: Vec<String> },
    /// The control plane is killed on these nodes, and kept from starting.
    ControlPlaneOutage { nodes: Vec<String> },
    /// The control plane is killed on all its nodes, and the data of its etcd is deleted. Healing restores the snapshot.
    LoseControlPlaneData,
    /// The node's outgoing traffic is delayed, dropped or rate-limited.
    ShapeNode { node: String, effect: Effect },
    /// The node takes no new pods.
    Cordon { node: String },
    /// Some or all traffic between the parties is dropped.
    Traffic { id: String, fault: TrafficFault },
    /// The StatefulSet's pods are stopped and their volumes deleted.
    LoseVolumes { namespace: String, stateful_set: String, replicas: i32 },
    /// All data in a store is deleted through the store itself. There is nothing to heal: only a restore brings the
    /// data back.
    Wipe { store: String },
    /// A NetworkPolicy created by Gauntlet.
    Policy { namespace: String, policy: String },
    /// A Job created by Gauntlet, whose pods mount a small volume in place of the template's claim.
    SmallVolume { namespace: String, job: String },
    /// A file on a claim is damaged.
    CutFile {
        claim: Box<Claim>,
        path: String,
        #[serde(default)]
        damage: Damage,
    },
    /// Every pod of these workloads is replaced according to their update strategies. There is nothing to heal.
    RollingRestart { workloads: Vec<String> },
    /// These pods were force-deleted. There is nothing to heal.
    KillPods { pods: Vec<String> },
    /// Each of these Deployments has a bad release, all for the same reason.
    FailingRelease { releases: Vec<Release> },
    /// The migrations of a release were interrupted, and another run may complete them.
    InterruptedMigration { migration: DatabaseMigration },
    /// A release has migrations that fail in every attempt.
    FailingMigration { migration: DatabaseMigration },
    /// Fields of an object have wrong values.
    Mistake { changed: Changed },
    /// These workloads were upgraded to another release. There is nothing to heal.
    Upgrade { workloads: Vec<String> },
    /// Documented commands were run; `before` is the state to restore.
    Commands { headings: Vec<String>, before: Before },
    /// Pods report high CPU usage, so their autoscaler adds replicas.
    LoadPods { scaled: Scaled, percent: u32 },
}

impl Disturbance {
    /// The kind of fault, as used in fault ids in run records. These strings are stable.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::HoldContainer { .. } => "hold-container",
            Self::NodeOutage { .. } => "node-outage",
            Self::ApiOutage { .. } => "api-outage",
            Self::ControlPlaneOutage { .. } => "control-plane-outage",
            Self::LoseControlPlaneData => "lose-control-plane-data",
            Self::ShapeNode { .. } => "shape-node",
            Self::Cordon { .. } => "cordon",
            Self::Traffic { .. } => "traffic",
            Self::LoseVolumes { .. } => "lose-volumes",
            Self::Wipe { .. } => "wipe",
            Self::Policy { .. } => "policy",
            Self::SmallVolume { .. } => "small-volume",
            Self::CutFile { .. } => "cut-file",
            Self::RollingRestart { .. } => "rolling-restart",
            Self::KillPods { .. } => "kill-pods",
            Self::FailingRelease { .. } => "failing-release",
            Self::InterruptedMigration { .. } => "interrupted-migration",
            Self::FailingMigration { .. } => "failing-migration",
            Self::Mistake { .. } => "mistake",
            Self::Upgrade { .. } => "upgrade",
            Self::Commands { .. } => "commands",
            Self::LoadPods { .. } => "load-pods",
        }
    }

    /// What a run records about the fault for its readers.
    pub fn description(&self) -> FaultDescription {
        use FaultDescription as D;
        match self.clone() {
            Self::HoldContainer { namespace, pod, container } => D::HoldContainer { namespace, pod, container },
            Self::NodeOutage { nodes, outage } => D::NodeOutage { nodes, outage },
            Self::ApiOutage { pods } => D::ApiOutage { pods },
            Self::ControlPlaneOutage { nodes } => D::ControlPlaneOutage { nodes },
            Self::LoseControlPlaneData => D::LoseControlPlaneData,
            Self::ShapeNode { node, effect } => D::ShapeNode { node, effect },
            Self::Cordon { node } => D::Cordon { node },
            Self::Traffic { fault, .. } => D::Traffic(fault),
            Self::LoseVolumes { namespace, stateful_set, .. } => D::LoseVolumes { namespace, stateful_set },
            Self::Wipe { store } => D::Wipe { store },
            Self::Policy { namespace, policy } => D::Policy { namespace, policy },
            Self::SmallVolume { namespace, job } => D::SmallVolume { namespace, job },
            Self::CutFile { claim, path, damage } => {
                D::CutFile { namespace: claim.namespace, claim: claim.claim, path, damage }
            }
            Self::RollingRestart { workloads } => D::RollingRestart { workloads },
            Self::KillPods { pods } => D::KillPods { pods },
            Self::FailingRelease { releases } => D::FailingRelease {
                deployments: releases.iter().map(|release| release.deployment.clone()).collect(),
                defect: releases.first().map(|release| release.defect).unwrap_or_default(),
            },
            Self::InterruptedMigration { migration } => {
                D::InterruptedMigration { workload: migration.name().to_owned() }
            }
            Self::FailingMigration { migration } => D::FailingMigration { workload: migration.name().to_owned() },
            Self::Mistake { changed: Changed { kind, namespace, name, .. } } => {
                D::Mistake { object_kind: kind.as_str().to_owned(), namespace, name }
            }
            Self::Upgrade { workloads } => D::Upgrade { workloads },
            Self::Commands { headings, .. } => D::Commands { headings },
            Self::LoadPods { scaled, percent } => D::LoadPods { workload: scaled.name, percent },
        }
    }

    /// Heals the fault. Idempotent, and safe if the fault was never injected.
    ///
    /// # Errors
    /// The fault could not be healed.
    pub async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        match self {
            Self::HoldContainer { namespace, pod, container } => {
                cluster.containers()?.release(namespace, pod, container).await
            }
            Self::NodeOutage { nodes, .. } => {
                let lifecycle = cluster.node_lifecycle()?;
                // A node that fails to come back must not block the others.
                let all = join_all(nodes.iter().map(|node| lifecycle.bring_back(node))).await;
                all.into_iter().collect()
            }
            Self::ApiOutage { .. } => cluster.api_lifecycle()?.start_api().await,
            Self::ControlPlaneOutage { nodes } => {
                let control_plane = cluster.control_plane()?;
                join_all(nodes.iter().map(|node| control_plane.start(node))).await.into_iter().collect()
            }
            Self::LoseControlPlaneData => cluster.control_plane()?.restore().await,
            Self::ShapeNode { node, .. } => cluster.node_network()?.unshape(node).await,
            Self::Cordon { node } => nodes::uncordon(cluster.access(), node).await,
            Self::Traffic { id, .. } => cluster.traffic()?.restore(id).await,
            Self::LoseVolumes { namespace, stateful_set, replicas } => {
                volumes::scale(cluster.access(), namespace, stateful_set, *replicas).await
            }
            Self::Wipe { .. } | Self::RollingRestart { .. } | Self::KillPods { .. } | Self::Upgrade { .. } => Ok(()),
            Self::Commands { before, .. } => before.restore(cluster.access()).await,
            Self::LoadPods { scaled, .. } => scaled.restore(cluster).await,
            Self::Mistake { changed } => changed.correct(cluster.access()).await,
            Self::InterruptedMigration { migration } | Self::FailingMigration { migration } => {
                migration.remove(cluster.access()).await
            }
            Self::FailingRelease { releases } => {
                try_join_all(releases.iter().map(|release| release.restore(cluster.access()))).await.map(drop)
            }
            Self::Policy { namespace, policy } => remove_policy(cluster, namespace, policy).await,
            Self::SmallVolume { namespace, job } => jobs::delete(cluster.access(), namespace, job).await,
            Self::CutFile { claim, path, .. } => {
                claim.run_dataset_command(cluster.access(), &["mend", MOUNT, path]).await.map(drop)
            }
        }
    }

    /// Whether the API server may be stopped or have no quorum, so that the cluster's API cannot be used to find and heal it.
    pub fn stops_control_plane(&self) -> bool {
        matches!(self, Self::ApiOutage { .. } | Self::ControlPlaneOutage { .. } | Self::LoseControlPlaneData)
    }

    /// Heals a fault whose scenario has ended, possibly in the middle of injecting or healing it.
    pub(crate) async fn heal_abandoned(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        if let Self::CutFile { claim, .. } = self {
            claim.remove_abandoned_pods(cluster.access()).await?;
        }
        self.heal(cluster).await
    }
}

async fn remove_policy(cluster: &dyn Cluster, namespace: &str, policy: &str) -> Result<(), Error> {
    let api: Api<NetworkPolicy> = Api::namespaced(cluster.access().client.clone(), namespace);
    match api.delete(policy, &DeleteParams::default()).await {
        Ok(_) => Ok(()),
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        Err(error) => {
            Err(Error::harness(format!("cannot remove policy {namespace}/{policy}: {}", error_message(&error))))
        }
    }
}

/// An identifier for errors: the kind and the targets, as in `node-outage node-1, node-2`.
impl fmt::Display for Disturbance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let targets = match self {
            Self::HoldContainer { namespace, pod, container } => format!("{namespace}/{pod} {container}"),
            Self::NodeOutage { nodes: names, .. }
            | Self::ControlPlaneOutage { nodes: names }
            | Self::ApiOutage { pods: names }
            | Self::KillPods { pods: names }
            | Self::RollingRestart { workloads: names }
            | Self::Upgrade { workloads: names }
            | Self::Commands { headings: names, .. } => names.join(", "),
            Self::ShapeNode { node: name, .. } | Self::Cordon { node: name } | Self::Wipe { store: name } => {
                name.clone()
            }
            Self::Traffic { fault, .. } => {
                fault.from.iter().chain(&fault.to).map(Party::to_string).collect::<Vec<_>>().join(", ")
            }
            Self::LoseVolumes { namespace, stateful_set: name, .. }
            | Self::Policy { namespace, policy: name }
            | Self::SmallVolume { namespace, job: name }
            | Self::Mistake { changed: Changed { namespace, name, .. } }
            | Self::LoadPods { scaled: Scaled { namespace, name, .. }, .. } => format!("{namespace}/{name}"),
            Self::CutFile { claim, path, .. } => format!("{}/{} {path}", claim.namespace, claim.claim),
            Self::FailingRelease { releases } => {
                releases.iter().map(|release| release.deployment.as_str()).collect::<Vec<_>>().join(", ")
            }
            Self::InterruptedMigration { migration } | Self::FailingMigration { migration } => {
                migration.name().to_owned()
            }
            Self::LoseControlPlaneData => String::new(),
        };
        if targets.is_empty() { f.write_str(self.kind()) } else { write!(f, "{} {targets}", self.kind()) }
    }
}
