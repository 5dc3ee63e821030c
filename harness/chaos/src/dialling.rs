//! Trying connections: whether they are answered, fall silent, are answered again.

use crate::fault::FaultContext;
use crate::paths::{Path, address};
use futures::future::join_all;
use gauntlet_cluster::traffic::Dialled;
use gauntlet_core::Error;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::time::Instant;

/// Longer than the first repetition of a lost packet: what is heard of by then, if anything, got through.
pub const SILENT_FOR: Duration = Duration::from_millis(1500);

/// How long those who may talk have to do so, on a machine that has much else to do.
pub const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

const POLL: Duration = Duration::from_millis(100);

async fn dial(fault_context: &FaultContext, path: &Path, within: Duration) -> Result<Dialled, Error> {
    let to = address(&fault_context.view.snapshot(), &path.to);
    let to = to.ok_or_else(|| Error::harness(format!("{path} has no address to go to")))?;
    fault_context.cluster.traffic()?.dial(&path.namespace, &path.pod, SocketAddr::new(to, path.port), within).await
}

/// What each path shows, in their order.
pub async fn dial_all(fault_context: &FaultContext, paths: &[Path], within: Duration) -> Vec<Result<Dialled, Error>> {
    join_all(paths.iter().map(|path| dial(fault_context, path, within))).await
}

/// The paths on which somebody answers, be it with a refusal.
pub async fn answered(fault_context: &FaultContext, paths: Vec<Path>) -> Vec<Path> {
    answered_within(fault_context, paths, ANSWERS_WITHIN).await
}

/// As [`answered`], where an answer may take that long, as the pod sees it. Where some are open, only those count: a refusal
/// may be a policy's, which comes from the nearest node and crosses no cut.
pub async fn answered_within(fault_context: &FaultContext, paths: Vec<Path>, within: Duration) -> Vec<Path> {
    let seen = dial_all(fault_context, &paths, within).await;
    let is_open = |seen: &Result<Dialled, Error>| matches!(seen, Ok(Dialled::Open));
    let some_open = seen.iter().any(is_open);
    let counts = |seen: &Result<Dialled, Error>| if some_open { is_open(seen) } else { is_answer(seen) };
    paths.into_iter().zip(seen).filter(|(_, seen)| counts(seen)).map(|(path, _)| path).collect()
}

/// Whether nothing is heard on any of the paths.
///
/// # Errors
/// Which path is answered, or could not be tried.
pub async fn silent(fault_context: &FaultContext, paths: &[Path]) -> Result<(), String> {
    for (path, seen) in paths.iter().zip(dial_all(fault_context, paths, SILENT_FOR).await) {
        match seen.map_err(|trouble| trouble.message)? {
            Dialled::Timeout => {}
            Dialled::Open | Dialled::Refused => return Err(format!("{path} is still answered")),
        }
    }
    Ok(())
}

/// Waits until every path has been answered.
///
/// # Errors
/// Which one was not in time, and why.
pub async fn reconnected(fault_context: &FaultContext, paths: Vec<Path>, within: Duration) -> Result<(), String> {
    let until = Instant::now() + within;
    let mut waiting = paths;
    loop {
        let seen = dial_all(fault_context, &waiting, ANSWERS_WITHIN).await;
        let (left, why): (Vec<Path>, Vec<Result<Dialled, Error>>) =
            waiting.into_iter().zip(seen).filter(|(_, seen)| !is_answer(seen)).unzip();
        let Some((path, why)) = left.first().zip(why.first()) else { return Ok(()) };
        if Instant::now() >= until {
            let why = why.as_ref().map_or_else(|trouble| trouble.message.clone(), |_| "nothing was heard".to_owned());
            return Err(format!("{path} is not answered again: {why}"));
        }
        waiting = left;
        tokio::time::sleep(POLL).await;
    }
}

fn is_answer(seen: &Result<Dialled, Error>) -> bool {
    matches!(seen, Ok(Dialled::Open | Dialled::Refused))
}
