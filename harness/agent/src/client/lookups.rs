//! Records DNS lookups of a store's members while operations fail, since DNS may still return their old addresses.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use futures::future::try_join_all;
use gauntlet_histories::history::Observation;
use tokio::net::lookup_host;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::recorder::Recorder;

/// The interval between two lookups of a name, and the timeout of each lookup.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(1);

/// Looks up the names and records the answers, until the client stops. While all operations succeed, no lookups are
/// made, so that they do not affect DNS caches.
pub async fn watch(names: Vec<String>, recorder: Arc<Recorder>, running: CancellationToken) -> Result<()> {
    let mut failed = recorder.unsuccessful();
    while running.run_until_cancelled(sleep(LOOKUP_INTERVAL)).await.is_some() {
        // Look the names up only if more operations have failed since the last interval.
        if std::mem::replace(&mut failed, recorder.unsuccessful()) != failed {
            try_join_all(names.iter().map(|name| look_up(name, &recorder))).await?;
        }
    }
    Ok(())
}

async fn look_up(name: &str, recorder: &Recorder) -> Result<()> {
    let at_us = recorder.now().wall_us;
    // Record nothing after a timeout, since it does not show which addresses the name has.
    let Ok(found) = timeout(LOOKUP_INTERVAL, lookup_host((name, 0))).await else { return Ok(()) };
    let addresses = found.into_iter().flatten().map(|address| address.ip().to_string()).collect();
    recorder.observe(Observation::Lookup { name: name.to_owned(), addresses, at_us })
}

#[cfg(test)]
mod tests {
    use super::super::recorder::Completion;
    use super::*;
    use gauntlet_histories::history::{Operation, OperationGroup};

    #[tokio::test]
    async fn names_are_looked_up_while_operations_fail() {
        let directory = tempfile::tempdir().unwrap();
        let recorder = Arc::new(Recorder::create(directory.path(), "c").unwrap());
        let running = CancellationToken::new();
        let watching = tokio::spawn(watch(vec!["127.0.0.1".into()], recorder.clone(), running.clone()));
        let fail_until_looked_up = async {
            while recorder.history().unwrap().observations.is_empty() {
                let id =
                    recorder.invoke(0, &OperationGroup::Service("s".into()), Operation::JobSubmit { name: "j".into() });
                recorder.complete(id.unwrap(), Completion::failed("refused")).unwrap();
                sleep(LOOKUP_INTERVAL / 10).await;
            }
        };
        timeout(30 * LOOKUP_INTERVAL, fail_until_looked_up).await.unwrap();
        running.cancel();
        watching.await.unwrap().unwrap();
        let seen = recorder.history().unwrap().observations;
        assert!(matches!(&seen[0], Observation::Lookup { addresses, .. } if addresses == &["127.0.0.1"]), "{seen:?}");
    }
}
