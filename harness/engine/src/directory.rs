//! The files of a run: its report directory, and its run record. If the run's process dies, `gauntlet clean` uses the
//! record to find what the run left behind.

use gauntlet_faults::Journal;
use gauntlet_faults::open_faults::still_open;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_recording::RunId;
use std::fs::{DirBuilder, File, TryLockError};
use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, chown};
use std::path::{Path, PathBuf};

/// `reports/<run-id>/`. Accessible only to its owner, since a deployment's logs may contain sensitive data.
#[derive(Debug, Clone)]
pub struct Directory {
    path: PathBuf,
}

impl Directory {
    /// # Errors
    /// The directory cannot be created, or already exists.
    pub fn create(reports: &Path, run: &RunId) -> Result<Self, Error> {
        let path = reports.join(run.as_str());
        let make = || {
            std::fs::create_dir_all(reports)?;
            DirBuilder::new().mode(0o700).create(&path)?;
            give_to_caller(&path)
        };
        make().map_err(|error| {
            Error::input(format!("cannot create the report directory {}: {error}", path.display()))
                .hint("choose another directory with --report DIR")
        })?;
        Ok(Self { path })
    }

    /// The directory of a past run.
    pub fn existing(path: PathBuf) -> Self {
        Self { path }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn events(&self) -> PathBuf {
        self.path.join("events.jsonl")
    }

    pub fn junit(&self) -> PathBuf {
        self.path.join("junit.xml")
    }

    pub fn html_report(&self) -> PathBuf {
        self.path.join("index.html")
    }

    /// The directory for one scenario's files, such as its client histories.
    pub fn scenario(&self, name: &str) -> PathBuf {
        self.path.join("scenarios").join(file_name(name))
    }

    /// The diagnostics directory of one scenario, relative to the run's directory.
    pub fn diagnostics(name: &str) -> PathBuf {
        Path::new("diagnostics").join(file_name(name))
    }
}

/// Under `sudo`, transfers ownership of the directory to the invoking user.
fn give_to_caller(directory: &Path) -> std::io::Result<()> {
    let id = |name| std::env::var(name).ok().and_then(|id| id.parse::<u32>().ok());
    match (id("SUDO_UID"), id("SUDO_GID")) {
        (Some(user), group) if directory.metadata()?.uid() == 0 => chown(directory, Some(user), group),
        _ => Ok(()),
    }
}

fn file_name(scenario: &str) -> String {
    scenario.replace(|c: char| !c.is_ascii_alphanumeric() && c != '.' && c != '-', "-")
}

/// The record of a run in progress. The run holds the record's lock for as long as its process lives.
pub struct RunRecord {
    path: PathBuf,
    _lock: File,
}

impl RunRecord {
    /// `provider` is the key of the run's provider; `keep` is whether its clusters are retained.
    pub fn create(state_dir: &Path, run: &RunId, provider: &str, keep: bool) -> Result<Self, Error> {
        let path = runs(state_dir).join(run.as_str());
        let doing = || format!("cannot create the run record {}", path.display());
        std::fs::create_dir_all(&path).with_context(doing)?;
        let lock = File::create(path.join("lock")).with_context(doing)?;
        lock.try_lock().with_context(doing)?;
        std::fs::write(path.join(PROVIDER), provider).with_context(doing)?;
        if keep {
            File::create(path.join(KEEP)).with_context(doing)?;
        }
        Ok(Self { path, _lock: lock })
    }

    /// Opens the run's fault journal.
    pub fn journal(&self) -> Result<Journal, Error> {
        Journal::open(&self.path.join("journal.jsonl")).map_err(|error| {
            let path = self.path.display();
            error.hint(format!(
                "make the file readable and writable, or heal the run's faults by hand and delete {path}"
            ))
        })
    }

    /// The run's id.
    pub fn run(&self) -> &str {
        self.path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
    }

    /// The key of the provider of the run's clusters.
    pub fn provider(&self) -> String {
        std::fs::read_to_string(self.path.join(PROVIDER)).unwrap_or_else(|_| "embedded".to_owned())
    }

    /// Whether the run's clusters are retained after it ends.
    pub fn keeps(&self) -> bool {
        self.path.join(KEEP).exists()
    }

    /// Removes the record, unless the run left faults unhealed.
    ///
    /// # Errors
    /// The record cannot be read or removed.
    pub fn close(self) -> Result<(), Error> {
        if !still_open(&self.journal()?)?.is_empty() {
            return Ok(());
        }
        let path = &self.path;
        std::fs::remove_dir_all(path).with_context(|| format!("cannot remove {}", path.display()))
    }

    /// Returns the records of dead runs, that is, runs whose process no longer holds the lock. Each record is locked,
    /// so that no other process cleans up the same run. The list has an `Err` for each record whose lock cannot be
    /// tested.
    ///
    /// # Errors
    /// The directory of records cannot be read.
    pub fn dead(state_dir: &Path) -> Result<Vec<Result<Self, Error>>, Error> {
        Ok(entries(state_dir)?.into_iter().filter_map(|path| Self::claim(path).transpose()).collect())
    }

