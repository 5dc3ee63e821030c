//! The settings that follow the key of a fault in an experiment file.

use super::target::{Target, Targets};
use gauntlet_cluster::Stress;
use gauntlet_faults::release::Defect;
use gauntlet_faults::traffic::DisturbTraffic;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::quantity;
use gauntlet_model::Capability;
use gauntlet_model::contract::objective::Percent;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The settings of a fault: the YAML value after its key, such as `web` in `kill: web`.
pub(super) trait Settings {
    /// The targets that the fault hits, if it names any.
    fn targets(&self) -> Option<&Targets> {
        None
    }

    fn targets_mut(&mut self) -> Option<&mut Targets> {
        None
    }
}

impl Settings for String {}
impl Settings for Calls {}

impl Settings for Targets {
    fn targets(&self) -> Option<&Targets> {
        Some(self)
    }

    fn targets_mut(&mut self) -> Option<&mut Targets> {
        Some(self)
    }
}

macro_rules! with_targets_in_of {
    ($($settings:ty),+) => {
        $(impl Settings for $settings {
            fn targets(&self) -> Option<&Targets> {
                Some(&self.of)
            }

            fn targets_mut(&mut self) -> Option<&mut Targets> {
                Some(&mut self.of)
            }
        })+
    };
}

with_targets_in_of!(Sidecar, Pause, CpuStress, MemoryStress, ClockSkew, DamagedFiles, Partition, BadRelease);

/// One container in each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CrashedSidecar")]
pub struct Sidecar {
    /// The pods.
    pub of: Targets,
    /// The name of the container.
    pub container: String,
}

/// One process in the main container of each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "PausedProcess")]
pub struct Pause {
    /// The pods.
    pub of: Targets,
    /// The name of the program or script. Defaults to the container's first process that is not a shell or an init
    /// program.
    pub process: Option<String>,
}

/// Busy threads in the main container of each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CpuStress {
    /// The pods.
    pub of: Targets,
    /// The number of threads, from 1 to 64.
    pub workers: u32,
}

impl CpuStress {
    pub fn stress(&self) -> Result<Stress, &'static str> {
        let workers = self.workers;
        (1..=64).contains(&workers).then_some(Stress::Cpu { workers }).ok_or("`workers` is from 1 to 64")
    }
}

/// Memory that is taken in the main container of each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemoryStress {
    /// The pods.
    pub of: Targets,
    /// A quantity of at least `1Mi`. With the container's limit or more, an OOM kill is expected.
    pub size: String,
}

impl MemoryStress {
    pub fn stress(&self) -> Result<Stress, &'static str> {
        let bytes = quantity::parse(&self.size).map(|bytes| bytes as u64).filter(|bytes| *bytes >= 1 << 20);
        bytes.map(|bytes| Stress::Memory { bytes }).ok_or("`size` is a quantity of at least 1Mi, such as 200Mi")
    }
}

/// The wall clock in the main container of each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClockSkew {
    /// The pods.
    pub of: Targets,
    /// A duration of at most `87600h`, which is ten years. With a minus sign, the clock is set back.
    pub offset: String,
}

impl ClockSkew {
    pub fn offset_ms(&self) -> Result<i64, &'static str> {
        const LARGEST_MS: i64 = 87_600 * 3_600_000;
        let sign = if self.offset.starts_with('-') { -1 } else { 1 };
        let length = HumanDuration::parse(self.offset.strip_prefix(['-', '+']).unwrap_or(&self.offset));
        let ms = length.map(|length| length.0.as_millis() as i64).filter(|ms| (1..=LARGEST_MS).contains(ms));
        ms.map(|ms| sign * ms).ok_or("`offset` is a duration from 1ms to 87600h, such as 10m or -1h")
    }
}

/// Files on the PVCs of some members.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DamagedFiles {
    /// The members.
    pub of: Targets,
    /// A pattern for the end of the files' paths, such as `*.wal`. If more than 16 files match, the newest are damaged.
    pub named: String,
}

/// The two sides of a partition.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "PartitionSides")]
pub struct Partition {
    /// The pods that are partitioned.
    pub of: Targets,
    /// The pods that the partitioned pods cannot reach. No pod is on both sides.
    pub from: Targets,
}

impl Partition {
    /// The workload that all pods on both sides belong to, if there is one. Such a workload needs more than one pod.
    pub fn only_workload(&self) -> Option<&str> {
        let targets = || self.of.0.iter().chain(&self.from.0);
        targets().find_map(Target::workload).filter(|name| targets().all(|target| target.is_within(name)))
    }
}

/// A release that has to be rolled back.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BadRelease {
    /// The Deployments.
    pub of: Targets,
    /// What the new pods lack: their `image`, `program` or `settings`. With `unnoticed`, the pods start normally.
    #[schemars(with = "String")]
    pub defect: Defect,
}

/// The calls from all pods of one workload to all pods of another, including pods that start during the fault.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Calls {
    /// The workload that calls.
    pub from: String,
    /// The workload that is called.
    pub to: String,
    /// The ports of the called pods. Defaults to all ports that they declare.
    #[serde(default)]
    pub ports: Vec<u16>,
    /// What happens to the calls.
    pub are: CallsAre,
}

/// What happens to calls.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub enum CallsAre {
    /// New connections are refused, and open ones reset.
    Refused,
    /// All packets are dropped.
    Unanswered,
    /// Connections are reset when they are used.
    Reset,
    /// Each packet is delayed by this time.
    Delayed(HumanDuration),
    /// This share of the packets is dropped, from 1% to 100%.
    Lossy(Percent),
}

impl CallsAre {
    pub(super) fn needs(self) -> Capability {
        if matches!(self, Self::Delayed(_)) { Capability::DelayTraffic } else { DisturbTraffic::NEEDS }
    }
}
