//! Notes on why clusters are retained, stored next to the run records.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Which clusters outlive their run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Keep {
    Never,
    /// Clusters on which a scenario did not pass.
    Failed,
    Always,
    /// One cluster, which the next `--reuse` run of the same deployment takes over.
    Reuse,
}

impl Keep {
    /// Whether to retain a cluster for inspection; `clean` is whether everything on it went as expected.
    pub fn keeps(self, clean: bool) -> bool {
        match self {
            Self::Never | Self::Reuse => false,
            Self::Failed => !clean,
            Self::Always => true,
        }
    }
}

fn file(state_dir: &Path, cluster: &str) -> PathBuf {
    state_dir.join("kept").join(cluster)
}

/// Records why a cluster is retained, in one line.
pub fn note(state_dir: &Path, cluster: &str, why: &str) -> Result<(), Error> {
    let doing = || format!("cannot record why cluster {cluster} is retained");
    std::fs::create_dir_all(state_dir.join("kept")).with_context(doing)?;
    std::fs::write(file(state_dir, cluster), why.replace('\n', " ")).with_context(doing)
}

/// Why a cluster is retained; `None` if it is not.
pub fn why(state_dir: &Path, cluster: &str) -> Option<String> {
    std::fs::read_to_string(file(state_dir, cluster)).ok()
}

/// All retained clusters by id, with their reasons.
pub fn all(state_dir: &Path) -> Result<BTreeMap<String, String>, Error> {
    let directory = state_dir.join("kept");
    let entries = match std::fs::read_dir(&directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
        entries => entries.with_context(|| format!("cannot list {}", directory.display()))?,
    };
    let ids = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
    Ok(ids.filter_map(|id| why(state_dir, &id).map(|why| (id, why))).collect())
}

/// Whether the cluster with this `id` was created by `run`.
pub(crate) fn is_of(id: &str, run: &str) -> bool {
    id.strip_prefix(run).is_some_and(|rest| rest.starts_with('-'))
}

/// Removes the notes of a run whose clusters are deleted.
pub fn forget_run(state_dir: &Path, run: &str) -> Result<(), Error> {
    all(state_dir)?.keys().filter(|id| is_of(id, run)).for_each(|id| forget(state_dir, id));
    Ok(())
}

/// Removes the note of a deleted cluster.
pub fn forget(state_dir: &Path, cluster: &str) {
    // The note may not exist.
    let _ = std::fs::remove_file(file(state_dir, cluster));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn note_is_readable_until_removed() {
        let state = tempfile::tempdir().unwrap();
        assert_eq!(why(state.path(), "a"), None);
        note(state.path(), "a", "drain.quorum failed\nin run r").unwrap();
        assert_eq!(why(state.path(), "a").as_deref(), Some("drain.quorum failed in run r"));
        forget(state.path(), "a");
        assert_eq!(why(state.path(), "a"), None);
    }

    #[test]
    fn all_retained_clusters_are_listed() {
        let state = tempfile::tempdir().unwrap();
        assert!(all(state.path()).unwrap().is_empty());
        for id in ["r1-1-1", "r1-1-2", "r10-1-1"] {
            note(state.path(), id, "why").unwrap();
        }
        forget_run(state.path(), "r1").unwrap();
        assert_eq!(all(state.path()).unwrap(), [("r10-1-1".to_owned(), "why".to_owned())].into());
    }

    #[test]
    fn only_failures_are_kept_where_only_failures_are_wanted() {
        for (keep, clean, kept) in [
            (Keep::Never, false, false),
            (Keep::Failed, false, true),
            (Keep::Failed, true, false),
            (Keep::Always, true, true),
        ] {
            assert_eq!(keep.keeps(clean), kept, "{keep:?} {clean}");
        }
    }
}
