//! Damages a file on a PersistentVolumeClaim until healed, for example by truncating it to half, like an interrupted
//! copy.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::claims::{Claim, MOUNT};
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::error::WithContext;
use gauntlet_core::{Error, Observed, Proof, Unproven};
use serde::Deserialize;

/// A file's name, size and digest, as read from the volume.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Content {
    pub file: String,
    /// Bytes.
    pub size: u64,
    pub digest: String,
}

/// Damages a file on a claim. Healing restores the file.
pub struct CutFile {
    claim: Claim,
    /// Relative to the volume root. For a folder, its largest file is damaged.
    path: String,
    damage: Damage,
    whole: Option<Content>,
}

impl CutFile {
    pub fn new(claim: Claim, path: impl Into<String>) -> Self {
        Self::damaged(claim, path, Damage::Half)
    }

    pub fn damaged(claim: Claim, path: impl Into<String>, damage: Damage) -> Self {
        Self { claim, path: path.into(), damage, whole: None }
    }

    async fn read(&self, fault_context: &FaultContext) -> Result<Content, Error> {
        let output =
            self.claim.run_dataset_command(fault_context.cluster.access(), &["digest", MOUNT, &self.path]).await?;
        serde_json::from_str(&output).with_context(|| format!("cannot parse the digest of {}", self.path))
    }

    async fn shown(
        &self,
        fault_context: &FaultContext,
        judge: fn(&Content, &Content) -> Result<Observed, Unproven>,
    ) -> Proof {
        let Some(whole) = &self.whole else { return Proof::Missing(Unproven::NotRecorded) };
        let now = self.read(fault_context).await.map_err(Unproven::from);
        now.and_then(|now| judge(whole, &now)).map_or_else(Proof::Missing, Proof::Shown)
    }
}

#[async_trait]
impl Fault for CutFile {
    fn disturbance(&self) -> Disturbance {
        Disturbance::CutFile { claim: Box::new(self.claim.clone()), path: self.path.clone(), damage: self.damage }
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        self.whole = Some(self.read(fault_context).await?);
        let damage = self.damage.to_string();
        let words = ["cut", MOUNT, &self.path, "--damage", &damage];
        self.claim.run_dataset_command(fault_context.cluster.access(), &words).await.map(drop)
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let judge = if self.damage == Damage::LastByte { is_changed } else { is_cut };
        self.shown(fault_context, judge).await
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.shown(fault_context, is_whole).await
    }
}

fn is_cut(whole: &Content, now: &Content) -> Result<Observed, Unproven> {
    if now.file == whole.file && now.size < whole.size {
        return Ok(Observed::FileTruncated { file: now.file.clone(), size: now.size, of: whole.size });
    }
    Err(unexpected(whole, now))
}

fn is_changed(whole: &Content, now: &Content) -> Result<Observed, Unproven> {
    if now.file == whole.file && now.size == whole.size && now.digest != whole.digest {
        return Ok(Observed::FileCorrupted { file: now.file.clone(), size: now.size });
    }
    Err(unexpected(whole, now))
}

fn is_whole(whole: &Content, now: &Content) -> Result<Observed, Unproven> {
    if now == whole {
        return Ok(Observed::FileRestored { file: now.file.clone(), size: now.size });
    }
    Err(unexpected(whole, now))
}

fn unexpected(whole: &Content, now: &Content) -> Unproven {
    Unproven::File {
        file: now.file.clone(),
        size: now.size,
        original: whole.file.clone(),
        original_size: whole.size,
        is_same_content: now.digest == whole.digest,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn content(size: u64, digest: &str) -> Content {
        Content { file: "f".into(), size, digest: digest.into() }
    }

    #[test]
    fn truncation_corruption_and_restoration_are_distinguished() {
        let whole = content(10, "a");
        for (now, cut, healed) in [
            (content(5, "b"), true, false),
            (content(10, "a"), false, true),
            (content(10, "b"), false, false),
            (Content { file: "other".into(), ..content(5, "b") }, false, false),
        ] {
            assert_eq!((is_cut(&whole, &now).is_ok(), is_whole(&whole, &now).is_ok()), (cut, healed), "{now:?}");
            assert_eq!(is_changed(&whole, &now).is_ok(), now == content(10, "b"), "{now:?}");
        }
    }
}
