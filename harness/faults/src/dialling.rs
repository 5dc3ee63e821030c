//! Tries to open connections in order to prove network faults. Each attempt follows a *path*, which leads from a pod to
//! a port of another pod or of an address.

use crate::disturbance::FaultContext;
use crate::paths::{Path, address};
use futures::future::join_all;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::{NotYet, Pace, poll_with};
use gauntlet_cluster::progress::Logged;
use gauntlet_cluster::traffic::DialOutcome;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::{Error, Finding, findings};
use std::net::SocketAddr;
use std::time::Duration;

findings! {
    NotRefused { path: String } = "not-refused" => format!("connections from {path} are not refused");
}

/// How long a connection must stay unanswered to count as timed out. This is longer than the first retransmission of a
/// lost packet, so a reachable target responds within this time.
pub const SILENT_FOR: Duration = Duration::from_millis(1500);

/// Timeout for a connection that should succeed, allowing for a busy machine.
pub const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

const POLL: Duration = Duration::from_millis(100);

async fn dial(ctx: &FaultContext, path: &Path, within: Duration) -> Result<DialOutcome, Error> {
    let to = address(&ctx.view.snapshot(), &path.to);
    let to = to.ok_or_else(|| Error::harness(format!("{path} has no destination address")))?;
    ctx.cluster.traffic()?.dial(&path.namespace, &path.pod, SocketAddr::new(to, path.port), within).await
}

/// Dials every path and returns the results in the same order.
pub async fn dial_all(ctx: &FaultContext, paths: &[Path], within: Duration) -> Vec<Result<DialOutcome, Error>> {
    join_all(paths.iter().map(|path| dial(ctx, path, within))).await
}

/// Returns the paths that accept a connection. If none does, returns the paths that refuse it. Refused paths are only a
/// fallback, because a NetworkPolicy on the source's own node may cause the refusal, and the packets then never cross
/// the link that a partition would cut.
pub async fn answered(ctx: &FaultContext, paths: Vec<Path>) -> Vec<Path> {
    let outcome = dial_all(ctx, &paths, ANSWERS_WITHIN).await;
    let is_open = |outcome: &Result<DialOutcome, Error>| matches!(outcome, Ok(DialOutcome::Open));
    let is_any_open = outcome.iter().any(is_open);
    let is_usable =
        |outcome: &Result<DialOutcome, Error>| if is_any_open { is_open(outcome) } else { is_answer(outcome) };
    paths.into_iter().zip(outcome).filter(|(_, outcome)| is_usable(outcome)).map(|(path, _)| path).collect()
}

/// Checks that every path times out.
///
/// # Errors
/// A path got a response or could not be dialled.
pub async fn silent(ctx: &FaultContext, paths: &[Path]) -> Result<(), Finding> {
    for (path, outcome) in paths.iter().zip(dial_all(ctx, paths, SILENT_FOR).await) {
        match outcome? {
            DialOutcome::Timeout => {}
            DialOutcome::Open | DialOutcome::Refused => return Err(path.still_answered(None)),
        }
    }
    Ok(())
}

/// Checks that every path is refused.
///
/// # Errors
/// A path is open or silent, or could not be dialled.
pub async fn refused(ctx: &FaultContext, paths: &[Path]) -> Result<(), Finding> {
    for (path, outcome) in paths.iter().zip(dial_all(ctx, paths, ANSWERS_WITHIN).await) {
        if outcome? != DialOutcome::Refused {
            return Err(NotRefused { path: path.to_string() }.into());
        }
    }
    Ok(())
}

/// Waits until every path has been answered.
///
/// # Errors
/// A path got no response in time; the error names it and the reason.
pub async fn reconnected(ctx: &FaultContext, paths: Vec<Path>, within: Duration) -> Result<(), Finding> {
    all_answered(ctx, &|_| Ok(paths.clone()), within).await.map(drop)
}

/// Finds the paths between the current pods, or says why there are none.
type FindPaths<'a> = dyn Fn(&Snapshot) -> Result<Vec<Path>, NotYet> + Sync + 'a;

/// Like [`reconnected`], for paths whose pods may be replaced meanwhile. Returns the paths that were found last.
pub async fn all_answered(
    ctx: &FaultContext,
    find_paths: &FindPaths<'_>,
    within: Duration,
) -> Result<Vec<Path>, Finding> {
    let answered = tokio::sync::Mutex::new(Vec::<Path>::new());
    let dial_again = async || {
        let mut answered = answered.lock().await;
        let paths = find_paths(&ctx.view.snapshot())?;
        let pending: Vec<Path> = paths.iter().filter(|path| !answered.contains(*path)).cloned().collect();
        let outcome = dial_all(ctx, &pending, ANSWERS_WITHIN).await;
        let (done, silent): (Vec<_>, Vec<_>) =
            pending.into_iter().zip(outcome).partition(|(_, outcome)| is_answer(outcome));
        answered.extend(done.into_iter().map(|(path, _)| path));
        let Some((path, why)) = silent.first() else { return Ok(paths) };
        let why = why.as_ref().map_or_else(|error| error.message.clone(), |_| "no response".to_owned());
        Err(not_yet!("{path} is not answered again: {why}"))
    };
    let polled = poll_with(Pace::Every(POLL), &Logged, "connections to succeed again", within, dial_again).await;
    polled.map_err(Finding::from)
}

fn is_answer(outcome: &Result<DialOutcome, Error>) -> bool {
    matches!(outcome, Ok(DialOutcome::Open | DialOutcome::Refused))
}
