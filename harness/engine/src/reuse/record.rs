//! The file that says which cluster is retained for a deployment, and what is on it. One run at a time holds its lock.

use super::changes::Contents;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::digest::hash_bytes;
use gauntlet_model::connections::Edge;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{File, TryLockError};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    pub cluster: String,
    /// Whether the deployment is up, no scenario was aborted, and all faults are healed. A run clears this flag in the
    /// file when it begins and sets it when it ends, so the flag stays unset if the run is killed.
    pub is_intact: bool,
    pub has_had_faults: bool,
    pub has_operators: bool,
    /// How many runs have used the cluster.
    pub runs: u32,
    pub contents: Contents,
    /// The digest of each object, by name, as read from the API server once the deployment was in its steady state.
    pub live: BTreeMap<String, String>,
    /// See [`gauntlet_cluster::Cluster::found`].
    pub found: BTreeMap<String, String>,
    /// The calls that pods have made.
    pub calls: Vec<Edge>,
}

pub struct RecordFile {
    path: PathBuf,
    _lock: File,
}

impl RecordFile {
    /// # Errors
    /// Another run holds the lock, or the file cannot be created.
    pub fn lock(state_dir: &Path, deployment: &str) -> Result<Self, Error> {
        let directory = state_dir.join("reused");
        let path = directory.join(hash_bytes(deployment.as_bytes()));
        let doing = || format!("cannot lock {}", path.display());
        std::fs::create_dir_all(&directory).with_context(doing)?;
        // Keep the file private: weak passwords could be guessed from the digests of Secrets.
        let lock = File::options().append(true).create(true).mode(0o600).open(&path).with_context(doing)?;
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) => return Err(Error::harness("another run is using the retained one")),
            locked => locked.with_context(doing)?,
        }
        Ok(Self { path, _lock: lock })
    }

    pub fn read(&self) -> Option<Record> {
        serde_json::from_slice(&std::fs::read(&self.path).ok()?).ok()
    }

    pub fn write(&self, record: &Record) -> Result<(), Error> {
        let doing = || format!("cannot write {}", self.path.display());
        std::fs::write(&self.path, serde_json::to_vec(record).with_context(doing)?).with_context(doing)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_run_at_a_time_has_the_record_of_a_deployment() {
        let state = tempfile::tempdir().unwrap();
        let first = RecordFile::lock(state.path(), "shop").unwrap();
        first.write(&Record { cluster: "a".into(), ..Record::default() }).unwrap();
        assert!(RecordFile::lock(state.path(), "shop").is_err());
        assert!(RecordFile::lock(state.path(), "market").unwrap().read().is_none());
        assert_eq!(first.read().unwrap().cluster, "a");
    }
}
