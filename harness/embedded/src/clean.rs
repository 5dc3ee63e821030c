//! Stops clusters that other processes have launched, and removes the leftovers of dead clusters.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use tokio::time::{Instant, timeout_at};

use crate::admin::Client;
use crate::config::{Paths, check_id};
use crate::error::{Error, Result};
use crate::protocol::Report;
use crate::state::{self, Claim, ClusterStatus};
use crate::{cgroups, rootless, sweep};

/// Poll interval while a cluster shuts down.
const POLL: Duration = Duration::from_millis(10);

/// Stops a running cluster, possibly of another process, and waits until nothing of it is left.
pub async fn stop(state_dir: &Path, id: &str, deadline: Duration) -> Result<()> {
    check_id(id)?;
    let paths = Paths::new(state_dir, id);
    if !paths.directory().exists() {
        return Err(Error::Unknown { id: id.to_owned(), state_dir: state_dir.to_owned() });
    }
    let until = Instant::now() + deadline;
    let timed_out = || Error::NotStopped { seconds: deadline.as_secs() };
    // A dead or terminating cluster does not respond, so errors are ignored. The loop below finds out whether the
    // cluster has stopped.
    let _ = timeout_at(until, Client::new(paths.admin_socket()).shutdown()).await;
    loop {
        match clean(state_dir, id) {
            Err(Error::Running { .. }) if Instant::now() < until => tokio::time::sleep(POLL).await,
            Err(Error::Running { .. }) => return Err(timed_out()),
            Err(Error::Unknown { .. }) => return Ok(()),
            done => return done,
        }
    }
}

/// Removes everything that a dead cluster left. Fails with [`Error::Running`] if the cluster is still running, and with
/// [`Error::Unknown`] if no trace of it exists.
pub fn clean(state_dir: &Path, id: &str) -> Result<()> {
    check_id(id)?;
    let paths = Paths::new(state_dir, id);
    let unknown = || Error::Unknown { id: id.to_owned(), state_dir: state_dir.to_owned() };
    if !paths.directory().exists() && sweep::cgroups(&paths).is_empty() {
        return Err(unknown());
    }
    if rootless::is_needed() {
        return rootless::clean(state_dir, id);
    }
    let claim = if paths.directory().exists() { Claim::try_take(id, &paths)? } else { None };
    let mut leftovers = sweep::sweep(&paths);
    leftovers.extend(sweep::remove_directory(&paths));
    drop(claim);
    cgroups::remove_shared();
    if leftovers.is_empty() { Ok(()) } else { Err(Error::Leftovers { id: id.to_owned(), what: leftovers }) }
}

/// Runs this process as the cleaner of one cluster, see [`rootless::clean`]:
/// its id and the state directory are the arguments.
pub(crate) fn main(mut arguments: impl Iterator<Item = String>) -> ExitCode {
    let Some(id) = arguments.next() else { return ExitCode::from(2) };
    let Some(state_dir) = arguments.next() else { return ExitCode::from(2) };
    let (report, code) = match clean(Path::new(&state_dir), &id) {
        Ok(()) => (Report::Ended, ExitCode::SUCCESS),
        Err(error) => (Report::Failed(error), ExitCode::FAILURE),
    };
    report.send();
    code
}

/// Removes everything that dead clusters left, and continues after errors. Returns the ids of the cleaned clusters, and
/// the errors.
pub fn clean_dead(state_dir: &Path) -> (Vec<String>, Vec<Error>) {
    let mut cleaned = Vec::new();
    let mut errors = Vec::new();
    let clusters = state::list(state_dir).unwrap_or_else(|error| {
        errors.push(error);
        Vec::new()
    });
    for cluster in clusters.into_iter().filter(|cluster| cluster.status == ClusterStatus::Dead) {
        match clean(state_dir, &cluster.id) {
            Ok(()) => cleaned.push(cluster.id),
            // Another process started or removed it meanwhile.
            Err(Error::Running { .. } | Error::Unknown { .. }) => {}
            Err(error) => errors.push(error),
        }
    }
    (cleaned, errors)
}
