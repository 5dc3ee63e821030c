//! Damages a file on a PersistentVolumeClaim until healed, for example by truncating it to half, like an interrupted
//! copy.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::pvcs::{MOUNT, Pvc};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::words::count;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_recording::dataset::damage::Damage;
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;

findings! {
    FileTruncated { file: String, size: u64, of: u64 } = "file-truncated"
        => format!("{file} has {} of {} bytes", count(*size), count(*of));
    FileCorrupted { file: String, size: u64 } = "file-corrupted"
        => format!("{file} has different content at the same size of {} bytes", count(*size));
    FileRestored { file: String, size: u64 } = "file-restored"
        => format!("{file} has its {} bytes again", count(*size));
    FileDiffers {
        file: String,
        size: u64,
        original: String,
        original_size: u64,
        is_same_content: bool,
    } = "file-differs" => {
        let content = if *is_same_content { "the same" } else { "different" };
        let size = count(*size);
        let original_size = count(*original_size);
        format!("{file} has {size} bytes, the original {original} had {original_size}, and the content is {content}")
    };
}

/// A file's name, size and digest, as read from the volume.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct FileDigest {
    pub file: String,
    /// Bytes.
    pub size: u64,
    pub digest: String,
}

/// Damages a file on a PVC. Healing restores the file.
#[derive(Debug, Serialize, Deserialize)]
pub struct TruncateFile {
    pvc: Pvc,
    /// Relative to the volume root. For a directory, its largest file is damaged.
    path: String,
    damage: Damage,
    #[serde(skip)]
    intact: OnceLock<FileDigest>,
}

impl TruncateFile {
    pub fn damaged(pvc: Pvc, path: impl Into<String>, damage: Damage) -> Self {
        Self { pvc, path: path.into(), damage, intact: OnceLock::new() }
    }

    async fn read(&self, ctx: &FaultContext) -> Result<FileDigest, Error> {
        let output = self.pvc.run_dataset_command(ctx.cluster.access(), &["digest", MOUNT, &self.path]).await?;
        serde_json::from_str(&output).with_context(|| format!("cannot parse the digest of {}", self.path))
    }
}

#[async_trait]
impl Disturbance for TruncateFile {
    fn description(&self) -> String {
        let place = format!("{} on {}/{}", self.path, self.pvc.namespace, self.pvc.pvc);
        match self.damage {
            Damage::Half => format!("truncate {place} to half its size"),
            Damage::Empty => format!("empty {place}"),
            Damage::LastByte => format!("change the last byte of {place}"),
        }
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let intact = self.read(ctx).await?;
        self.intact.get_or_init(|| intact);
        let damage = self.damage.to_string();
        let command = ["truncate", MOUNT, &self.path, "--damage", &damage];
        self.pvc.run_dataset_command(ctx.cluster.access(), &command).await.map(drop)
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let judge = if self.damage == Damage::LastByte { is_changed } else { is_truncated };
        judge(recorded(&self.intact)?, &self.read(ctx).await?)
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.pvc.run_dataset_command(cluster.access(), &["mend", MOUNT, &self.path]).await.map(drop)
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        is_restored(recorded(&self.intact)?, &self.read(ctx).await?)
    }

    async fn heal_abandoned(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.pvc.remove_abandoned_pods(cluster.access()).await?;
        self.heal(cluster).await
    }
}

fn is_truncated(intact: &FileDigest, now: &FileDigest) -> Proven {
    if now.file == intact.file && now.size < intact.size {
        return Ok(FileTruncated { file: now.file.clone(), size: now.size, of: intact.size }.into());
    }
    Err(unexpected(intact, now))
}

fn is_changed(intact: &FileDigest, now: &FileDigest) -> Proven {
    if now.file == intact.file && now.size == intact.size && now.digest != intact.digest {
        return Ok(FileCorrupted { file: now.file.clone(), size: now.size }.into());
    }
    Err(unexpected(intact, now))
}

fn is_restored(intact: &FileDigest, now: &FileDigest) -> Proven {
    if now == intact {
        return Ok(FileRestored { file: now.file.clone(), size: now.size }.into());
    }
    Err(unexpected(intact, now))
}

fn unexpected(intact: &FileDigest, now: &FileDigest) -> Finding {
    Finding::from(FileDiffers {
        file: now.file.clone(),
        size: now.size,
        original: intact.file.clone(),
        original_size: intact.size,
        is_same_content: now.digest == intact.digest,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn content(size: u64, digest: &str) -> FileDigest {
        FileDigest { file: "f".into(), size, digest: digest.into() }
    }

    #[test]
    fn truncation_corruption_and_restoration_are_distinguished() {
        let intact = content(10, "a");
        for (now, truncated, healed) in [
            (content(5, "b"), true, false),
            (content(10, "a"), false, true),
            (content(10, "b"), false, false),
            (FileDigest { file: "other".into(), ..content(5, "b") }, false, false),
        ] {
            assert_eq!(
                (is_truncated(&intact, &now).is_ok(), is_restored(&intact, &now).is_ok()),
                (truncated, healed),
                "{now:?}"
            );
            assert_eq!(is_changed(&intact, &now).is_ok(), now == content(10, "b"), "{now:?}");
        }
    }
}
