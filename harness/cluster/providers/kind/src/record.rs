//! A cluster's state on disk, from before its creation until it is fully deleted. It lets the cluster be found after a
//! run was killed.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use serde_json::Value;
use std::fs::{File, OpenOptions};
use std::path::{Path, PathBuf};

/// The directory of one cluster.
#[derive(Debug, Clone)]
pub struct Record {
    directory: PathBuf,
}

impl Record {
    pub fn new(state_dir: &Path, id: &str) -> Self {
        Self { directory: directory(state_dir).join(id) }
    }

    /// Ids of all recorded clusters.
    pub fn ids(state_dir: &Path) -> Result<Vec<String>, Error> {
        let directory = directory(state_dir);
        let entries = match std::fs::read_dir(&directory) {
            Ok(entries) => entries,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(vec![]),
            Err(error) => return Err(error).with_context(|| format!("cannot list {}", directory.display())),
        };
        let mut ids: Vec<String> = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok()).collect();
        ids.sort();
        Ok(ids)
    }

    pub fn exists(&self) -> bool {
        self.directory.is_dir()
    }

    /// Creates an empty record for an existing cluster.
    pub fn adopt(&self) -> Result<(), Error> {
        let doing = || format!("cannot write the record of the cluster {}", self.directory.display());
        std::fs::create_dir_all(&self.directory).with_context(doing)
    }

    /// # Errors
    /// The record cannot be written.
    pub fn create(&self, config: &Value) -> Result<(), Error> {
        self.adopt()?;
        let doing = || format!("cannot write the record of the cluster {}", self.directory.display());
        // kind expects YAML, and JSON is valid YAML.
        std::fs::write(self.config(), config.to_string()).with_context(doing)
    }

    pub fn config(&self) -> PathBuf {
        self.directory.join("config.yaml")
    }

    pub fn kubeconfig(&self) -> PathBuf {
        self.directory.join("kubeconfig")
    }

    /// Where the agent's image is built.
    pub fn build_context(&self) -> PathBuf {
        self.directory.join("image")
    }

    /// The temporary archive for loading images onto the nodes.
    pub fn archive(&self) -> PathBuf {
        self.directory.join("image.tar")
    }

    /// Takes the lock that kind and its Docker clients hold while they create the cluster. The lock shows whether any
    /// of these processes is still alive.
    ///
    /// # Errors
    /// The lock is already held, or cannot be created.
    pub fn lock(&self) -> Result<File, Error> {
        let doing = || format!("cannot lock {}", self.lock_file().display());
        let file = OpenOptions::new().create(true).truncate(true).write(true).read(true).open(self.lock_file());
        let file = file.with_context(doing)?;
        file.try_lock().with_context(doing)?;
        Ok(file)
    }

    pub fn lock_file(&self) -> PathBuf {
        self.directory.join("lock")
    }

    /// Deletes the record.
    pub fn remove(&self) -> Result<(), Error> {
        match std::fs::remove_dir_all(&self.directory) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(error).with_context(|| format!("cannot remove {}", self.directory.display()))
            }
            _ => Ok(()),
        }
    }
}

fn directory(state_dir: &Path) -> PathBuf {
    state_dir.join("kind")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_are_listed_until_removed() {
        let state = tempfile::tempdir().unwrap();
        assert_eq!(Record::ids(state.path()).unwrap(), Vec::<String>::new());
        let record = Record::new(state.path(), "r-1-1");
        record.create(&Value::Null).unwrap();
        assert_eq!(Record::ids(state.path()).unwrap(), ["r-1-1"]);
        record.remove().unwrap();
        record.remove().unwrap();
        assert_eq!(Record::ids(state.path()).unwrap(), Vec::<String>::new());
    }
}
