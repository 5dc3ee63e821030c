//! Errors of launching, running and cleaning up a cluster, each with a remedy.
//!
//! Errors cross the boundary between the server's process and its launcher as JSON.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// Names the directory that holds the state of all clusters.
pub(crate) const STATE_DIR_VARIABLE: &str = "GAUNTLET_STATE_DIR";

pub type Result<T, E = Error> = std::result::Result<T, E>;

/// An error in launching, running or cleaning up a cluster. [`Error::remedy`] says what to do next.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Error {
    #[error("this user cannot have an embedded cluster, which needs a user namespace: {reason}")]
    NoUserNamespace { reason: String },
    /// The kernel forbids user namespaces, so giving the user subordinate ids would not help. `has_apparmor` means that
    /// AppArmor restricts user namespaces to programs with a profile.
    #[error("the kernel allows no user namespace here, which an embedded cluster needs: {reason}")]
    UserNamespaceForbidden { reason: String, is_root: bool, has_apparmor: bool },
    #[error("the embedded cluster needs the program {program}, which is not in PATH")]
    MissingProgram { program: String, package: String },
    #[error("cannot use the state directory {}: {reason}", path.display())]
    StateDir { path: PathBuf, reason: String },
    #[error("images cannot run in the state directory {}: {reason}", path.display())]
    NoLayers { path: PathBuf, reason: String },
    #[error("the disk of {} is full: {free_mib} MiB free, {needed_mib} MiB needed", path.display())]
    DiskFull { path: PathBuf, free_mib: u64, needed_mib: u64 },
    #[error("the configuration of the embedded cluster is wrong: {what}")]
    InvalidConfig { what: String },
    #[error("cluster {id:?} is running")]
    Running { id: String },
    #[error("there is no cluster {id:?} in {}", state_dir.display())]
    Unknown { id: String, state_dir: PathBuf },
    #[error("cannot {doing}: {reason}")]
    Failed { doing: String, reason: String },
    #[error("{what} {how}{}", quoted(last_words))]
    Died { what: String, how: String, last_words: Vec<String> },
    #[error("the cluster was not ready after {seconds} s{}", quoted(last_words))]
    NotReady { seconds: u64, last_words: Vec<String> },
    #[error("the cluster did not stop within {seconds} s")]
    NotStopped { seconds: u64 },
    #[error("not everything of cluster {id:?} could be removed:\n  {}", what.join("\n  "))]
    Leftovers { id: String, what: Vec<String> },
}

impl Error {
    /// What the user can do next.
    pub fn remedy(&self) -> Option<String> {
        Some(match self {
            Self::NoUserNamespace { reason } if reason.contains("unrecognized option") => {
                "run it as root: an ordinary user needs the `unshare` of util-linux 2.38 or later".into()
            }
            Self::NoUserNamespace { .. } => {
                "run it as root, or give the user subordinate ids: usermod --add-subuids 100000-165535 \
                 --add-subgids 100000-165535 USER"
                    .into()
            }
            Self::UserNamespaceForbidden { reason, .. } if reason.contains("No space left") => {
                "allow some: sysctl user.max_user_namespaces=10000".into()
            }
            Self::UserNamespaceForbidden { is_root: true, .. } => {
                "run it on the machine itself, or in a container that is privileged".into()
            }
            Self::UserNamespaceForbidden { has_apparmor: true, .. } => {
                "run it as root, or install its Debian package, which brings the AppArmor profile for it, or allow \
                 all programs: sysctl kernel.apparmor_restrict_unprivileged_userns=0"
                    .into()
            }
            Self::UserNamespaceForbidden { .. } => "run it as root".into(),
            Self::MissingProgram { package, .. } => format!("install the package {package}"),
            Self::StateDir { .. } => {
                format!("name another directory in {STATE_DIR_VARIABLE}")
            }
            Self::NoLayers { path, .. } => format!(
                "name a directory on a local disk in {STATE_DIR_VARIABLE}; in a container, add --volume {}",
                path.display()
            ),
            Self::DiskFull { .. } => {
                format!("free some space, or name a directory on another disk in {STATE_DIR_VARIABLE}")
            }
            Self::Running { .. } => "stop it first, or choose another id".into(),
            Self::NotStopped { .. } | Self::Leftovers { .. } => "run `gauntlet clean`".into(),
            _ => return None,
        })
    }

    pub(crate) fn server_died(how: String, last_words: Vec<String>) -> Self {
        Self::Died { what: "the cluster's server".to_owned(), how, last_words }
    }

    pub(crate) fn failed(doing: impl Into<String>, reason: impl ToString) -> Self {
        Self::Failed { doing: doing.into(), reason: reason.to_string() }
    }
}

/// Adds the failed step to an error, which then reads "cannot STEP: REASON".
pub(crate) trait Doing<T> {
    fn doing<D: Into<String>>(self, what: impl FnOnce() -> D) -> Result<T>;
}

impl<T, E: ToString> Doing<T> for std::result::Result<T, E> {
    fn doing<D: Into<String>>(self, what: impl FnOnce() -> D) -> Result<T> {
        self.map_err(|error| Error::failed(what(), error))
    }
}

fn quoted(lines: &[String]) -> String {
    if lines.is_empty() { String::new() } else { format!("; its last log lines:\n  {}", lines.join("\n  ")) }
}