    /// Ids of the active runs, and of those whose lock cannot be tested.
    ///
    /// # Errors
    /// The directory of records cannot be read.
    pub fn alive(state_dir: &Path) -> Result<Vec<String>, Error> {
        let dead = Self::dead(state_dir)?;
        let is_dead = |run: &String| dead.iter().flatten().any(|dead| dead.run() == run);
        Ok(entries(state_dir)?
            .iter()
            .filter_map(|path| Some(path.file_name()?.to_str()?.to_owned()))
            .filter(|run| !is_dead(run))
            .collect())
    }

    /// Locks the record; `None` if its run is still active, or there is no record at this path.
    fn claim(path: PathBuf) -> Result<Option<Self>, Error> {
        let file = path.join("lock");
        let lock_error = |error: std::io::Error| {
            Error::harness(format!("cannot test the lock {}: {error}", file.display()))
                .hint("run `gauntlet clean` as the user who started that run")
        };
        let lock = match File::create(&file) {
            Ok(lock) => lock,
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => return Ok(None),
            Err(error) => return Err(lock_error(error)),
        };
        match lock.try_lock() {
            Ok(()) => Ok(Some(Self { path, _lock: lock })),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(lock_error(error)),
        }
    }
}

/// The file with the key of the run's provider.
const PROVIDER: &str = "provider";

/// The marker file for a run whose clusters are retained.
const KEEP: &str = "keep";

/// The paths of all run records.
fn entries(state_dir: &Path) -> Result<Vec<PathBuf>, Error> {
    let runs = runs(state_dir);
    match std::fs::read_dir(&runs) {
        Ok(entries) => Ok(entries.filter_map(|entry| Some(entry.ok()?.path())).collect()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(vec![]),
        Err(error) => Err(error).with_context(|| format!("cannot list {}", runs.display())),
    }
}

fn runs(state_dir: &Path) -> PathBuf {
    state_dir.join("runs")
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_faults::kinds::drain::Cordon;

    #[test]
    fn run_is_dead_only_when_its_lock_is_released() {
        let state = tempfile::tempdir().unwrap();
        let run = RunId::new(0, 1);
        let record = RunRecord::create(state.path(), &run, "embedded", false).unwrap();
        record.journal().unwrap().begin("c", &Cordon::new("n")).unwrap();
        assert!(RunRecord::dead(state.path()).unwrap().is_empty());
        drop(record);
        let dead = RunRecord::dead(state.path()).unwrap();
        assert_eq!(still_open(&dead[0].as_ref().unwrap().journal().unwrap()).unwrap().len(), 1);
    }

    #[test]
    fn a_healed_run_is_forgotten_and_an_open_one_is_not() {
        let state = tempfile::tempdir().unwrap();
        let record = RunRecord::create(state.path(), &RunId::new(0, 1), "embedded", false).unwrap();
        let id = record.journal().unwrap().begin("c", &Cordon::new("n")).unwrap();
        record.close().unwrap();
        let reclaimed = RunRecord::dead(state.path()).unwrap().pop().unwrap().unwrap();
        reclaimed.journal().unwrap().healed(id).unwrap();
        reclaimed.close().unwrap();
        assert!(RunRecord::dead(state.path()).unwrap().is_empty());
    }

    #[test]
    fn a_run_whose_journal_cannot_be_opened_is_dead_and_its_record_stays() {
        let state = tempfile::tempdir().unwrap();
        let run = RunId::new(0, 1);
        drop(RunRecord::create(state.path(), &run, "embedded", false).unwrap());
        let journal = runs(state.path()).join(run.as_str()).join("journal.jsonl");
        std::fs::create_dir(&journal).unwrap();
        assert!(RunRecord::alive(state.path()).unwrap().is_empty());
        let error = RunRecord::dead(state.path()).unwrap().pop().unwrap().unwrap().close().unwrap_err();
        assert!(error.message.contains("journal.jsonl") && journal.exists(), "{error}");
        RunRecord::create(state.path(), &RunId::new(0, 2), "embedded", false).unwrap().close().unwrap();
    }

    #[test]
    fn a_run_whose_lock_cannot_be_tested_is_an_error_and_counts_as_alive() {
        let state = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(runs(state.path()).join("r1/lock")).unwrap();
        assert!(RunRecord::dead(state.path()).unwrap()[0].is_err());
        assert_eq!(RunRecord::alive(state.path()).unwrap(), ["r1"]);
    }

    #[test]
    fn only_the_owner_may_look_into_the_directory_of_a_run() {
        let reports = tempfile::tempdir().unwrap();
        let directory = Directory::create(&reports.path().join("new"), &RunId::new(0, 1)).unwrap();
        assert_eq!(directory.path().metadata().unwrap().mode() & 0o777, 0o700);
    }

    #[test]
    fn two_runs_never_share_a_directory() {
        let reports = tempfile::tempdir().unwrap();
        Directory::create(reports.path(), &RunId::new(0, 1)).unwrap();
        assert!(Directory::create(reports.path(), &RunId::new(0, 1)).is_err());
    }

    #[test]
    fn names_of_repeated_scenarios_are_good_file_names() {
        assert_eq!(file_name("redis.failover#2"), "redis.failover-2");
    }
}
