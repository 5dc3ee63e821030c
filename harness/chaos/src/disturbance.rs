//! Serializable descriptions of faults, with enough data for another process to heal them.

use crate::commands::Before;
use crate::database_migration::DatabaseMigration;
use crate::load::Scaled;
use crate::mistake::Changed;
use crate::outage::Outage;
use crate::release::{Defect, Release};
use futures::future::{join_all, try_join_all};
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::claims::{Claim, MOUNT};
use gauntlet_cluster::traffic::{Effect, Party, TrafficFault};
use gauntlet_cluster::{Cluster, jobs, nodes, volumes};
use gauntlet_core::Error;
use gauntlet_core::dataset::damage::Damage;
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

    /// What the fault does and to what, as in `kill shop/db-0 redis and keep it down`.
    pub fn description(&self) -> String {
        match self {
            Self::HoldContainer { namespace, pod, container } => {
                format!("kill {namespace}/{pod} {container} and keep it down")
            }
            Self::NodeOutage { nodes, outage } => {
                let verb = match outage {
                    Outage::Stop => "stop",
                    Outage::Freeze => "freeze",
                    Outage::Disconnect => "disconnect",
                };
                format!("{verb} {}", nodes.join(" and "))
            }
            Self::ApiOutage { pods } if pods.is_empty() => "stop the API server".to_owned(),
            Self::ApiOutage { pods } => format!("force-delete {} and stop the API server", pods.join(", ")),
            Self::ControlPlaneOutage { nodes } => format!("kill etcd and the control plane on {}", nodes.join(" and ")),
            Self::LoseControlPlaneData => "kill the whole control plane and delete the data of its etcd".to_owned(),
            Self::ShapeNode { node, effect } => disturb(&format!("the egress traffic of {node}"), *effect),
            Self::Cordon { node } => format!("cordon {node}"),
            Self::Traffic { fault: TrafficFault { from, to, both_ways, ports, effect }, .. } => {
                let (from, to) = (parties(from), parties(to));
                let ends = if *both_ways { format!("between {from} and {to}") } else { format!("from {from} to {to}") };
                disturb(&format!("the traffic {ends}{}", on_ports(ports)), *effect)
            }
            Self::LoseVolumes { namespace, stateful_set, .. } => {
                format!("delete the volumes of {namespace}/{stateful_set}")
            }
            Self::Wipe { store } => format!("delete everything in {store}"),
            Self::Policy { namespace, policy } => format!("deny traffic with NetworkPolicy {namespace}/{policy}"),
            Self::SmallVolume { namespace, job } => {
                format!("let {namespace}/{job} write to a volume that is too small")
            }
            Self::CutFile { claim, path, damage } => {
                let place = format!("{path} on {}/{}", claim.namespace, claim.claim);
                match damage {
                    Damage::Half => format!("cut {place} in half"),
                    Damage::Empty => format!("empty {place}"),
                    Damage::LastByte => format!("change the last byte of {place}"),
                }
            }
            Self::RollingRestart { workloads } => format!("restart {}", workloads.join(", ")),
            Self::KillPods { pods } => format!("force-delete {}", pods.join(", ")),
            Self::FailingRelease { releases } => {
                let deployments: Vec<&str> = releases.iter().map(|release| release.deployment.as_str()).collect();
                let what = match releases.first().map(|release| release.defect).unwrap_or_default() {
                    Defect::Image => "whose image cannot be pulled",
                    Defect::Program => "without a program",
                    Defect::Settings => "without its settings",
                    Defect::Unnoticed => "that starts but is faulty",
                };
                format!("roll out a release of {} {what}", deployments.join(", "))
            }
            Self::InterruptedMigration { migration } => {
                format!("kill the migration by {} when half done", migration.name())
            }
            Self::FailingMigration { migration } => {
                format!("roll out a migration by {} that fails when half done", migration.name())
            }
            Self::Mistake { changed: Changed { kind, namespace, name, .. } } => {
                format!("give fields of {} {namespace}/{name} wrong values", kind.as_str())
            }
            Self::Upgrade { workloads } => format!("roll out the release of {}", workloads.join(", ")),
            Self::Commands { headings, .. } => format!("run the documented commands of {}", headings.join(", ")),
            Self::LoadPods { scaled, percent } => {
                format!("simulate that pods of {} use {percent} % of their CPU requests", scaled.name)
            }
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

impl fmt::Display for Disturbance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.description())
    }
}

fn disturb(traffic: &str, effect: Effect) -> String {
    match effect {
        Effect::Cut => format!("cut {traffic}"),
        Effect::Loss { percent } => format!("drop {percent} % of {traffic}"),
        Effect::Rate { kilobytes_per_second } => format!("limit {traffic} to {kilobytes_per_second} kB/s"),
        Effect::Delay { ms, jitter_ms: 0 } => format!("delay {traffic} by {ms} ms"),
        Effect::Delay { ms, jitter_ms } => format!("delay {traffic} by {ms} ± {jitter_ms} ms"),
    }
}

fn parties(parties: &[Party]) -> String {
    parties.iter().map(Party::to_string).collect::<Vec<_>>().join(", ")
}

fn on_ports(ports: &[u16]) -> String {
    match ports {
        [] => String::new(),
        [port] => format!(" on port {port}"),
        _ => format!(" on ports {}", ports.iter().map(u16::to_string).collect::<Vec<_>>().join(", ")),
    }
}
